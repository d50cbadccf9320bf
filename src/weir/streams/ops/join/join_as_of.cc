// ASOF JOIN, and the join with the version of a table's row (FOR SYSTEM_TIME AS OF). Each left row is joined with the nearest
// right row in time that has its key. The join's condition is applied to that pair only.
//
// Invariants:
// - Left rows are joined in finish_epoch(), after the right changes of the epoch, and may wait longer (AsOfJoinSpec::Wait).
// - If left rows are stored, a batch of right changes retracts the results in the time ranges that it affects, is applied, and
//   then emits those results again.
// - Right rows with equal times are ordered by their bytes, and versions by partition and offset, so the result does not depend
//   on the order of arrival.
// - Results before the horizon are final. Their rows are discarded, except for the newest right row, which later rows may match.
#include <algorithm>
#include <optional>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/memory_charge.h"
#include "weir/columnar/row.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/decode/change_event.h"
#include "weir/streams/ops/join/join_band.h"
#include "weir/streams/ops/join/join_keys.h"
#include "weir/streams/ops/join/join_operators.h"
#include "weir/streams/ops/join/join_pairs.h"
#include "weir/streams/ops/join/join_rows.h"
#include "weir/streams/ops/join/join_store.h"
#include "weir/streams/ops/join/join_waiting.h"
#include "weir/streams/ops/join/joined_times.h"
#include "weir/streams/ops/time/event_time.h"

namespace weir::streams {
namespace {

constexpr size_t kExpiredAsOfBytesPerStep = kStepBytesMax / 2;

// The columns of the result to compute: all except those that only order versions.
std::vector<bool> as_of_output(const PlanNode& step, bool has_versions) {
  std::vector<bool> output(step.schema->fields.size() - (has_versions ? kVersionColumns : 0), true);
  output.resize(step.schema->fields.size(), false);
  return output;
}

class AsOfJoin final : public Operator {
 public:
  AsOfJoin(const PlanNode& step, const TemporalMatch& match, const AsOfJoinSpec& spec, const std::string& name)
      : spec_(spec),
        match_(match),
        has_versions_(match.kind == TemporalMatch::Kind::kVersion),
        keeps_left_(step.keeps_left),
        left_schema_(step.inputs[0]->schema),
        left_(name + " left", {.counts_duplicates = !spec.is_left_append_only, .expires = spec.lag_us && !match.is_forward}),
        right_(name + " right", {.expires = spec.lag_us.has_value()}),
        waiting_(left_schema_, spec.wait == AsOfJoinSpec::Wait::kNothing ? nullptr : match.left_time, name + " waiting"),
        horizon_(name + " horizon"),
        joined_(name + " joined"),
        left_rows_(step, 0),
        right_rows_(step, 1),
        pairs_(step, as_of_output(step, has_versions_)) {
    WEIR_ASSERT(!step.keeps_right && match.kind != TemporalMatch::Kind::kCurrent);
  }

  Step change(size_t input, const Batch& delta, Output& out) override {
    has_changed_ = true;
    if (input == 0) {
      waiting_.add(delta);
      return Step::kDone;
    }
    if (phase_ == Phase::kIdle) {
      prepare_right(delta, out);
      if (spec_.counts_late_versions) count_late_versions(out);
      phase_ = Phase::kRetracting;
    }
    if (phase_ == Phase::kRetracting) {
      if (join_affected_rows(-1, out)) return Step::kMoreOutput;
      store_right(delta, out);
      next_affected_ = 0;
      phase_ = Phase::kEmitting;
    }
    if (join_affected_rows(1, out)) return Step::kMoreOutput;
    phase_ = Phase::kIdle;
    return Step::kDone;
  }

