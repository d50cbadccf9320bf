#include "weir/coordinator/share/share_partition.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"

namespace weir::coordinator::share {
namespace {

int64_t records_in(Offset first, Offset last) { return last - first + 1; }

// From this delivery count on, a record is delivered with fewer others, so that a poison record does not exhaust their deliveries
// too.
int32_t throttle_threshold(const Limits& limits) { return std::max(2, (limits.deliveries + 1) / 2); }

int64_t throttled_count(int64_t records, int16_t deliveries, const Limits& limits) {
  if (deliveries < throttle_threshold(limits)) return records;
  if (deliveries >= limits.deliveries - 1) return 1;
  return std::max<int64_t>(1, records >> (deliveries - throttle_threshold(limits) + 1));
}

// Locks are not saved.
RecordState durable_state(RecordState state) {
  const bool is_kept = state == RecordState::kAcknowledged || state == RecordState::kArchiving || state == RecordState::kArchived;
  return is_kept ? state : RecordState::kAvailable;
}

}  // namespace

void add_batch(std::vector<StateBatch>& batches, const StateBatch& batch) {
  if (batch.last < batch.first) return;
  const bool is_contiguous = !batches.empty() && batches.back().last.next() == batch.first &&
                             batches.back().state == batch.state && batches.back().deliveries == batch.deliveries;
  if (is_contiguous)
    batches.back().last = batch.last;
  else
    batches.push_back(batch);
}

struct SharePartition::Acquisition {
  const AcquireParams& acquire_params;
  const Limits& limits;
  MonoTime lock_deadline;
  int64_t taken = 0;
  bool is_done = false;
  bool is_range_full = false;
  std::vector<Acquired> ranges;

