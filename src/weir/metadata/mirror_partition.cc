#include "weir/metadata/mirror_partition.h"

#include <fmt/core.h>

#include "weir/base/split.h"
#include "weir/base/text.h"

namespace weir::metadata {

std::string MirrorPartition::encode() const {
  return fmt::format("{} {} {} {} {} {} {} {} {} {} {} {} {}", mirror_id, saved_in, is_attached ? 1 : 0, complete_at, common_end,
                     lost_start, lost_end, lost_offsets, truncation.epoch, truncation.offset, truncation.is_full ? 1 : 0,
                     former_end, source_end);
}

MirrorPartition MirrorPartition::decode(std::string_view text) {
  const std::vector<std::string_view> fields = nonempty_parts(text, " \t");
  const auto field = [&](size_t index, int64_t fallback) {
    const auto number = index < fields.size() ? parse_integer<int64_t>(fields[index]) : std::nullopt;
    return number && *number >= 0 ? *number : fallback;
  };
  return {.mirror_id = fields.empty() ? Uuid() : Uuid::parse(fields[0]).value_or(Uuid()),
          .saved_in = LeaderEpoch(static_cast<int32_t>(field(1, -1))),
          .is_attached = field(2, 0) != 0,
          .complete_at = field(3, 0),
          .common_end = Offset(field(4, -1)),
          .lost_start = Offset(field(5, 0)),
          .lost_end = Offset(field(6, 0)),
          .lost_offsets = field(7, 0),
          .truncation = {LeaderEpoch(static_cast<int32_t>(field(8, -1))), Offset(field(9, 0)), field(10, 0) != 0},
          .former_end = Offset(field(11, -1)),
          .source_end = Offset(field(12, -1))};
}

std::string mirror_partition_key(Uuid topic_id, PartitionIndex index) {
  return fmt::format("weir.mirror.state.partition.{}.{}", topic_id, index);
}

MirrorPartition find_mirror_partition(const MetadataImage& image, Uuid mirror_id, Uuid topic_id, PartitionIndex index) {
  const std::string* const text = image.config({ConfigResourceType::kBroker, ""}).find(mirror_partition_key(topic_id, index));
  const MirrorPartition stored = text == nullptr ? MirrorPartition() : MirrorPartition::decode(*text);
  return stored.mirror_id == mirror_id ? stored : MirrorPartition{.mirror_id = mirror_id};
}

}  // namespace weir::metadata
