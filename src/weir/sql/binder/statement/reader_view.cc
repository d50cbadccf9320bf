#include "weir/sql/binder/statement/statement_parts.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/core.h>

#include "weir/sql/binder/expression/function_scope.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/pg_catalog/session_context.h"
#include "weir/sql/session_time_zone.h"

namespace weir::sql {
namespace {

// The objects that planning needs. A copy of the whole catalog would keep all replaced objects alive.
Catalog inputs_of_view(const Catalog& catalog, std::vector<std::string> open) {
  Catalog inputs;
  inputs.set_planner_version(catalog.planner_version());
  inputs.set_plans_stored_text(true);
  while (!open.empty()) {
    const ObjectPtr* const found = catalog.all().find(open.back());
    open.pop_back();
    if (found == nullptr || inputs.all().contains((*found)->name)) continue;
    const Object& object = **found;
    inputs.add(*found);
    if (object.kind == ObjectKind::kView || object.kind == ObjectKind::kFunction)
      open.insert(open.end(), object.reads.begin(), object.reads.end());
    if (object.kind == ObjectKind::kSource && object.plan != nullptr) open.push_back(object.plan->name);  // of topics.NAME
  }
  return inputs;
}

// A view must not have effects on the session of its reader.
std::shared_ptr<SessionContext> settings_of_reader(const Catalog& catalog) {
  auto session = std::make_shared<SessionContext>();
  if (catalog.session() == nullptr) return nullptr;
  session->pid = catalog.session()->pid;
  session->settings = catalog.session()->settings;
  return session;
}

Result<ObjectPtr> plan_reader_view(const SourceText& reader, Span at, const Catalog& catalog, const ReaderView& view,
                                   FunctionScope::Use use) {
  Catalog inputs = view.inputs;
  // Nested views come first, so that the stack has only one planner.
  for (const std::string& name : view.reads) {
    const ObjectPtr input = inputs.find(name);
    if (input == nullptr || input->reader_view == nullptr) continue;
    WEIR_TRY(ObjectPtr planned, view_for_reader(reader, at, catalog, input));
    inputs.add(std::move(planned));
  }
  SourceText text(view.text, nullptr, reader.now(), reader.user());
  text.set_budget(reader.budget());
  WEIR_TRY(const std::optional<Statement> statement, parse_first_statement(text));
  WEIR_ASSERT(statement.has_value());
  const columnar::ZoneContext zone = zone_of_statement(*statement, inputs);
  const columnar::TimeZoneScope zone_scope(zone);
  inputs.set_user(catalog.user());
  inputs.set_roles(catalog.roles());
  inputs.set_session(settings_of_reader(catalog));
  const FunctionScope scope(inputs, use);
  const Result<Prepared> bound =
      bind_view_definition({text, inputs, statement->at}, std::get<CreateViewStatement>(statement->what));
  if (!bound) return reader.error_at(at, bound.error());
  return object_of(*bound);
}

}  // namespace

Result<Prepared> bind_plain_view(const StatementContext& context, const CreateViewStatement& statement) {
  Result<Prepared> bound = statement.clock_error ? fail(*statement.clock_error) : bind_view_definition(context, statement);
  FunctionScope* const outer = FunctionScope::current();
  if (outer == nullptr || !context.catalog.rules().has_reader_views || (bound && bound->is_skipped)) return bound;
  auto view = std::make_shared<ReaderView>();
  FunctionScope::SessionUse use = outer->session_use();
  if (!bound) {
    FunctionScope scope(context.catalog, FunctionScope::Use::kReaderView);
    Result<Prepared> for_queries = bind_view_definition(context, statement);
    use = scope.session_use();
    if (for_queries && for_queries->is_skipped) return for_queries;
    if (!use.reads_user && !use.reads_clock && !statement.clock_error) return bound;
    WEIR_CHECK(for_queries);
    scope.share_calls();
    view->dataflow_error = without_position(bound.error());
    bound = std::move(for_queries);
  }
  if (!use.reads_user && !use.reads_clock) return bound;
  auto object = std::make_shared<Object>(*object_of(*bound));
  view->text = object->text;
  view->reads = object->reads;
  outer->calls().add_names_to(view->reads);
  view->inputs = inputs_of_view(context.catalog, view->reads);
  view->reads_user = use.reads_user;
  object->reader_view = std::move(view);
  bound->what = CreateView{std::move(object)};
  return bound;
}

Result<ObjectPtr> view_for_reader(const SourceText& text, Span at, const Catalog& catalog, const ObjectPtr& view) {
  using Use = FunctionScope::Use;
  const ReaderView& definition = *view->reader_view;
  FunctionScope* const scope = FunctionScope::current();
  const Use use = scope == nullptr ? Use::kStored : scope->use();
  if (scope != nullptr) (definition.reads_user ? scope->session_use().reads_user : scope->session_use().reads_clock) = true;
  if (definition.dataflow_error && (use == Use::kStored || use == Use::kSubscription)) {
    return text.error_at(
        at, SqlState::kFeatureNotSupported,
        fmt::format("view \"{}\" can only be read by ad hoc queries: {}", view->name, summary_of(*definition.dataflow_error)),
        "write its query here, with constants instead of the values of a session");
  }
  if (scope == nullptr || use == Use::kStored) return view;
  ObjectPtr& known = scope->reader_views()[view.get()];
  if (known == nullptr) {
    WEIR_TRY(known, plan_reader_view(text, at, catalog, definition, use == Use::kSubscription ? use : Use::kReaderView));
  }
  return known;
}

}  // namespace weir::sql
