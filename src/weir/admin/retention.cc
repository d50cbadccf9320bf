#include "weir/admin/retention.h"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/base/parse_prefix.h"
#include "weir/base/retention_readers.h"

namespace weir::admin {
namespace {

// A consumer that has read a transactional topic to its end commits the offset of the last transaction marker.
constexpr int64_t kTrailingMarkerOffsets = 1;

int64_t limit_of(const Options& options, std::string_view name) {
  return std::max<int64_t>(-1, parse_prefix<int64_t>(option_of(options, name), -1));
}

// Assumes that the records of the partition have the same size.
bool is_near_size_limit(const RetainedPartition& partition, Offset next, int64_t limit) {
  if (limit < 0 || partition.bytes <= 0 || partition.end <= partition.start) return false;
  const double unread = static_cast<double>(partition.end - next) / static_cast<double>(partition.end - partition.start);
  return unread * static_cast<double>(partition.bytes) * 100 >= static_cast<double>(limit) * kRetentionWarningPercent;
}

}  // namespace

RetainedTopic retention_limits(const Options& options) {
  if (!option_of(options, "cleanup.policy").contains("delete")) return {};
  return {limit_of(options, "retention.ms"), limit_of(options, "retention.bytes"), {}};
}

RetainedTopic hold_limits(const Options& options) {
  const RetainedTopic plain = retention_limits(options);
  if (plain.retention_ms < 0 && plain.retention_bytes < 0) return plain;
  // A record is deleted only when it has expired too.
  const auto later = [](int64_t hold, int64_t retention) { return hold < 0 ? hold : std::max(hold, retention); };
  return {later(limit_of(options, kHoldTimeOption), plain.retention_ms),
          later(limit_of(options, kHoldBytesOption), plain.retention_bytes),
          {},
          true};
}

void check_retention(const TopicReader& reader, const RetainedTopic& topic, Findings& findings) {
  int64_t deleted = 0;
  int64_t expiring = 0;
  uint64_t large_partitions = 0;
  for (const auto& [index, next] : reader.next) {
    const auto found = topic.partitions.find(index);
    if (found == topic.partitions.end() || next < Offset(0)) continue;
    const RetainedPartition& partition = found->second;
    if (partition.end - next <= kTrailingMarkerOffsets) continue;
    if (next < partition.start) deleted += partition.start - next;
    if (partition.first_recent - next > kTrailingMarkerOffsets) expiring += partition.first_recent - next;
    if (is_near_size_limit(partition, next, topic.retention_bytes)) ++large_partitions;
  }
  const auto records = [](int64_t count) { return counted(static_cast<uint64_t>(count), "record"); };
  const auto warn_near = [&](const std::string& detail, std::string_view option) {
    findings.push_back(
        {Severity::kWarning, reader.about,
         fmt::format("retention is about to delete unread records of topic {}: {}", reader.topic, detail),
         fmt::format("{}, or keep the records longer: weir config set topic {} {}=N",
                     reader.is_group ? "start or add consumers" : "resume it if it is paused or stopped", reader.topic, option)});
  };
  const std::string_view time_option = topic.is_held ? kHoldTimeOption : "retention.ms";
  const std::string_view size_option = topic.is_held ? kHoldBytesOption : "retention.bytes";
  if (deleted > 0) {
    findings.push_back({Severity::kWarning, reader.about,
                        fmt::format("retention or delete-records has deleted {} of topic {} that it had not read",
                                    records(deleted), reader.topic),
                        reader.is_group
                            ? "choose where it continues with weir group reset, or delete the group if it is unused"
                            : "continue with its current state: ALTER ... RESUME; or recreate it from the remaining records"});
  } else if (expiring > 0) {
    warn_near(
        fmt::format("{} older than {}% of {}={}", records(expiring), kRetentionWarningPercent, time_option, topic.retention_ms),
        time_option);
  } else if (large_partitions > 0) {
    warn_near(fmt::format("the lag exceeds {}% of {}={} in {}", kRetentionWarningPercent, size_option, topic.retention_bytes,
                          counted(large_partitions, "partition")),
              size_option);
  }
}

}  // namespace weir::admin
