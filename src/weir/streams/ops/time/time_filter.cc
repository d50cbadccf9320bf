// The operator of a kTimeFilter: a row is in the result while valid_from <= clock < valid_until. The clock is now(), or the
// watermark for a TTL.
//
// Invariants:
// - The clock never goes back, also across restarts. Rows are filtered in finish_epoch(), by the clock of their own epoch.
// - The schedule has exactly the changes that are due after the clock. A retraction schedules the opposite of its insertion.
// - A row with a NULL bound is never in the result. For a TTL it is counted and skipped.
// - For a TTL, a row that had expired before its epoch is counted as late.
// - In a replay by event time, a change waits among the entries, and is emitted in an earlier pass than its expiry.
#include <algorithm>
#include <deque>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/ops/convertible.h"
#include "weir/streams/ops/map.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/ops/time/expired_keys.h"
#include "weir/streams/ops/time/row_schedule.h"
#include "weir/streams/ops/time/time_steps.h"
#include "weir/streams/window_replay.h"
#include "weir/streams/window_starts.h"

namespace weir::streams {
namespace {

class TimeFilter final : public ReplayableFilter, public SchedulingOperator {
 public:
  // `earliest` is set for an ad hoc query, which schedules nothing.
  TimeFilter(const PlanNode& plan, const std::string& name, bool is_append_only, std::optional<TimestampUs> earliest,
             ReplayOrder order)
      : schema_(plan.schema),
        has_from_(plan.valid_from != nullptr),
        has_until_(plan.valid_until != nullptr),
        has_ttl_(plan.ttl_us != 0),
        order_(order),
        earliest_(earliest),
        schedule_(plan.schema, name + ".schedule", !is_append_only),
        clock_(name + ".clock") {
    WEIR_ASSERT(plan.kind == PlanNode::Kind::kTimeFilter && (has_from_ || has_until_));
    if (has_from_) bounds_.push_back(plan.valid_from);
    if (has_until_) bounds_.push_back(plan.valid_until);
    if (order != ReplayOrder::kEventTime) return;
    entries_.emplace(plan.schema, name + ".entries", true);
    // A window that is updated is complete just before its end, when the window that expires at its end still exists.
    lifetime_us_ = shifted_time(plan.ttl_us, is_append_only ? 0 : 1);
  }

  ReplayOrder replay_order() const override { return order_; }
  void admit_until(TimestampUs time) override { admitted_until_ = time; }
  std::optional<TimestampUs> next_entry() const override {
    const std::optional<TimestampUs> time = entries_ ? entries_->next_time() : std::nullopt;
    return time ? std::optional(std::max(*time, clock_.get())) : std::nullopt;
  }

  std::vector<Table*> tables() override {
    if (entries_) return {&schedule_.table(), &clock_.table(), &entries_->table()};
    return {&schedule_.table(), &clock_.table()};
  }
  std::vector<RowSchedule*> schedules() override {
    if (entries_) return {&schedule_, &*entries_};
    return {&schedule_};
  }
  Step flush(const Frontier& at, Output& out) override { return finish_epoch(at, out); }
  size_t pending_bytes() const override { return waiting_bytes_ + schedule_.pending_bytes(); }
  std::optional<TimestampUs> next_timer() const override { return has_ttl_ ? std::nullopt : schedule_.next_time(); }
  std::optional<TimestampUs> next_watermark_timer() const override { return has_ttl_ ? schedule_.next_time() : std::nullopt; }

  Step change(size_t, const Batch& delta, Output& out) override {
    const std::vector<columnar::ColumnPtr> bounds = evaluate_columns(bounds_, delta, rows_, out);
    const TimestampUs clock = earliest_.value_or(clock_.get());
    Waiting waiting;
    size_t kept = 0;
    for (const uint32_t row : rows_) {
      if (bounds.front()->is_null(row) || bounds.back()->is_null(row) ||
          (has_ttl_ && bounds.back()->get<TimestampUs>(row) == INT64_MAX)) {
        if (has_ttl_) count_untimed(delta, row, out);
        continue;
      }
      const Validity validity{has_from_ ? bounds.front()->get<TimestampUs>(row) : kNoTime,
                              has_until_ ? bounds.back()->get<TimestampUs>(row) : INT64_MAX};
      if (has_ttl_ && validity.until <= std::max(clock, last_time_) && delta.weight(row) > 0)
        out.add_late(row, kExpiredOnArrival);
      if (validity.until <= std::max(validity.from, clock)) continue;
      rows_[kept++] = row;
      waiting.validities.push_back(validity);
    }
    if (kept == 0) return Step::kDone;
    waiting.rows = kept < delta.rows ? pick(delta, std::span(rows_).first(kept)) : delta;
    waiting.rows.schema = schema_;
    waiting_bytes_ += waiting.bytes();
    waiting_.push_back(std::move(waiting));
    return Step::kDone;
  }

