// Chooses the method of each join (streams/ops/join/join_method.h).
//
// A join is planned when the rule reaches it, and again with a kMap or kGroup above it: the join then computes only the columns
// that this step reads, and takes over its condition if it is an inner join.
#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/columnar/expression/conjuncts.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/sql/optimizer/join_methods_bounds.h"
#include "weir/sql/optimizer/physical_plan.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/planner/columns.h"
#include "weir/streams/ops/random_map.h"
#include "weir/streams/shifted_watermark.h"
#include "weir/streams/step_method.h"
#include "weir/streams/version_header.h"

namespace weir::sql {
namespace {

using streams::AsOfJoinSpec;
using streams::TemporalMatch;

bool is_hash_join_step(const PlanNode& step) {
  return step.kind == PlanNode::Kind::kJoin && (!step.temporal || step.temporal->kind == TemporalMatch::Kind::kCurrent);
}

// Null if there are no conditions.
Result<ExpressionPtr> conjunction_of(std::vector<ExpressionPtr> conditions, const PhysicalContext& context) {
  if (conditions.empty()) return nullptr;
  return context.text.locate(context.at, columnar::make_call("and", std::move(conditions)));
}

// Adds `conditions` to those of `join`.
Result<void> restrict_join(PlanNode& join, const std::vector<ExpressionPtr>& conditions, const PhysicalContext& context) {
  std::vector<ExpressionPtr> all = conjuncts_of(join.condition);
  all.insert(all.end(), conditions.begin(), conditions.end());
  order_join_conditions(all);
  WEIR_TRY(join.condition, conjunction_of(std::move(all), context));
  return {};
}

Result<PlanPtr> with_hash_join_method(PlanNode join, const std::vector<ExpressionPtr>& conditions, std::vector<bool> output,
                                      const PhysicalContext& context) {
  // The inputs of an ad hoc query do not change, so the current rows are all rows.
  if (context.is_ad_hoc) join.temporal.reset();
  if (join.temporal && !properties_of(*join.inputs[0]).is_append_only) {
    return context.text.error_at(context.at, SqlState::kFeatureNotSupported,
                                 "FOR SYSTEM_TIME AS OF now() requires an append-only left input",
                                 "use a plain join, or FOR SYSTEM_TIME AS OF a timestamp column of the left input");
  }
  WEIR_CHECK(restrict_join(join, conditions, context));
  join.method = make_method(
      streams::HashJoinMethod{plan_hash_join(join, std::move(output), context.is_ad_hoc ? nullptr : &context.options)});
  return std::make_shared<const PlanNode>(std::move(join));
}

// Makes `join` an inner join as far as `conditions`, which follow it, reject its unmatched rows. Returns whether it is one.
bool drop_rejected_nulls(PlanNode& join, const std::vector<ExpressionPtr>& conditions) {
  join.keeps_left = join.keeps_left && !rejects_null_input(join, 1, conditions);
  join.keeps_right = join.keeps_right && !rejects_null_input(join, 0, conditions);
  return !join.keeps_left && !join.keeps_right;
}

// Removes from `conditions` those that an inner join in `input` can evaluate, and returns them in terms of that join's columns.
// The logical plan keeps them above `join` because they can fail. They may move if they are safe, or if they come first and all
// rows of the input would have reached them.
std::vector<ExpressionPtr> take_lower_conditions(const PlanNode& join, size_t input, std::vector<ExpressionPtr>& conditions) {
  const PlanNode& below = *join.inputs[input];
  const bool is_map = below.kind == PlanNode::Kind::kMap && !draws_random_values(below);
  PlanNode lower = is_map ? *below.inputs[0] : below;
  if (!is_hash_join_step(lower) || (input == 0 ? join.keeps_right : join.keeps_left)) return {};
  const std::vector<ExpressionPtr> columns = is_map ? below.columns : columns_of(*below.schema);
  const auto is_plain = [&](size_t column) { return as_column(*columns[column]).has_value(); };
  std::vector<ExpressionPtr> moved;
  std::vector<ExpressionPtr> kept;
  for (const ExpressionPtr& condition : conditions) {
    const bool sees_all_rows = kept.empty() && (input == 0 ? join.keeps_left : join.keeps_right);
    const ExpressionPtr own =
        sees_all_rows || is_safe_join_condition(condition) ? over_join_input(join, input, condition) : nullptr;
    if (own != nullptr && std::ranges::all_of(columns_read(*own), is_plain))
      moved.push_back(own->substitute(columns));
    else
      kept.push_back(condition);
  }
  if (!drop_rejected_nulls(lower, moved)) return {};
  conditions = std::move(kept);
  return moved;
}

Result<PlanPtr> merged_into_join(const PlanNode& step, const std::vector<ExpressionPtr>& more, const PhysicalContext& context);

// Plans `join` and the joins directly below it for a reader that applies `conditions` and then uses the columns in `output`.
// Leaves in `conditions` those that the reader still has to apply.
Result<PlanPtr> planned_for_reader(PlanNode join, std::vector<ExpressionPtr>& conditions, std::vector<bool> output,
                                   const PhysicalContext& context) {
  const std::vector<ExpressionPtr> all = conditions;
  std::array<std::vector<ExpressionPtr>, 2> lower{take_lower_conditions(join, 0, conditions),
                                                  take_lower_conditions(join, 1, conditions)};
  const std::vector<ExpressionPtr> own =
      drop_rejected_nulls(join, all) ? std::exchange(conditions, {}) : std::vector<ExpressionPtr>();
  for (const ExpressionPtr& condition : conditions) mark_used(output, condition);
  const size_t left_columns = join.inputs[0]->schema->fields.size();
  std::vector<bool> used = output;
  mark_used(used, join.condition);
  for (const ExpressionPtr& condition : own) mark_used(used, condition);
  for (const streams::JoinKey& key : join.join_keys) {
    mark_used(used, key.left);
    mark_used(used, key.right, left_columns);
  }
  const auto middle = used.begin() + static_cast<ptrdiff_t>(left_columns);
  for (size_t input = 0; input < lower.size(); ++input) {
    PlanPtr& below = join.inputs[input];
    if (is_hash_join_step(*below)) {
      std::vector<bool> columns(input == 0 ? used.begin() : middle, input == 0 ? middle : used.end());
      WEIR_TRY(below, planned_for_reader(*below, lower[input], std::move(columns), context));
    } else if (!lower[input].empty()) {
      WEIR_TRY(below, merged_into_join(*below, lower[input], context));
    }
  }
  return with_hash_join_method(std::move(join), own, std::move(output), context);
}

// `step` is a kMap or a kGroup that reads a hash join, and `more` are further conditions on the rows of that join.
Result<PlanPtr> merged_into_join(const PlanNode& step, const std::vector<ExpressionPtr>& more, const PhysicalContext& context) {
  std::vector<bool> output(step.inputs[0]->schema->fields.size());
  for (const ExpressionPtr& column : step.columns) mark_used(output, column);
  for (const columnar::Aggregate& aggregate : step.aggregates) {
    mark_used(output, aggregate.argument);
    mark_used(output, aggregate.filter);
  }
  mark_used(output, step.ttl_time);
  std::vector<ExpressionPtr> conditions = conjuncts_of(step.condition);
  conditions.insert(conditions.end(), more.begin(), more.end());
  auto reader = std::make_shared<PlanNode>(step);
  WEIR_TRY(reader->inputs[0], planned_for_reader(*step.inputs[0], conditions, std::move(output), context));
  WEIR_TRY(reader->condition, conjunction_of(std::move(conditions), context));
  return reader;
}

AsOfJoinSpec plan_as_of_join(const PlanNode& join, const TemporalMatch& match, const PhysicalContext& context) {
  const streams::PlanProperties left = properties_of(*join.inputs[0]);
  AsOfJoinSpec spec{.is_left_append_only = left.is_append_only};
  if (context.is_ad_hoc) {
    spec.stores_left = false;  // the right input is complete when the left rows are joined
    return spec;
  }
  const bool has_versions = match.kind == TemporalMatch::Kind::kVersion;
  if (has_versions) {
    spec.wait = AsOfJoinSpec::Wait::kTable;
    spec.stores_left = !left.is_append_only;
    spec.counts_late_versions = !spec.stores_left && context.catalog.rules().delays_temporal_joins;
    if (!spec.stores_left) spec.watermark_columns = left.watermark_columns;
  }
  const std::optional<streams::WatermarkColumn> left_time = streams::shifted_watermark(*match.left_time, left);
  if (!left_time) return spec;
  if (!has_versions && !match.is_forward) spec.wait = AsOfJoinSpec::Wait::kCatchUp;
  const auto right_time =
      has_versions ? left_time : streams::shifted_watermark(*match.right_time, properties_of(*join.inputs[1]));
  if (!right_time) return spec;
  const int64_t lag_us = std::max(left_time->lag_us, right_time->lag_us);
  spec.lag_us = lag_us + context.options.lateness_us;
  // A row that waited for the bound of its window would miss that window.
  if (spec.counts_late_versions && context.options.emits_on_window_close && !left_time->is_window_bound)
    spec.wait = AsOfJoinSpec::Wait::kHorizon;
  if (match.is_forward || !spec.stores_left) return spec;
  const int64_t shift_us = streams::as_shifted_column(*match.left_time).value_or(streams::ShiftedColumn()).shift_us;
  spec.watermark_columns = {{left_time->column, lag_us + shift_us}};
  if (context.options.emits_on_window_close && left.is_append_only) {
    spec.wait = AsOfJoinSpec::Wait::kHorizon;
    spec.stores_left = false;
  }
  return spec;
}

Result<PlanPtr> with_as_of_method(PlanNode join, const TemporalMatch& match, const PhysicalContext& context) {
  if (match.left_time->type().kind == columnar::TypeKind::kJsonb) {
    return context.text.error_at(context.at, SqlState::kFeatureNotSupported, "ASOF JOIN cannot compare values of type jsonb",
                                 "cast both values to a timestamp or a number");
  }
  join.method = make_method(streams::AsOfJoinMethod{plan_as_of_join(join, match, context)});
  return std::make_shared<const PlanNode>(std::move(join));
}

// A table as the right input of a join, in terms of the records of its topic.
struct VersionedTable {
  const PlanNode* upsert = nullptr;  // null if the input is not a table with a primary key
  std::vector<ExpressionPtr> columns = {};
  std::vector<ExpressionPtr> conditions = {};
};

VersionedTable versioned_table_of(const PlanNode& input) {
  if (input.kind == PlanNode::Kind::kUpsert) return {&input, columns_of(*input.schema)};
  if (input.kind != PlanNode::Kind::kMap) return {};
  VersionedTable table = versioned_table_of(*input.inputs[0]);
  if (table.upsert == nullptr) return table;
  if (input.condition != nullptr) table.conditions.push_back(input.condition->substitute(table.columns));
  std::vector<ExpressionPtr> columns;
  columns.reserve(input.columns.size());
  for (const ExpressionPtr& column : input.columns) columns.push_back(column->substitute(table.columns));
  table.columns = std::move(columns);
  return table;
}

// The column that `key` is, possibly after a cast that keeps different values different.
std::optional<size_t> column_of_version_key(const ExpressionPtr& key) {
  const bool is_exact_cast = key->function() == "::" && !is_float(key->type().kind) && key->type().precision == 0 &&
                             make_cast(key->operands()[0], key->type(), true).has_value();
  return as_column(is_exact_cast ? *key->operands()[0] : *key);
}

// Keeps the join keys that are the table's primary key, by which versions are stored. Returns the others as conditions.
Result<std::vector<ExpressionPtr>> keep_primary_join_keys(PlanNode& join, const VersionedTable& table,
                                                          const PhysicalContext& context) {
  const std::vector<ExpressionPtr> columns = columns_of(*join.schema);
  const std::vector<ExpressionPtr> right(columns.begin() + std::ssize(join.inputs[0]->schema->fields), columns.end());
  std::vector<size_t> missing = table.upsert->key;
  std::vector<ExpressionPtr> conditions;
  for (const streams::JoinKey& key : std::exchange(join.join_keys, {})) {
    const std::optional<size_t> column = column_of_version_key(key.right->substitute(table.columns));
    if (column && std::erase(missing, *column) > 0) {
      join.join_keys.push_back(key);
      continue;
    }
    WEIR_TRY(ExpressionPtr equal,
             columnar::make_call(key.nulls_equal ? "is not distinct from" : "=", {key.left, key.right->substitute(right)}));
    conditions.push_back(std::move(equal));
  }
  if (missing.empty()) return conditions;
  return context.text.error_at(
      context.at, SqlState::kFeatureNotSupported, "FOR SYSTEM_TIME AS OF requires a join on the table's whole primary key",
      fmt::format("add an equality with column \"{}\" to the ON clause", table.upsert->schema->fields[missing.front()].name));
}

// The time from which a record is the version of its key. It is the first that the record has of these: its event time, which a
// tombstone lacks, the time of its commit in a captured database, and its `timestamp`.
Result<ExpressionPtr> version_time_of(const PlanNode& records, const ExpressionPtr& timestamp, const Catalog& catalog) {
  const ObjectPtr table = catalog.find(records.name);
  if (table == nullptr) return timestamp;
  std::vector<ExpressionPtr> times;
  if (!table->event_times.empty()) {
    WEIR_TRY(times.emplace_back(),
             columnar::make_cast(column_of(*records.schema, table->event_times.front()), timestamp->type()));
  }
  if (!table->parent.empty() && catalog.rules().delays_temporal_joins) {
    const size_t headers =
        records.schema->fields.size() - streams::kHiddenColumns + static_cast<size_t>(streams::HiddenColumn::kHeaders);
    const ExpressionPtr name = columnar::make_literal({{columnar::TypeKind::kText}, std::string(streams::kValidFromHeader)});
    WEIR_TRY(ExpressionPtr header, columnar::make_call("->>", {column_of(*records.schema, headers), name}));
    const columnar::ZoneContext utc{.zone = {}, .has_infinite_times = false};
    const columnar::TimeZoneScope scope(utc);  // the header does not make the statement depend on the session's zone
    WEIR_TRY(times.emplace_back(), columnar::make_cast(std::move(header), timestamp->type()));
  }
  if (times.empty()) return timestamp;
  times.push_back(timestamp);
  return columnar::make_call("coalesce", std::move(times));
}

// Replaces the table by the records of its topic, which are its versions.
Result<PlanPtr> with_table_versions(const PlanNode& step, const TemporalMatch& match, const PhysicalContext& context) {
  VersionedTable table = versioned_table_of(*step.inputs[1]);
  if (table.upsert == nullptr) {
    return context.text.error_at(context.at, SqlState::kFeatureNotSupported,
                                 "FOR SYSTEM_TIME AS OF a column requires a table with a primary key",
                                 "use ASOF JOIN, or FOR SYSTEM_TIME AS OF now()");
  }
  PlanNode join = step;
  WEIR_TRY(std::vector<ExpressionPtr> conditions, keep_primary_join_keys(join, table, context));
  std::vector<std::string> names = names_of_fields(*step.inputs[1]->schema);
  // A version that fails a filter still replaces the previous one.
  if (!table.conditions.empty()) {
    table.columns.push_back(all_of(table.conditions));
    names.emplace_back("?visible?");
    conditions.insert(conditions.begin(),
                      columnar::make_column(step.schema->fields.size(), table.columns.back()->type(), names.back()));
  }
  const PlanPtr& records = table.upsert->inputs[0];
  const size_t first_hidden = records->schema->fields.size() - streams::kHiddenColumns;
  using enum streams::HiddenColumn;
  for (const streams::HiddenColumn hidden : {kTimestamp, kPartition, kOffset}) {
    table.columns.push_back(column_of(*records->schema, first_hidden + static_cast<size_t>(hidden)));
    names.push_back(fmt::format("?{}?", table.columns.back()->text()));
  }
  ExpressionPtr& time = table.columns[table.columns.size() - streams::kVersionColumns];
  WEIR_TRY(time, version_time_of(*records, time, context.catalog));
  join.inputs[1] = mapped(records, std::move(table.columns), std::move(names));
  join.schema = joined(join.inputs[0], join.inputs[1], {}, false, false)->schema;
  if (join.condition != nullptr) conditions.push_back(std::exchange(join.condition, nullptr));
  WEIR_CHECK(restrict_join(join, conditions, context));
  auto result = std::make_shared<PlanNode>();
  result->schema = step.schema;
  result->columns = columns_of(*join.schema);
  result->columns.resize(step.schema->fields.size());
  WEIR_TRY(result->inputs.emplace_back(), with_as_of_method(std::move(join), match, context));
  return result;
}

}  // namespace

Result<PlanPtr> choose_join_method(const PlanPtr& step, const PhysicalContext& context) {
  const bool selects_columns =
      step->kind == PlanNode::Kind::kGroup || (step->kind == PlanNode::Kind::kMap && step->method == nullptr);
  if (selects_columns && is_hash_join_step(*step->inputs[0])) return merged_into_join(*step, {}, context);
  if (is_hash_join_step(*step))
    return with_hash_join_method(*step, {}, std::vector<bool>(step->schema->fields.size(), true), context);
  if (!step->temporal) return step;
  const TemporalMatch& match = *step->temporal;
  return match.kind == TemporalMatch::Kind::kAsOf ? with_as_of_method(*step, match, context)
                                                  : with_table_versions(*step, match, context);
}

}  // namespace weir::sql