  Step finish_epoch(const Frontier& at, Output& out) override {
    const TimestampUs horizon = spec_.lag_us ? shifted_time(at.watermark, -*spec_.lag_us) : kNoTime;
    if (const std::optional<Batch> ready = waiting_.take(release_time(at, horizon))) {
      has_changed_ = true;
      join_left(*ready, true, out);
      if (!out.late.empty()) out.late_input = ready;
      if (spec_.stores_left) store_left(*ready, out);
      if (spec_.counts_late_versions) store_joined_times();
      return Step::kMoreOutput;
    }
    if (spec_.lag_us && expire_some(std::max(horizon_.get(), std::min(horizon, waiting_.earliest())))) return Step::kMoreOutput;
    has_changed_ = false;
    return Step::kDone;
  }

  std::vector<Table*> tables() override {
    std::vector<Table*> all{&waiting_.table()};
    if (spec_.stores_left) left_.list_tables(all);
    right_.list_tables(all);
    if (spec_.lag_us) all.push_back(&horizon_.table());
    if (spec_.counts_late_versions) all.push_back(&joined_.table());
    return all;
  }
  Step flush(const Frontier&, Output&) override { return waiting_.store_first(); }
  size_t pending_bytes() const override { return waiting_.pending_bytes(); }
  std::optional<TimestampUs> next_watermark_timer() const override {
    if (spec_.wait != AsOfJoinSpec::Wait::kHorizon || !spec_.lag_us || waiting_.earliest() == kEndOfTime) return std::nullopt;
    return shifted_time(waiting_.earliest(), *spec_.lag_us + 1);
  }

 private:
  enum class Phase : uint8_t { kIdle, kRetracting, kEmitting };
  // The left rows of one group of right_rows_ whose results may change.
  struct Affected {
    uint32_t group;
    PositionRange range;
  };

  // The order of a version is its time, its partition, its offset, and whether it is a tombstone.
  std::string_view time_order_of(const JoinStore::Record& right) const {
    return right.position.substr(0, has_versions_ ? kTimeOrderBytes : right.position.size() - right.row.size());
  }
  bool is_tombstone(const JoinStore::Record& right) const {
    return has_versions_ && right.position[right.position.size() - right.row.size() - 1] != 0;
  }
  // The position that separates the left rows that can match a right row with this order from those that cannot.
  std::string left_boundary(std::string_view order) const {
    return match_.is_strict != match_.is_forward ? after_prefix(std::string(order)) : std::string(order);
  }

  // Left rows with a smaller time are joined in this epoch.
  TimestampUs release_time(const Frontier& at, TimestampUs horizon) const {
    using Wait = AsOfJoinSpec::Wait;
    if (at.is_held) return kNoTime;
    if (spec_.wait == Wait::kHorizon) return std::max(horizon, horizon_.get());
    if (spec_.wait == Wait::kNothing || at.inputs.empty()) return kEndOfTime;
    const Watermark& right = at.inputs[1];
    return (spec_.wait == Wait::kTable ? right.is_at_end() : right.has_caught_up()) ? kEndOfTime : right.for_windows();
  }

  // Groups a batch whose rows have `time`, and returns their times.
  columnar::ColumnPtr group_rows(const Batch& batch, const columnar::Expression& time, bool skips_late, KeyedRows& rows,
                                 Output& out) const {
    rows.evaluate(batch, out);
    columnar::RowErrors errors;
    columnar::ColumnPtr times = time.evaluate(batch, nullptr, errors);
    rows.skip_failed(std::move(errors), batch, out);
    for (uint32_t row = 0; row < batch.rows; ++row) {
      if (times->is_null(row)) rows.set_unmatchable(row);
    }
    if (skips_late && spec_.lag_us) rows.skip_late(*times, horizon_.get(), out);
    rows.group();
    return times;
  }

  std::optional<JoinStore::Record> nearest_right(const JoinStore::Head& head, uint32_t row) {
    std::string boundary;
    append_value_order(boundary, *left_times_, row);
    if (match_.is_strict == match_.is_forward) boundary = after_prefix(std::move(boundary));
    return match_.is_forward ? right_.first_from(head, boundary) : right_.last_before(head, boundary);
  }

