#include "weir/streams/ops/join/join_method.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/streams/ops/join/join_operators.h"
#include "weir/streams/ops/join/join_pairs.h"
#include "weir/streams/ops/time/closing.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/window_starts.h"

namespace weir::streams {
namespace {

constexpr std::array<std::string_view, 2> kJoinInputNames = {"left", "right"};

// The next four functions produce stored text. Do not reword it.
std::string stored_join_expression(const ExpressionPtr& expression) { return expression == nullptr ? "-" : expression->text(); }

std::string stored_join_limit(const std::optional<JoinTimeLimit>& limit) {
  return limit ? fmt::format("{}:{}", limit->column, limit->lag_us) : "-";
}

std::string stored_join_side(const JoinSideSpec& side) {
  const BandSpec& band = side.band;
  return fmt::format("counted {:d}, band {} {} {} {} {} {}, late {}, expiry {} {:d}, netted {:d}", side.counts_duplicates,
                     stored_join_expression(band.value), stored_join_expression(band.start),
                     stored_join_expression(band.lower.value), band.lower.shift_us, stored_join_expression(band.upper.value),
                     band.upper.shift_us, stored_join_limit(side.late), stored_join_limit(side.expiry), side.expires_by_key,
                     side.nets_changes);
}

std::string stored_join_types(const PlanNode& step) {
  std::string text;
  for (const columnar::Field& field : step.schema->fields) text += " " + name_of(field.type);
  return text;
}

// "left join on id = id_2 and at <= at_2". `time` is the comparison of an ASOF join.
std::string describe_join_step(std::string_view method, const PlanNode& step, const std::string& time = {}) {
  const std::string_view kind = step.keeps_left ? (step.keeps_right ? "full " : "left ") : (step.keeps_right ? "right " : "");
  std::string text = fmt::format("{} {}join", method, kind);
  std::string_view separator = " on ";
  const auto add = [&](const std::string& condition) { text.append(std::exchange(separator, " and ")).append(condition); };
  for (const JoinKey& key : step.join_keys)
    add(fmt::format("{} {} {}", key.left->text(), key.nulls_equal ? "IS NOT DISTINCT FROM" : "=", key.right->text()));
  if (!time.empty()) add(time);
  if (step.condition != nullptr) text += " where " + step.condition->text();
  return text;
}

// "the watermark passes at + 00:01:00"
std::string describe_join_expiry(std::string_view time, int64_t lag_us) {
  // The bound of a window expires when the watermark reaches it, one microsecond before the watermark passes it.
  const bool is_reached = (lag_us + 1) % 1000 == 0;
  if (is_reached) ++lag_us;
  std::string text = fmt::format("the watermark {} {}", is_reached ? "reaches" : "passes", time);
  if (lag_us == 0) return text;
  return fmt::format("{} {} {}", text, lag_us < 0 ? '-' : '+', span_text(lag_us < 0 ? -lag_us : lag_us));
}

std::string describe_join_limit(const std::string& time, const JoinTimeLimit& limit) {
  if (limit.starts == nullptr) return describe_join_expiry(time, limit.lag_us);
  return describe_join_expiry("the end of the window of " + time, limit.lag_us - limit.starts->longest_us());
}

// Whether all rows of `step` derive from the single row of a query without FROM, such as those of VALUES.
bool has_constant_rows(const PlanNode& step) {
  using enum PlanNode::Kind;
  if (step.inputs.empty()) return step.kind == kView && step.name.empty();
  return (step.kind == kMap || step.kind == kUnnest || step.kind == kUnion) && step.method == nullptr &&
         std::ranges::all_of(step.inputs, [](const PlanPtr& input) { return has_constant_rows(*input); });
}

const TemporalMatch& temporal_match_of(const PlanNode& step) {
  WEIR_ASSERT(step.temporal.has_value());
  return *step.temporal;
}

}  // namespace

bool is_probed_in_first_epoch_only(const PlanNode& step, size_t input) {
  return !step.temporal && has_constant_rows(*step.inputs[1 - input]) && properties_of(*step.inputs[input]).is_append_only;
}

TimestampUs JoinTimeLimit::limit_at(TimestampUs watermark) const {
  const TimestampUs due = shifted_time(watermark, -lag_us);
  return starts == nullptr ? due : shifted_time(starts->last_due_at(shifted_time(due, -1)), 1);
}

TimestampUs JoinTimeLimit::passed_at(TimestampUs time) const {
  return shifted_time(starts == nullptr ? time : starts->due_time_of(time), lag_us + 1);
}

std::string HashJoinMethod::stored_text(const PlanNode& step) const {
  std::string output;
  for (const bool is_used : spec.output) output += is_used ? '1' : '0';
  return fmt::format("hash join 1 (left {}) (right {}) output {} delayed {:d} types{}", stored_join_side(spec.sides[0]),
                     stored_join_side(spec.sides[1]), output, spec.delays_unmatched, stored_join_types(step));
}

MethodLayout HashJoinMethod::layout(const PlanNode& step) const {
  MethodLayout layout{.text = fmt::format("hash join {:d}", spec.delays_unmatched),
                      .stores_only_values = !step.temporal,
                      .watermark_table = " progress"};
  const JoinPairs pairs(step, spec.output);
  for (size_t input = 0; input < spec.sides.size(); ++input) {
    const JoinSideSpec& side = spec.sides[input];
    const auto add_column = [&](size_t column) {
      const columnar::Field& field = step.inputs[input]->schema->fields[column];
      layout.values.push_back({input, columnar::make_column(column, field.type, field.name)});
    };
    layout.text += fmt::format(" ({:d} {} {} {:d} {:d} {:d} {:d} {:d})", side.counts_duplicates, side.band.lower.shift_us,
                               side.band.upper.shift_us, side.late.has_value(), side.expiry.has_value(), side.expires_by_key,
                               side.nets_changes, is_probed_in_first_epoch_only(step, input));
    layout.values.insert(layout.values.end(), {{input, side.band.value},
                                               {input, side.band.start},
                                               {1 - input, side.band.lower.value},
                                               {1 - input, side.band.upper.value}});
    for (const std::optional<JoinTimeLimit>& limit : {side.late, side.expiry}) {
      if (!limit) continue;
      add_column(limit->column);
      layout.limits_us.push_back(limit->lag_us);
    }
    std::ranges::for_each(pairs.packed_columns(input), add_column);
  }
  return layout;
}

std::string HashJoinMethod::describe(const PlanNode& step) const {
  const auto& [left, right] = spec.sides;
  std::string_view method = "hash";
  if (left.band.value != nullptr || right.band.value != nullptr) method = "band";
  if (left.expiry || right.expiry) method = left.expires_by_key || right.expires_by_key ? "window" : "interval";
  if (step.temporal) method = "lookup";
  return describe_join_step(method, step) + (left.nets_changes || right.nets_changes ? " (dynamic filter)" : "");
}

StepState HashJoinMethod::state(const PlanNode& step) const {
  StepState state;
  state.keeps = step.temporal ? "the rows of the right input" : "the rows of both inputs";
  // The growth does not reflect this, because stored plans depend on it.
  if (is_probed_in_first_epoch_only(step, 0) || is_probed_in_first_epoch_only(step, 1))
    state.keeps = "the rows of the first epoch";
  std::string_view unexpiring;
  for (size_t input = step.temporal ? 1 : 0; input < spec.sides.size(); ++input) {
    const JoinSideSpec& side = spec.sides[input];
    if (side.expiry) {
      const std::string& time = step.inputs[input]->schema->fields[side.expiry->column].name;
      state.until += fmt::format("{}on the {} when {}", state.until.empty() ? "" : ", ", kJoinInputNames[input],
                                 describe_join_limit(time, *side.expiry));
    } else if (!side.is_unique || !step.join_keys.empty()) {
      state.growth = std::max(state.growth, side.is_unique ? StepState::Growth::kPerKey : StepState::Growth::kPerRow);
      unexpiring = kJoinInputNames[input];
    }
  }
  if (!state.until.empty() && !unexpiring.empty()) state.until += fmt::format(", never on the {}", unexpiring);
  return state;
}

void HashJoinMethod::refine(const PlanNode& step, const std::vector<PlanProperties>& inputs, PlanProperties& properties) const {
  if (step.temporal || spec.delays_unmatched) properties.is_append_only = inputs[0].is_append_only;
  for (const WatermarkColumn& column : spec.watermark_columns) {
    if (properties.watermark_column(column.column) == nullptr) properties.watermark_columns.push_back(column);
  }
  // A column that the reader does not use is NULL.
  std::erase_if(properties.watermark_columns, [&](const WatermarkColumn& column) { return !spec.output[column.column]; });
}

std::unique_ptr<Operator> HashJoinMethod::make_operator(const PlanNode& step, const std::string& name) const {
  return make_hash_join(step, spec, name);
}

std::string AsOfJoinMethod::stored_text(const PlanNode& step) const {
  return fmt::format("as of join 1 wait {} left {:d} {:d} lag {} types{}{}", static_cast<int>(spec.wait), spec.stores_left,
                     spec.is_left_append_only, spec.lag_us ? std::to_string(*spec.lag_us) : "-", stored_join_types(step),
                     spec.counts_late_versions ? " late versions" : "");
}

MethodLayout AsOfJoinMethod::layout(const PlanNode& /*step*/) const {
  MethodLayout layout{fmt::format("as of join {} {:d} {:d} {:d}", static_cast<int>(spec.wait), spec.stores_left,
                                  spec.is_left_append_only, spec.counts_late_versions)};
  if (spec.lag_us) layout.limits_us = {*spec.lag_us};
  return layout;
}

std::string AsOfJoinMethod::describe(const PlanNode& step) const {
  const TemporalMatch& match = temporal_match_of(step);
  if (match.kind == TemporalMatch::Kind::kVersion)
    return describe_join_step("temporal", step) + " as of " + match.left_time->text();
  return describe_join_step("asof", step,
                            fmt::format("{} {}{} {}", match.left_time->text(), match.is_forward ? '<' : '>',
                                        match.is_strict ? "" : "=", match.right_time->text()));
}

StepState AsOfJoinMethod::state(const PlanNode& step) const {
  const TemporalMatch& match = temporal_match_of(step);
  const bool has_versions = match.kind == TemporalMatch::Kind::kVersion;
  StepState state{StepState::Growth::kPerRow, has_versions ? "the versions of the table's rows" : "the rows of the right input"};
  if (spec.stores_left) state.keeps += " and the rows of the left input";
  if (!spec.lag_us) return state;
  state.growth = step.join_keys.empty() ? StepState::Growth::kBounded : StepState::Growth::kPerKey;
  state.until = "when " + describe_join_expiry("their time", *spec.lag_us);
  state.until += match.is_forward ? ", except left rows without a match" : ", except the newest right row of each key";
  return state;
}

void AsOfJoinMethod::refine(const PlanNode& /*step*/, const std::vector<PlanProperties>& /*inputs*/,
                            PlanProperties& properties) const {
  properties.is_append_only = spec.is_left_append_only && !spec.stores_left;
  properties.watermark_columns = spec.watermark_columns;
}

std::unique_ptr<Operator> AsOfJoinMethod::make_operator(const PlanNode& step, const std::string& name) const {
  return make_as_of_join(step, spec, name);
}

}  // namespace weir::streams
