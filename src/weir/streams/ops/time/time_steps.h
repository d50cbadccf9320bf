// The methods of the steps that depend on time: windows, the groups over them, and time filters.
//
// Where a Closing is optional, it is absent in an ad hoc query, and if the time does not follow the watermark: nothing is late,
// and nothing expires.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/ops/time/closing.h"
#include "weir/streams/step_method.h"

namespace weir::streams {

// What a kWindow appends to a row.
enum class WindowOutput : uint8_t {
  kWindows,  // the bounds of each window that contains it, in one row per window
  kSlices,   // twice the number of its slice (window_grid.h), for make_sliced_group()
  kTimes,    // twice its time, for make_session_group()
};
// `closing` applies to the end of a window.
std::shared_ptr<const StepMethod> make_window_method(WindowOutput output, std::optional<Closing> closing);
// The line of a kWindow in EXPLAIN.
std::string describe_window(const PlanNode& window);

// A kGroup that keeps one state for each group. If `closing` is set, it applies to the key `closing_key`.
std::shared_ptr<const StepMethod> make_group_method(bool is_append_only, std::optional<Closing> closing, size_t closing_key);
// The line of a kGroup in EXPLAIN, without its state.
std::string describe_group(const PlanNode& group);
// What a kGroup stores if it never expires.
StepState group_state(const PlanNode& group, bool is_append_only);

enum class KeyRole : uint8_t { kOther, kWindowStart, kWindowEnd };

// A kGroup that computes the bounds of its windows itself.
struct WindowedGroup {
  PlanPtr window;               // the kWindow below it
  std::vector<KeyRole> roles;   // of each key
  bool is_append_only = false;  // of its input
  std::optional<Closing> closing;
  bool emits_on_close = false;

  std::string stored_text() const;
  MethodLayout layout(std::string_view method, std::string_view watermark_table) const;
};
// Whether make_sliced_group() supports the aggregates of `group`.
bool can_slice(const PlanNode& group, bool is_append_only);
// HOP and CUMULATE.
std::shared_ptr<const StepMethod> make_sliced_group(WindowedGroup group);
// SESSION. The input must be append-only.
std::shared_ptr<const StepMethod> make_session_group(WindowedGroup group);
// A kGroup with a ttl_time. The input must be append-only.
std::shared_ptr<const StepMethod> make_expiring_group();

// A kTimeFilter of a view, a sink or an alert.
std::shared_ptr<const StepMethod> make_time_filter(bool is_append_only);
// For such a filter with a TTL: one that a sink replays (streams/window_replay.h).
enum class ReplayOrder : uint8_t;
std::shared_ptr<const StepMethod> with_replay(const StepMethod& time_filter, ReplayOrder order);
// A kTimeFilter of an ad hoc query that runs at `earliest` or later.
std::shared_ptr<const StepMethod> make_ad_hoc_time_filter(TimestampUs earliest);
// A kTimeFilter that holds each row until `column` closes, and then emits the rows that were not retracted. Without `closing`, it
// holds all rows until the end of the epoch.
std::shared_ptr<const StepMethod> make_hold(bool is_append_only, std::optional<Closing> closing, size_t column);

}  // namespace weir::streams