  // `is_new`: the rows are changes of the left input, not stored rows.
  void join_left(const Batch& batch, bool is_new, Output& out) {
    left_times_ = group_rows(batch, *match_.left_time, is_new, left_rows_, out);
    right_.prefetch(left_rows_.keys());
    std::vector<JoinStore::Head> heads;
    heads.reserve(left_rows_.keys().size());
    for (const std::string_view key : left_rows_.keys()) heads.push_back(right_.find(key));
    std::vector<uint32_t> paired;
    std::vector<char> is_matched(batch.rows);
    const auto flush = [&] {
      for (const uint32_t pair : pairs_.flush(batch, out)) is_matched[paired[pair]] = 1;
      paired.clear();
    };
    pairs_.begin(0, batch);
    for (uint32_t row = 0; row < batch.rows; ++row) {
      if (!left_rows_.has_key(row)) continue;
      const std::optional<JoinStore::Record> right = nearest_right(heads[left_rows_.group_of(row)], row);
      if (!right || is_tombstone(*right)) continue;
      if (pairs_.is_full()) {
        if (!charge_memory(pairs_.bytes())) break;
        flush();
      }
      pairs_.add(row, right->row, batch.weight(row));
      paired.push_back(row);
    }
    flush();
    std::vector<uint32_t> unmatched;
    for (uint32_t row = 0; keeps_left_ && row < batch.rows; ++row) {
      if (is_matched[row] == 0 && left_rows_.group_of(row) != KeyedRows::kSkipped) unmatched.push_back(row);
    }
    pairs_.emit_unmatched(batch, unmatched, out);
  }

  // Follows join_left().
  void store_joined_times() {
    for (uint32_t group = 0; group < left_rows_.keys().size(); ++group) {
      TimestampUs latest = kNoTime;
      for (const uint32_t row : left_rows_.rows_of(group)) latest = std::max(latest, left_times_->get<TimestampUs>(row));
      joined_.add(left_rows_.keys()[group], latest);
    }
    if (spec_.lag_us) joined_.discard_some(horizon_.get());
  }

  // Follows prepare_right().
  void count_late_versions(Output& out) const {
    for (uint32_t group = 0; group < right_rows_.keys().size(); ++group) {
      const TimestampUs latest = joined_.latest(right_rows_.keys()[group]);
      for (const uint32_t row : right_rows_.rows_of(group)) {
        if (latest != kNoTime && time_of_order(orders_[row]) <= latest)
          out.add_late(row, "this version of a table's row arrived after a row that should have matched it");
      }
    }
  }

  // Follows join_left() for the same batch.
  void store_left(const Batch& batch, Output& out) {
    packed_.assign(batch, all_column_indexes(*left_schema_));
    orders_.clear();
    for (uint32_t row = 0; row < batch.rows; ++row) {
      if (left_rows_.has_key(row)) append_value_order(orders_.next(), *left_times_, row);
      orders_.keep();
    }
    const bool expires = spec_.lag_us && !match_.is_forward;
    for (uint32_t group = 0; group < left_rows_.keys().size(); ++group) {
      changes_.clear();
      TimestampUs due = kEndOfTime;
      for (const uint32_t row : left_rows_.rows_of(group)) {
        changes_.push_back({orders_[row], packed_[row], batch.weight(row)});
        if (expires) due = std::min(due, time_of_order(orders_[row]));
      }
      if (!left_.apply(left_rows_.keys()[group], changes_, due)) out.failed_rows.push_back(join_weight_overflow());
    }
    left_.flush_schedule();
  }

  void append_version_order(const Batch& delta, uint32_t row, std::string& order) const {
    const size_t first = delta.columns.size() - kVersionColumns;
    const columnar::Column& times = *delta.columns[first];
    order += time_order(times.is_null(row) ? kNoTime : times.get<TimestampUs>(row));
    append_key(order, *delta.columns[first + 1], row);
    append_key(order, *delta.columns[first + 2], row);
    order += delta.weight(row) < 0 ? '\1' : '\0';
  }

