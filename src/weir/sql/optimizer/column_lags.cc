#include "weir/sql/optimizer/column_lags.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <utility>

#include "weir/base/assert.h"
#include "weir/sql/optimizer/dataflow_times.h"
#include "weir/sql/optimizer/join_methods_bounds.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/optimizer/time_columns.h"
#include "weir/sql/optimizer/time_expression.h"
#include "weir/sql/planner/columns.h"
#include "weir/streams/step_method.h"
#include "weir/streams/window_starts.h"

namespace weir::sql {
namespace {

using streams::PlanProperties;
using streams::WatermarkColumn;

// Larger lags count as unknown, so that their sums cannot overflow.
constexpr int64_t kColumnLagMaxUs = int64_t{1000} * 366 * 24 * 3600 * 1'000'000;

// The lags that hold if any stored row can change.
ColumnLags lags_of_stored_rows(ColumnLags lags) {
  for (std::optional<ColumnLag>& lag : lags) {
    if (lag && !lag->bounds_rows) lag.reset();
  }
  return lags;
}

size_t last_window_number(const ColumnLags& lags) {
  size_t last = 0;
  for (const std::optional<ColumnLag>& lag : lags) last = std::max(last, lag ? lag->window : 0);
  return last;
}

// Records in `result` that `column` of `input` has at most this lag, and what follows for the other bounds of its window.
void limit_lag(const ColumnLags& input, size_t column, int64_t lag_us, ColumnLags& result, bool bounds_rows = false) {
  const ColumnLag own = input[column].value_or(ColumnLag());
  for (size_t i = 0; i < input.size(); ++i) {
    ColumnLag lag = input[i].value_or(ColumnLag());
    if (i != column && (own.window == 0 || lag.window != own.window)) continue;
    lag.lag_us = lag_us + (lag.before_end_us == own.before_end_us ? 0 : lag.before_end_us);
    lag.bounds_rows = bounds_rows;
    std::optional<ColumnLag>& known = result[i];
    if (!known || lag.lag_us < known->lag_us) known = lag;
  }
}

// The lags of rows that are emitted when the watermark is `lag_us` past `column`.
ColumnLags lags_of_delayed_rows(const ColumnLags& input, size_t column, int64_t lag_us) {
  ColumnLags result(input.size());
  limit_lag(input, column, lag_us, result);
  return result;
}

ColumnLags projected_lags(const std::vector<ExpressionPtr>& columns, const ColumnLags& input) {
  ColumnLags result;
  for (const ExpressionPtr& column : columns) {
    const std::optional<streams::ShiftedColumn> bound = time_lower_bound(*column);
    std::optional<ColumnLag>& lag = result.emplace_back(bound ? input[bound->column] : std::nullopt);
    if (!bound || !lag || bound->shift_us == 0) continue;
    lag->lag_us -= bound->shift_us;
    lag->window = 0;
  }
  return result;
}

ColumnLags union_lags(const std::vector<ColumnLags>& inputs) {
  ColumnLags result = inputs.front();
  for (const ColumnLags& input : inputs) {
    for (size_t i = 0; i < result.size(); ++i) {
      std::optional<ColumnLag>& common = result[i];
      const std::optional<ColumnLag>& own = input[i];
      if (!own) common.reset();
      if (!own || !common) continue;
      const bool is_same_bound = common->window == own->window && common->is_window_bound == own->is_window_bound &&
                                 (common->before_end_us == 0) == (own->before_end_us == 0);
      common = {std::max(common->lag_us, own->lag_us), common->is_window_bound && own->is_window_bound,
                common->bounds_rows && own->bounds_rows, is_same_bound ? own->window : 0,
                std::max(common->before_end_us, own->before_end_us)};
    }
  }
  return result;
}

// Whether a row's result is independent of the rows that follow its peers in ascending order.
bool ignores_following_rows(const streams::RankFunction& function) {
  using enum streams::RankFunction::Kind;
  if (function.kind == kLagLead) return function.offset <= 0;
  if (function.kind == kNthValue || function.kind == kAggregate) {
    if (function.frame.end_offset == nullptr) return function.frame.end.value_or(1) <= 0;
    const auto* const offset = std::get_if<columnar::Interval>(&function.frame.end_offset->literal()->datum);
    return offset != nullptr && offset->months <= 0 && offset->days <= 0 && offset->microseconds <= 0;
  }
  return function.kind == kRowNumber || function.kind == kRank || function.kind == kDenseRank;
}

// The first sort key that can differ within a partition, or null. The ORDER BY of DISTINCT ON begins with the partition.
const columnar::SortKey* leading_sort_key(const PlanNode& rank) {
  const PlanNode& input = *rank.inputs[0];
  // A map may provide the same value in two columns.
  const auto text_of_key = [&](const ExpressionPtr& key) {
    const std::optional<size_t> column = input.kind == PlanNode::Kind::kMap ? as_column(*key) : std::nullopt;
    return std::pair(column.has_value(), (column ? input.columns[*column] : key)->text());
  };
  for (const columnar::SortKey& key : rank.order) {
    if (std::ranges::none_of(rank.columns, [&](const ExpressionPtr& by) { return text_of_key(by) == text_of_key(key.value); }))
      return &key;
  }
  return nullptr;
}

ColumnLags rank_lags(const PlanNode& rank, const ColumnLags& input) {
  ColumnLags result = lags_of_stored_rows(input);
  const auto keep = [&](const ExpressionPtr& key, int64_t least_lag_us) {
    const std::optional<streams::ShiftedColumn> time = streams::as_shifted_column(*key);
    const std::optional<ColumnLag> lag = time ? input[time->column] : std::nullopt;
    if (time && lag) limit_lag(input, time->column, std::max(lag->lag_us, least_lag_us), result);
  };
  const columnar::SortKey* const order = leading_sort_key(rank);
  if (rank.ttl_time != nullptr) {
    // A partition expires by its latest row, so any other row may be of any age.
    const bool keeps_latest = order != nullptr && order->order.is_descending && rank.first == 1 && rank.skipped == 0 &&
                              as_column(*order->value) && as_column(*order->value) == as_column(*rank.ttl_time);
    if (keeps_latest) keep(order->value, rank.ttl_us);
    return result;
  }
  // A change affects only its own partition, and in ascending order only the rows from its own time on.
  for (const ExpressionPtr& key : rank.columns) keep(key, INT64_MIN);
  if (const ExpressionPtr key = forward_sort_key(rank)) keep(key, INT64_MIN);
  return result;
}

// Whether all rows of `plan` appear in the first epoch.
bool has_constant_rows(const PlanNode& plan) {
  return plan.name.empty() && plan.kind != PlanNode::Kind::kTimeFilter &&
         std::ranges::all_of(plan.inputs, [](const PlanPtr& input) { return has_constant_rows(*input); });
}

PlanProperties as_watermark_columns(const ColumnLags& lags) {
  PlanProperties properties;
  for (size_t i = 0; i < lags.size(); ++i) {
    if (const std::optional<ColumnLag>& lag = lags[i])
      properties.watermark_columns.push_back({i, lag->lag_us, lag->is_window_bound});
  }
  return properties;
}

// The columns of one input by which a step with a method may discard state.
std::vector<size_t> closing_candidates(const PlanNode& step, size_t input, const StateOptions& options) {
  std::vector<ExpressionPtr> times;
  if (step.temporal) {
    times = {input == 0 ? step.temporal->left_time : step.temporal->right_time};
  } else if (step.kind == PlanNode::Kind::kJoin) {
    const auto late = plan_hash_join(step, std::vector(step.schema->fields.size(), true), &options).sides[input].late;
    if (late) return {late->column};
  } else if (step.kind == PlanNode::Kind::kRank) {
    times = step.columns;
    if (!step.order.empty()) times.push_back(step.order.front().value);
  } else if (const PlanProperties own = streams::properties_of(step); !own.watermark_columns.empty()) {
    times = {step.kind == PlanNode::Kind::kGroup ? step.columns[closing_column(own)->column] : step.valid_from};
  }
  std::vector<size_t> columns;
  for (const ExpressionPtr& time : times) {
    if (const auto shifted = time == nullptr ? std::nullopt : streams::as_shifted_column(*time))
      columns.push_back(shifted->column);
  }
  return columns;
}

class LagAnalysis {
 public:
  LagAnalysis(const Catalog& catalog, const StateOptions& options) : catalog_(catalog), options_(options) {}

