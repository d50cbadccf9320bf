#include "weir/replication/retention_holds.h"

#include <algorithm>
#include <utility>

#include "weir/base/disk_reserve.h"
#include "weir/base/metric_text.h"
#include "weir/replication/partition_manager.h"

namespace weir::replication {
namespace {

constexpr Duration kPositionsTimeMax = 10s;
constexpr Duration kUrgentPositionsTimeMax = 500ms;  // must not delay the check of the disks
constexpr Duration kHoldStatusIntervalMin = 3s;
constexpr Duration kHoldStatusIntervalMax = 30s;
constexpr size_t kHeldPartitionsPerTurn = 16;

struct HoldLimitText {
  std::string_view label;
  std::string_view reason;
};
// By storage::HoldLimit.
constexpr std::array<HoldLimitText, 3> kHoldLimitTexts = {{{"time", "weir.retention.hold.max.ms was reached"},
                                                           {"size", "weir.retention.hold.max.bytes was reached"},
                                                           {"disk", "the disk was nearly full"}}};

}  // namespace

struct RetentionHolds::Outcome {
  bool is_decided = false;  // false if the log is busy, or has failed
  storage::HoldDecision decision = {};
  Offset start = kNoOffset;  // before the deletion
  Offset end = kNoOffset;    // of the segments to delete
  std::vector<HoldStatus> statuses = {};
};

class RetentionHolds::Decider final : public storage::RetentionHold {
 public:
  Decider(const storage::Log& log, const HeldPartition& held, TimestampMs now, int64_t yield_bytes, bool is_dry_run)
      : log_(log), held_(held), now_(now), yield_bytes_(yield_bytes), is_dry_run_(is_dry_run) {}

  size_t limit(std::span<const storage::SegmentSummary> segments, size_t expired) override {
    const storage::HeldLog log{segments, expired, log_.start_offset(), log_.local_start_offset(), held_.policy->limits, now_};
    const Offset unread = held_.readers.empty() ? Offset(INT64_MAX) : held_.readers.front().next;
    const storage::HoldDecision decision = storage::decide_hold(log, unread, yield_bytes_);
    outcome_ = {true, decision, log.start, decision.deleted == 0 ? log.start : segments[decision.deleted - 1].next_offset};
    for (const ReaderPosition& reader : held_.readers)
      outcome_.statuses.push_back({reader, storage::hold_of_reader(log, decision, reader.next)});
    return is_dry_run_ ? 0 : decision.deleted;
  }
  Outcome take_outcome() { return std::move(outcome_); }