  // Sets right_rows_, orders_ and affected_.
  void prepare_right(const Batch& delta, Output& out) {
    columnar::ColumnPtr times;
    if (has_versions_) {  // a late version is stored too, because later rows must see it
      right_rows_.evaluate(delta, out);
      right_rows_.group();
    } else {
      times = group_rows(delta, *match_.right_time, true, right_rows_, out);
    }
    orders_.clear();
    for (uint32_t row = 0; row < delta.rows; ++row) {
      if (has_versions_ && (is_partial_row(delta.weight(row)) || delta.weight(row) == kTruncateWeight))
        out.failed_rows.push_back({"FOR SYSTEM_TIME AS OF a column cannot apply TRUNCATE, or a change event that omits a value"});
      if (has_versions_)
        append_version_order(delta, row, orders_.next());
      else if (right_rows_.has_key(row))
        append_value_order(orders_.next(), *times, row);
      orders_.keep();
    }
    affected_.clear();
    next_affected_ = 0;
    for (uint32_t group = 0; spec_.stores_left && group < right_rows_.keys().size(); ++group) find_affected_rows(group);
  }

  // A right row decides the results up to its neighbor. If the batch retracts the neighbor, its own range continues from there.
  void find_affected_rows(uint32_t group) {
    const std::string_view key = right_rows_.keys()[group];
    if (!left_.find(key).exists()) return;
    const JoinStore::Head head = right_.find(key);
    std::vector<std::string_view> orders;
    for (const uint32_t row : right_rows_.rows_of(group))
      orders.push_back(has_versions_ ? orders_[row].substr(0, kTimeOrderBytes) : orders_[row]);
    std::ranges::sort(orders);
    for (const std::string_view order : orders) {
      PositionRange range;
      if (match_.is_forward) {
        const std::optional<JoinStore::Record> previous = right_.last_before(head, order);
        range = {previous ? left_boundary(time_order_of(*previous)) : std::string(), left_boundary(order)};
      } else {
        const std::optional<JoinStore::Record> next = right_.first_from(head, after_prefix(std::string(order)));
        range = {left_boundary(order), next ? left_boundary(time_order_of(*next)) : std::string(kEndOfPositions)};
      }
      if (!affected_.empty() && affected_.back().group == group && range.from <= affected_.back().range.before)
        affected_.back().range.before = std::move(range.before);
      else
        affected_.push_back({group, std::move(range)});
    }
  }

  // Emits the results of some affected left rows with the given sign. Returns true if more remain.
  bool join_affected_rows(int64_t sign, Output& out) {
    std::vector<const char*> cursors;
    std::vector<int64_t> weights;
    size_t bytes = 0;
    const auto add = [&](const JoinStore::Record& record, const JoinStore::Container&) {
      if (cursors.size() == columnar::kBatchRowsMax || bytes >= kStepBytesMax) {
        next_position_ = record.position;
        return false;
      }
      cursors.push_back(record.row.data());
      weights.push_back(sign * record.weight);
      bytes += record.row.size();
      return true;
    };
    for (; next_affected_ < affected_.size(); ++next_affected_) {
      const auto& [group, range] = affected_[next_affected_];
      const std::string resume_at = std::exchange(next_position_, {});
      const std::string_view from = std::max<std::string_view>(range.from, resume_at);
      if (!left_.scan(left_.find(right_rows_.keys()[group]), from, range.before, add)) break;
    }
    const size_t known_failures = out.failed_rows.size();
    if (!cursors.empty()) join_left(unpack_batch(left_schema_, cursors, std::move(weights)), false, out);
    for (FailedRow& failed : std::span(out.failed_rows).subspan(known_failures)) failed.row.reset();
    return next_affected_ < affected_.size();
  }