  PlanLags run(const PlanNode& plan) && {
    found_.columns = of_step(plan);
    return std::move(found_);
  }

 private:
  using Kind = PlanNode::Kind;

  ColumnLags of_step(const PlanNode& step) {
    std::vector<ColumnLags> inputs;
    for (const PlanPtr& input : step.inputs) inputs.push_back(of_step(*with_reader_condition(input, step)));
    check_closing(step, inputs);
    ColumnLags lags = of_kind(step, inputs);
    lags.resize(step.schema->fields.size());
    for (std::optional<ColumnLag>& lag : lags) {
      if (lag && std::abs(lag->lag_us) > kColumnLagMaxUs) lag.reset();
    }
    return lags;
  }

  // In a plan without methods, the time bounds of a join are in the step above it.
  static PlanPtr with_reader_condition(const PlanPtr& input, const PlanNode& reader) {
    if (reader.kind != Kind::kMap || input->method != nullptr || input->condition != nullptr || !is_plain_inner_join(*input))
      return input;
    auto join = std::make_shared<PlanNode>(*input);
    join->condition = reader.condition;
    return join;
  }

  ColumnLags of_kind(const PlanNode& step, const std::vector<ColumnLags>& inputs) {
    switch (step.kind) {
      case Kind::kSource:
      case Kind::kView: return of_leaf(step);
      case Kind::kMap: return projected_lags(step.columns, inputs[0]);
      case Kind::kWindow: return of_window(step, inputs[0]);
      case Kind::kGroup: return of_group(step, inputs[0]);
      case Kind::kJoin: return step.temporal ? of_temporal_join(step, *step.temporal, inputs[0]) : of_join(step, inputs);
      case Kind::kUnion: return union_lags(inputs);
      case Kind::kUnnest: return inputs[0];
      case Kind::kRank: return rank_lags(step, inputs[0]);
      case Kind::kMatch: return of_match(step, inputs[0]);
      case Kind::kUpsert: return {};  // a record retracts the previous row of its key
      case Kind::kTimeFilter: return of_time_filter(step, inputs[0]);
    }
    WEIR_UNREACHABLE(static_cast<int>(step.kind));
  }

