// Plans the relations of the FROM clause.
#include <algorithm>

#include <fmt/format.h>

#include "weir/sql/binder/statement/statement_parts.h"
#include "weir/sql/pg_catalog/catalog_functions.h"
#include "weir/sql/pg_catalog/system_relations.h"
#include "weir/sql/planner/as_of.h"
#include "weir/sql/planner/clause_planner.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/planning_budget.h"
#include "weir/sql/planner/query_planner.h"
#include "weir/sql/planner/temporal_join.h"
#include "weir/sql/system_views.h"
#include "weir/sql/table_alteration.h"
#include "weir/streams/row_pattern.h"

namespace weir::sql {

namespace {

bool is_time(const columnar::Type& type) {
  return type.kind == columnar::TypeKind::kTimestamptz || type.kind == columnar::TypeKind::kTimestamp;
}

// The OID of a system table is its key, as in PostgreSQL.
void mark_primary_key(const Object& object, Scope& scope) {
  const bool is_table = object.kind == ObjectKind::kTable || object.kind == ObjectKind::kSource;
  const std::optional<size_t> oid = object.kind == ObjectKind::kSystemTable ? scope.schema->find("oid") : std::nullopt;
  const std::vector<size_t> key = is_table ? object.key : oid ? std::vector{*oid} : std::vector<size_t>();
  if (key.empty()) return;
  for (ScopeColumn& column : scope.columns)
    column.key_role = std::ranges::count(key, column.column) > 0 ? PrimaryKeyRole::kKey : PrimaryKeyRole::kDependent;
}

void apply_column_clauses(const Relation& from, Scope& scope) {
  std::erase_if(scope.columns,
                [&](const ScopeColumn& column) { return std::ranges::count(from.excluded, column.name, &Identifier::text) > 0; });
  for (ScopeColumn& column : scope.columns) {
    const auto renamed = std::ranges::find_if(from.renamed, [&](const auto& one) { return one.first.text == column.name; });
    if (renamed != from.renamed.end()) column.name = renamed->second.text;
  }
}

}  // namespace

bool is_event_time(const PlanNode& plan, size_t column, const Catalog& catalog) {
  if (!is_time(plan.schema->fields[column].type)) return false;
  if (plan.inputs.empty()) {
    const ObjectPtr object = catalog.find(plan.name);
    return object != nullptr && std::ranges::find(object->event_times, column) != object->event_times.end();
  }
  const PlanNode& input = *plan.inputs[0];
  const size_t before = input.schema->fields.size();
  switch (plan.kind) {
    case PlanNode::Kind::kWindow:  // the bounds of a session move as it grows
      return column < before ? is_event_time(input, column, catalog) : plan.window_kind != PlanNode::WindowKind::kSession;
    case PlanNode::Kind::kTimeFilter:
    case PlanNode::Kind::kRank:
    case PlanNode::Kind::kUpsert:
    case PlanNode::Kind::kUnnest: return column < before && is_event_time(input, column, catalog);
    case PlanNode::Kind::kMatch: return match_delay_us(plan, column) && is_event_time(input, plan.time_column, catalog);
    case PlanNode::Kind::kUnion:
      return std::ranges::all_of(plan.inputs, [&](const PlanPtr& one) { return is_event_time(*one, column, catalog); });
    case PlanNode::Kind::kJoin:
      return column < before ? is_event_time(input, column, catalog) : is_event_time(*plan.inputs[1], column - before, catalog);
    default: break;
  }
  if (column >= plan.columns.size()) return false;
  const std::vector<size_t> read = columns_read(*plan.columns[column]);
  return read.size() == 1 && is_event_time(input, read[0], catalog);
}

std::vector<size_t> event_times_of(const PlanNode& plan, const Catalog& catalog) {
  std::vector<size_t> times;
  for (size_t i = 0; i < plan.schema->fields.size(); ++i) {
    if (is_event_time(plan, i, catalog)) times.push_back(i);
  }
  return times;
}

Result<int64_t> bind_duration(const SourceText& text, Span at, const columnar::Value& value, bool may_be_zero) {
  constexpr int64_t kDayUs = int64_t{24} * 3600 * 1'000'000;
  constexpr int64_t kDaysMax = 36500;
  const auto* interval = std::get_if<columnar::Interval>(&value.datum);
  if (interval == nullptr)
    return text.error_at(at, SqlState::kInvalidParameterValue, "duration must be of type interval",
                         "for example: INTERVAL '1 hour'");
  if (interval->months != 0)
    return text.error_at(at, SqlState::kInvalidParameterValue, "duration cannot contain months or years",
                         "use days instead: INTERVAL '30 days'");
  if (std::abs(int64_t{interval->days}) > kDaysMax || interval->microseconds > kDaysMax * kDayUs ||
      interval->microseconds < -kDaysMax * kDayUs) {
    return text.error_at(at, SqlState::kInvalidParameterValue, "duration must not exceed 100 years");
  }
  const int64_t us = interval->days * kDayUs + interval->microseconds;
  if (us < 0 || (us == 0 && !may_be_zero))
    return text.error_at(at, SqlState::kInvalidParameterValue,
                         fmt::format("duration must be {}", may_be_zero ? "zero or greater" : "greater than zero"));
  return us;
}

Result<QueryPlanner::Input> QueryPlanner::plan_named_relation(const Identifier& name) {
  // public.name never refers to a WITH query.
  const bool has_schema = name.is_qualified && rules().qualified_name_skips_with;
  for (size_t i = has_schema ? 0 : with_.size(); i-- > 0;) {
    if (with_[i].first == name.text) return with_[i].second;
  }
  ObjectPtr object = catalog_.find(name.text);
  const bool is_topic = name.text.starts_with(kTopicsSchema);
  if (is_topic && !catalog_.all().contains(name.text))
    return text_.error_at(name.at, SqlState::kUndefinedTable, fmt::format("the columns of \"{}\" are not known", name.text),
                          "write topics.NAME, or declare a source");
  if (const std::string schema = name.text.substr(0, name.text.find('.'));
      object == nullptr && has_schema && schema != name.text && schema != "pg_catalog" && schema != "information_schema" &&
      schema != kSystemViewSchema && catalog_.find(schema) == nullptr && !catalog_.has_schema(schema)) {
    return text_.relation_error_at(name.at, name.text, SqlState::kUndefinedTable,
                                   fmt::format("schema \"{}\" does not exist", schema),
                                   "use an unqualified name, or topics.NAME for a topic");
  }
  if (object != nullptr && object->plan == nullptr && object->source_connector != nullptr) {
    return text_.error_at(name.at, SqlState::kWrongObjectType,
                          fmt::format("cannot select from source \"{}\", which has tables", name.text),
                          fmt::format("select from {0}.TABLE; DESCRIBE {0} lists the tables", name.text));
  }
  if (object == nullptr) {
    std::vector<std::string_view> readable;
    for (const auto& [known, one] : catalog_.all()) {
      if (one->plan != nullptr && one->kind != ObjectKind::kSystemTable) readable.push_back(known);
    }
    for (const SystemRelation& relation : system_relations()) {
      if (relation.schema == kSystemViewSchema && name.text.starts_with("weir.")) readable.push_back(relation.full_name);
    }
    std::string hint = suggest_names(name.text, std::move(readable));
    if (hint.empty()) hint = "create it with CREATE SOURCE";
    return text_.relation_error_at(name.at, name.text, SqlState::kUndefinedTable,
                                   fmt::format("relation \"{}\" does not exist", name.text), hint);
  }
  if (object->plan == nullptr) {
    if (object->kind != ObjectKind::kAlert && object->kind != ObjectKind::kSink && object->kind != ObjectKind::kIndex &&
        object->kind != ObjectKind::kDashboard && object->kind != ObjectKind::kFunction && object->kind != ObjectKind::kSchema &&
        object->kind != ObjectKind::kEndpoint) {
      return text_.error_at(
          name.at, SqlState::kObjectNotInPrerequisiteState,
          fmt::format("cannot select from {} \"{}\" because it could not be loaded", name_of(object->kind), name.text),
          object->kind == ObjectKind::kView
              ? "if an object that it reads was dropped with FORCE, create that again; SHOW CREATE gives the definition"
              : "the server log and GET /views give the reason");
    }
    return text_.error_at(name.at, SqlState::kWrongObjectType,
                          fmt::format("cannot select from \"{}\" because it is {}", name.text, kind_with_article(object->kind)),
                          "create a view with the same query");
  }
  WEIR_CHECK(catalog_.check_usable(*object));
  if (object->reader_view != nullptr) {
    WEIR_TRY(object, view_for_reader(text_, name.at, catalog_, object));
  }
  if (is_view_ && object->kind == ObjectKind::kSystemTable && !is_system_view(object->name)) {
    return text_.error_at(name.at, SqlState::kFeatureNotSupported, "system tables can only be used in ad hoc queries",
                          "join it when querying the view");
  }
  if (std::ranges::find(reads_, name.text) == reads_.end()) reads_.push_back(name.text);
  Input input;
  const PlanPtr& plan = stored_rows_of(*object);
  const columnar::SchemaPtr& schema = object->plan->schema;
  const bool is_topic_read = object->kind == ObjectKind::kSource || object->kind == ObjectKind::kTable;
  input.query = {.plan = plan, .key = object->key, .is_keyed = object->has_key};
  input.query.has_ambiguous_null_key = object->has_ambiguous_null_key;
  if (rules().has_view_order && !object->order.empty()) {
    input.query.has_view_order = true;
    input.query.order = object->order;
    input.query.ordered_plan = object->ordered_plan;
  }
  input.query.visible = schema->fields.size() - object->hidden - (is_topic_read ? streams::kHiddenColumns : 0);
  const size_t schema_end = name.text.rfind('.');
  const std::string relation = is_topic                  ? name.text.substr(kTopicsSchema.size())
                               : !object->parent.empty() ? name.text.substr(object->parent.size() + 1)
                               : object->kind == ObjectKind::kSystemTable && schema_end != std::string::npos
                                   ? name.text.substr(schema_end + 1)
                                   : std::string(name.bare());
  input.scope = Scope::of(relation, schema, input.query.visible);
  input.scope.schema = plan->schema;
  if (rules().has_tool_queries) mark_primary_key(*object, input.scope);
  set_catalog_types(input.scope, *object);
  input.scope.is_direct_topic = is_topic;
  input.scope.is_topic_log = is_topic_read && plan->inputs.empty();
  return input;
}

Result<QueryPlanner::Input> QueryPlanner::input(const Relation& from, bool is_joined) {
  if (from.join != nullptr) return plan_join(*from.join);
  if (from.function != nullptr) {
    // Some functions are system tables: pg_get_keywords().
    const Identifier call{from.function->words[0].text + "()", from.function->at};
    const ObjectPtr named = from.function->operands.empty() ? catalog_.find(call.text) : nullptr;
    const bool is_table = named != nullptr && named->kind != ObjectKind::kFunction;
    if (!is_table) return plan_table_function(from, nullptr);
    WEIR_TRY(Input input, plan_named_relation(call));
    WEIR_CHECK(rename(from, input));
    return input;
  }
  Input input;
  if (from.query != nullptr) {
    if (from.window != nullptr && !rules().has_tool_queries)
      return text_.error_at(from.at, SqlState::kFeatureNotSupported, "windows over a subquery are not supported", "use a view");
    OuterReferences* const outer = std::exchange(outer_, nullptr);
    Result<Query> planned = plan_select(*from.query, QueryRole::kNested);
    outer_ = outer;
    // It is computed for each outer value only if it needs them.
    const bool is_plain = !from.is_lateral && from.as_of == nullptr && from.window == nullptr && from.match == nullptr;
    if (!planned && outer != nullptr && is_plain && is_undefined_name(planned.error()) && rules().has_view_order)
      planned = plan_select(*from.query, QueryRole::kNested);
    if (!planned) return fail(planned.error());
    input.query = std::move(*planned);
    // Columns that only its ORDER BY uses are not visible.
    input.scope = Scope::of("", input.query.plan->schema, input.query.visible);
    input.scope.columns.resize(input.query.visible);
    set_catalog_types(input.scope, input.query);
  } else if (from.name.text.empty()) {
    input.query.plan = leaf(PlanNode::Kind::kView, "", std::make_shared<const columnar::Schema>());
    input.scope = Scope::empty();
  } else {
    WEIR_TRY(input, plan_named_relation(from.name));
    // A temporal join can match several versions of a row, and an excluded column can be part of the key.
    if (from.as_of != nullptr || !from.excluded.empty()) {
      for (ScopeColumn& column : input.scope.columns) column.key_role = PrimaryKeyRole::kNone;
    }
    apply_column_clauses(from, input.scope);
  }
  if (from.as_of != nullptr && !(is_joined && is_temporal_lookup(from))) WEIR_CHECK(apply_as_of(from, input));
  if (from.window != nullptr) WEIR_CHECK(add_windows(from, input));
  if (from.match != nullptr) {
    WEIR_TRY(input, plan_match(*from.match, input));
  }
  WEIR_CHECK(rename(from, input));
  if (input.query.outer_columns > 0) add_outer_columns(input);
  return input;
}

// AS OF a constant time.
Result<void> QueryPlanner::apply_as_of(const Relation& from, Input& input) {
  const Span at = from.as_of->at;
  if (is_temporal_lookup(from)) {
    return text_.error_at(at, SqlState::kFeatureNotSupported,
                          "FOR SYSTEM_TIME AS OF a column or now() must be on the right side of a join",
                          "use FROM a JOIN b FOR SYSTEM_TIME AS OF a.time ON ...");
  }
  if (is_view_) {
    return text_.error_at(at, SqlState::kFeatureNotSupported, "AS OF can only be used in ad hoc queries",
                          "to join the version of a row at an event's time, use JOIN b FOR SYSTEM_TIME AS OF a.time");
  }
  WEIR_TRY(input.query.plan, plan_as_of(text_, catalog_, input.query.plan, *from.as_of, reads_));
  return check_plan(text_, at, *input.query.plan);
}

// AS name (column, ...)
Result<void> QueryPlanner::rename(const Relation& from, Input& input) const {
  if (from.alias) {
    for (ScopeColumn& column : input.scope.columns) column.relation = from.alias->text;
  }
  size_t next = 0;
  for (ScopeColumn& column : input.scope.columns) {
    if (next == from.column_names.size()) return {};
    if (column.is_visible) column.name = from.column_names[next++].text;
  }
  if (next == from.column_names.size()) return {};
  return text_.error_at(from.column_names[next].at, SqlState::kInvalidColumnReference,
                        fmt::format("table \"{}\" has {} columns available but {} columns specified",
                                    from.alias ? from.alias->text : from.name.text, next, from.column_names.size()),
                        "remove the extra column names");
}

// Plans a function in FROM, either alone or laterally for each row of `before`. With `keeps_empty`, a row for which the function
// returns nothing is kept, as in LEFT JOIN.
Result<QueryPlanner::Input> QueryPlanner::plan_table_function(const Relation& from, const Input* before, bool keeps_empty) {
  const Expr& expr = *from.function;
  const std::string& function = expr.words[0].text;
  Input input;
  if (before != nullptr) {
    input = *before;
  } else {
    input.query.plan = leaf(PlanNode::Kind::kView, "", std::make_shared<const columnar::Schema>());
    input.scope = Scope::empty();
  }
  input.scope.is_topic_log = false;
  join_outer_domain(input);  // its arguments may refer to the outer query
  ClausePlanner clause_planner(*this, outer_, false, "FROM");
  Binder binder(text_, input.scope, "FROM", nullptr, &clause_planner);
  ExpressionPtr array;
  std::vector<ExpressionPtr> arrays;
  const bool has_arrays = function == "unnest" && expr.operands.size() > 1 && rules().has_tool_queries;
  const bool has_options = function == "pg_options_to_table" && expr.operands.size() == 1 && !is_view_;
  const bool is_set = has_options || returns_set(function);
  if (has_options) {
    WEIR_TRY(const ExpressionPtr options, binder.value(*expr.operands[0]));
    WEIR_TRY(arrays.emplace_back(), bind_option_parts(options, OptionPart::kName));
    WEIR_TRY(array, bind_option_parts(options, OptionPart::kValue));
  } else if (has_arrays) {
    for (const ExprPtr& operand : expr.operands) {
      WEIR_TRY(ExpressionPtr value, binder.value(*operand));
      WEIR_TRY(arrays.emplace_back(), text_.locate(operand->at, columnar::make_call(function, {std::move(value)})));
    }
    array = std::move(arrays.back());
    arrays.pop_back();
  } else if (returns_set(function)) {
    WEIR_TRY(array, binder.set_function_array(expr));
    if (returns_pairs(function)) {
      WEIR_TRY(ExpressionPtr keys, binder.set_function_array(expr, "jsonb_object_keys"));
      arrays.push_back(std::move(keys));
    }
  } else {  // a scalar function returns one row
    WEIR_TRY(array, binder.column_value(expr));
  }
  if (!clause_planner.is_empty()) {  // subqueries among the arguments
    const std::vector<ExpressionPtr> by = columns_of(*input.scope.schema);
    input.query.plan = clause_planner.apply(std::move(input.query.plan), by);
    array = array->substitute(by);
    for (ExpressionPtr& one : arrays) one = one->substitute(by);
  }
  const size_t first = input.query.plan->schema->fields.size();
  const std::string name = from.alias ? from.alias->text : std::string(expr.words[0].bare());
  std::vector<std::string> names = {generate_column_name(name)};
  while (names.size() <= arrays.size()) names.push_back(generate_column_name("value"));
  const bool has_position = positions_.in_input && is_set;
  if (from.has_ordinal || has_position) names.push_back(generate_column_name("ordinality"));
  if (is_set) {
    arrays.push_back(std::move(array));
    if (function == kRegexpMatches && !rules().keeps_unmatched_regexp_rows) keeps_empty = false;
    input.query.plan =
        unnested(std::move(input.query.plan), std::move(arrays), std::move(names), from.has_ordinal || has_position, keeps_empty);
    if (function == kRegexpMatches) {
      std::vector<ExpressionPtr> columns = columns_of(*input.query.plan->schema);
      std::vector<std::string> all = names_of_fields(*input.query.plan->schema);
      WEIR_TRY(columns[first], columnar::make_cast(columns[first], columnar::array_of(columnar::TypeKind::kText)));
      input.query.plan = mapped(std::move(input.query.plan), std::move(columns), std::move(all));
    }
  } else {
    std::vector<ExpressionPtr> columns = columns_of(*input.query.plan->schema);
    std::vector<std::string> all = names_of_fields(*input.query.plan->schema);
    columns.push_back(std::move(array));
    if (from.has_ordinal) columns.push_back(columnar::make_literal({{columnar::TypeKind::kBigint}, int64_t{1}}));
    all.insert(all.end(), names.begin(), names.end());
    input.query.plan = mapped(std::move(input.query.plan), std::move(columns), std::move(all));
  }
  input.query.is_keyed = false;
  input.query.key.clear();
  input.scope.schema = input.query.plan->schema;
  const size_t last = input.scope.schema->fields.size() - 1;
  if (has_position && before == nullptr) input.query.order = {{last, {}}};
  if (has_position && before != nullptr) {
    if (input.scope.order.empty() && input.query.ordered_plan == nullptr) set_scope_order(input.scope, input.query.order, 0);
    if (input.scope.order.empty()) input.scope.first_ordered_column = first;
    input.scope.order.push_back({column_of(*input.scope.schema, last), {}});
  }
  std::vector<std::string> visible = {name};
  if (returns_pairs(function)) visible = {"key", "value"};
  if (has_options) visible = {"option_name", "option_value"};
  if (has_arrays) visible.assign(expr.operands.size(), function);
  if (from.has_ordinal) visible.emplace_back("ordinality");
  for (size_t i = 0; i < visible.size(); ++i) {
    if (i < from.column_names.size()) visible[i] = from.column_names[i].text;
    input.scope.columns.push_back({.relation = name,
                                   .name = visible[i],
                                   .column = first + i,
                                   .may_lack_row = keeps_empty,
                                   .is_whole_row = visible.size() == 1});
    if (i == 0 && from.column_names.empty() && function.contains("_array_elements") && rules().has_view_order)
      input.scope.columns.push_back(
          {.relation = name, .name = "value", .column = first, .is_visible = false, .is_synonym = true});
  }
  return input;
}

}  // namespace weir::sql
