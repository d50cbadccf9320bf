#include "weir/connect/sink/source_offsets.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/parse_prefix.h"
#include "weir/base/split.h"
#include "weir/streams/plan.h"

namespace weir::connect {
namespace {

constexpr std::string_view kOffsetsRecoveryPrefix = "recovery=";

size_t hidden_column_index(const columnar::Schema& source, streams::HiddenColumn column) {
  return source.fields.size() - streams::kHiddenColumns + static_cast<size_t>(column);
}

}  // namespace

SourceOffsets SourceOffsets::parse(std::string_view text) {
  SourceOffsets offsets;
  while (!text.empty()) {
    std::string_view entry = take_part(text, ',');
    if (entry.starts_with(kOffsetsRecoveryPrefix))
      offsets.recovery_ = Uuid::parse(entry.substr(kOffsetsRecoveryPrefix.size())).value_or(Uuid());
    const std::optional<Uuid> topic = Uuid::parse(take_part(entry, ':'));
    const auto partition = parse_prefix<int32_t>(take_part(entry, ':'), -1);
    const auto next = parse_prefix<int64_t>(entry, -1);
    if (topic && partition >= 0 && next >= 0) offsets.next_[{*topic, partition}] = next;
  }
  return offsets;
}

std::string SourceOffsets::text() const {
  std::string text;
  for (const auto& [partition, next] : next_)
    text += fmt::format("{}{}:{}:{}", text.empty() ? "" : ",", partition.first.text(), partition.second, next);
  if (!text.empty() && !recovery_.is_zero()) text += fmt::format(",{}{}", kOffsetsRecoveryPrefix, recovery_.text());
  return text;
}

bool SourceOffsets::has_topic(Uuid topic) const {
  const auto first = next_.lower_bound({topic, 0});
  return first != next_.end() && first->first.first == topic;
}

bool SourceOffsets::covers(const SourceOffsets& other) const {
  return std::ranges::all_of(other.next_, [this](const auto& one) {
    const auto own = next_.find(one.first);
    return one.second <= (own == next_.end() ? 0 : own->second);
  });
}

std::optional<SourceOffsets::Followed> SourceOffsets::follow(const Recoveries& known) {
  auto later = known.begin();
  if (!recovery_.is_zero()) {
    later = std::ranges::find(known, recovery_, &Recovery::id);
    if (later == known.end()) return std::nullopt;
    ++later;
  }
  Followed followed;
  for (const Recovery& recovery : std::ranges::subrange(later, known.end())) {
    for (const auto& [key, next] : std::exchange(next_, {})) {
      const TopicFork* const topic = recovery.find_original_topic(key.first);
      if (topic == nullptr) {
        next_.emplace(key, next);
        continue;
      }
      const PartitionIndex partition(key.second);
      const PartitionFork fork = topic->at(partition);
      const Offset common_end = fork.renumbered_from == kNoOffset ? fork.offset : fork.renumbered_from;
      if (Offset(next) > common_end)
        followed.lost.push_back({RecoveryEffect::Kind::kIncludesLost, topic->name, partition, common_end, Offset(next)});
      if (Offset(next) >= common_end)
        next_[{topic->id, key.second}] = fork.offset.value();
      else if (fork.renumbered_from == kNoOffset || next == 0)
        next_[{topic->id, key.second}] = next;
      else
        followed.untranslated = topic->name;
    }
    recovery_ = recovery.id;
  }
  return followed;
}

int64_t SourceOffsets::uncovered_before(Uuid topic, int32_t partition, int64_t start) const {
  if (has_partition(topic, partition)) return std::max<int64_t>(start - next_.at({topic, partition}), 0);
  return next_.empty() || has_topic(topic) ? start : 0;
}

void SourceOffsets::rewind(Uuid topic, int32_t partition, int64_t next) {
  if (const auto found = next_.find({topic, partition}); found != next_.end()) found->second = std::min(found->second, next);
}

bool SourceOffsets::reads_column(const columnar::Schema& source, size_t column) {
  return column == hidden_column_index(source, streams::HiddenColumn::kPartition) ||
         column == hidden_column_index(source, streams::HiddenColumn::kOffset);
}

columnar::Batch SourceOffsets::take_new_rows(Uuid topic, const columnar::Batch& rows) {
  const columnar::Column& partitions = *rows.columns[hidden_column_index(*rows.schema, streams::HiddenColumn::kPartition)];
  const columnar::Column& offsets = *rows.columns[hidden_column_index(*rows.schema, streams::HiddenColumn::kOffset)];
  std::vector<uint32_t> kept;
  kept.reserve(rows.rows);
  for (uint32_t row = 0; row < rows.rows;) {
    const auto partition = partitions.get<int32_t>(row);
    int64_t& next = next_[{topic, partition}];
    for (; row < rows.rows && partitions.get<int32_t>(row) == partition; ++row) {
      if (offsets.get<int64_t>(row) < next) continue;
      unread_ += static_cast<uint64_t>(offsets.get<int64_t>(row) - next);
      next = offsets.get<int64_t>(row) + 1;
      kept.push_back(row);
    }
  }
  return kept.size() == rows.rows ? rows : columnar::pick(rows, kept);
}

}  // namespace weir::connect
