// Chooses the operator for Top-N and window functions (streams/ops/rank/rank_operators.h).
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/base/assert.h"
#include "weir/columnar/expression/conjuncts.h"
#include "weir/sql/optimizer/physical_plan.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/planner/columns.h"
#include "weir/streams/ops/rank/rank.h"
#include "weir/streams/ops/time/closing.h"
#include "weir/streams/plan_properties.h"
#include "weir/streams/shifted_watermark.h"
#include "weir/streams/step_method.h"

namespace weir::sql {
namespace {

using streams::RankClosing;
using streams::RankFunction;
using streams::TopNLimit;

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
  node->method = make_method(streams::TopNMethod{limit, rank_closing_of(rank, input, false, context), input.is_append_only});
  return node;
}

// Whether rows are only added, although window functions may change their results. Scattered updates of chunks would be costly.
bool is_rarely_updated(const PlanNode& step) {
  const bool keeps_rows = step.kind == PlanNode::Kind::kMap || streams::method_as<streams::WindowFunctionMethod>(step) != nullptr;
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
  node->method = make_method(streams::WindowFunctionMethod{is_incremental, closing, has_chunks});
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