 private:
  const storage::Log& log_;
  const HeldPartition& held_;
  TimestampMs now_;
  int64_t yield_bytes_;
  bool is_dry_run_;
  Outcome outcome_;
};

// The readers of each partition begin with the one that is furthest behind.
Task<std::vector<HeldPartition>> RetentionHolds::with_readers(std::vector<HeldPartition> held, ReaderPositions* positions,
                                                              Deadline deadline, runtime::StopToken stop) {
  if (!held.empty()) co_await positions->read(&held, deadline, std::move(stop));
  for (HeldPartition& one : held) {
    std::ranges::sort(one.readers, {}, &ReaderPosition::next);
    one.readers.resize(std::min(one.readers.size(), kReportedReadersMax));
  }
  co_return held;
}

Task<RetentionHolds::Outcome> RetentionHolds::decide(const HeldPartition* held, int64_t yield_bytes, bool is_dry_run) {
  const PartitionRef partition = partitions_.find(held->id.topic_id, held->id.index);
  // A reader may have been added while the positions were read.
  if (!partition || partition->hold_policy() != held->policy) co_return Outcome();
  Decider decider(partition->log(), *held, environment_.clock.wall_ms(), yield_bytes, is_dry_run);
  co_await apply_retention_to(&environment_, &*partition, &decider);
  co_return decider.take_outcome();
}

Task<void> RetentionHolds::retain(const HeldPartition* held, int64_t yield_bytes, bool is_dry_run) {
  Outcome outcome = co_await decide(held, yield_bytes, is_dry_run);
  const PartitionRef partition = partitions_.find(held->id.topic_id, held->id.index);
  if (!outcome.is_decided || !partition) co_return;
  std::vector<HoldStatus>& statuses = statuses_[held->id];
  for (HoldStatus& status : outcome.statuses) {
    const auto before =
        std::ranges::find_if(statuses, [&](const HoldStatus& one) { return one.reader.name == status.reader.name; });
    if (before == statuses.end()) continue;
    status.lost_records = before->lost_records;
    status.last_loss = before->last_loss;
  }
  if (outcome.decision.broken && !is_dry_run) report_losses(*partition, outcome);
  statuses = std::move(outcome.statuses);
}

void RetentionHolds::report_losses(const Partition& partition, Outcome& outcome) {
  const Offset end = std::min(outcome.end, partition.log_start_offset());  // the log may have kept its newest segments
  const auto limit = static_cast<size_t>(*outcome.decision.broken);
  bool has_loss = false;
  for (HoldStatus& status : outcome.statuses) {
    const Offset first = std::max(status.reader.next, outcome.start);
    if (first >= end) continue;
    has_loss = true;
    status.lost_records += end - first;
    status.last_loss = fmt::format("offsets {} to {} were deleted {}, because {}", first, end.prev(),
                                   status.reader.is_unknown ? "while its position was unknown" : "before it read them",
                                   kHoldLimitTexts.at(limit).reason);
    environment_.log.warning("{}-{}: the retention hold of {} is broken{}: {}", partition.name().topic,
                             partition.name().partition, escaped_label(status.reader.name),
                             partition.is_leader() ? "" : " on this follower", status.last_loss);
  }
  if (has_loss) ++broken_.at(limit);
}

Task<void> RetentionHolds::apply(ReaderPositions* positions, runtime::StopToken stop) {
  std::vector<HeldPartition> led;
  std::vector<PartitionId> followed;
  partitions_.for_each([&](const Partition& partition) {
    if (partition.hold_policy() == nullptr) return;
    if (partition.is_leader())
      led.push_back({partition.id(), partition.hold_policy()});
    else
      followed.push_back(partition.id());
  });
  is_active_ = !led.empty() || !followed.empty();
  std::erase_if(statuses_, [&](const auto& one) {
    const PartitionRef partition = partitions_.find(one.first.topic_id, one.first.index);
    return !partition || status(*partition).empty();
  });
  const Deadline deadline = Deadline::at(environment_.executor.now() + kPositionsTimeMax);
  led = co_await with_readers(std::move(led), positions, deadline, stop);
  for (size_t i = 0; i < led.size() && !stop.stop_requested(); ++i) {
    if (i % kHeldPartitionsPerTurn == 0) co_await runtime::yield(environment_.executor);
    co_await retain(&led[i], 0);
  }
  // The start offset of the leader does not remove a follower's active segment.
  for (size_t i = 0; i < followed.size() && !stop.stop_requested(); ++i) {
    if (i % kHeldPartitionsPerTurn == 0) co_await runtime::yield(environment_.executor);
    const PartitionRef partition = partitions_.find(followed[i].topic_id, followed[i].index);
    if (!partition) continue;
    const HeldPartition everything{followed[i], std::make_shared<HoldPolicy>(RetentionReaders(""), storage::HoldLimits()),
                                   std::vector<ReaderPosition>(1)};
    Decider decider(partition->log(), everything, environment_.clock.wall_ms(), 0, false);
    co_await apply_retention_to(&environment_, &*partition, &decider);
  }
}

Task<void> RetentionHolds::refresh_statuses(ReaderPositions* positions, runtime::StopToken stop) {
  const MonoTime now = environment_.executor.now();
  if (!is_active_ || now < refreshed_at_ + (has_outdated_statuses_ ? kHoldStatusIntervalMin : kHoldStatusIntervalMax)) co_return;
  refreshed_at_ = now;
  has_outdated_statuses_ = false;
  std::vector<HeldPartition> led;
  partitions_.for_each([&](const Partition& partition) {
    if (partition.hold_policy() != nullptr && partition.is_leader()) led.push_back({partition.id(), partition.hold_policy()});
  });
  led = co_await with_readers(std::move(led), positions, Deadline::at(now + kUrgentPositionsTimeMax), stop);
  for (size_t i = 0; i < led.size() && !stop.stop_requested(); ++i) {
    if (i % kHeldPartitionsPerTurn == 0) co_await runtime::yield(environment_.executor);
    if (std::ranges::any_of(led[i].readers, &ReaderPosition::is_unknown)) has_outdated_statuses_ = true;
    co_await retain(&led[i], 0, true);
  }
}

bool RetentionHolds::is_in_directory(const Partition& partition, size_t directory) const {
  return partitions_.logs().directory_of(partition.name().topic, partition.name().partition) == directory;
}

int64_t RetentionHolds::expedite_deletions(size_t directory) {
  int64_t bytes = 0;
  partitions_.for_each([&](Partition& partition) {
    if (is_in_directory(partition, directory)) bytes += partition.log().expedite_deletions();
  });
  return bytes;
}

Task<void> RetentionHolds::relieve_disks(ReaderPositions* positions, int64_t reserve_bytes, runtime::StopToken stop) {
  if (!is_active_) co_return usable_bytes_.clear();
  const std::vector<storage::DirectoryInfo> directories = partitions_.logs().directories();
  for (size_t i = 0; i < directories.size(); ++i) {
    if (directories[i].failure) continue;
    const Result<runtime::DiskSpace> space = co_await environment_.disk.space(directories[i].path);
    if (!space) continue;
    const auto total = static_cast<int64_t>(space->total_bytes);
    const auto usable = static_cast<int64_t>(space->usable_bytes);
    const int64_t before = std::exchange(usable_bytes_.try_emplace(i, usable).first->second, usable);
    const storage::DiskUsage usage{total, usable, reserve_bytes < 0 ? default_disk_reserve(total) : reserve_bytes,
                                   before - usable};
    if (storage::disk_shortage(usage) > 0) co_await relieve_disk(positions, i, usage, stop);
  }
}

// Everything that no reader needs is deleted before a hold is broken.
Task<void> RetentionHolds::relieve_disk(ReaderPositions* positions, size_t directory, storage::DiskUsage usage,
                                        runtime::StopToken stop) {
  std::vector<HeldPartition> held;
  partitions_.for_each([&](const Partition& partition) {
    if (partition.hold_policy() != nullptr && is_in_directory(partition, directory))
      held.push_back({partition.id(), partition.hold_policy()});
  });
  if (held.empty()) co_return;
  co_await partitions_.apply_retention(stop);
  const Deadline deadline = Deadline::at(environment_.executor.now() + kUrgentPositionsTimeMax);
  held = co_await with_readers(std::move(held), positions, deadline, stop);
  int64_t freed_bytes = 0;
  std::vector<std::pair<int64_t, size_t>> by_size;  // the held bytes, and the index into `held`
  for (size_t i = 0; i < held.size() && !stop.stop_requested(); ++i) {
    if (i % kHeldPartitionsPerTurn == 0) co_await runtime::yield(environment_.executor);
    const Outcome outcome = co_await decide(&held[i], 0, true);
    freed_bytes += outcome.decision.freed_disk_bytes;
    by_size.emplace_back(outcome.decision.held_disk_bytes, i);
  }
  // A file that is unlinked during the measurement counts twice, which the next check corrects.
  freed_bytes += expedite_deletions(directory);
  const Result<runtime::DiskSpace> space = co_await environment_.disk.space(partitions_.logs().directories()[directory].path);
  if (!space) co_return;
  usage.usable_bytes = static_cast<int64_t>(space->usable_bytes) + freed_bytes;
  int64_t shortage = storage::disk_shortage(usage);
  std::ranges::sort(by_size, std::greater());
  for (size_t i = 0; i < by_size.size() && !stop.stop_requested(); ++i) {
    if (i % kHeldPartitionsPerTurn == 0) co_await runtime::yield(environment_.executor);
    const int64_t yield_bytes = std::min(shortage, by_size[i].first);
    shortage -= yield_bytes;
    co_await retain(&held[by_size[i].second], yield_bytes);
  }
  expedite_deletions(directory);
}

std::span<const HoldStatus> RetentionHolds::status(const Partition& partition) const {
  if (partition.hold_policy() == nullptr || !partition.is_leader()) return {};
  const auto found = statuses_.find(partition.id());
  return found == statuses_.end() ? std::span<const HoldStatus>() : found->second;
}

void RetentionHolds::add_metrics(std::string& text) const {
  std::map<std::string, int64_t> bytes;  // by labels
  std::map<std::string, TimestampMs> ends;
  partitions_.for_each([&](const Partition& partition) {
    for (const HoldStatus& one : status(partition)) {
      const std::string labels = fmt::format(R"(topic="{}",reader="{}")", partition.name().topic, escaped_label(one.reader.name));
      bytes[labels] += one.hold.bytes;
      if (one.hold.ends_ms == kNoTimestamp) continue;
      TimestampMs& end = ends.try_emplace(labels, one.hold.ends_ms).first->second;
      end = std::min(end, one.hold.ends_ms);
    }
  });
  MetricRows held(text, "weir_retention_held_bytes", "gauge", "Expired bytes that the partitions led here keep for a reader.");
  for (const auto& [labels, value] : bytes) held.add(labels, value);
  MetricRows left(text, "weir_retention_hold_remaining_seconds", "gauge", "Time until a hold reaches its maximum age.");
  for (const auto& [labels, end] : ends) left.add(labels, std::max<int64_t>(end - environment_.clock.wall_ms(), 0) / 1000);
  MetricRows broken(text, "weir_retention_broken_holds_total", "counter", "Deletions of records that a named reader needed.");
  for (size_t i = 0; i < broken_.size(); ++i)
    broken.add(fmt::format(R"(limit="{}")", kHoldLimitTexts.at(i).label), broken_.at(i));
}

}  // namespace weir::replication
