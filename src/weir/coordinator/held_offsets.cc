#include "weir/coordinator/held_offsets.h"

#include <algorithm>
#include <map>

#include "weir/base/retention_readers.h"
#include "weir/coordinator/group_coordinator.h"

namespace weir::coordinator {
namespace {

struct RequestedHold {
  const protocol::ListGroupsRequest::HeldTopic* topic;
  RetentionReaders readers;
};
using RequestedHolds = std::map<std::string_view, RequestedHold>;  // by topic name

void add_held_offsets(const RequestedHolds& holds, const GroupEntry& entry, protocol::ListGroupsResponse& response) {
  const std::string& group = entry.state.id;
  const auto covering = [&](std::string_view name) {
    const auto found = holds.find(name);
    return found != holds.end() && found->second.readers.covers(group) ? found->second.topic : nullptr;
  };
  if (const auto* const shared = group_as<share::ShareGroup>(&entry)) {
    for (const auto& [id, initialized] : shared->group().initialized) {
      const auto* const topic = covering(initialized.name);
      if (topic != nullptr && topic->topic_id == id)
        response.weir_readers.push_back({.group_id = group, .topic_id = id, .is_share = true, .offsets = {}});
    }
    return;
  }
  for (const auto& [name, partitions] : entry.offsets.topics()) {
    const auto* const topic = covering(name);
    const auto is_current = [topic](const auto& one) { return one.second.fits(topic->topic_id); };
    if (topic == nullptr || std::ranges::none_of(partitions, is_current)) continue;
    auto& reader = response.weir_readers.emplace_back();
    reader.group_id = group;
    reader.topic_id = topic->topic_id;
    for (const PartitionIndex index : topic->partitions) {
      const CommittedOffset* const committed = entry.offsets.find(name, topic->topic_id, index);
      reader.offsets.push_back(committed == nullptr ? kNoOffset : std::max(committed->offset, kNoOffset));
    }
  }
}

}  // namespace

bool is_held_offset(const metadata::MetadataImage& image, std::string_view topic, std::string_view group) {
  const std::string* const readers = image.topic_config(std::string(topic)).find(kRetentionReadersOption);
  return readers != nullptr && RetentionReaders(*readers).covers(group);
}

protocol::ListGroupsResponse list_held_offsets(const GroupCoordinator& groups, const protocol::ListGroupsRequest& request) {
  RequestedHolds holds;
  for (const auto& topic : request.weir_held_topics)
    holds.emplace(topic.name, RequestedHold{&topic, RetentionReaders(topic.readers)});
  protocol::ListGroupsResponse response;
  groups.for_each_loaded_partition([&](PartitionIndex index, const GroupPartition& partition) {
    response.weir_coordinated.push_back(index);
    for (const auto& [id, entry] : partition.groups()) add_held_offsets(holds, *entry, response);
  });
  return response;
}

}  // namespace weir::coordinator