  ColumnLags of_leaf(const PlanNode& leaf) const {
    const ObjectPtr object = leaf.name.empty() ? nullptr : catalog_.find(leaf.name);
    if (object == nullptr) return {};
    if (leaf.kind == Kind::kView) return object->times == nullptr ? ColumnLags() : object->times->lags.columns;
    ColumnLags lags(leaf.schema->fields.size());
    for (const size_t column : object->event_times) lags[column].emplace();
    return lags;
  }

  ColumnLags of_window(const PlanNode& window, ColumnLags lags) {
    const PlanProperties claimed = streams::properties_of(window);
    const WatermarkColumn* const start = claimed.watermark_column(lags.size());
    const WatermarkColumn* const end = claimed.watermark_column(lags.size() + 1);
    std::optional<ColumnLag> time = lags[window.time_column];
    const WatermarkColumn* const inner = claimed.watermark_column(window.time_column);
    // The start of an inner window may end together with this one.
    if (time && inner != nullptr && is_confirmed(*inner, lags, options_)) {
      const int64_t nested_us = streams::window_input_lag_us(window, *inner);
      if (nested_us < inner->lag_us) time->lag_us = std::min(time->lag_us, nested_us + options_.lateness_us);
    }
    const bool is_session = window.window_kind == PlanNode::WindowKind::kSession;
    if (is_session) std::ranges::fill(lags, std::nullopt);
    if (end == nullptr) {
      note(found_.open_column, window, window.time_column);
      return lags;
    }
    // A window that closes skips whatever is older.
    const int64_t accepted_us = window.method == nullptr ? kDefaultLatenessUs : end->lag_us + options_.lateness_us;
    ColumnLag bound{.lag_us = accepted_us, .is_window_bound = true, .window = last_window_number(lags) + 1};
    if (time && time->lag_us - (time->is_window_bound ? 1 : 0) <= accepted_us) {
      bound.lag_us = std::min(time->lag_us + (is_session ? 1 : 0), accepted_us);
      bound.bounds_rows = time->bounds_rows;
    } else {
      note(found_.early_column, window, window.time_column);
    }
    lags.insert(lags.end(), {std::nullopt, bound});
    if (start == nullptr) return lags;
    bound.before_end_us = start->lag_us - end->lag_us;
    bound.lag_us += bound.before_end_us;
    lags[start->column] = bound;
    // The time lies between the bounds. Its distance must differ from that of the start, which limit_lag() takes for equality.
    if (std::optional<ColumnLag>& own = lags[window.time_column]; own && own->window == 0 && !own->is_window_bound) {
      own->window = bound.window;
      own->before_end_us = bound.before_end_us + 1;
    }
    return lags;
  }

