// Chooses the methods of windows, groups, patterns and time filters, and makes a result append-only for EMIT ON WINDOW CLOSE.
//
// A kWindow that cannot run without the group above it gets its method from that group. finish_time_methods() rejects one that
// has none.
#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/core.h>

#include "weir/sql/optimizer/column_lags.h"
#include "weir/sql/optimizer/physical_plan.h"
#include "weir/sql/optimizer/time_columns.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/query_planner.h"
#include "weir/streams/ops/aggregate/accumulator.h"
#include "weir/streams/ops/rank/rank.h"
#include "weir/streams/ops/rank/top_n_final.h"
#include "weir/streams/row_pattern.h"
#include "weir/streams/step_method.h"
#include "weir/streams/window_starts.h"

namespace weir::sql {
namespace {

using streams::Closing;
using streams::PlanProperties;
using streams::WindowOutput;

// The maximum number of windows into which a row is copied.
constexpr int64_t kWindowCopiesMax = 10'000;
// The maximum number of windows that contain a row. Even with slices, the row changes the result of each.
constexpr int64_t kWindowsPerRowMax = 100'000;

PlanPtr with_time_method(const PlanNode& step, auto method) {
  auto node = std::make_shared<PlanNode>(step);
  node->method = make_method(std::move(method));
  node->window_key.reset();
  return node;
}

bool is_session_window(const PlanNode& step) {
  return step.kind == PlanNode::Kind::kWindow && step.window_kind == PlanNode::WindowKind::kSession;
}

int64_t windows_per_row(const PlanNode& window) { return window.slide_us == 0 ? 1 : window.window_us / window.slide_us; }

bool emits_on_close(const PhysicalContext& context) { return context.options.emits_on_window_close && !context.is_ad_hoc; }

// The longest TTL after which `plan` retracts a row; 0 if it has none.
int64_t longest_ttl_us(const PlanNode& plan, const Catalog& catalog) {
  int64_t longest = plan.ttl_us;
  const ObjectPtr view = plan.kind == PlanNode::Kind::kView && !plan.name.empty() ? catalog.find(plan.name) : nullptr;
  if (view != nullptr) longest = view->state_options.ttl_us.value_or(0);
  for (const PlanPtr& input : plan.inputs) longest = std::max(longest, longest_ttl_us(*input, catalog));
  return longest;
}

// When the end of a window closes; nullopt if it never does.
std::optional<Closing> closing_of_window(const PlanNode& window, const PhysicalContext& context) {
  if (context.is_ad_hoc) return std::nullopt;
  const PlanProperties input = streams::properties_of(*window.inputs[0]);
  const streams::WatermarkColumn* const time = input.watermark_column(window.time_column);
  int64_t lag_us = time == nullptr ? 0 : streams::window_input_lag_us(window, *time);
  const int64_t ttl_us = longest_ttl_us(window, context.catalog);
  if (time == nullptr && !context.assumes_watermarks()) {
    const std::optional<ColumnLag> lag = lags_of(*window.inputs[0], context.catalog, context.options).columns[window.time_column];
    // If a ttl does not retract the rows, it ends the window itself.
    if (!lag && (!context.options.ttl_us || ttl_us != 0)) return std::nullopt;
    lag_us = lag ? std::max<int64_t>(lag->lag_us, 0) : context.options.ttl_us.value_or(0);
  }
  // A window stays open until its rows have expired, so that it applies their retractions at any speed of reading.
  if (ttl_us != 0) lag_us = std::max(lag_us, ttl_us);
  // A row at the very end of a session still extends it.
  return Closing{lag_us + (is_session_window(window) ? 1 : 0), context.options.lateness_us};
}

// Holds the rows of `input` until `bound` closes, or without one until the end of the epoch.
PlanPtr held_until_closed(const PlanPtr& input, const streams::WatermarkColumn* bound, const PhysicalContext& context) {
  auto node = new_step(PlanNode::Kind::kTimeFilter, input->schema, {input});
  std::optional<Closing> closing;
  if (bound != nullptr) {
    closing = Closing::of(*bound, context.options.lateness_us);
    node->valid_from = column_of(*input->schema, bound->column);
  }
  node->method = make_method(
      streams::WindowHoldMethod{streams::properties_of(*input).is_append_only, closing, bound == nullptr ? 0 : bound->column});
  return node;
}

// Replaces the kWindow that window_of_group() has found below `step`.
PlanPtr with_window_replaced(const PlanNode& step, const PlanPtr& window) {
  auto node = std::make_shared<PlanNode>(step);
  node->inputs[0] = step.inputs[0]->kind == PlanNode::Kind::kWindow ? window : with_window_replaced(*step.inputs[0], window);
  return node;
}

Result<PlanPtr> choose_window_method(const PlanPtr& window, const PhysicalContext& context) {
  if (emits_on_close(context) && longest_ttl_us(*window, context.catalog) != 0) {
    return context.text.error_at(context.at, SqlState::kFeatureNotSupported,
                                 "EMIT ON WINDOW CLOSE does not support windows over rows that expire by a ttl",
                                 "remove the ttl, or limit the join with a time bound or FOR SYSTEM_TIME AS OF");
  }
  if (windows_per_row(*window) > kWindowsPerRowMax) {
    return context.text.error_at(
        context.at, SqlState::kProgramLimitExceeded,
        fmt::format("each row would be in {} windows; the limit is {}", windows_per_row(*window), kWindowsPerRowMax),
        "use a longer slide or step");
  }
  if (is_session_window(*window) || windows_per_row(*window) > kWindowCopiesMax) return window;
  return with_time_method(*window, streams::TimeWindowMethod{WindowOutput::kWindows, closing_of_window(*window, context)});
}

// Returns null if the group cannot compute its windows itself.
Result<PlanPtr> choose_windowed_group(const PlanNode& group, const PhysicalContext& context) {
  const std::optional<GroupWindow> found = window_of_group(group);
  if (!found) return nullptr;
  PlanNode window = *found->window;
  streams::WindowedGroup spec{.window = shape_of(window),
                              .roles = found->roles,
                              .is_append_only = streams::properties_of(*window.inputs[0]).is_append_only,
                              .closing = closing_of_window(window, context),
                              .emits_on_close = emits_on_close(context)};
  const bool is_session = is_session_window(window);
  if (is_session && !spec.is_append_only) {
    if (!context.is_ad_hoc) {
      return context.text.error_at(context.at, SqlState::kFeatureNotSupported,
                                   "SESSION does not support input whose rows are updated or deleted",
                                   "read a source or an append-only view; to look up a table, use FOR SYSTEM_TIME AS OF");
    }
    window.inputs[0] = held_until_closed(window.inputs[0], nullptr, context);
    spec.is_append_only = true;
  }
  if (!is_session) {
    // The windows of CUMULATE that share a start would be one group.
    const bool has_end = std::ranges::find(spec.roles, streams::KeyRole::kWindowEnd) != spec.roles.end();
    const bool separates_windows = has_end || window.window_kind == PlanNode::WindowKind::kFixed;
    if (windows_per_row(window) == 1 || !separates_windows || !streams::can_slice(group, spec.is_append_only)) return nullptr;
  }
  const streams::TimeWindowMethod positions{is_session ? WindowOutput::kTimes : WindowOutput::kSlices, spec.closing};
  const PlanPtr node = with_window_replaced(group, with_time_method(window, positions));
  return is_session ? with_time_method(*node, streams::SessionGroupMethod{std::move(spec)})
                    : with_time_method(*node, streams::SlicedGroupMethod{std::move(spec)});
}

// Whether a method gives the group a smaller or faster state than the general operator has.
bool gains_from_append_only(const PlanNode& group) {
  if (!streams::is_append_only(*group.inputs[0])) return !group.aggregates.empty();
  return std::ranges::any_of(group.aggregates, streams::needs_distinct_values);
}

Result<PlanPtr> choose_group_method(const PlanPtr& group, const PhysicalContext& context) {
  if (group->ttl_time != nullptr) return with_time_method(*group, streams::ExpiringGroupMethod{});
  WEIR_TRY(PlanPtr windowed, choose_windowed_group(*group, context));
  if (windowed != nullptr) return windowed;
  const bool is_append_only = streams::properties_of(*group->inputs[0]).is_append_only;
  const PlanProperties properties = streams::properties_of(*group);
  const streams::WatermarkColumn* const key = context.is_ad_hoc ? nullptr : closing_column(properties);
  if (key == nullptr) {
    if (!group->window_key && !(is_append_only && gains_from_append_only(*group))) return group;
    return with_time_method(*group, streams::HashGroupMethod{is_append_only});
  }
  const Closing closing = Closing::of(*key, context.options.lateness_us);
  const PlanPtr node = with_time_method(*group, streams::HashGroupMethod{is_append_only, closing, key->column});
  // The steps above then have append-only input.
  return emits_on_close(context) && key->is_window_bound ? held_until_closed(node, key, context) : node;
}

Result<PlanPtr> choose_match_method(const PlanNode& match, const PhysicalContext& context) {
  if (context.is_ad_hoc) return with_time_method(match, streams::MatchMethod{});
  const auto lacks = [&](std::string_view what, std::string_view hint) {
    return context.text.error_at(context.at, SqlState::kFeatureNotSupported,
                                 fmt::format("in a materialized view, a sink or an alert, MATCH_RECOGNIZE requires {}", what),
                                 hint);
  };
  const PlanNode& input = *match.inputs[0];
  if (!match.pattern->within_us) return lacks("WITHIN", "limit the length of a match: PATTERN (...) WITHIN INTERVAL '1 hour'");
  const PlanProperties claimed = streams::properties_of(input);
  if (!claimed.is_append_only) {
    return lacks("input whose rows are never updated or deleted",
                 "read a source or an append-only view; to look up a table, use FOR SYSTEM_TIME AS OF");
  }
  const std::optional<ColumnLag> lag = lags_of(input, context.catalog, context.options).columns[match.time_column];
  if (!lag && !is_event_time(input, match.time_column, context.catalog))
    return lacks("ORDER BY an event time column", "use the column of the source's WATERMARK clause");
  if (!lag && !context.options.requests_closing()) {
    return lacks("ORDER BY a column that follows the watermark",
                 "give each join a time bound, or set allowed_lateness to the longest delay of a row");
  }
  // The lag of a step that has waited already includes the lateness.
  const int64_t lateness_us = context.options.stated_lateness_us();
  const streams::WatermarkColumn* const time = lateness_us > 0 ? claimed.watermark_column(match.time_column) : nullptr;
  const int64_t lag_us = std::max({int64_t{0}, lag ? lag->lag_us - lateness_us : 0, time != nullptr ? time->lag_us : 0});
  const Closing closing = Closing::of({.lag_us = lag_us}, lateness_us);
  return with_time_method(match, streams::MatchMethod{closing});
}

Result<void> check_window_methods(const PlanNode& step, const PhysicalContext& context) {
  for (const PlanPtr& input : step.inputs) WEIR_CHECK(check_window_methods(*input, context));
  if (step.kind != PlanNode::Kind::kWindow || step.method != nullptr) return {};
  if (is_session_window(step)) {
    return context.text.error_at(context.at, SqlState::kGroupingError,
                                 "the bounds of a SESSION window can only be read after they are grouped by",
                                 "add GROUP BY window_start, window_end, with the columns that separate the sessions");
  }
  return context.text.error_at(
      context.at, SqlState::kProgramLimitExceeded,
      fmt::format("each row would be copied into {} windows; the limit is {}", windows_per_row(step), kWindowCopiesMax),
      "use a longer slide, or GROUP BY window_end with aggregates that need no copies, such as count, sum and avg without "
      "DISTINCT");
}

// Whether `step` belongs to a group that emits when its windows close.
bool is_closing_group(const PlanNode& step) {
  if (is_session_window(step)) return true;
  return step.kind == PlanNode::Kind::kGroup && closing_window_bound(streams::properties_of(step)) != nullptr;
}

// Whether `step` is a join that waits for the watermark, or whose state ends with it.
bool is_closing_join(const PlanNode& step) {
  if (step.kind != PlanNode::Kind::kJoin || step.method == nullptr) return false;
  return step.keeps_left || step.keeps_right || step.method->state(step).growth != streams::StepState::Growth::kPerRow;
}

PlanPtr emitted_on_close(const PlanPtr& plan, const PhysicalContext& context);

// Emits each row of window functions or a Top-N once, when the watermark has passed its time. Returns null if later rows could
// still change it. The first hold keeps late rows out of all frames, and the second one sorts the results by time.
PlanPtr with_final_ranks(const PlanNode& rank, const PhysicalContext& context) {
  const ExpressionPtr key = forward_sort_key(rank);
  const std::optional<streams::ShiftedColumn> time = key == nullptr ? std::nullopt : streams::as_shifted_column(*key);
  if (!time) return nullptr;
  PlanPtr input = rank.inputs[0];
  if (streams::properties_of(*input).watermark_column(time->column) == nullptr) input = emitted_on_close(input, context);
  if (input == nullptr) return nullptr;
  const PlanProperties properties = streams::properties_of(*input);
  const streams::WatermarkColumn* const column = properties.watermark_column(time->column);
  if (column == nullptr) return nullptr;
  auto node = std::make_shared<PlanNode>(rank);
  node->inputs[0] = held_until_closed(input, column, context);
  if (rank.ttl_time != nullptr) {
    node->method = make_method(streams::FinalTopNMethod{{.time_column = column->column,
                                                         .closing = Closing::of(*column, context.options.lateness_us),
                                                         .retracts = context.stores_result}});
    return node;
  }
  // The method of window functions was chosen for input without a watermark, and would never delete rows.
  if (input != rank.inputs[0] && !streams::only_numbers_rows(rank)) node->method = nullptr;
  return held_until_closed(choose_rank_method(node, context).value(), column, context);
}

// Makes `plan` emit each row once, when its window closes. Returns null if that is not possible.
PlanPtr emitted_on_close(const PlanPtr& plan, const PhysicalContext& context) {
  const PlanProperties properties = streams::properties_of(*plan);
  if (properties.is_append_only && has_step_where(*plan, is_closing_group)) return plan;
  if (const auto* const bound = closing_window_bound(properties)) return held_until_closed(plan, bound, context);
  if (plan->kind == PlanNode::Kind::kRank && context.catalog.rules().closes_window_functions)
    return with_final_ranks(*plan, context);
  if (plan->kind == PlanNode::Kind::kMatch) return plan;
  // The bound may be a column of an input. A ttl still retracts the rows later.
  const bool passes_rows = plan->kind == PlanNode::Kind::kMap || plan->kind == PlanNode::Kind::kUnnest ||
                           plan->kind == PlanNode::Kind::kUnion ||
                           (plan->kind == PlanNode::Kind::kTimeFilter && plan->ttl_us != 0);
  if (!passes_rows) return properties.is_append_only && has_step_where(*plan, is_closing_join) ? plan : nullptr;
  auto node = std::make_shared<PlanNode>(*plan);
  for (PlanPtr& input : node->inputs) {
    input = emitted_on_close(input, context);
    if (input == nullptr) return nullptr;
  }
  return node;
}

}  // namespace

Result<PlanPtr> choose_time_method(const PlanPtr& step, const PhysicalContext& context) {
  switch (step->kind) {
    case PlanNode::Kind::kWindow: return choose_window_method(step, context);
    case PlanNode::Kind::kGroup: return choose_group_method(step, context);
    case PlanNode::Kind::kMatch: return choose_match_method(*step, context);
    case PlanNode::Kind::kTimeFilter:
      if (context.is_ad_hoc)
        return with_time_method(*step, streams::TimeFilterMethod{.is_append_only = true, .earliest = context.text.now()});
      return with_time_method(*step, streams::TimeFilterMethod{streams::properties_of(*step->inputs[0]).is_append_only});
    default: return step;
  }
}

Result<PlanPtr> finish_time_methods(const PlanPtr& plan, const PhysicalContext& context) {
  WEIR_CHECK(check_window_methods(*plan, context));
  if (!emits_on_close(context)) return plan;
  if (PlanPtr closed = emitted_on_close(plan, context)) return closed;
  return context.text.error_at(
      context.at, SqlState::kWindowingError, "EMIT ON WINDOW CLOSE requires each result row to belong to a window that closes",
      "read TUMBLE, HOP, CUMULATE or SESSION, and keep window_end in each GROUP BY, PARTITION BY and join key; or order window "
      "functions by the event time, ascending, and let them read no following rows");
}

}  // namespace weir::sql
