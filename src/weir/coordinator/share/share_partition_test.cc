// Model test of a share partition with random consumers, failing saves and leader changes.
#include "weir/coordinator/share/share_partition.h"

#include <memory>

#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/coordinator/share/saved_state.h"

namespace weir::coordinator::share {
namespace {

constexpr int64_t kRecords = 120;

struct RecordHistory {
  int deliveries = 0;  // as known to the current leader
  bool is_completed = false;
  bool is_exhausted = false;
  bool is_accepted = false;
  bool has_dead_letter = false;
  bool was_rejected = false;    // even if that was not saved
  bool is_owed_letter = false;  // a consumer was told that its rejection succeeded, or the saved state was archiving
};

// One group and one partition with data batches, control batches and gaps.
class Model {
 public:
  Model(uint64_t seed, PlantedBugs planted, bool has_dead_letter_topic) : random_(seed), planted_(planted) {
    limits_.has_dead_letter_topic = has_dead_letter_topic;
    for (Offset at{0}; at < Offset(kRecords);) {
      const Offset last = std::min(at + static_cast<int64_t>(random_.below(9)), Offset(kRecords - 1));
      const bool is_there = random_.below(10) != 0;
      if (is_there) log_.push_back({at, last, random_.below(8) != 0});
      at = last.next();
    }
    load();
  }

  void step() {
    const uint64_t what = random_.below(100);
    if (what < 40)
      fetch(1 + random_.below(3));
    else if (what < 75)
      acknowledge(1 + random_.below(3), false);
    else if (what < 80)
      release(1 + random_.below(3));
    else if (what < 82)
      load();
    else
      now_ = now_ + std::chrono::seconds(random_.below(20));
    if (random_.below(3) != 0) save(random_.below(5) == 0);
    partition_->expire(limits_, now_);
    if (!limits_.has_dead_letter_topic) return;
    if (random_.below(4) == 0) write_dead_letters(random_.below(3) == 0);
    if (random_.below(60) == 0) log_start_ = std::min(log_start_ + static_cast<int64_t>(random_.below(30)), Offset(kRecords));
  }

  // Consumes all remaining records without faults.
  void drain() {
    for (int round = 0; round < 400; ++round) {
      fetch(9);
      acknowledge(9, true);
      save(false);
      write_dead_letters(false);
      now_ = now_ + 40s;
      partition_->expire(limits_, now_);
    }
  }

  // Returns a violation, or an empty string.
  std::string violation() const {
    for (const LogBatch& batch : log_) {
      for (Offset at = batch.first; batch.is_deliverable && at <= batch.last; at = at.next()) {
        const RecordHistory& history = histories_[static_cast<size_t>(at.value())];
        if (history.is_owed_letter && !history.has_dead_letter) return fmt::format("{} lost its dead letter", at);
        if (at < log_start_) continue;
        if (limits_.has_dead_letter_topic && !history.is_accepted && !history.has_dead_letter)
          return fmt::format("{} has no dead letter", at);
        if (!history.is_completed && !history.is_exhausted) return fmt::format("{} is lost", at);
      }
    }
    if (partition_->next_expiry() != kFarFuture) return "a record is still locked";
    if (partition_->archiving_count() != 0) return "a record is still archiving";
    return violation_;
  }

 private:
  struct Held {
    Acquired range;
    MonoTime until;
  };
  struct Waiting {
    uint64_t save;
    Holder holder;
    Held held;
    AckType ack_type;
  };