  ColumnLags of_group(const PlanNode& group, const ColumnLags& input) const {
    if (group.ttl_time != nullptr) return {};
    ColumnLags keys = projected_lags(group.columns, input);
    const std::optional<GroupWindow> window = options_.emits_on_window_close ? window_of_group(group) : std::nullopt;
    if (!window) return keys;
    const PlanProperties claimed = streams::properties_of(group);
    if (!claimed.is_append_only) return keys;  // a step above holds its rows
    ColumnLags result(keys.size());
    for (const WatermarkColumn& key : claimed.watermark_columns) {
      if (window->roles[key.column] != streams::KeyRole::kOther) limit_lag(keys, key.column, accepted_lag_us(key, keys), result);
    }
    return result;
  }

  ColumnLags of_match(const PlanNode& match, const ColumnLags& input) {
    if (!input[match.time_column]) note(found_.early_column, *match.inputs[0], match.time_column);
    const PlanProperties claimed = streams::properties_of(match);
    ColumnLags result(match.schema->fields.size());
    for (const WatermarkColumn& time : claimed.watermark_columns)
      result[time.column] = ColumnLag{.lag_us = time.lag_us + options_.stated_lateness_us()};
    return result;
  }

  // The watermark never passes now(), so both clocks give the same lags.
  ColumnLags of_time_filter(const PlanNode& filter, const ColumnLags& input) const {
    const bool retracts = filter.valid_until != nullptr;
    const ExpressionPtr& last_change = retracts ? filter.valid_until : filter.valid_from;
    const auto time = last_change == nullptr ? std::nullopt : streams::as_shifted_column(streams::without_due_time(*last_change));
    ColumnLags result = lags_of_stored_rows(input);
    if (!time) return result;
    if (retracts) {
      limit_lag(input, time->column, time->shift_us, result, true);
      return result;
    }
    const PlanProperties claimed = streams::properties_of(filter);
    if (const WatermarkColumn* const held = claimed.watermark_column(time->column))  // EMIT ON WINDOW CLOSE
      return lags_of_delayed_rows(input, held->column, accepted_lag_us(*held, input));
    if (const std::optional<ColumnLag>& lag = input[time->column])
      limit_lag(input, time->column, std::max(lag->lag_us, time->shift_us), result);
    return result;
  }

