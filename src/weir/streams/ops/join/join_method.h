// The join methods of planner version 5, and the parameters that the optimizer chooses for them (sql/optimizer/join_methods.cc).
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/step_state.h"

namespace weir::streams {

// A bound that a row of one input places on the rows of the other: `value` + `shift_us`.
struct BandBound {
  ExpressionPtr value = {};  // null for no bound
  int64_t shift_us = 0;      // for timestamps only
};

// The order of the stored rows of one input, within each join key. The join's condition must imply the bounds.
struct BandSpec {
  ExpressionPtr value = {};  // over this input; null if its rows are not ordered
  ExpressionPtr start = {};  // over this input; if set, each row stands for the range from `start` to `value`
  BandBound lower = {};      // over the other input: a matching row has `value` >= `lower`
  BandBound upper = {};      // over the other input: a matching row has `start`, or else `value`, <= `upper`
};

// The rows whose timestamp `column` is less than the watermark minus `lag_us`.
struct JoinTimeLimit {
  size_t column = 0;
  int64_t lag_us = 0;
  std::shared_ptr<const WindowStarts> starts = {};  // as in Closing

  // The least time that is not among them.
  TimestampUs limit_at(TimestampUs watermark) const;
  // The first watermark at which `time` is among them.
  TimestampUs passed_at(TimestampUs time) const;
};

struct JoinSideSpec {
  bool counts_duplicates = true;  // equal rows are stored once, which retractions require; otherwise rows are appended
  bool is_unique = false;         // there is at most one row for each join key
  BandSpec band = {};
  std::optional<JoinTimeLimit> late = {};    // the changes that are skipped, because their matches may have expired
  std::optional<JoinTimeLimit> expiry = {};  // the rows that can match only late changes of the other input
  bool expires_by_key = false;               // the column of `expiry` is a join key; otherwise it is the band's value
  // The rows only bound the other input's band and are not in the result, so replacing one affects only the rows between the old
  // and the new bound.
  bool nets_changes = false;
};

// A join without a TemporalMatch, or one of kind kCurrent.
struct HashJoinSpec {
  std::array<JoinSideSpec, 2> sides = {};
  std::vector<bool> output = {};  // the columns of the step that its reader uses; the others are NULL
  bool delays_unmatched = false;  // an unmatched row is emitted when it expires, so that it is never retracted
  std::vector<WatermarkColumn> watermark_columns = {};  // of the result
};

struct HashJoinMethod {
  static constexpr PlanNode::Kind kKind = PlanNode::Kind::kJoin;

  HashJoinSpec spec = {};

  std::string stored_text(const PlanNode& step) const;
  MethodLayout layout(const PlanNode& step) const;
  std::string describe(const PlanNode& step) const;
  StepState state(const PlanNode& step) const;
  void refine(const PlanNode& step, const std::vector<PlanProperties>& inputs, PlanProperties& properties) const;
  std::unique_ptr<Operator> make_operator(const PlanNode& step, const std::string& name) const;
};

// Whether `input` of a hash join is append-only and joined with constant rows, so that its later rows need not be stored.
bool is_probed_in_first_epoch_only(const PlanNode& step, size_t input);

// The columns that follow those of the table in the right input of a kVersion join: _timestamp, _partition and _offset. The input
// has a row of weight -1 for each tombstone.
inline constexpr size_t kVersionColumns = 3;

// A join with a TemporalMatch of kind kAsOf or kVersion.
struct AsOfJoinSpec {
  // What a left row waits for. It always waits for the end of its epoch.
  enum class Wait : uint8_t {
    kNothing,
    kCatchUp,  // the watermark of the right input, while that input is catching up
    kTable,    // the watermark of the right input, while that input has unread records
    kHorizon,  // the time after which changes of the right input are late
  };
  Wait wait = Wait::kNothing;
  bool stores_left = true;  // a change of the right input corrects earlier results
  bool is_left_append_only = false;
  std::optional<int64_t> lag_us = {};                   // times less than the watermark minus this are final
  std::vector<WatermarkColumn> watermark_columns = {};  // of the result
  bool counts_late_versions = false;                    // those that a left row has missed
};

struct AsOfJoinMethod {
  static constexpr PlanNode::Kind kKind = PlanNode::Kind::kJoin;

  AsOfJoinSpec spec = {};

  std::string stored_text(const PlanNode& step) const;
  MethodLayout layout(const PlanNode& step) const;
  std::string describe(const PlanNode& step) const;
  StepState state(const PlanNode& step) const;
  void refine(const PlanNode& step, const std::vector<PlanProperties>& inputs, PlanProperties& properties) const;
  std::unique_ptr<Operator> make_operator(const PlanNode& step, const std::string& name) const;
};

}  // namespace weir::streams