  template <typename Visit>
  void each(Offset first, Offset last, Visit visit) {
    for (Offset at = first; at <= last; at = at.next()) visit(histories_[static_cast<size_t>(at.value())]);
  }
  // A new leader knows only the saved state.
  void load() {
    held_.clear();
    waiting_.clear();
    writing_.clear();
    each(Offset(0), Offset(kRecords - 1), [](RecordHistory& history) { history.deliveries = 0; });
    for (const StateBatch& batch : saved_.batches) {
      each(batch.first, batch.last, [&](RecordHistory& history) { history.deliveries = batch.deliveries; });
    }
    partition_ = std::make_unique<SharePartition>(std::max(saved_.start, Offset(0)), saved_.batches, planted_);
  }
  void release(Holder holder) {
    partition_->release(holder, limits_, now_);
    for (Waiting& one : waiting_) one.holder = one.holder == holder ? kNoHolder : one.holder;
    held_.erase(holder);
  }
  // Ends the write that the previous call began, and begins the next. A write covers only a prefix.
  void write_dead_letters(bool fails) {
    if (!writing_.empty() && !fails) {
      const Offset last = writing_.front().first + static_cast<int64_t>(random_.below(20));
      for (const Archiving& range : writing_) {
        each(range.first, std::min(range.last, last), [&](RecordHistory& history) {
          history.has_dead_letter = true;
          if (!(range.cause == FailureCause::kRejected ? history.was_rejected : history.is_exhausted))
            violation_ = fmt::format("wrong cause for {}..{}", range.first, range.last);
        });
      }
      partition_->archive(writing_, last);
    }
    writing_ = partition_->archiving(limits_);
    for (const Archiving& range : writing_)
      each(range.first, range.last, [](RecordHistory& history) { history.is_owed_letter = true; });
  }
  void fetch(Holder holder) {
    partition_->update_log_start_offset(log_start_, limits_);
    const std::optional<Offset> from = partition_->next_read(limits_);
    if (!from || *from >= Offset(kRecords)) return;
    std::vector<LogBatch> read;
    for (const LogBatch& batch : log_) {
      if (batch.last >= *from && read.size() < 4) read.push_back(batch);
    }
    const SharePartition::AcquireParams acquire_params{
        .holder = holder, .records_max = static_cast<int32_t>(1 + random_.below(20)), .is_strict_limit = random_.below(2) == 0};
    const int64_t room = acquire_params.is_strict_limit ? acquire_params.records_max : acquire_params.records_max + 9;
    int64_t taken = 0;
    std::erase_if(held_[holder], [&](const Held& held) { return held.until <= now_; });  // it may acquire them again
    for (const Acquired& range : partition_->acquire(acquire_params, *from, read, limits_, now_)) {
      held_[holder].push_back({range, now_ + limits_.lock});
      taken += range.last - range.first + 1;
      each(range.first, range.last, [&](RecordHistory& history) {
        ++history.deliveries;
        if (history.is_owed_letter) violation_ = fmt::format("a dead letter in {}..{} was delivered", range.first, range.last);
        history.is_exhausted |= history.deliveries == limits_.deliveries;
        if (history.deliveries > limits_.deliveries)
          violation_ = fmt::format("a record in {}..{} exceeded the delivery limit", range.first, range.last);
        if (history.deliveries != range.deliveries)
          violation_ = fmt::format("wrong delivery count for {}..{}", range.first, range.last);
      });
    }
    EXPECT_LE(taken, room);
  }
  void acknowledge(Holder holder, bool is_honest) {
    for (const Held& held : std::exchange(held_[holder], {})) {
      const auto ack_type = is_honest ? AckType::kAccept : static_cast<AckType>(1 + random_.below(3));
      const auto number = static_cast<int8_t>(ack_type);
      const Acknowledgement batch{held.range.first, held.range.last, {&number, 1}};
      const Result<uint64_t> wait = partition_->acknowledge(holder, {&batch, 1}, limits_, now_);
      if (wait && ack_type == AckType::kReject)
        each(batch.first, batch.last, [](RecordHistory& history) { history.was_rejected = true; });
      if (wait && *wait == 0 && limits_.has_dead_letter_topic && held.until > now_) violation_ = "an acknowledgement was ignored";
      if (wait && *wait != 0) waiting_.push_back({*wait, holder, held, ack_type});
    }
  }
  // A failed save may still have been written.
  void save(bool fails) {
    if (!partition_->must_save()) return;
    const StateUpdate update = partition_->begin_state_write();
    const bool is_written = !fails || random_.below(2) == 0;
    if (is_written) saved_.apply(update);
    const uint64_t number = partition_->end_state_write(!fails);
    for (const Waiting& one : std::exchange(waiting_, {})) {
      if (one.save > number) waiting_.push_back(one);
      if (one.save != number) continue;
      if (fails && one.holder != kNoHolder) held_[one.holder].push_back(one.held);  // the consumer may retry
      if (!is_written || one.ack_type == AckType::kRelease) continue;
      each(one.held.range.first, one.held.range.last, [&](RecordHistory& history) {
        history.is_completed = true;
        history.is_accepted |= one.ack_type == AckType::kAccept;
        history.is_owed_letter |=
            limits_.has_dead_letter_topic && !fails && one.ack_type == AckType::kReject && one.held.until > now_;
      });
    }
  }

