#include "weir/streams/ops/rank/rank_methods.h"

#include <cstdlib>
#include <optional>
#include <string_view>

#include <fmt/format.h>

#include "weir/streams/operator.h"
#include "weir/streams/ops/rank/rank.h"
#include "weir/streams/ops/time/closing.h"

namespace weir::streams {
namespace {

std::string rank_closing_text(const RankClosing& closing) {
  if (closing.kind == RankClosing::Kind::kNever) return "";
  return fmt::format(" closed by {} {} after {}", closing.kind == RankClosing::Kind::kOrder ? "order" : "partition", closing.key,
                     closing.delay_us);
}

// `text` identifies the method, apart from `closing`.
MethodLayout rank_layout(const std::string& text, const RankClosing& closing) {
  if (closing.kind == RankClosing::Kind::kNever) return {text};
  return {.text = text + rank_closing_text({closing.kind, closing.key}), .limits_us = {closing.delay_us}};
}

// `state` is that of a step whose partitions never close.
StepState with_rank_expiry(StepState state, const PlanNode& step, const RankClosing& closing) {
  const auto interval = [](int64_t us) {
    constexpr int64_t kSecondUs = 1'000'000;
    if (us % kSecondUs == 1) --us;  // a time is closed when the watermark has passed it
    return span_text(us);
  };
  if (step.ttl_time != nullptr) {
    state.growth = StepState::Growth::kBounded;
    state.until = fmt::format("{} after the partition's latest row", interval(step.ttl_us));
  } else if (closing.kind == RankClosing::Kind::kPartition) {
    state.growth = StepState::Growth::kBounded;
    state.until = fmt::format("{} after {}", interval(closing.delay_us), step.columns[closing.key]->text());
  } else if (closing.kind == RankClosing::Kind::kOrder) {
    state.growth = step.columns.empty() ? StepState::Growth::kBounded : StepState::Growth::kPerKey;
    state.keeps = "recent input rows";
    state.until = fmt::format("{} after {}, except for the last frame{}", interval(closing.delay_us), step.order[0].value->text(),
                              step.columns.empty() ? "" : " of each partition");
  }
  return state;
}

std::string describe_frame_bound(const std::optional<int64_t>& rows, const columnar::ExpressionPtr& offset,
                                 std::string_view unbounded) {
  if (offset != nullptr) return fmt::format("current value + {}", offset->text());
  if (!rows) return fmt::format("UNBOUNDED {}", unbounded);
  if (*rows == 0) return "CURRENT ROW";
  return fmt::format("{} {}", std::abs(*rows), *rows < 0 ? "PRECEDING" : "FOLLOWING");
}

std::string describe_window_function(const RankFunction& function) {
  const auto& frame = function.frame;
  const bool is_whole_partition = !frame.end && function.kind == RankFunction::Kind::kAggregate;
  if (!frame.counts_rows && !is_whole_partition && frame.begin_offset == nullptr && frame.end_offset == nullptr)
    return function.name;
  return fmt::format("{} {} BETWEEN {} AND {}", function.name, frame.counts_rows ? "ROWS" : "RANGE",
                     describe_frame_bound(frame.begin, frame.begin_offset, "PRECEDING"),
                     describe_frame_bound(frame.end, frame.end_offset, "FOLLOWING"));
}

bool has_ties(const TopNLimit& limit) { return limit.numbering != RankFunction::Kind::kRowNumber; }

bool is_packed(const TopNMethod& top) {
  return top.limit.last == 0 || (top.is_append_only && !has_ties(top.limit) && top.limit.last <= kPackedTopNRowsMax);
}

std::string_view numbering_name(const TopNLimit& limit) {
  return !has_ties(limit) ? "row_number" : limit.numbering == RankFunction::Kind::kRank ? "rank" : "dense_rank";
}

}  // namespace

std::string describe_rank(const PlanNode& step) {
  std::string text = step.ranks.empty() ? "top-n" : "window";
  for (const RankFunction& function : step.ranks) {
    text += (&function == step.ranks.data() ? " " : ", ") + describe_window_function(function);
  }
  for (const ExpressionPtr& key : step.columns) text += (&key == step.columns.data() ? " partition by " : ", ") + key->text();
  for (const columnar::SortKey& key : step.order) {
    text += (&key == step.order.data() ? " order by " : ", ") + key.value->text();
    if (key.order.is_descending) text += " DESC";
    if (key.order.is_descending != key.order.has_nulls_first) text += key.order.has_nulls_first ? " NULLS FIRST" : " NULLS LAST";
  }
  if (step.first) text += fmt::format(" limit {}", *step.first);
  if (step.skipped > 0) text += fmt::format(" offset {}", step.skipped);
  return text;
}

std::string TopNMethod::stored_text(const PlanNode& /*step*/) const {
  return fmt::format("{} top {} by {} behind {}{}{}", is_packed(*this) ? "packed" : "sorted", limit.last, numbering_name(limit),
                     limit.skipped, is_append_only ? " append-only" : "", rank_closing_text(closing));
}

MethodLayout TopNMethod::layout(const PlanNode& step) const {
  return rank_layout(TopNMethod{limit, {}, is_append_only}.stored_text(step), closing);
}

std::string TopNMethod::describe(const PlanNode& step) const {
  return describe_rank(step) + (has_ties(limit) ? fmt::format(" limit {} by {}()", limit.last, numbering_name(limit)) : "");
}

StepState TopNMethod::state(const PlanNode& step) const {
  if ((!is_append_only && !is_packed(*this)) || limit.last == TopNLimit::kUnlimited)
    return with_rank_expiry({StepState::Growth::kPerRow, "all input rows"}, step, closing);
  const std::string rows = has_ties(limit)   ? fmt::format("the rows with a {} up to {}", numbering_name(limit), limit.last)
                           : limit.last == 1 ? "one row"
                                             : fmt::format("{} rows", limit.last);
  if (step.columns.empty()) return with_rank_expiry({StepState::Growth::kBounded, rows}, step, closing);
  return with_rank_expiry({StepState::Growth::kPerKey, rows + " per partition"}, step, closing);
}

std::unique_ptr<Operator> TopNMethod::make_operator(const PlanNode& step, const std::string& name) const {
  if (is_packed(*this)) return make_packed_top_n(step, name, limit, closing);
  return make_sorted_top_n(step, name, limit, closing, is_append_only);
}

std::string WindowFunctionMethod::stored_text(const PlanNode& /*step*/) const {
  return (is_incremental ? "incremental window" : "window") + rank_closing_text(closing);
}

MethodLayout WindowFunctionMethod::layout(const PlanNode& /*step*/) const {
  return rank_layout(is_incremental ? "incremental window" : "window", closing);
}

std::string WindowFunctionMethod::describe(const PlanNode& step) const {
  return (is_incremental ? "incremental " : "") + describe_rank(step);
}

StepState WindowFunctionMethod::state(const PlanNode& step) const {
  return with_rank_expiry({StepState::Growth::kPerRow, "all input rows"}, step, closing);
}

std::unique_ptr<Operator> WindowFunctionMethod::make_operator(const PlanNode& step, const std::string& name) const {
  if (is_incremental) return make_over_window(step, name, closing, has_chunks);
  return std::make_unique<Rank>(step, name, closing);
}

}  // namespace weir::streams
