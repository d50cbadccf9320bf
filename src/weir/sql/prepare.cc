#include "weir/sql/prepare.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/columnar/expression/clock_literal.h"
#include "weir/columnar/value_limit.h"
#include "weir/sql/binder/expression/function_scope.h"
#include "weir/sql/binder/statement/statement_parts.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/names/column_schemas.h"
#include "weir/sql/names/resolved_text.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/pg_catalog/session_context.h"
#include "weir/sql/planner/explain_format.h"
#include "weir/sql/planner/planning_budget.h"
#include "weir/sql/planning_cancel.h"
#include "weir/sql/resolution.h"
#include "weir/sql/session_time_zone.h"
#include "weir/sql/statement_rewrite.h"
#include "weir/sql/system_views.h"
#include "weir/sql/table_alteration.h"

namespace weir::sql {

namespace {

constexpr size_t kTextResultBytesMax = size_t{16} << 20;  // for all statements of one text

// EXPLAIN SELECT explains the query as a view. A query that cannot be a view, such as one with ORDER BY or topics.NAME, is
// explained as an ad hoc query.
bool convert_to_ad_hoc(Statement& statement) {
  auto* const view = std::get_if<CreateViewStatement>(&statement.what);
  if (view == nullptr || !view->name.text.empty()) return false;
  SelectStatement query{std::move(view->query)};
  statement.what = std::move(query);
  return true;
}

// Plans that run are formatted by the engine.
void convert_to_explain(Prepared& prepared, Statement& statement, const StatementContext& context) {
  const ExplainOptions& options = statement.explain;
  const ExplainStyle style{.is_verbose = options.is_verbose, .is_json = options.is_json, .has_statistics = options.is_analyze};
  if (auto* const steps = std::get_if<ShowSteps>(&prepared.what)) {
    steps->style = style;
  } else if (options.is_analyze) {
    AnalyzeQuery analyze{std::move(std::get<SelectRows>(prepared.what)), style};
    prepared.what = std::move(analyze);
  } else {
    const Result<Prepared> ad_hoc =
        convert_to_ad_hoc(statement) ? bind_with_topics(context, statement) : fail(ErrorCode::kNotFound);
    const SelectRows* const query = ad_hoc ? std::get_if<SelectRows>(&ad_hoc->what) : nullptr;
    prepared.what = TextResult{format_explain(prepared, options, context.catalog, query)};
  }
  prepared.tag = "EXPLAIN";
  prepared.is_skipped = false;
}

Result<void> reject_stopped_inputs(const StatementContext& context, const Object& object) {
  if (object.kind == ObjectKind::kIndex) return {};
  for (const std::string& name : object.reads) {
    const ObjectPtr* const read = context.catalog.all().find(name);
    if (read == nullptr || !(*read)->is_invalid || (*read)->kind != ObjectKind::kMaterializedView) continue;
    return context.text.error_at(context.at, SqlState::kObjectNotInPrerequisiteState,
                                 fmt::format("materialized view \"{}\" was stopped by DROP ... FORCE", name),
                                 "resume or replace it first");
  }
  return {};
}

void adapt_table_readers(const CreateSource& table, Catalog& catalog) {
  for (const std::string& name : catalog.dependents(table.object->name)) {
    auto reader = std::make_shared<Object>(*catalog.find(name));
    reader->text = with_altered_table(reader->text, table.object->name, *table.alteration);
    catalog.add(std::move(reader));
  }
}

// The rename would remove the schema that shows the mistake.
Result<void> check_renamed_readers(const StatementContext& context, const std::string& renamed) {
  for (const std::string& name : context.catalog.dependents(renamed)) {
    const ObjectPtr reader = context.catalog.find(name);
    if (reader->misread_column.empty()) continue;
    return context.text.error_at(
        context.at, SqlState::kObjectNotInPrerequisiteState,
        fmt::format("cannot rename \"{}\" while an object that depends on it misreads a column", renamed),
        "replace that object first; SHOW WARNINGS names it");
  }
  return {};
}

void note_replaced_fields(const Object& table, const Catalog& catalog) {
  if (table.table == nullptr || catalog.resolutions() == nullptr) return;
  const ObjectPtr old = catalog.find(table.name);
  if (old == nullptr || old->table == nullptr) return;
  for (const columnar::Field& field : stored_rows_of(*old)->schema->fields) {
    if (!stored_rows_of(table)->schema->find(field.name)) catalog.resolutions()->replaced_fields.emplace(old->topic, field.name);
  }
}

Result<void> apply(const StatementContext& context, const Prepared& prepared, Catalog& catalog, InvalidDependents& invalid) {
  if (prepared.is_skipped) return {};
  invalid.statement = context.at;
  if (const auto* const table = std::get_if<CreateSource>(&prepared.what); table != nullptr && table->alteration != nullptr)
    adapt_table_readers(*table, catalog);
  if (const auto* drop = std::get_if<DropObjects>(&prepared.what)) {
    for (const std::string& name : drop->names) {
      catalog.remove(name);
      invalid.causes.erase(name);
    }
    for (const std::string& name : drop->stopped) {
      catalog.add(invalidated(*catalog.find(name)));
      invalid.causes.erase(name);
    }
    if (catalog.resolutions() != nullptr) catalog.resolutions()->dropped.insert(drop->names.begin(), drop->names.end());
  } else if (const auto* rename = std::get_if<RenameObject>(&prepared.what)) {
    // The statements before a rename take effect on their own.
    WEIR_CHECK(check_dependents(context.text, catalog, invalid));
    WEIR_CHECK(check_renamed_readers(context, rename->from));
    rename_object(catalog, rename->from, rename->to);
    for (const auto& [from, to] : rename->indexes) rename_object(catalog, from, to);
  } else if (const ObjectPtr object = object_of(prepared)) {
    WEIR_CHECK(reject_stopped_inputs(context, *object));
    note_replaced_fields(*object, catalog);
    if (is_system_view(catalog, object->name) && std::ranges::find(object->reads, object->name) != object->reads.end()) {
      return context.text.error_at(context.at, SqlState::kDuplicateTable,
                                   "an object cannot have the name of a system view that it reads", "choose another name");
    }
    if (catalog.find(object->name) != nullptr && !is_system_view(catalog, object->name))
      return replace(context, object, catalog, invalid);
    catalog.add(object);
  }
  return {};
}

Result<std::vector<Prepared>> prepare_resolved(std::string_view text, Catalog& catalog, std::vector<columnar::Type>* parameters,
                                               columnar::TimestampUs now, bool has_aliases = false);

Result<std::vector<Prepared>> prepare_with_aliases(const SourceText& source, Catalog& catalog) {
  const ResolvedText resolved = with_table_aliases(source);
  Result<std::vector<Prepared>> prepared = prepare_resolved(resolved.text, catalog, source.parameters(), source.now(), true);
  if (!prepared) return fail(resolved.in_original(source.all(), prepared.error()));
  return prepared;
}

// `has_aliases`: the text is a result of with_table_aliases().
Result<std::vector<Prepared>> prepare_resolved(std::string_view text, Catalog& catalog, std::vector<columnar::Type>* parameters,
                                               columnar::TimestampUs now, bool has_aliases) {
  SourceText source(text, parameters, now, catalog.user());
  // The limits are constants, not the configured ones, because a stored object must be planned the same way at every start.
  const bool is_bounded = catalog.rules().limits_planning;
  if (catalog.session() != nullptr) source.set_arguments(catalog.session()->arguments);
  size_t argument_bytes = 0;
  for (const std::optional<std::string>& argument : source.arguments()) argument_bytes += argument ? argument->size() : 0;
  PlanningBudget budget(text.size() + argument_bytes);
  if (is_bounded) source.set_budget(&budget);
  const columnar::ValueLimitScope values(is_bounded ? columnar::ValueLimit{kConstantBytesMax, kConstantBytesMax}
                                                    : columnar::ValueLimit{});
  TokenStream in(source);
  Catalog after = catalog;
  if (after.resolutions() != nullptr) after.resolutions()->replaced_fields.clear();
  std::vector<Prepared> all;
  InvalidDependents invalid;
  size_t result_bytes = 0;
  while (true) {
    WEIR_TRY(std::optional<Statement> statement, parse_statement(in));
    if (!statement) break;
    if (!catalog.plans_stored_text()) {
      // A rename by release 0.5.0 has left the old schema in the text of an endpoint.
      const bool marks_unknown = catalog.session() == nullptr || !catalog.session()->is_endpoint_call;
      WEIR_TRY(const bool needs_aliases, check_column_schemas(source, *statement, marks_unknown));
      if (needs_aliases && !has_aliases) return prepare_with_aliases(source, catalog);
    }
    budget.begin_statement(statement->at.end - statement->at.begin + argument_bytes);
    const columnar::FoldingScope folding(is_bounded ? std::optional(kFoldedBytesMax) : std::nullopt);
    const columnar::ZoneContext zone = zone_of_statement(*statement, after);
    const columnar::TimeZoneScope zone_scope(zone);
    const StatementContext context{source, after, statement->at};
    const auto bind = [&] {
      const bool runs_once = FunctionScope::use_in(*statement) == FunctionScope::Use::kAdHoc;
      const columnar::LiteralClock clock(runs_once ? std::optional(now) : std::nullopt);
      return bind_with_topics(context, *statement);
    };
    Result<Prepared> bound = bind();
    if (!bound && statement->is_explain && convert_to_ad_hoc(*statement)) bound = bind();
    // The binder may have reworded or ignored the error of a cancellation.
    WEIR_CHECK(PlanningCancelScope::check());
    if (!bound) return fail(bound.error());
    Prepared prepared = std::move(*bound);
    if (const ObjectPtr object = object_of(prepared); object != nullptr && !prepared.is_skipped) {
      prepared.reads = object->reads;
      prepared.depends_on_time_zone = zone_scope.was_used() && object->kind != ObjectKind::kTable && !statement->is_explain;
      prepared.depends_on_date_order = zone_scope.was_date_order_used() && !statement->is_explain;
    }
    if (statement->is_explain) convert_to_explain(prepared, *statement, context);
    if (const auto* result = std::get_if<TextResult>(&prepared.what)) result_bytes += result->text.size();
    if (result_bytes > kTextResultBytesMax)
      return source.error_at(statement->at, SqlState::kProgramLimitExceeded,
                             fmt::format("the output of EXPLAIN and SHOW exceeds {} MiB", kTextResultBytesMax >> 20),
                             "send the statements separately");
    if (const TableAlteration* const change = alteration_of(prepared); change != nullptr && !change->dropped_objects.empty()) {
      all.push_back({.tag = prepared.tag, .what = DropObjects{change->dropped_objects, {}}, .is_implicit = true});
      WEIR_CHECK(apply(context, all.back(), after, invalid));
    }
    const Result<void> applied = apply(context, prepared, after, invalid);
    WEIR_CHECK(PlanningCancelScope::check());
    WEIR_CHECK(applied);
    all.push_back(std::move(prepared));
    WEIR_CHECK(apply_source_tables(context, after, all, invalid));
  }
  WEIR_CHECK(PlanningCancelScope::check());
  WEIR_CHECK(check_dependents(source, after, invalid));
  catalog = std::move(after);
  return all;
}

}  // namespace

Outline outline_of(std::string_view text) {
  std::vector<columnar::Type> parameters;
  const SourceText source(text, &parameters);
  TokenStream in(source);
  Outline outline;
  for (;;) {
    const Result<std::optional<Statement>> next = parse_statement(in, &outline.topics);
    if (!next || !*next) break;
    const Statement& statement = **next;
    if (const Identifier* const name = created_name(statement); name != nullptr && !name->text.empty() && !statement.is_explain)
      outline.creates.push_back(name->text);
    const auto* const shown = std::get_if<ShowStatement>(&statement.what);
    const bool is_query = statement.is_one_of<SelectStatement, BacktestStatement, InsertStatement, UpdateStatement,
                                              CreateTableAsStatement, TestAlertStatement, RefreshViewStatement,
                                              SubscribeStatement, AccessStatement, MoveJobStatement, RestoreCatalogStatement>();
    outline.has_query = outline.has_query || is_query || (statement.is_explain && !outline.topics.empty()) ||
                        (shown != nullptr && (shown->is_statistics || shown->kind == "connector" || shown->kind == "job" ||
                                              shown->kind == "watermark" || shown->kind == "warning" ||
                                              shown->kind == "waiting firing" || shown->name.text.starts_with(kTopicsSchema)));
  }
  return outline;
}

Result<std::vector<Prepared>> prepare(std::string_view text, Catalog& catalog, std::vector<columnar::Type>* parameters,
                                      columnar::TimestampUs now) {
  const NameRules rules = name_rules_of(catalog.session().get(), catalog.user());
  if (rules.is_default()) return prepare_resolved(text, catalog, parameters, now);
  WEIR_TRY(const ResolvedText resolved, resolve_names(text, catalog, rules, false));
  Result<std::vector<Prepared>> prepared = prepare_resolved(resolved.text, catalog, parameters, now);
  if (!prepared) return fail(resolved.in_original(text, prepared.error()));
  std::vector<std::string>& warnings = catalog.session()->effects.warnings;
  if (!resolved.warning.empty() && std::ranges::find(warnings, resolved.warning) == warnings.end())
    warnings.push_back(resolved.warning);
  return prepared;
}

}  // namespace weir::sql