  Prng random_;
  PlantedBugs planted_;
  Limits limits_{.deliveries = 3, .records = 40, .lock = 30s};
  MonoTime now_{0};
  std::vector<LogBatch> log_;
  Offset log_start_{0};
  std::vector<Archiving> writing_;
  SavedState saved_;
  std::unique_ptr<SharePartition> partition_;
  std::map<Holder, std::vector<Held>> held_;
  std::vector<Waiting> waiting_;
  std::string violation_;
  std::vector<RecordHistory> histories_ = std::vector<RecordHistory>(kRecords);
};

std::string run(uint64_t seed, PlantedBugs planted = {}, bool has_dead_letter_topic = false) {
  Model model(seed, planted, has_dead_letter_topic);
  for (int i = 0; i < 300; ++i) model.step();
  model.drain();
  return model.violation();
}

// Property: each record is accepted, rejected or redelivered up to the delivery limit, whatever the consumers, the state topic
// and the leaders do. Fails if a record is lost or stays locked.
TEST(SharePartition, every_record_is_eventually_settled) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    const std::string violation = run(seed);
    ASSERT_TRUE(violation.empty()) << "seed " << seed << ": " << violation;
  }
}

// Property: with a dead-letter topic, each record is accepted or gets a dead letter with its cause, also when writes fail and
// retention deletes it. Fails if one is missing, if its record is delivered again, or if the model misses the injected bug.
TEST(SharePartition, every_failed_record_gets_a_dead_letter) {
  for (uint64_t seed = 1; seed <= 300; ++seed) ASSERT_EQ(run(seed, {}, true), "") << "seed " << seed;
  int found = 0;
  for (uint64_t seed = 1; seed <= 20; ++seed) found += run(seed, {.archiving_lost_on_reload = true}, true).empty() ? 0 : 1;
  EXPECT_GT(found, 0);
}

// Property: archiving records count toward the in-flight limit, and a gap is not archiving. Fails if an unavailable dead-letter
// topic lets the state grow without a bound.
TEST(SharePartition, archiving_records_stay_in_flight) {
  const Limits limits{.records = 3, .has_dead_letter_topic = true};
  SharePartition partition(Offset(0), {});
  const LogBatch batch{Offset(0), Offset(2)};
  (void)partition.acquire({.holder = 1}, Offset(0), {&batch, 1}, limits, MonoTime());
  const std::vector<int8_t> reject_gap_accept{3, 0, 1};
  const Acknowledgement ack{Offset(0), Offset(2), reject_gap_accept};
  ASSERT_TRUE(partition.acknowledge(1, {&ack, 1}, limits, MonoTime()));
  EXPECT_EQ(partition.begin_state_write().delivery_complete_count, 2);
  EXPECT_TRUE(partition.archiving(limits).empty());
  partition.end_state_write(true);
  const std::vector<Archiving> expected{{Offset(0), Offset(0), 1, FailureCause::kRejected}};
  ASSERT_EQ(partition.archiving(limits), expected);
  EXPECT_EQ(partition.next_read(limits), std::nullopt);
  partition.archive(expected, Offset(0));
  EXPECT_EQ(partition.begin_state_write().start, Offset(3));
  partition.end_state_write(true);
  EXPECT_EQ(partition.next_read(limits), Offset(3));
}

// Property: the model detects both injected bugs. Fails if it misses one.
TEST(SharePartition, planted_bugs_are_found) {
  for (const PlantedBugs planted : {PlantedBugs{.lock_lost_on_reload = true}, PlantedBugs{.start_offset_skips_acquired = true}}) {
    int found = 0;
    for (uint64_t seed = 1; seed <= 50; ++seed) found += run(seed, planted).empty() ? 0 : 1;
    EXPECT_GT(found, 0) << (planted.lock_lost_on_reload ? "lock_lost_on_reload" : "start_offset_skips_acquired");
  }
}

// Property: an acquired range ends at the first batch boundary at which it has batch_size records, except with a strict limit.
// Fails if batch_size is ignored, splits a batch, or changes which records are acquired.
TEST(SharePartition, batch_size_splits_acquired_ranges) {
  const std::vector<LogBatch> log{{Offset(0), Offset(0)}, {Offset(1), Offset(1)}, {Offset(2), Offset(6)}, {Offset(7), Offset(7)}};
  const auto ranges = [&](int32_t batch_size, bool is_strict_limit) {
    SharePartition partition(Offset(0), {});
    const SharePartition::AcquireParams params{.holder = 1, .is_strict_limit = is_strict_limit, .batch_size = batch_size};
    std::string text;
    for (const Acquired& range : partition.acquire(params, Offset(0), log, {}, MonoTime()))
      text += fmt::format("{}-{} ", range.first, range.last);
    return text;
  };
  EXPECT_EQ(ranges(1, false), "0-0 1-1 2-6 7-7 ");
  EXPECT_EQ(ranges(2, false), "0-1 2-6 7-7 ");
  EXPECT_EQ(ranges(3, false), "0-6 7-7 ");
  EXPECT_EQ(ranges(8, false), "0-7 ");
  EXPECT_EQ(ranges(0, false), "0-7 ");
  EXPECT_EQ(ranges(1, true), "0-7 ");
}

}  // namespace
}  // namespace weir::coordinator::share
