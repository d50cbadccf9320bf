#include "weir/node/reader_positions.h"

#include <algorithm>
#include <set>

#include "weir/base/internal_topics.h"
#include "weir/coordinator/partition_of.h"
#include "weir/coordinator/share/persister.h"
#include "weir/metadata/membership.h"
#include "weir/protocol/list_groups.h"
#include "weir/runtime/task_group.h"
#include "weir/server/context.h"

namespace weir::node {
namespace {

using replication::HeldPartition;
using replication::ReaderPosition;

// The responses of one round.
struct ListedReaders {
  int32_t coordinator_partitions = 0;  // of __consumer_offsets; 0 if it does not exist
  bool is_current = false;             // this broker's metadata is not outdated
  std::set<PartitionIndex> read = {};  // those whose coordinator has responded
  std::vector<protocol::ListGroupsResponse::HoldingReader> readers = {};

  bool is_complete_for(const std::string& entry) const {
    if (!is_current || std::ssize(read) >= coordinator_partitions) return is_current;
    return !RetentionReaders::is_prefix(entry) && read.contains(coordinator::partition_of(entry, coordinator_partitions));
  }
};

runtime::Task<void> list_readers_at(coordinator::Peers* peers, BrokerId broker, protocol::ListGroupsRequest request,
                                    rpc::Patience patience, ListedReaders* listed) {
  auto response = co_await peers->send_request(broker, std::move(request), std::move(patience));
  if (!response || response->error_code != ErrorCode::kNone) co_return;
  listed->read.insert(response->weir_coordinated.begin(), response->weir_coordinated.end());
  std::ranges::move(response->weir_readers, std::back_inserter(listed->readers));
}

// A group that has no offset holds everything if it is named exactly.
void add_unlisted_readers(const ListedReaders& listed, HeldPartition& partition) {
  for (const std::string& entry : partition.policy->readers.entries()) {
    if (std::ranges::count(partition.readers, entry, &ReaderPosition::name) > 0) continue;
    const bool is_unknown = !listed.is_complete_for(entry);
    if (is_unknown || !RetentionReaders::is_prefix(entry)) partition.readers.push_back({entry, kNoOffset, is_unknown});
  }
}

// While a coordinator moves, two brokers can report the same group. The lower position counts.
void add_reader_position(HeldPartition& partition, ReaderPosition position) {
  const auto known = std::ranges::find(partition.readers, position.name, &ReaderPosition::name);
  if (known == partition.readers.end())
    partition.readers.push_back(std::move(position));
  else if (position.next < known->next)
    *known = std::move(position);
}

}  // namespace

runtime::Task<void> CoordinatorPositions::read(std::vector<HeldPartition>* partitions, Deadline deadline,
                                               runtime::StopToken stop) {
  const rpc::Patience patience{deadline, std::move(stop)};
  const metadata::ImageRef image = services_.metadata.image();
  protocol::ListGroupsRequest request;
  std::map<Uuid, std::vector<HeldPartition*>> by_topic;
  for (HeldPartition& partition : *partitions) by_topic[partition.id.topic_id].push_back(&partition);
  for (const auto& [id, held] : by_topic) {
    const metadata::Topic* const topic = image->topic(id);
    if (topic == nullptr) continue;  // it is being deleted
    auto& wanted = request.weir_held_topics.emplace_back();
    wanted.name = topic->name;
    wanted.topic_id = id;
    // The partitions of a topic can have different policies while a change is being applied.
    std::set<std::string_view> entries;
    for (const HeldPartition* const partition : held) {
      wanted.partitions.push_back(partition->id.index);
      entries.insert(partition->policy->readers.entries().begin(), partition->policy->readers.entries().end());
    }
    for (const std::string_view entry : entries) wanted.readers.append(entry).append(",");
  }

  ListedReaders listed{.is_current = services_.membership != nullptr && services_.membership->has_session()};
  const metadata::Topic* const offsets = image->topic(kOffsetsTopic);
  if (offsets != nullptr) listed.coordinator_partitions = offsets->partition_count();
  if (offsets != nullptr && listed.is_current && !request.weir_held_topics.empty()) {
    std::set<BrokerId> coordinators;
    for (const auto& [index, partition] : offsets->partitions) {
      if (image->is_alive(partition->leader)) coordinators.insert(partition->leader);
    }
    runtime::TaskGroup requests(services_.environment.executor);
    for (const BrokerId broker : coordinators)
      requests.spawn(&list_readers_at, &services_.peers, broker, request, patience, &listed);
    (void)co_await requests.join();
  }

  for (const auto& reader : listed.readers) {
    const std::vector<HeldPartition*>& held = by_topic[reader.topic_id];
    for (size_t i = 0; i < held.size(); ++i) {
      ReaderPosition position{reader.group_id, i < reader.offsets.size() ? reader.offsets[i] : kNoOffset};
      if (reader.is_share) {
        coordinator::share::ShareKey key{reader.group_id, reader.topic_id, held[i]->id.index};
        const auto state = co_await services_.persister.summary(std::move(key), patience);
        position = {reader.group_id, state ? state->start : kNoOffset, !state};
      }
      add_reader_position(*held[i], std::move(position));
    }
    co_await runtime::yield(services_.environment.executor);
  }
  for (HeldPartition& partition : *partitions) add_unlisted_readers(listed, partition);
}

}  // namespace weir::node