  Step finish_epoch(const Frontier& at, Output& out) override {
    const TimestampUs time = has_ttl_ ? at.watermark : at.now;
    if (!at.is_held) last_time_ = time;
    const bool is_due = schedule_.next_time().value_or(INT64_MAX) <= std::max(time, clock_.get());
    const TimestampUs clock = earliest_ ? std::max(time, *earliest_) : clock_.advance(time, is_due || !waiting_.empty());
    // The scheduled changes come first, so that a retraction follows its insertion.
    if (is_due) {
      schedule_.emit(clock, out);
      return Step::kMoreOutput;
    }
    for (size_t bytes = 0; !waiting_.empty() && bytes < kStepBytesMax; waiting_.pop_front()) {
      filter(waiting_.front(), clock, out);
      bytes += waiting_.front().bytes();
      waiting_bytes_ -= waiting_.front().bytes();
    }
    schedule_.flush();
    if (!waiting_.empty()) return Step::kMoreOutput;
    return !entries_ || at.is_held || entries_->emit(admitted_until_, out) ? Step::kDone : Step::kMoreOutput;
  }

 private:
  struct Validity {
    TimestampUs from;
    TimestampUs until;
  };
  struct Waiting {
    size_t bytes() const { return memory_bytes(rows) + validities.size() * sizeof(Validity); }

    Batch rows;
    std::vector<Validity> validities;
  };

  void filter(const Waiting& waiting, TimestampUs clock, Output& out) {
    rows_.clear();
    for (uint32_t row = 0; row < waiting.rows.rows; ++row) {
      const auto [from, until] = waiting.validities[row];
      if (until <= clock) continue;
      if (entries_)
        entries_->add(shifted_time(until, -lifetime_us_), waiting.rows, row, waiting.rows.weight(row));
      else if (from <= clock)
        rows_.push_back(row);
      if (earliest_) continue;
      if (from > clock) schedule_.add(from, waiting.rows, row, waiting.rows.weight(row));
      if (until != INT64_MAX) schedule_.add(until, waiting.rows, row, -waiting.rows.weight(row));
    }
    if (!rows_.empty()) out.batches.push_back(rows_.size() < waiting.rows.rows ? pick(waiting.rows, rows_) : waiting.rows);
  }

  SchemaPtr schema_;
  bool has_from_;
  bool has_until_;
  bool has_ttl_;
  ReplayOrder order_;
  std::optional<TimestampUs> earliest_;
  std::vector<ExpressionPtr> bounds_;  // those that are set
  RowSchedule schedule_;
  StoredTime clock_;
  TimestampUs last_time_ = kNoTime;  // of the last epoch; clock_ may be behind it while there is no input
  std::deque<Waiting> waiting_;      // the input of this epoch
  size_t waiting_bytes_ = 0;
  // Only with ReplayOrder::kEventTime.
  std::optional<RowSchedule> entries_;
  int64_t lifetime_us_ = 0;
  TimestampUs admitted_until_ = kNoTime;
  std::vector<uint32_t> rows_;
};

}  // namespace

std::string TimeFilterMethod::stored_text(const PlanNode& /*step*/) const {
  return fmt::format("time filter 1 append-only {:d}{}", is_append_only, order == ReplayOrder::kEventTime ? " replayed" : "");
}

MethodLayout TimeFilterMethod::layout(const PlanNode& step) const {
  return {.text = stored_text(step), .watermark_table = ".clock"};
}

std::string TimeFilterMethod::describe(const PlanNode& step) const {
  if (step.ttl_us != 0) return "expire rows at " + step.valid_until->text();
  return fmt::format("time filter {}now(){}", step.valid_from != nullptr ? step.valid_from->text() + " <= " : "",
                     step.valid_until != nullptr ? " < " + step.valid_until->text() : "");
}

StepState TimeFilterMethod::state(const PlanNode& step) const {
  if (earliest) return {};
  if (step.ttl_us != 0)
    return {StepState::Growth::kBounded, "each row", fmt::format("{} after its event time", span_text(step.ttl_us))};
  return {StepState::Growth::kBounded, "each row that has yet to enter or leave",
          "when now() reaches " + (step.valid_until != nullptr ? step.valid_until : step.valid_from)->text()};
}

void TimeFilterMethod::refine(const PlanNode& step, const std::vector<PlanProperties>& inputs, PlanProperties& properties) const {
  properties.is_append_only = inputs[0].is_append_only && (earliest || step.valid_until == nullptr);
  if (step.ttl_us == 0) return;
  // The last change of a row is its expiry.
  const std::optional<ShiftedColumn> until = as_shifted_column(without_due_time(*step.valid_until));
  const WatermarkColumn* const time = until ? inputs[0].watermark_column(until->column) : nullptr;
  if (time != nullptr) properties.watermark_columns.push_back({time->column, std::max(time->lag_us, until->shift_us)});
}

std::unique_ptr<Operator> TimeFilterMethod::make_operator(const PlanNode& step, const std::string& name) const {
  return std::make_unique<TimeFilter>(step, name, is_append_only, earliest, order);
}

}  // namespace weir::streams
