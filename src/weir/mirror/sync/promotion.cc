#include "weir/mirror/sync/promotion.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/admin/mirror_skips.h"
#include "weir/mirror/sync/plan.h"

namespace weir::mirror {
namespace {

std::string_view obstacle_of(MirrorPhase phase, const admin::MirrorPartitionStatus& local, const SourceEnd* source) {
  if (source == nullptr || !source->is_current) return "missing or unavailable on the source";
  if (local.is_failed) return "stopped by an error";
  if (local.local_end == kNoOffset && local.source_end == kNoOffset) return "no local leader";
  if (!source->is_idle) return "not yet idle on the source";
  if (source->has_open_transaction) return "open transaction on the source";
  if (local.local_end != source->offset) return "not completely copied";
  if (phase != MirrorPhase::kMirroring || !local.is_ready) return "not yet compared with the source";
  return {};
}

bool is_phase_complete(const admin::MirrorTopicStatus& topic) {
  return std::ranges::all_of(topic.partitions, &admin::MirrorPartitionStatus::is_ready);
}

bool has_extra_records(const admin::MirrorTopicStatus& topic) {
  return std::ranges::any_of(topic.partitions, [](const admin::MirrorPartitionStatus& one) {
    return one.common_end != kNoOffset && (one.is_failed || one.common_end < one.local_end);
  });
}

}  // namespace

void observe_ends(SourceEnds& ends, const PartitionOffsets& stable, const PartitionOffsets& high, MonoTime asked,
                  MonoTime received) {
  for (auto& [key, end] : ends) end.is_current = false;
  for (const auto& [key, offset] : high) {
    SourceEnd& end = ends[key];
    if (std::exchange(end.offset, offset) != offset) end.since = received;
    end.is_current = stable.contains(key);
    end.is_idle = asked - end.since >= kSourceIdleTime;
    end.has_open_transaction = end.is_current && stable.at(key) < offset;
  }
}

std::string promotion_obstacles(const std::vector<admin::MirrorTopicStatus>& topics, const SourceEnds& ends) {
  std::map<std::string_view, std::vector<std::string>> partitions;
  for (const admin::MirrorTopicStatus& topic : topics) {
    for (const admin::MirrorPartitionStatus& one : topic.partitions) {
      if (topic.is_orphaned && one.error.empty()) continue;  // nothing is left to copy
      const auto end = ends.find({topic.name, one.partition});
      const std::string_view obstacle = obstacle_of(topic.phase, one, end == ends.end() ? nullptr : &end->second);
      if (!obstacle.empty()) partitions[obstacle].push_back(fmt::format("{}-{}", topic.name, one.partition));
    }
    if (ends.contains({topic.name, PartitionIndex(static_cast<int32_t>(topic.partitions.size()))}))
      partitions["more partitions on the source"].push_back(topic.name);
  }
  std::string text;
  for (const auto& [obstacle, names] : partitions)
    text += fmt::format("{}{}: {}", text.empty() ? "" : "; ", obstacle, abbreviated(names));
  return text;
}

bool has_incomplete_stop(const MirrorDefinition& mirror, const std::vector<admin::MirrorTopicStatus>& topics) {
  return std::ranges::any_of(topics, [&](const admin::MirrorTopicStatus& topic) {
    return topic.phase == MirrorPhase::kStopping ? !is_phase_complete(topic)
                                                 : mirror.is_promoted && topic.phase != MirrorPhase::kPromoted;
  });
}

std::map<std::string, MirrorPhase> due_phases(const MirrorDefinition& mirror,
                                              const std::vector<admin::MirrorTopicStatus>& topics) {
  using enum MirrorPhase;
  // Attached topics continue together, so that deleting the mirror can restore all of them.
  const bool are_prefixes = std::ranges::all_of(topics, [](const admin::MirrorTopicStatus& topic) {
    return topic.phase != kAttached || (is_phase_complete(topic) && !has_extra_records(topic));
  });
  // The state of a job refers to any topic, so one record of the recovery has all their forks.
  const bool may_promote = !mirror.copies_sql || !has_incomplete_stop(mirror, topics);
  std::map<std::string, MirrorPhase> due;
  for (const admin::MirrorTopicStatus& topic : topics) {
    if (topic.phase == kAttached && are_prefixes) due[topic.name] = kMirroring;
    if (topic.phase == kTruncating && is_phase_complete(topic)) due[topic.name] = mirror.is_promoted ? kStopping : kMirroring;
    if (topic.phase == kMirroring && mirror.is_promoted) due[topic.name] = kStopping;
    if (topic.phase == kStopping && is_phase_complete(topic) && may_promote) due[topic.name] = kPromoted;
  }
  return due;
}

std::map<std::string, MirrorPhase> truncation_phases(const std::vector<admin::MirrorTopicStatus>& topics) {
  std::map<std::string, MirrorPhase> due;
  for (const admin::MirrorTopicStatus& topic : topics) {
    if (topic.phase == MirrorPhase::kAttached || (topic.phase == MirrorPhase::kMirroring && has_extra_records(topic)))
      due[topic.name] = MirrorPhase::kTruncating;
  }
  return due;
}

PartitionOffsets common_ends(const std::vector<admin::MirrorTopicStatus>& topics, const std::map<std::string, MirrorPhase>& due) {
  PartitionOffsets ends;
  for (const admin::MirrorTopicStatus& topic : topics) {
    if (topic.phase == MirrorPhase::kMirroring || !due.contains(topic.name)) continue;
    for (const admin::MirrorPartitionStatus& one : topic.partitions)
      ends[{topic.name, one.partition}] = one.common_end == kNoOffset ? one.local_end : one.common_end;
  }
  return ends;
}

std::vector<admin::MirrorSkip> missing_records(const std::vector<admin::MirrorTopicStatus>& topics,
                                               const std::map<std::string, MirrorPhase>& due) {
  std::vector<admin::MirrorSkip> missing;
  for (const admin::MirrorTopicStatus& topic : topics) {
    if (topic.phase != MirrorPhase::kStopping || !due.contains(topic.name)) continue;
    for (const admin::MirrorPartitionStatus& one : topic.partitions) {
      if (!one.warning.empty())
        missing.push_back(
            {std::string(admin::kMissingRecords), fmt::format("{}-{}", topic.name, one.partition), one.warning, true});
    }
  }
  return missing;
}

PartitionOffsets commit_limits(const std::vector<admin::MirrorTopicStatus>& topics, const SourceEnds& ends) {
  PartitionOffsets limits;
  for (const admin::MirrorTopicStatus& topic : topics) {
    if (topic.phase != MirrorPhase::kMirroring) continue;
    for (const admin::MirrorPartitionStatus& one : topic.partitions) {
      const auto end = ends.find({topic.name, one.partition});
      if (end != ends.end() && end->second.is_current && !one.is_failed && one.local_end != kNoOffset)
        limits[end->first] = one.local_end;
    }
  }
  return limits;
}

client::CommittedOffsets translate_offsets(const client::CommittedOffsets& source, const PartitionOffsets& limits) {
  client::CommittedOffsets local;
  for (const auto& [key, committed] : source) {
    if (const auto limit = limits.find(key); limit != limits.end())
      local[key] = {std::min(committed.offset, limit->second), kNoLeaderEpoch, committed.metadata};
  }
  return local;
}

}  // namespace weir::mirror
