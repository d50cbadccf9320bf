// CREATE OR REPLACE and ALTER SOURCE ... REFRESH: the objects that depend on the old definition must be valid with the new one.

#include <algorithm>

#include <fmt/format.h>

#include "weir/columnar/value_limit.h"
#include "weir/sql/binder/statement/statement_parts.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/planner/planning_budget.h"
#include "weir/sql/resolution.h"

namespace weir::sql {
namespace {

// The error of such a reader may quote a value that the user may not compute.
std::shared_ptr<const Error> denial_of_reader(const Object& reader, const Catalog& catalog) {
  for (const std::string& name : reader.reads) {
    if (const ObjectPtr read = catalog.find(name); read != nullptr && read->denial != nullptr) return read->denial;
  }
  return nullptr;
}

}  // namespace

ObjectPtr object_of(const Prepared& prepared) {
  const auto object_in = [](const auto& what) -> ObjectPtr {
    if constexpr (requires { ObjectPtr(what.object); }) return what.object;
    return nullptr;
  };
  return std::visit(object_in, prepared.what);
}

Result<void> replace(const StatementContext& context, const ObjectPtr& object, Catalog& catalog, InvalidDependents& invalid) {
  const std::vector<std::string> readers = catalog.dependents(object->name);
  for (const std::string& read : object->reads) {
    if (read != object->name && std::ranges::find(readers, read) == readers.end()) continue;
    return context.text.error_at(
        context.at, SqlState::kInvalidObjectDefinition,
        fmt::format("\"{}\" would depend on itself{}", object->name, read == object->name ? "" : " through " + read),
        "drop it first, or choose another name");
  }
  const std::vector<std::string> order = catalog.dependency_order(readers);
  std::vector<ObjectPtr> previous;
  const auto stored = std::make_shared<Resolutions>();
  for (const std::string& reader : order) {
    const Object& old = *previous.emplace_back(catalog.find(reader));
    if (old.resolution != nullptr) stored->known[{old.text, false}] = old.resolution;
    catalog.remove(reader);
  }
  catalog.add(object);
  invalid.causes.erase(object->name);
  const bool is_resolved_source = object->kind == ObjectKind::kSource && object->resolution != nullptr;
  const std::string source = is_resolved_source ? object->name : object->parent;
  const std::shared_ptr<Resolutions> current = catalog.resolutions();
  catalog.set_resolutions(stored);
  catalog.set_rebinding(true);
  for (size_t i = 0; i < order.size(); ++i) {
    SourceText text(previous[i]->text);
    text.set_budget(context.text.budget());
    if (text.budget() != nullptr) text.budget()->begin_statement(previous[i]->text.size());
    const columnar::FoldingScope folding(text.budget() != nullptr ? std::optional(kFoldedBytesMax) : std::nullopt);
    WEIR_TRY(const std::optional<Statement> statement, parse_first_statement(text));
    const StatementContext again{text, catalog, statement->at};
    const Result<Prepared> bound = bind_with_topics(again, *statement);
    const std::shared_ptr<const Error> denial = denial_of_reader(*previous[i], catalog);
    catalog.add(bound ? with_denial(object_of(*bound), previous[i]->denial) : previous[i]);
    if (bound) {
      invalid.causes.erase(order[i]);
      continue;
    }
    const std::string reader = fmt::format("\"{}\" depends on \"{}\" and would become invalid", order[i], object->name);
    const Error error = (denial != nullptr ? *denial : without_position(bound.error()))
                            .within(reader)
                            .with(SqlState::kDependentObjectsStillExist);
    invalid.causes.emplace(order[i], InvalidDependents::Cause{error, invalid.statement, source});
  }
  catalog.set_resolutions(current);
  catalog.set_rebinding(false);
  return {};
}

Result<void> check_dependents(const SourceText& text, const Catalog& catalog, const InvalidDependents& invalid) {
  if (invalid.causes.empty()) return {};
  const InvalidDependents::Cause* first = &invalid.causes.begin()->second;
  std::string names;
  for (const std::string& name : catalog.dependency_order()) {
    const auto found = invalid.causes.find(name);
    if (found == invalid.causes.end()) continue;
    if (names.empty()) first = &found->second;
    names += (names.empty() ? "" : ", ") + print_quoted_name(name);
  }
  if (first->source.empty()) return fail(first->error);
  return text.error_at(
      first->at, SqlState::kDependentObjectsStillExist, std::string(summary_of(first->error)),
      fmt::format("follow this statement, in the same request, with CREATE OR REPLACE or DROP for {}; or correct "
                  "their file, and load it with ALTER SOURCE {} REFRESH before their statements",
                  names, print_quoted_name(first->source)));
}

// The statement of the source is bound again with a new resolution, and replaces the source.
Result<Prepared> bind_statement(const StatementContext& context, const RefreshStatement& statement) {
  WEIR_TRY(const ObjectPtr object, object_named(context, statement.name, "source", statement.if_exists, "ALTER"));
  if (object == nullptr) return Prepared{"ALTER SOURCE", SetPaused{statement.name.text, false}, true};
  const auto not_resolved = [&] {
    return context.text.error_at(statement.name.at, SqlState::kWrongObjectType,
                                 fmt::format("source \"{}\" has no columns to refresh", object->name),
                                 "change declared columns with CREATE OR REPLACE SOURCE");
  };
  if (!object->parent.empty()) return not_resolved();
  const SourceText text(object->text);
  WEIR_TRY(const std::optional<Statement> stored, parse_first_statement(text));
  if (!stored) {  // a comment has replaced the definition
    return context.text.error_at(statement.name.at, SqlState::kInsufficientPrivilege,
                                 fmt::format("permission denied for the definition of source \"{}\"", object->name));
  }
  Catalog others = context.catalog;
  for (const std::string& reader : others.dependents(object->name)) others.remove(reader);
  others.remove(object->name);
  const StatementContext again{text, others, stored->at, true};
  Result<Prepared> bound = bind_with_topics(again, *stored);
  if (ResolveRequest* const pending = others.resolutions() == nullptr ? nullptr : others.resolutions()->pending.get()) {
    pending->at = statement.name.at;
    pending->previous = object->resolution;
  }
  if (!bound) return fail(without_position(bound.error()));
  if (object_of(*bound)->resolution == nullptr) return not_resolved();
  bound->tag = "ALTER SOURCE";
  return bound;
}

}  // namespace weir::sql