  int64_t room() const { return acquire_params.is_strict_limit ? acquire_params.records_max - taken : INT64_MAX; }
  void begin_batch() {
    is_range_full = !acquire_params.is_strict_limit && acquire_params.batch_size > 0 && !ranges.empty() &&
                    records_in(ranges.back().first, ranges.back().last) >= acquire_params.batch_size;
  }
  void add(Offset first, Offset last, int16_t deliveries) {
    taken += records_in(first, last);
    const bool is_contiguous = !ranges.empty() && ranges.back().last.next() == first && ranges.back().deliveries == deliveries;
    if (is_contiguous && !is_range_full)
      ranges.back().last = last;
    else
      ranges.push_back({first, last, deliveries});
    is_range_full = false;
  }
};

SharePartition::SharePartition(Offset start, std::span<const StateBatch> saved, PlantedBugs planted)
    : planted_(planted), start_(start), end_(start), available_from_(start) {
  for (const StateBatch& batch : saved) {
    const Offset first = std::max(batch.first, end_);
    if (batch.last < first) continue;
    // Records in no batch were either acquired at the time of the save or never delivered.
    Run between{.last = first.prev()};
    if (planted_.lock_lost_on_reload) between.state = RecordState::kAcquired;
    if (end_ < first) runs_.emplace(end_, between);
    RecordState state = durable_state(batch.state);
    if (planted_.archiving_lost_on_reload && state == RecordState::kArchiving) state = RecordState::kArchived;
    if (state == RecordState::kArchiving) archiving_count_ += records_in(first, batch.last);
    runs_.emplace(first, Run{.last = batch.last, .state = state, .deliveries = batch.deliveries});
    end_ = batch.last.next();
  }
  advance_start();
}

int32_t SharePartition::delivery_complete_count() const {
  int64_t count = 0;
  for (const auto& [first, run] : runs_) count += is_completed(run.state) ? records_in(first, run.last) : 0;
  return static_cast<int32_t>(count);
}

// Splits the run that contains `at` and returns the run that starts there, or runs_.end() at the end.
SharePartition::Runs::iterator SharePartition::split(Offset at) {
  const auto after = runs_.upper_bound(at);
  if (after == runs_.begin()) return after;
  const auto holds = std::prev(after);
  if (holds->first == at || holds->second.last < at) return holds->first == at ? holds : after;
  Run rest = holds->second;
  holds->second.last = at.prev();
  return runs_.emplace_hint(after, at, rest);
}

// Merges equal adjacent runs from `first` to `last`, including their neighbors.
void SharePartition::coalesce(Offset first, Offset last) {
  auto it = runs_.upper_bound(first);
  for (int back = 0; back < 2 && it != runs_.begin(); ++back) --it;
  while (it != runs_.end()) {
    const auto next = std::next(it);
    if (next == runs_.end() || next->first > last.next()) return;
    Run same = it->second;
    same.last = next->second.last;
    if (same == next->second) {
      it->second.last = next->second.last;
      runs_.erase(next);
    } else {
      it = next;
    }
  }
}

void SharePartition::change(Offset first, Run& run, RecordState state) {
  if (run.state == RecordState::kArchiving) archiving_count_ -= records_in(first, run.last);
  if (state == RecordState::kArchiving)
    archiving_count_ += records_in(first, run.last);
  else
    run.cause = FailureCause::kUnknown;
  run.state = state;
  run.pending_state = RecordState::kAcquired;
  run.holder = kNoHolder;
  run.lock_deadline = kFarFuture;
}

std::optional<Offset> SharePartition::next_read(const Limits& limits) {
  for (auto it = runs_.lower_bound(available_from_); it != runs_.end(); ++it) {
    if (it->second.state != RecordState::kAvailable) continue;
    available_from_ = it->first;
    return available_from_;
  }
  available_from_ = end_;
  if (end_ - start_ >= limits.records) return std::nullopt;
  return end_;
}

// This change is not saved: it is derived from the log again after a reload.
void SharePartition::complete_available(Offset first, Offset last) {
  if (last < first) return;
  split(last.next());
  for (auto it = split(first); it != runs_.end() && it->first <= last; ++it) {
    if (it->second.state == RecordState::kAvailable) change(it->first, it->second, RecordState::kArchived);
  }
  if (last < end_) return;
  const Offset from = std::exchange(end_, last.next());
  runs_.emplace(from, Run{.last = last, .state = RecordState::kArchived});
}

void SharePartition::acquire_range(Acquisition& acquisition, Offset first, Offset last) {
  const auto acquire_run = [&](Runs::iterator run, Offset to) {
    split(to.next());
    run->second = {.last = to,
                   .state = RecordState::kAcquired,
                   .deliveries = static_cast<int16_t>(run->second.deliveries + 1),
                   .holder = acquisition.acquire_params.holder,
                   .lock_deadline = acquisition.lock_deadline};
    acquisition.add(run->first, to, run->second.deliveries);
  };
  for (auto it = split(first); it != runs_.end() && it->first <= last && !acquisition.is_done; ++it) {
    if (it->second.state != RecordState::kAvailable) continue;
    if (it->second.deliveries >=
        acquisition.limits.deliveries) {  // the limit was lowered, or the leader changed during the last delivery
      change(it->first, it->second, note_failure(it->second, FailureCause::kDeliveryLimit, acquisition.limits));
      it->second.save = next_save_;
      has_changed_ = true;
      continue;
    }
    const Offset run_last = std::min(it->second.last, last);
    const int64_t records = records_in(it->first, run_last);
    const int64_t allowed = throttled_count(records, it->second.deliveries, acquisition.limits);
    const bool is_throttled = allowed < records || it->second.deliveries >= acquisition.limits.deliveries - 1;
    const int64_t count = std::min(allowed, acquisition.room());
    acquisition.is_done = is_throttled || count < allowed;
    if (count <= 0 || (is_throttled && acquisition.taken > 0)) return;
    acquire_run(it, it->first + (count - 1));
  }
  const int64_t count = std::min(records_in(end_, last), acquisition.room());
  if (acquisition.is_done || last < end_ || count <= 0) return;
  const auto added = runs_.emplace(end_, Run{.last = end_ + (count - 1)}).first;
  end_ = added->second.last.next();
  acquire_run(added, added->second.last);
}

std::vector<Acquired> SharePartition::acquire(const AcquireParams& acquire_params, Offset from, std::span<const LogBatch> batches,
                                              const Limits& limits, MonoTime now) {
  WEIR_ASSERT(acquire_params.holder != kNoHolder && from <= end_, from, end_);
  Acquisition acquisition{.acquire_params = acquire_params, .limits = limits, .lock_deadline = now + limits.lock};
  Offset next = std::max(from, start_);
  const Offset first = next;
  for (const LogBatch& batch : batches) {
    if (batch.last < next) continue;
    const bool is_full = next >= end_ && end_ - start_ >= limits.records;
    if (acquisition.is_done || acquisition.taken >= acquire_params.records_max || is_full) break;
    const Offset begin = std::max(batch.first, next);
    complete_available(next, begin.prev());
    acquisition.begin_batch();
    if (batch.is_deliverable)
      acquire_range(acquisition, begin, batch.last);
    else
      complete_available(begin, batch.last);
    next = batch.last.next();
  }
  coalesce(first, next);
  advance_start();
  return std::move(acquisition.ranges);
}

Result<void> SharePartition::check(Holder holder, const Acknowledgement& batch) const {
  const auto is_known = [](int8_t ack_type) { return ack_type >= 0 && ack_type <= static_cast<int8_t>(AckType::kRenew); };
  const bool fits = batch.ack_types.size() == 1 || std::cmp_equal(batch.ack_types.size(), records_in(batch.first, batch.last));
  if (batch.last < batch.first || !fits || !std::ranges::all_of(batch.ack_types, is_known))
    return fail(ErrorCode::kInvalidRequest);
  if (batch.last < start_) return {};
  if (batch.last >= end_) return fail(ErrorCode::kInvalidRequest, "cannot acknowledge records that were never acquired");
  for (auto it = std::prev(runs_.upper_bound(std::max(batch.first, start_))); it != runs_.end() && it->first <= batch.last;
       ++it) {
    if (!is_awaiting_ack(it->second) || it->second.holder != holder) return fail(ErrorCode::kInvalidRecordState);
  }
  return {};
}

RecordState SharePartition::note_failure(Run& run, FailureCause cause, const Limits& limits) {
  if (!limits.has_dead_letter_topic) return RecordState::kArchived;
  run.cause = cause;
  return RecordState::kArchiving;
}

RecordState SharePartition::note_release(Run& run, const Limits& limits) {
  return run.deliveries >= limits.deliveries ? note_failure(run, FailureCause::kDeliveryLimit, limits) : RecordState::kAvailable;
}

void SharePartition::acknowledge_one(Holder holder, Offset first, Offset last, AckType ack_type, const Limits& limits,
                                     MonoTime now) {
  split(last.next());
  for (auto it = split(first); it != runs_.end() && it->first <= last; ++it) {
    Run& run = it->second;
    WEIR_ASSERT(run.holder == holder && is_awaiting_ack(run), it->first);
    if (ack_type == AckType::kRenew) {
      run.lock_deadline = now + limits.lock;
      continue;
    }
    run.pending_state = ack_type == AckType::kAccept    ? RecordState::kAcknowledged
                        : ack_type == AckType::kRelease ? note_release(run, limits)
                        : ack_type == AckType::kReject  ? note_failure(run, FailureCause::kRejected, limits)
                                                        : RecordState::kArchived;
    run.save = next_save_;
    has_changed_ = true;
  }
}

Result<uint64_t> SharePartition::acknowledge(Holder holder, std::span<const Acknowledgement> batches, const Limits& limits,
                                             MonoTime now) {
  Offset next{0};
  for (const Acknowledgement& batch : batches) {
    if (batch.first < next) return fail(ErrorCode::kInvalidRequest, "acknowledgement batches overlap or are out of order");
    WEIR_CHECK(check(holder, batch));
    next = batch.last.next();
  }
  bool must_wait = false;
  for (const Acknowledgement& batch : batches) {
    if (batch.last < start_) continue;
    const auto ack_type_at = [&](Offset at) {
      return batch.ack_types[batch.ack_types.size() == 1 ? 0 : static_cast<size_t>(at - batch.first)];
    };
    for (Offset first = std::max(batch.first, start_); first <= batch.last;) {
      Offset last = batch.ack_types.size() == 1 ? batch.last : first;
      while (last < batch.last && ack_type_at(last.next()) == ack_type_at(first)) last = last.next();
      const auto ack_type = static_cast<AckType>(ack_type_at(first));
      acknowledge_one(holder, first, last, ack_type, limits, now);
      must_wait |= ack_type != AckType::kRenew;
      first = last.next();
    }
    coalesce(batch.first, batch.last);
  }
  return must_wait ? next_save_ : 0;
}

void SharePartition::release_run(Offset first, Run& run, const Limits& limits) {
  change(first, run, note_release(run, limits));
  run.save = next_save_;
  has_changed_ = true;
  available_from_ = std::min(available_from_, first);
}

void SharePartition::release(Holder holder, const Limits& limits, MonoTime now) {
  for (auto& [first, run] : runs_) {
    if (run.holder != holder || run.state != RecordState::kAcquired) continue;
    if (is_awaiting_ack(run)) {
      release_run(first, run, limits);
    } else {
      run.lock_deadline = now;  // expires immediately if the save fails
      run.holder = kNoHolder;
    }
  }
  coalesce(start_, end_);
}

void SharePartition::expire(const Limits& limits, MonoTime now) {
  for (auto& [first, run] : runs_) {
    if (is_awaiting_ack(run) && run.lock_deadline <= now) release_run(first, run, limits);
  }
  coalesce(start_, end_);
}

MonoTime SharePartition::next_expiry() const {
  MonoTime next = kFarFuture;
  for (const auto& [first, run] : runs_) {
    if (is_awaiting_ack(run)) next = std::min(next, run.lock_deadline);
  }
  return next;
}

void SharePartition::update_log_start_offset(Offset offset, const Limits& limits) {
  if (offset <= start_) return;
  const auto kept = std::ranges::find_if(runs_, [&](const auto& entry) {
    const Run& run = entry.second;
    return run.state == RecordState::kArchiving || run.pending_state == RecordState::kArchiving ||
           (limits.has_dead_letter_topic && run.state == RecordState::kAcquired);
  });
  if (kept != runs_.end() && kept->first < offset) {
    const Offset last_deleted = offset.prev();
    offset = kept->first;
    complete_available(offset, last_deleted);
    coalesce(offset, last_deleted);
  }
  runs_.erase(runs_.begin(), split(offset));
  start_ = offset;
  end_ = std::max(end_, offset);
  available_from_ = std::max(available_from_, offset);
  advance_start();
}

std::vector<Archiving> SharePartition::archiving(const Limits& limits) const {
  std::vector<Archiving> ranges;
  if (archiving_count_ == 0 || must_save_all_) return ranges;
  for (const auto& [first, run] : runs_) {
    if (run.state != RecordState::kArchiving || run.save != 0) continue;
    const FailureCause derived = run.deliveries >= limits.deliveries ? FailureCause::kDeliveryLimit : FailureCause::kRejected;
    ranges.push_back({first, run.last, run.deliveries, run.cause == FailureCause::kUnknown ? derived : run.cause});
  }
  return ranges;
}

void SharePartition::archive(std::span<const Archiving> ranges, Offset last) {
  for (const Archiving& range : ranges) {
    if (range.first > last) break;
    const Offset to = std::min(range.last, last);
    split(to.next());
    for (auto it = split(range.first); it != runs_.end() && it->first <= to; ++it) {
      WEIR_ASSERT(it->second.state == RecordState::kArchiving, it->first);
      change(it->first, it->second, RecordState::kArchived);
      it->second.save = next_save_;
      has_changed_ = true;
    }
  }
}

void SharePartition::advance_start() {
  while (!runs_.empty() && !must_save_all_) {
    const Run& run = runs_.begin()->second;
    const bool passes = is_completed(run.state) || (planted_.start_offset_skips_acquired && run.state == RecordState::kAcquired);
    if (!passes || run.save != 0) return;
    start_ = run.last.next();
    runs_.erase(runs_.begin());
  }
}

RecordState SharePartition::state_after(const Run& run, uint64_t number) {
  return !is_awaiting_ack(run) && run.state == RecordState::kAcquired && run.save == number ? run.pending_state : run.state;
}

StateUpdate SharePartition::begin_state_write() {
  WEIR_ASSERT(!is_saving_);
  is_saving_ = true;
  has_changed_ = false;
  const uint64_t number = next_save_++;
  StateUpdate update{.start = start_};
  for (const auto& [first, run] : runs_) {
    const RecordState after = state_after(run, number);
    const bool passes = is_completed(after) || (planted_.start_offset_skips_acquired && after == RecordState::kAcquired);
    if (passes && first == update.start) {
      update.start = run.last.next();
      continue;
    }
    if (is_completed(after)) update.delivery_complete_count += static_cast<int32_t>(records_in(first, run.last));
    if (!must_save_all_ && run.save != number) continue;
    add_batch(update.batches, {first, run.last, durable_state(after), run.deliveries});
  }
  return update;
}

uint64_t SharePartition::end_state_write(bool is_saved) {
  WEIR_ASSERT(is_saving_);
  is_saving_ = false;
  const uint64_t number = next_save_ - 1;
  for (auto& [first, run] : runs_) {
    if (run.save != number) continue;
    run.save = 0;
    if (run.pending_state == RecordState::kAcquired) continue;
    if (is_saved) change(first, run, run.pending_state);
    run.pending_state = RecordState::kAcquired;  // after a failed save the run keeps its lock
    if (run.state == RecordState::kAvailable) available_from_ = std::min(available_from_, first);
  }
  must_save_all_ = !is_saved;
  coalesce(start_, end_);
  advance_start();
  return number;
}

}  // namespace weir::coordinator::share