  void store_right(const Batch& delta, Output& out) {
    packed_.assign(delta, pairs_.packed_columns(1));
    right_.prefetch(right_rows_.keys());
    for (uint32_t group = 0; group < right_rows_.keys().size(); ++group) {
      const std::string_view key = right_rows_.keys()[group];
      changes_.clear();
      for (const uint32_t row : right_rows_.rows_of(group)) {
        const bool is_deletion = has_versions_ && delta.weight(row) < 0;
        changes_.push_back(
            {orders_[row], is_deletion ? std::string_view() : packed_[row], has_versions_ ? 1 : delta.weight(row)});
      }
      if (!right_.apply(key, changes_)) out.failed_rows.push_back(join_weight_overflow());
      if (spec_.lag_us) schedule_right(key);
    }
    right_.flush_schedule();
  }

  // Makes the key due when its first row is no longer needed.
  void schedule_right(std::string_view key) {
    TimestampUs due = kEndOfTime;
    bool is_first = true;
    right_.scan(right_.find(key), {}, kEndOfPositions, [&](const JoinStore::Record& record, const JoinStore::Container&) {
      if (record.weight < 0) return true;
      if (std::exchange(is_first, false) && !match_.is_forward && !is_tombstone(record)) return true;
      due = time_of_order(record.position);
      return false;
    });
    right_.schedule(key, due);
  }

  // Returns false if no rows are left to expire.
  bool expire_some(TimestampUs horizon) {
    const std::string limit = time_order(horizon);
    size_t bytes = 0;
    const auto count = [&](const JoinStore::Record& record) { bytes += kMapEntryBytes + record.bytes.size(); };
    const auto expire_left = [&](std::string_view key, TimestampUs due) {
      if (bytes >= kExpiredAsOfBytesPerStep) return left_.schedule(key, due);
      left_.erase(key, {}, limit, count);
      if (const auto first = left_.first_from(left_.find(key), {})) left_.schedule(key, time_of_order(first->position));
    };
    const auto expire_right = [&](std::string_view key, TimestampUs due) {
      if (bytes >= kExpiredAsOfBytesPerStep) return right_.schedule(key, due);
      const std::optional<JoinStore::Record> newest = right_.last_before(right_.find(key), limit);
      const bool keeps_newest = newest && !match_.is_forward && !is_tombstone(*newest);
      // A left row that looks forward is final once its match is.
      if (!newest || !match_.is_forward || left_.erase(key, {}, left_boundary(time_order_of(*newest)), count))
        right_.erase(key, {}, keeps_newest ? std::string(newest->position) : limit, count);
      schedule_right(key);
    };
    while (bytes < kExpiredAsOfBytesPerStep && left_.take_due(horizon, expire_left)) ++bytes;
    while (bytes < kExpiredAsOfBytesPerStep && right_.take_due(horizon, expire_right)) ++bytes;
    horizon_.advance(horizon, has_changed_ || bytes > 0);
    return bytes > 0;
  }

  AsOfJoinSpec spec_;
  TemporalMatch match_;
  bool has_versions_;
  bool keeps_left_;
  SchemaPtr left_schema_;
  JoinStore left_;
  JoinStore right_;
  WaitingRows waiting_;
  StoredTime horizon_;
  JoinedTimes joined_;
  bool has_changed_ = false;  // in this epoch
  // The current batch of each input.
  KeyedRows left_rows_;
  columnar::ColumnPtr left_times_;
  KeyedRows right_rows_;
  JoinPairs pairs_;
  // The progress within a batch of right changes.
  Phase phase_ = Phase::kIdle;
  std::vector<Affected> affected_;
  size_t next_affected_ = 0;
  std::string next_position_;
  // Buffers that are reused between batches.
  PackedRows packed_;
  KeyList orders_;  // indexed by row
  std::vector<JoinStore::Change> changes_;
};

}  // namespace

std::unique_ptr<Operator> make_as_of_join(const PlanNode& step, const AsOfJoinSpec& spec, const std::string& name) {
  WEIR_ASSERT(step.temporal.has_value());
  return std::make_unique<AsOfJoin>(step, *step.temporal, spec, name);
}

}  // namespace weir::streams
