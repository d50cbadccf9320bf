// Chooses the operator for Top-N and window functions (streams/ops/rank/rank_operators.h).
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/columnar/expression/conjuncts.h"
#include "weir/sql/optimizer/physical_plan.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/explain_step.h"
#include "weir/streams/operator.h"
#include "weir/streams/ops/rank/rank.h"
#include "weir/streams/ops/rank/rank_operators.h"
#include "weir/streams/ops/time/closing.h"
#include "weir/streams/plan_properties.h"
#include "weir/streams/shifted_watermark.h"
#include "weir/streams/step_method.h"

namespace weir::sql {
namespace {

using streams::RankClosing;
using streams::RankFunction;
using streams::StepState;
using streams::TopNLimit;

std::string rank_closing_text(const RankClosing& closing) {
  if (closing.kind == RankClosing::Kind::kNever) return "";
  return fmt::format(" closed by {} {} after {}", closing.kind == RankClosing::Kind::kOrder ? "order" : "partition", closing.key,
                     closing.delay_us);
}

// `text` identifies the method, apart from `closing`.
streams::MethodLayout rank_layout(const std::string& text, const RankClosing& closing) {
  if (closing.kind == RankClosing::Kind::kNever) return {text};
  return {.text = text + rank_closing_text({closing.kind, closing.key}), .limits_us = {closing.delay_us}};
}

// `state` is that of a step whose partitions never close.
StepState with_rank_expiry(StepState state, const PlanNode& step, const RankClosing& closing) {
  const auto interval = [](int64_t us) {
    constexpr int64_t kSecondUs = 1'000'000;
    if (us % kSecondUs == 1) --us;  // a time is closed when the watermark has passed it
    return streams::span_text(us);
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

class TopNMethod final : public streams::StepMethod {
 public:
  TopNMethod(TopNLimit limit, RankClosing closing, bool is_append_only)
      : limit_(limit), closing_(closing), is_append_only_(is_append_only) {}

  std::string stored_text(const PlanNode&) const override {
    return fmt::format("{} top {} by {} behind {}{}{}", is_packed() ? "packed" : "sorted", limit_.last, numbering(),
                       limit_.skipped, is_append_only_ ? " append-only" : "", rank_closing_text(closing_));
  }
  streams::MethodLayout layout(const PlanNode& step) const override {
    return rank_layout(TopNMethod(limit_, {}, is_append_only_).stored_text(step), closing_);
  }
  std::string describe(const PlanNode& step) const override {
    return explain_rank(step) + (has_ties() ? fmt::format(" limit {} by {}()", limit_.last, numbering()) : "");
  }
  StepState state(const PlanNode& step) const override {
    if ((!is_append_only_ && !is_packed()) || limit_.last == TopNLimit::kUnlimited)
      return with_rank_expiry({StepState::Growth::kPerRow, "all input rows"}, step, closing_);
    const std::string rows = has_ties()         ? fmt::format("the rows with a {} up to {}", numbering(), limit_.last)
                             : limit_.last == 1 ? "one row"
                                                : fmt::format("{} rows", limit_.last);
    if (step.columns.empty()) return with_rank_expiry({StepState::Growth::kBounded, rows}, step, closing_);
    return with_rank_expiry({StepState::Growth::kPerKey, rows + " per partition"}, step, closing_);
  }
  std::unique_ptr<streams::Operator> make_operator(const PlanNode& step, const std::string& name) const override {
    if (is_packed()) return make_packed_top_n(step, name, limit_, closing_);
    return make_sorted_top_n(step, name, limit_, closing_, is_append_only_);
  }

 private:
  bool has_ties() const { return limit_.numbering != RankFunction::Kind::kRowNumber; }
  bool is_packed() const {
    return limit_.last == 0 || (is_append_only_ && !has_ties() && limit_.last <= streams::kPackedTopNRowsMax);
  }
  std::string_view numbering() const {
    return !has_ties() ? "row_number" : limit_.numbering == RankFunction::Kind::kRank ? "rank" : "dense_rank";
  }

  TopNLimit limit_;
  RankClosing closing_;
  bool is_append_only_;
};

class WindowFunctionMethod final : public streams::StepMethod {
 public:
  WindowFunctionMethod(bool is_incremental, RankClosing closing, bool has_chunks)
      : is_incremental_(is_incremental), closing_(closing), has_chunks_(has_chunks) {}

  std::string stored_text(const PlanNode&) const override {
    return (is_incremental_ ? "incremental window" : "window") + rank_closing_text(closing_);
  }
  streams::MethodLayout layout(const PlanNode&) const override {
    return rank_layout(is_incremental_ ? "incremental window" : "window", closing_);
  }
  std::string describe(const PlanNode& step) const override {
    return (is_incremental_ ? "incremental " : "") + explain_rank(step);
  }
  StepState state(const PlanNode& step) const override {
    return with_rank_expiry({StepState::Growth::kPerRow, "all input rows"}, step, closing_);
  }
  std::unique_ptr<streams::Operator> make_operator(const PlanNode& step, const std::string& name) const override {
    if (is_incremental_) return make_over_window(step, name, closing_, has_chunks_);
    return std::make_unique<streams::Rank>(step, name, closing_);
  }

 private:
  bool is_incremental_;
  RankClosing closing_;
  bool has_chunks_;  // not in stored_text(), because the operator reads both layouts
};

// The time after which the watermark closes a value of `key`, if it does.
std::optional<int64_t> rank_key_delay_us(const columnar::Expression& key, const streams::PlanProperties& input,
                                         const StateOptions& options) {
  const std::optional<streams::WatermarkColumn> column = streams::shifted_watermark(key, input);
  if (!column) return std::nullopt;
  const streams::Closing closing = streams::Closing::of(*column, options.lateness_us);
  return closing.lag_us + closing.lateness_us;
}

RankClosing rank_closing_of(const PlanNode& rank, const streams::PlanProperties& input, bool can_close_order,
                            const PhysicalContext& context) {
  if (context.is_ad_hoc || rank.ttl_time != nullptr) return {};
  for (size_t i = 0; i < rank.columns.size(); ++i) {
    if (const auto delay_us = rank_key_delay_us(*rank.columns[i], input, context.options))
      return {RankClosing::Kind::kPartition, i, *delay_us};
  }
  if (!can_close_order || rank.order.empty() || rank.order[0].order != columnar::SortOrder{}) return {};
  const auto delay_us = rank_key_delay_us(*rank.order[0].value, input, context.options);
  return delay_us ? RankClosing{RankClosing::Kind::kOrder, 0, *delay_us} : RankClosing{};
}

std::optional<TopNLimit> row_limit_of(const PlanNode& rank) {
  if (!rank.first && rank.skipped == 0) return std::nullopt;
  constexpr auto kUnlimited = static_cast<uint64_t>(TopNLimit::kUnlimited);
  const uint64_t skipped = std::min(rank.skipped, kUnlimited);
  const uint64_t last = skipped + std::min(rank.first.value_or(kUnlimited), kUnlimited - skipped);
  return TopNLimit{.skipped = static_cast<int64_t>(skipped), .last = static_cast<int64_t>(last)};
}

std::shared_ptr<PlanNode> with_top_n_method(const PlanNode& rank, TopNLimit limit, const PhysicalContext& context) {
  const streams::PlanProperties input = streams::properties_of(*rank.inputs[0]);
  if (limit.last == 0) limit = {.last = 0};
  auto node = std::make_shared<PlanNode>(rank);
  node->method = std::make_shared<TopNMethod>(limit, rank_closing_of(rank, input, false, context), input.is_append_only);
  return node;
}

// Whether rows are only added, although window functions may change their results. Scattered updates of chunks would be costly.
bool is_rarely_updated(const PlanNode& step) {
  const bool keeps_rows =
      step.kind == PlanNode::Kind::kMap || dynamic_cast<const WindowFunctionMethod*>(step.method.get()) != nullptr;
  return keeps_rows ? is_rarely_updated(*step.inputs[0]) : streams::properties_of(step).is_append_only;
}

PlanPtr with_rank_method(const PlanPtr& rank, const PhysicalContext& context) {
  if (const std::optional<TopNLimit> limit = row_limit_of(*rank); limit && streams::only_numbers_rows(*rank))
    return with_top_n_method(*rank, *limit, context);
  WEIR_ASSERT(rank->ttl_time == nullptr && rank->skipped == 0, rank->ranks.size());
  const bool is_incremental = std::ranges::all_of(rank->ranks, streams::is_incremental);
  const RankClosing closing = rank_closing_of(*rank, streams::properties_of(*rank->inputs[0]), is_incremental, context);
  auto node = std::make_shared<PlanNode>(*rank);
  if (is_incremental) node->first.reset();  // it was derived from a condition, which the step above still has
  const bool has_chunks = context.catalog.rules().has_window_chunks && is_rarely_updated(*rank->inputs[0]);
  node->method = std::make_shared<WindowFunctionMethod>(is_incremental, closing, has_chunks);
  return node;
}

// A condition that holds only for rows with a number up to `last`.
struct RankBound {
  RankFunction::Kind numbering;
  int64_t last;
  bool is_exact;  // it holds for all such rows
};

std::optional<RankBound> rank_bound_of(const columnar::Expression& condition, const PlanNode& rank) {
  const auto sides = condition.operands();
  if (sides.size() != 2) return std::nullopt;
  const bool is_reversed = sides[0]->literal() != nullptr;
  const std::optional<size_t> column = as_column(*sides[is_reversed ? 1 : 0]);
  const int64_t* const number = literal_datum<int64_t>(*sides[is_reversed ? 0 : 1]);
  const size_t input_width = rank.inputs[0]->schema->fields.size();
  if (!column || *column < input_width || number == nullptr) return std::nullopt;
  const RankFunction::Kind numbering = rank.ranks[*column - input_width].kind;
  const int64_t last = std::clamp<int64_t>(*number, 0, TopNLimit::kUnlimited - 1);
  const std::string_view sign = condition.function();
  if (sign == "=") return RankBound{numbering, last, last <= 1};
  if (sign == (is_reversed ? ">=" : "<=")) return RankBound{numbering, last, true};
  if (sign == (is_reversed ? ">" : "<")) return RankBound{numbering, std::max<int64_t>(last - 1, 0), true};
  return std::nullopt;
}

// Moves the limit in the condition of `map` into the kRank below it. If the numbers are then unused, they are removed, so that a
// row whose number shifts is not emitted again.
PlanPtr with_rank_limit(const PlanPtr& map, const PhysicalContext& context) {
  const PlanNode& rank = *map->inputs[0];
  std::vector<ExpressionPtr> conditions;
  if (map->condition != nullptr) conditions = conjuncts_of(map->condition);
  if (conditions.size() > kConditionsMax) return map;
  std::optional<TopNLimit> limit = row_limit_of(rank);
  for (const ExpressionPtr& condition : conditions) {
    const std::optional<RankBound> bound = rank_bound_of(*condition, rank);
    if (bound && (!limit || (limit->numbering == bound->numbering && limit->skipped == 0 && bound->last < limit->last)))
      limit = TopNLimit{.numbering = bound->numbering, .last = bound->last};
  }
  if (!limit) return map;
  std::erase_if(conditions, [&](const ExpressionPtr& condition) {
    const std::optional<RankBound> bound = rank_bound_of(*condition, rank);
    return bound && bound->is_exact && bound->numbering == limit->numbering && bound->last >= limit->last;
  });
  const columnar::SchemaPtr& input_schema = rank.inputs[0]->schema;
  const auto reads_number = [&](const ExpressionPtr& expression) {
    return std::ranges::any_of(columns_read(*expression), [&](size_t column) { return column >= input_schema->fields.size(); });
  };
  const std::shared_ptr<PlanNode> top = with_top_n_method(rank, *limit, context);
  if (limit->numbering == RankFunction::Kind::kRowNumber && limit->skipped == 0) top->first = static_cast<uint64_t>(limit->last);
  if (std::ranges::none_of(map->columns, reads_number) && std::ranges::none_of(conditions, reads_number)) {
    top->ranks.clear();
    top->schema = input_schema;
  }
  auto node = std::make_shared<PlanNode>(*map);
  node->inputs[0] = top;
  node->condition = conditions.empty() ? nullptr : conditions.size() == 1 ? conditions[0] : all_of(std::move(conditions));
  return node;
}

}  // namespace

Result<PlanPtr> choose_rank_method(const PlanPtr& step, const PhysicalContext& context) {
  if (step->method != nullptr) return step;
  if (step->kind == PlanNode::Kind::kRank) return with_rank_method(step, context);
  if (step->kind != PlanNode::Kind::kMap) return step;
  const PlanNode& input = *step->inputs[0];
  const bool is_numbering = input.kind == PlanNode::Kind::kRank && !input.ranks.empty() && streams::only_numbers_rows(input);
  return is_numbering ? with_rank_limit(step, context) : step;
}

}  // namespace weir::sql