  ColumnLags of_join(const PlanNode& join, const std::vector<ColumnLags>& inputs) const {
    const std::array<PlanProperties, 2> known{as_watermark_columns(inputs[0]), as_watermark_columns(inputs[1])};
    std::optional<streams::HashJoinSpec> spec;
    if (options_.emits_on_window_close) spec = plan_hash_join(join, std::vector(join.schema->fields.size(), true), &options_);
    ColumnLags result;
    for (size_t side = 0; side < inputs.size(); ++side) {
      const ColumnLags& input = inputs[side];
      ColumnLags own = has_constant_rows(*join.inputs[1 - side]) ? input : lags_of_stored_rows(input);
      for (const WatermarkColumn& column : bounded_join_columns(join, side, known))
        limit_lag(input, column.column - result.size(), column.lag_us, own);
      const bool is_delayed = spec && spec->delays_unmatched && (side == 0 ? join.keeps_left : join.keeps_right);
      if (const auto expiry = is_delayed ? spec->sides[side].expiry : std::nullopt) {
        const std::optional<ColumnLag>& lag = input[expiry->column];
        own = lag ? lags_of_delayed_rows(input, expiry->column,
                                         std::max(lag->lag_us, expiry->lag_us + (lag->is_window_bound ? 1 : 0)))
                  : ColumnLags(input.size());
      }
      const size_t left_windows = last_window_number(result);
      for (std::optional<ColumnLag>& lag : own) {
        if (lag && lag->window != 0) lag->window += left_windows;
        result.push_back(lag);
      }
    }
    return result;
  }

  // The matching right row may be of any age.
  ColumnLags of_temporal_join(const PlanNode& join, const streams::TemporalMatch& match, const ColumnLags& left) const {
    using enum streams::TemporalMatch::Kind;
    const PlanProperties claimed = streams::properties_of(join);
    if (match.kind == kCurrent) return left;
    if (match.kind == kVersion && claimed.is_append_only) {
      const std::optional<streams::ShiftedColumn> shifted = streams::as_shifted_column(*match.left_time);
      const WatermarkColumn* const time = shifted ? claimed.watermark_column(shifted->column) : nullptr;
      const bool may_wait = options_.emits_on_window_close && catalog_.rules().delays_temporal_joins;
      if (!may_wait || time == nullptr || time->is_window_bound) return left;
      return lags_of_delayed_rows(left, time->column, accepted_lag_us(*time, left));
    }
    // The join emits or corrects a row until its time is final.
    ColumnLags result = lags_of_stored_rows(left);
    for (const WatermarkColumn& column : claimed.watermark_columns) {
      if (column.column < left.size() && is_confirmed(column, left, options_))
        limit_lag(left, column.column, accepted_lag_us(column, left), result);
    }
    return result;
  }

  // The lag of the oldest value that a step accepts if it closes by `claimed`, for the kind of column that `lags` has there.
  int64_t accepted_lag_us(const WatermarkColumn& claimed, const ColumnLags& lags) const {
    return lateness_lag_us(claimed, options_) + (lags[claimed.column].value_or(ColumnLag()).is_window_bound ? 1 : 0);
  }

  void check_closing(const PlanNode& step, const std::vector<ColumnLags>& inputs) {
    if (step.method == nullptr || step.ttl_us != 0 || step.method->state(step).until.empty()) return;
    for (size_t input = 0; input < inputs.size(); ++input) {
      const PlanProperties claimed = streams::properties_of(*step.inputs[input]);
      for (const size_t column : closing_candidates(step, input, options_)) {
        const WatermarkColumn* const time = claimed.watermark_column(column);
        if (time != nullptr && !is_confirmed(*time, inputs[input], options_))
          note(found_.early_column, *step.inputs[input], column);
      }
    }
  }

  static void note(std::string& name, const PlanNode& step, size_t column) {
    if (name.empty()) name = step.schema->fields[column].name;
  }

  const Catalog& catalog_;
  const StateOptions& options_;
  PlanLags found_;
};

}  // namespace

PlanLags lags_of(const PlanNode& plan, const Catalog& catalog, const StateOptions& options) {
  return LagAnalysis(catalog, options).run(plan);
}

bool is_confirmed(const WatermarkColumn& claimed, const ColumnLags& lags, const StateOptions& options) {
  const std::optional<ColumnLag>& lag = lags[claimed.column];
  return lag && lag->lag_us - (lag->is_window_bound ? 1 : 0) <= lateness_lag_us(claimed, options);
}

ExpressionPtr forward_sort_key(const PlanNode& rank) {
  const columnar::SortKey* const order = leading_sort_key(rank);
  const bool is_ascending = order != nullptr && order->order == columnar::SortOrder{};
  return is_ascending && std::ranges::all_of(rank.ranks, ignores_following_rows) ? order->value : nullptr;
}

}  // namespace weir::sql
