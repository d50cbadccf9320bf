// The fields of all parts of a plan, and the names of their enumerators and alternatives. The writer and the reader both follow
// these lists, so they are the stored format: a name must never change, and a new field must have zero as its old behaviour.
#pragma once

#include <array>
#include <concepts>
#include <cstdint>
#include <string_view>
#include <type_traits>

#include "weir/base/is_instance.h"
#include "weir/columnar/expression/aggregate_extension.h"
#include "weir/columnar/expression/expression_form.h"
#include "weir/streams/row_pattern.h"
#include "weir/streams/step_method.h"
#include "weir/streams/window_starts.h"

namespace weir::streams::stored {

inline constexpr int64_t kVersion = 1;

template <typename T, typename Wanted>
concept Is = std::same_as<std::remove_const_t<T>, Wanted>;

template <typename... Names>
constexpr auto names(Names... all) {
  return std::array{std::string_view(all)...};
}

// --- Values and expressions ---

// An entry of the table of expressions. It has either a form or the windows of a due time.
struct ExpressionEntry {
  columnar::Type type = {};
  columnar::ExpressionForm form = {};
  WindowStartsPtr due_time = {};
  columnar::Operands operands = {};
};

constexpr auto names_of(columnar::TypeKind /*kind*/) {
  return names("unknown", "boolean", "smallint", "integer", "bigint", "numeric", "float8", "text", "date", "timestamp",
               "timestamptz", "interval", "jsonb", "array", "float4", "time", "uuid", "bytea");
}
constexpr auto names_of(columnar::OidAlias /*alias*/) {
  return names("none", "relation", "type", "function", "signature", "schema", "role", "vector", "oid", "names");
}
constexpr auto names_of(const columnar::Datum& /*datum*/) {
  return names("null", "boolean", "integer", "float", "numeric", "interval", "string");
}
constexpr auto names_of(const decltype(columnar::ExpressionForm::what)& /*form*/) {
  return names("none", "column", "literal", "call", "array_call", "array_cast", "quantified", "junction", "in_list", "try_cast",
               "collected", "catch", "finite_offset", "case", "coalesce", "concat", "oid_cast", "percentile_bucket",
               "unless_failed");
}
constexpr auto names_of(columnar::CatchForm::Outcome /*outcome*/) { return names("value_or_null", "true_or_failed", "failure"); }
constexpr auto names_of(columnar::AggregateKind /*kind*/) {
  return names("count_rows", "count", "sum", "average", "min", "max", "bool_and", "bool_or", "collect", "extended");
}
constexpr auto names_of(columnar::AggregateExtension::Function /*function*/) {
  return names("max_by", "min_by", "approx_count_distinct", "approx_percentile", "percentile_cont", "percentile_disc", "bitwise",
               "variance", "pair_statistic", "value_or_null", "failure_of");
}

void visit_fields(auto& field, Is<columnar::Type> auto& type) {
  field("kind", type.kind);
  field("precision", type.precision);
  field("scale", type.scale);
  field("element", type.element);
  field("oid_alias", type.oid_alias);
}
void visit_fields(auto& field, Is<columnar::Field> auto& column) {
  field("name", column.name);
  field("type", column.type);
}
void visit_fields(auto& field, Is<columnar::Schema> auto& schema) { field("fields", schema.fields); }
void visit_fields(auto& field, Is<columnar::Numeric> auto& number) {
  field("low", number.low);
  field("high", number.high);
  field("scale", number.scale);
}
void visit_fields(auto& field, Is<columnar::Interval> auto& interval) {
  field("months", interval.months);
  field("days", interval.days);
  field("microseconds", interval.microseconds);
}
void visit_fields(auto& field, Is<columnar::SortOrder> auto& order) {
  field("is_descending", order.is_descending);
  field("has_nulls_first", order.has_nulls_first);
  field("has_wide_json_numbers", order.has_wide_json_numbers);
}
void visit_fields(auto& field, Is<columnar::SortKey> auto& key) {
  field("value", key.value);
  field("order", key.order);
}
void visit_fields(auto& field, Is<columnar::ZoneContext> auto& context) {
  field("zone", context.zone);
  field("has_zone_names", context.has_zone_names);
  field("has_infinite_times", context.has_infinite_times);
  field("has_wide_json_numbers", context.has_wide_json_numbers);
  field("has_dates_with_offset", context.has_dates_with_offset);
  field("handles_edge_cases", context.handles_edge_cases);
  field("is_day_first", context.is_day_first);
  field("has_iso_intervals", context.has_iso_intervals);
  field("reads_dates_with_offset", context.reads_dates_with_offset);
  field("compares_json_by_value", context.compares_json_by_value);
}
void visit_fields(auto& field, Is<ExpressionEntry> auto& entry) {
  field("type", entry.type);
  field("form", entry.form.what);
  field("due_time", entry.due_time);
  field("operands", entry.operands);
}
void visit_fields(auto& field, Is<columnar::ColumnForm> auto& form) {
  field("index", form.index);
  field("name", form.name);
}
void visit_fields(auto& field, Is<columnar::LiteralForm> auto& form) { field("datum", form.datum); }
void visit_fields(auto& field, Is<columnar::CallForm> auto& form) {
  field("function", form.function);
  field("revision", form.revision);
  field("context", form.context);
}
void visit_fields(auto& field, Is<columnar::ArrayCallForm> auto& form) {
  field("function", form.function);
  field("context", form.context);
}
void visit_fields(auto& field, Is<columnar::ArrayCastForm> auto& form) {
  field("element", form.element);
  field("context", form.context);
}
void visit_fields(auto& field, Is<columnar::QuantifiedForm> auto& form) {
  field("test", form.test);
  field("is_all", form.is_all);
  field("context", form.context);
}
void visit_fields(auto& field, Is<columnar::JunctionForm> auto& form) { field("is_and", form.is_and); }
void visit_fields(auto& field, Is<columnar::InListForm> auto& form) {
  field("values", form.values);
  field("has_null", form.has_null);
}
void visit_fields(auto& field, Is<columnar::TryCastForm> auto& form) { field("cast", form.cast); }
void visit_fields(auto& field, Is<columnar::CollectedForm> auto& form) {
  field("orders", form.orders);
  field("is_keyed", form.is_keyed);
  field("shows_direction", form.shows_direction);
}
void visit_fields(auto& field, Is<columnar::CatchForm> auto& form) { field("outcome", form.outcome); }
void visit_fields(auto& field, Is<columnar::FiniteOffsetForm> auto& form) { field("literal", form.literal); }
void visit_fields(auto& field, Is<columnar::Aggregate> auto& aggregate) {
  field("kind", aggregate.kind);
  field("argument", aggregate.argument);
  field("is_distinct", aggregate.is_distinct);
  field("filter", aggregate.filter);
  field("type", aggregate.type);
  field("extension", aggregate.extension);
}
void visit_fields(auto& field, Is<columnar::AggregateExtension> auto& extension) {
  field("function", extension.function);
  field("fraction", extension.fraction);
  field("is_descending", extension.is_descending);
  field("name", extension.name);
  field("has_wide_json_numbers", extension.has_wide_json_numbers);
  field("inner", extension.inner);
}
template <typename Empty>
  requires std::is_empty_v<Empty>
void visit_fields(auto& /*field*/, Empty& /*empty*/) {}

// --- Steps ---

// What a WindowStarts is constructed from.
struct WindowStartsEntry {
  WindowShape window = {};
  int64_t shift_us = 0;
};

constexpr auto names_of(PlanNode::Kind /*kind*/) {
  return names("source", "view", "map", "window", "group", "join", "union", "unnest", "rank", "upsert", "time_filter", "match");
}
constexpr auto names_of(PlanNode::WindowKind /*kind*/) { return names("fixed", "cumulate", "session"); }
constexpr auto names_of(TemporalMatch::Kind /*kind*/) { return names("as_of", "version", "current"); }
constexpr auto names_of(RankFunction::Kind /*kind*/) {
  return names("row_number", "rank", "dense_rank", "percent_rank", "cume_dist", "ntile", "lag_lead", "nth_value", "aggregate");
}
constexpr auto names_of(RowPattern::Skip /*skip*/) { return names("to_next_row", "past_last_row", "to_first", "to_last"); }

void visit_fields(auto& field, Is<PlanNode> auto& step) {
  field("kind", step.kind);
  field("schema", step.schema);
  field("inputs", step.inputs);
  field("name", step.name);
  field("condition", step.condition);
  field("columns", step.columns);
  field("aggregates", step.aggregates);
  field("key", step.key);
  field("time_column", step.time_column);
  field("window_us", step.window_us);
  field("slide_us", step.slide_us);
  field("window_key", step.window_key);
  field("join_keys", step.join_keys);
  field("keeps_left", step.keeps_left);
  field("keeps_right", step.keeps_right);
  field("has_ordinal", step.has_ordinal);
  field("order", step.order);
  field("ranks", step.ranks);
  field("skipped", step.skipped);
  field("first", step.first);
  field("window_kind", step.window_kind);
  field("time_zone", step.time_zone);
  field("calendar", step.calendar);
  field("temporal", step.temporal);
  field("valid_from", step.valid_from);
  field("valid_until", step.valid_until);
  field("pattern", step.pattern);
  field("ttl_time", step.ttl_time);
  field("ttl_us", step.ttl_us);
  field("method", step.method);
  field("leaf_properties", step.leaf_properties);
  field("is_shared", step.is_shared);
  field("compares_json_by_value", step.compares_json_by_value);
}
void visit_fields(auto& field, Is<JoinKey> auto& key) {
  field("left", key.left);
  field("right", key.right);
  field("nulls_equal", key.nulls_equal);
}
void visit_fields(auto& field, Is<TemporalMatch> auto& match) {
  field("kind", match.kind);
  field("left_time", match.left_time);
  field("right_time", match.right_time);
  field("is_strict", match.is_strict);
  field("is_forward", match.is_forward);
}
void visit_fields(auto& field, Is<RankFunction> auto& function) {
  field("kind", function.kind);
  field("argument", function.argument);
  field("offset", function.offset);
  field("otherwise", function.otherwise);
  field("aggregate", function.aggregate);
  field("frame", function.frame);
  field("type", function.type);
  field("name", function.name);
}
void visit_fields(auto& field, Is<RankFunction::Frame> auto& frame) {
  field("begin", frame.begin);
  field("end", frame.end);
  field("counts_rows", frame.counts_rows);
  field("begin_offset", frame.begin_offset);
  field("end_offset", frame.end_offset);
}
void visit_fields(auto& field, Is<WindowCalendar> auto& calendar) {
  field("has_size_in_months", calendar.has_size_in_months);
  field("has_slide_in_months", calendar.has_slide_in_months);
  field("follows_clock", calendar.follows_clock);
  field("offset_months", calendar.offset_months);
  field("offset_us", calendar.offset_us);
}
void visit_fields(auto& field, Is<WindowShape> auto& window) {
  field("window_kind", window.window_kind);
  field("window_us", window.window_us);
  field("slide_us", window.slide_us);
  field("time_zone", window.time_zone);
  field("calendar", window.calendar);
}
void visit_fields(auto& field, Is<WindowStartsEntry> auto& starts) {
  field("window", starts.window);
  field("shift_us", starts.shift_us);
}
void visit_fields(auto& field, Is<WatermarkColumn> auto& column) {
  field("column", column.column);
  field("lag_us", column.lag_us);
  field("is_window_bound", column.is_window_bound);
  field("starts", column.starts);
}
void visit_fields(auto& field, Is<PlanProperties> auto& properties) {
  field("is_append_only", properties.is_append_only);
  field("unique_keys", properties.unique_keys);
  field("watermark_columns", properties.watermark_columns);
  field("has_column_lags", properties.has_column_lags);
}
void visit_fields(auto& field, Is<RowPattern> auto& pattern) {
  field("variables", pattern.variables);
  field("within_us", pattern.within_us);
  field("skip", pattern.skip);
  field("skip_variable", pattern.skip_variable);
  field("results", pattern.results);
  field("position_column", pattern.position_column);
}
void visit_fields(auto& field, Is<PatternVariable> auto& variable) {
  field("name", variable.name);
  field("least", variable.least);
  field("most", variable.most);
  field("is_greedy", variable.is_greedy);
  field("condition", variable.condition);
  field("values", variable.values);
}
void visit_fields(auto& field, Is<PatternValue> auto& value) {
  field("variable", value.variable);
  field("argument", value.argument);
  field("is_first", value.is_first);
  field("offset", value.offset);
  field("aggregate", value.aggregate);
}

// --- Methods ---

// The cache of a table has no name, because it is not stored.
constexpr auto names_of(const decltype(StepMethod::what)& /*method*/) {
  return names("hash_group", "sliced_group", "session_group", "expiring_group", "window", "time_filter", "hold", "match",
               "hash_join", "as_of_join", "top_n", "final_top_n", "window_function", "");
}
constexpr auto names_of(WindowOutput /*output*/) { return names("windows", "slices", "times"); }
constexpr auto names_of(KeyRole /*role*/) { return names("other", "window_start", "window_end"); }
constexpr auto names_of(ReplayOrder /*order*/) { return names("none", "expiry_last", "event_time"); }
constexpr auto names_of(RankClosing::Kind /*kind*/) { return names("never", "partition", "order"); }
constexpr auto names_of(AsOfJoinSpec::Wait /*wait*/) { return names("nothing", "catch_up", "table", "horizon"); }

void visit_fields(auto& field, Is<Closing> auto& closing) {
  field("lag_us", closing.lag_us);
  field("lateness_us", closing.lateness_us);
  field("is_window", closing.is_window);
  field("starts", closing.starts);
}
void visit_fields(auto& field, Is<HashGroupMethod> auto& method) {
  field("is_append_only", method.is_append_only);
  field("closing", method.closing);
  field("closing_key", method.closing_key);
}
void visit_fields(auto& field, Is<WindowedGroup> auto& group) {
  field("window", group.window);
  field("roles", group.roles);
  field("is_append_only", group.is_append_only);
  field("closing", group.closing);
  field("emits_on_close", group.emits_on_close);
}
void visit_fields(auto& field, Is<SlicedGroupMethod> auto& method) { field("group", method.group); }
void visit_fields(auto& field, Is<SessionGroupMethod> auto& method) { field("group", method.group); }
void visit_fields(auto& field, Is<TimeWindowMethod> auto& method) {
  field("output", method.output);
  field("closing", method.closing);
}
void visit_fields(auto& field, Is<TimeFilterMethod> auto& method) {
  field("is_append_only", method.is_append_only);
  field("earliest", method.earliest);
  field("order", method.order);
}
void visit_fields(auto& field, Is<WindowHoldMethod> auto& method) {
  field("is_append_only", method.is_append_only);
  field("closing", method.closing);
  field("time_column", method.time_column);
}
void visit_fields(auto& field, Is<MatchMethod> auto& method) { field("closing", method.closing); }
void visit_fields(auto& field, Is<HashJoinMethod> auto& method) { field("spec", method.spec); }
void visit_fields(auto& field, Is<HashJoinSpec> auto& join) {
  field("sides", join.sides);
  field("output", join.output);
  field("delays_unmatched", join.delays_unmatched);
  field("watermark_columns", join.watermark_columns);
}
void visit_fields(auto& field, Is<JoinSideSpec> auto& side) {
  field("counts_duplicates", side.counts_duplicates);
  field("is_unique", side.is_unique);
  field("band", side.band);
  field("late", side.late);
  field("expiry", side.expiry);
  field("expires_by_key", side.expires_by_key);
  field("nets_changes", side.nets_changes);
}
void visit_fields(auto& field, Is<BandSpec> auto& band) {
  field("value", band.value);
  field("start", band.start);
  field("lower", band.lower);
  field("upper", band.upper);
}
void visit_fields(auto& field, Is<BandBound> auto& bound) {
  field("value", bound.value);
  field("shift_us", bound.shift_us);
}
void visit_fields(auto& field, Is<JoinTimeLimit> auto& limit) {
  field("column", limit.column);
  field("lag_us", limit.lag_us);
  field("starts", limit.starts);
}
void visit_fields(auto& field, Is<AsOfJoinMethod> auto& method) { field("spec", method.spec); }
void visit_fields(auto& field, Is<AsOfJoinSpec> auto& join) {
  field("wait", join.wait);
  field("stores_left", join.stores_left);
  field("is_left_append_only", join.is_left_append_only);
  field("lag_us", join.lag_us);
  field("watermark_columns", join.watermark_columns);
  field("counts_late_versions", join.counts_late_versions);
}
void visit_fields(auto& field, Is<TopNMethod> auto& method) {
  field("limit", method.limit);
  field("closing", method.closing);
  field("is_append_only", method.is_append_only);
}
void visit_fields(auto& field, Is<TopNLimit> auto& limit) {
  field("numbering", limit.numbering);
  field("skipped", limit.skipped);
  field("last", limit.last);
}
void visit_fields(auto& field, Is<RankClosing> auto& closing) {
  field("kind", closing.kind);
  field("key", closing.key);
  field("delay_us", closing.delay_us);
}
void visit_fields(auto& field, Is<FinalTopNMethod> auto& method) { field("spec", method.spec); }
void visit_fields(auto& field, Is<FinalTopNSpec> auto& top) {
  field("time_column", top.time_column);
  field("closing", top.closing);
  field("retracts", top.retracts);
}
void visit_fields(auto& field, Is<WindowFunctionMethod> auto& method) {
  field("is_incremental", method.is_incremental);
  field("closing", method.closing);
  field("has_chunks", method.has_chunks);
}

}  // namespace weir::streams::stored
