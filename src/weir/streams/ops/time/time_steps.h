// The methods of the steps that depend on time: windows, the groups over them, time filters and row patterns. See
// step_method.h.
//
// Where a Closing is optional, it is absent in an ad hoc query, and if the time does not follow the watermark: nothing is late,
// and nothing expires.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/ops/time/closing.h"
#include "weir/streams/step_state.h"
#include "weir/streams/window_replay.h"

namespace weir::streams {

// What a kWindow appends to a row.
enum class WindowOutput : uint8_t {
  kWindows,  // the bounds of each window that contains it, in one row per window
  kSlices,   // twice the number of its slice (window_grid.h), for SlicedGroupMethod
  kTimes,    // twice its time, for SessionGroupMethod
};
struct TimeWindowMethod {
  static constexpr PlanNode::Kind kKind = PlanNode::Kind::kWindow;

  WindowOutput output = WindowOutput::kWindows;
  std::optional<Closing> closing = {};  // of the end of a window

  std::string stored_text(const PlanNode& step) const;
  MethodLayout layout(const PlanNode& step) const;
  std::string describe(const PlanNode& step) const;
  StepState state(const PlanNode& step) const;
  void refine(const PlanNode& step, const std::vector<PlanProperties>& inputs, PlanProperties& properties) const;
  std::unique_ptr<Operator> make_operator(const PlanNode& step, const std::string& name) const;
};
// The line of a kWindow in EXPLAIN.
std::string describe_window(const PlanNode& window);

// A kGroup that keeps one state for each group.
struct HashGroupMethod {
  static constexpr PlanNode::Kind kKind = PlanNode::Kind::kGroup;

  bool is_append_only = false;          // of its input
  std::optional<Closing> closing = {};  // of the key `closing_key`
  size_t closing_key = 0;

  std::string stored_text(const PlanNode& step) const;
  MethodLayout layout(const PlanNode& step) const;
  std::string describe(const PlanNode& step) const;
  StepState state(const PlanNode& step) const;
  std::unique_ptr<Operator> make_operator(const PlanNode& step, const std::string& name) const;
};
// The line of a kGroup in EXPLAIN, without its state.
std::string describe_group(const PlanNode& group);
// What a kGroup stores if it never expires.
StepState group_state(const PlanNode& group, bool is_append_only);

enum class KeyRole : uint8_t { kOther, kWindowStart, kWindowEnd };

// A kGroup that computes the bounds of its windows itself.
struct WindowedGroup {
  WindowShape window;           // of the kWindow below it
  std::vector<KeyRole> roles;   // of each key
  bool is_append_only = false;  // of its input
  std::optional<Closing> closing;
  bool emits_on_close = false;

  std::string stored_text() const;
  MethodLayout layout(std::string_view method, std::string_view watermark_table) const;
};
// Whether SlicedGroupMethod supports the aggregates of `group`.
bool can_slice(const PlanNode& group, bool is_append_only);
// HOP and CUMULATE.
struct SlicedGroupMethod {
  static constexpr PlanNode::Kind kKind = PlanNode::Kind::kGroup;

  WindowedGroup group = {};

  std::string stored_text(const PlanNode& step) const;
  MethodLayout layout(const PlanNode& step) const;
  std::string describe(const PlanNode& step) const;
  StepState state(const PlanNode& step) const;
  void refine(const PlanNode& step, const std::vector<PlanProperties>& inputs, PlanProperties& properties) const;
  std::unique_ptr<Operator> make_operator(const PlanNode& step, const std::string& name) const;
};
// SESSION. The input must be append-only.
struct SessionGroupMethod {
  static constexpr PlanNode::Kind kKind = PlanNode::Kind::kGroup;

  WindowedGroup group = {};

  std::string stored_text(const PlanNode& step) const;
  MethodLayout layout(const PlanNode& step) const;
  std::string describe(const PlanNode& step) const;
  StepState state(const PlanNode& step) const;
  void refine(const PlanNode& step, const std::vector<PlanProperties>& inputs, PlanProperties& properties) const;
  std::unique_ptr<Operator> make_operator(const PlanNode& step, const std::string& name) const;
};
// A kGroup with a ttl_time. The input must be append-only.
struct ExpiringGroupMethod {
  static constexpr PlanNode::Kind kKind = PlanNode::Kind::kGroup;

  std::string stored_text(const PlanNode& step) const;
  std::string describe(const PlanNode& step) const;
  StepState state(const PlanNode& step) const;
  std::unique_ptr<Operator> make_operator(const PlanNode& step, const std::string& name) const;
};

struct TimeFilterMethod {
  static constexpr PlanNode::Kind kKind = PlanNode::Kind::kTimeFilter;

  bool is_append_only = false;               // of its input
  std::optional<TimestampUs> earliest = {};  // set in an ad hoc query, which runs at this time or later
  ReplayOrder order = ReplayOrder::kNone;    // for a filter with a TTL that a sink replays

  std::string stored_text(const PlanNode& step) const;
  MethodLayout layout(const PlanNode& step) const;
  std::string describe(const PlanNode& step) const;
  StepState state(const PlanNode& step) const;
  void refine(const PlanNode& step, const std::vector<PlanProperties>& inputs, PlanProperties& properties) const;
  std::unique_ptr<Operator> make_operator(const PlanNode& step, const std::string& name) const;
};
// A kTimeFilter that holds each row until `time_column` closes, and then emits the rows that were not retracted. Without
// `closing`, it holds all rows until the end of the epoch.
struct WindowHoldMethod {
  static constexpr PlanNode::Kind kKind = PlanNode::Kind::kTimeFilter;

  bool is_append_only = false;  // of its input
  std::optional<Closing> closing = {};
  size_t time_column = 0;

  std::string stored_text(const PlanNode& step) const;
  MethodLayout layout(const PlanNode& step) const;
  std::string describe(const PlanNode& step) const;
  StepState state(const PlanNode& step) const;
  void refine(const PlanNode& step, const std::vector<PlanProperties>& inputs, PlanProperties& properties) const;
  std::unique_ptr<Operator> make_operator(const PlanNode& step, const std::string& name) const;
};

// A kMatch. A row waits until its time closes. Without `closing`, all rows wait for the end of the only epoch.
struct MatchMethod {
  static constexpr PlanNode::Kind kKind = PlanNode::Kind::kMatch;

  std::optional<Closing> closing = {};

  std::string stored_text(const PlanNode& step) const;
  std::string describe(const PlanNode& step) const;
  StepState state(const PlanNode& step) const;
  void refine(const PlanNode& step, const std::vector<PlanProperties>& inputs, PlanProperties& properties) const;
  std::unique_ptr<Operator> make_operator(const PlanNode& step, const std::string& name) const;
};

}  // namespace weir::streams
