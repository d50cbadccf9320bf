// Binds CREATE INDEX and SUBSCRIBE, the statements that give access to the rows of a materialized view.
#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/binder/options/bind_options.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/optimizer/physical_plan.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/planner/query_planner.h"
#include "weir/sql/statement_options.h"
#include "weir/sql/system_views.h"

namespace weir::sql {
namespace {

constexpr size_t kIndexColumnsMax = 32;
constexpr size_t kIndexesPerViewMax = 16;

Result<ObjectPtr> indexed_relation(const StatementContext& context, const Identifier& name) {
  ObjectPtr object = context.catalog.find(name.text);
  if (object == nullptr) return object_named(context, name, "materialized view", false, "");
  const bool is_view = object->kind == ObjectKind::kMaterializedView;
  const bool is_table = object->kind == ObjectKind::kTable || object->kind == ObjectKind::kSource;
  if (object->plan != nullptr && (is_view || (is_table && object->has_key))) return object;
  return context.text.error_at(
      name.at, is_view ? SqlState::kObjectNotInPrerequisiteState : SqlState::kWrongObjectType,
      fmt::format("cannot create an index on {} \"{}\"", name_of(object->kind), object->name),
      is_view ? "run SHOW CREATE for the reason" : "an index needs a materialized view, or a table or source with a primary key");
}

Result<std::vector<size_t>> bind_index_columns(const SourceText& text, const std::vector<Identifier>& names,
                                               const columnar::Schema& schema) {
  if (names.size() > kIndexColumnsMax)
    return text.error_at(names.front().at, SqlState::kProgramLimitExceeded,
                         fmt::format("cannot use more than {} columns in an index", kIndexColumnsMax));
  std::vector<size_t> columns;
  for (const Identifier& name : names) {
    const std::optional<size_t> column = schema.find(name.text);
    if (!column) {
      std::vector<std::string_view> known;
      for (const columnar::Field& field : schema.fields) known.push_back(field.name);
      return text.error_at(name.at, SqlState::kUndefinedColumn, fmt::format("column \"{}\" does not exist", name.text),
                           suggest_names(name.text, std::move(known)));
    }
    if (std::ranges::find(columns, *column) != columns.end())
      return text.error_at(name.at, SqlState::kDuplicateColumn, fmt::format("column \"{}\" specified more than once", name.text));
    columns.push_back(*column);
  }
  return columns;
}

// view_column_idx, as in PostgreSQL. A number is appended if the name is in use, except with IF NOT EXISTS or OR REPLACE.
std::string default_index_name(const CreateIndexStatement& statement, const Catalog& catalog) {
  constexpr size_t kStemBytesMax = 50;  // the name must fit PostgreSQL's 63 bytes
  std::string stem = statement.view.text;
  for (const Identifier& column : statement.columns) stem += "_" + column.text;
  size_t size = std::min(stem.size(), kStemBytesMax + catalog.schema_of(stem).size());
  size = character_start(stem, size);
  stem.resize(size);
  std::string name = stem + "_idx";
  for (size_t i = 1; statement.creation == CreateMode::kPlain && catalog.find(name) != nullptr; ++i)
    name = fmt::format("{}_idx{}", stem, i);
  return name;
}

// The query is planned like that of a sink.
Result<PlanPtr> plan_subscription(const StatementContext& context, const SubscribeStatement& statement,
                                  std::vector<std::string>& reads) {
  const ObjectPtr view = context.catalog.find(statement.view.text);
  if (view != nullptr && view->kind == ObjectKind::kMaterializedView && view->plan != nullptr) {
    reads = {view->name};
    return view->plan;
  }
  Catalog catalog = context.catalog;
  catalog.set_session(nullptr);  // rejects the functions that have effects
  QueryPlanner planner(context.text, catalog);
  WEIR_TRY(const Query query, planner.plan(statement.query));
  reads = planner.reads();
  if (has_step_where(*query.plan, [&](const PlanNode& step) { return is_system_view(catalog, step.name); })) {
    return context.text.error_at(statement.query.at, SqlState::kWrongObjectType, "cannot subscribe to a system view",
                                 "create a materialized view over it");
  }
  return physical_plan(query.plan, {.text = context.text, .at = statement.query.at, .catalog = catalog, .stores_result = false});
}

}  // namespace

Result<Prepared> bind_statement(const StatementContext& context, const CreateIndexStatement& statement) {
  const SourceText& text = context.text;
  WEIR_TRY(const ObjectPtr view, indexed_relation(context, statement.view));
  Identifier name = statement.name;
  if (name.text.empty()) name.text = default_index_name(statement, context.catalog);
  WEIR_TRY(const bool exists, check_name_conflict(context, name, ObjectKind::kIndex, statement.creation));
  if (exists) return Prepared{"CREATE INDEX", CreateIndex{context.catalog.find(name.text)}, true};
  if (context.catalog.find(name.text) == nullptr && context.catalog.indexes_of(view->name).size() >= kIndexesPerViewMax) {
    return text.error_at(statement.view.at, SqlState::kProgramLimitExceeded,
                         fmt::format("a view can have at most {} indexes", kIndexesPerViewMax), "drop one of them");
  }
  auto index = new_object(context, ObjectKind::kIndex, name.text);
  index->reads = {view->name};
  WEIR_TRY(index->key, bind_index_columns(text, statement.columns, *view->plan->schema));
  // The stored statement must produce the same name at every start.
  if (statement.name.text.empty())
    index->text.insert(name.at.begin - context.at.begin,
                       print_object_name(context.catalog.schema_of(name.text), name.text) + " ");
  return Prepared{"CREATE INDEX", CreateIndex{std::move(index)}};
}

Result<Prepared> bind_statement(const StatementContext& context, const SubscribeStatement& statement) {
  const SourceText& text = context.text;
  std::vector<std::string> reads;
  WEIR_TRY(PlanPtr plan, plan_subscription(context, statement, reads));
  const PlanNode* below = plan.get();
  while (below->kind == PlanNode::Kind::kMap && below->method == nullptr && !below->inputs.empty())
    below = below->inputs[0].get();
  Subscribe subscribe{.view = below->kind == PlanNode::Kind::kView ? below->name : "",
                      .schema = plan->schema,
                      .plan = std::move(plan),
                      .idle_default = idle_default_of(context.catalog)};
  for (const Option& option : statement.options) {
    if (option.name.text != "snapshot") return unrecognized_option(text, option, suggest_names(option.name.text, {"snapshot"}));
    WEIR_CHECK(reject_repeated_option(text, statement.options, option));
    const std::string value = ascii_lower(option.value.text);
    if (value != "true" && value != "false") return invalid_option_value(text, option, "expected true or false");
    subscribe.has_snapshot = value == "true";
  }
  return Prepared{"SUBSCRIBE", std::move(subscribe), false, std::move(reads)};
}

}  // namespace weir::sql
