#include "weir/coordinator/streams_groups.h"

#include <memory>
#include <utility>

#include "weir/base/assert.h"
#include "weir/coordinator/group/streams/options.h"

namespace weir::coordinator {

Result<streams::Decision> StreamsGroups::process(GroupPartition& partition, const streams::Heartbeat& event) {
  const std::string& group = event.request.group_id;
  WEIR_CHECK(check_group_not_reserved(group));
  const GroupEntry* const found = partition.find(group);
  if (found != nullptr && found->is_dead()) return fail(ErrorCode::kCoordinatorNotAvailable);
  streams::StreamsGroup* current = group_as<streams::StreamsGroup>(found);
  std::unique_ptr<streams::StreamsGroup> fresh;
  if (current == nullptr) {
    const bool may_create = found == nullptr || (found->modern == nullptr && !found->has_members());
    if (event.request.member_epoch != modern::kJoinEpoch || !may_create)
      return fail(ErrorCode::kGroupIdNotFound, fmt::format("Group {} is not a streams group.", group));
    fresh = std::make_unique<streams::StreamsGroup>(group, services_.context);
    current = fresh.get();
  }
  const streams::GroupConfig config = streams::config_of(services_.context.config_context(), group);
  const streams::HeartbeatContext context{services_.context.image(), services_.context.topics_change_offset(), config,
                                          services_.now()};
  streams::Decision decision = streams::heartbeat(current->group(), current->volatile_state(), context, event);
  if (decision.response.error_code != ErrorCode::kNone) return decision;
  WEIR_TRY(const modern::Rows rows, modern::write(decision.records));
  GroupEntry& entry = partition.find_or_create(group);
  if (fresh != nullptr) {
    for (const modern::Row& row : rows) WEIR_CHECK(fresh->apply(row));
    WEIR_CHECK(classic_.convert_to_modern(entry, std::move(fresh), rows));
  } else {
    WEIR_CHECK(partition.write(entry, rows));
  }
  WEIR_ASSERT(entry.modern.get() == current, group);
  partition.arm(entry);
  return decision;
}

Task<streams::Decision> StreamsGroups::heartbeat(streams::Heartbeat event) {
  const auto rejected = [](const Error& error) {
    streams::Decision decision;
    decision.response.error_code = error.code();
    if (!error.message().empty()) decision.response.error_message = error.message();
    return decision;
  };
  const std::string group = event.request.group_id;
  const Result<GroupPartition*> partition = store_.partition_for(group);
  if (!partition) co_return rejected(partition.error());
  Result<streams::Decision> decision = process(**partition, event);
  if (!decision) co_return rejected(decision.error());
  if (decision->response.error_code != ErrorCode::kNone) co_return std::move(*decision);
  const Result<void> done = co_await store_.wait_committed(group);
  if (!done) co_return rejected(done.error());
  co_return std::move(*decision);
}

size_t StreamsGroups::description_bytes() const {
  size_t bytes = 0;
  store_.for_each_group([&](const GroupEntry& entry) {
    if (const auto* const group = group_as<streams::StreamsGroup>(&entry)) bytes += group->volatile_state().description.bytes;
  });
  return bytes;
}

Result<void> StreamsGroups::update_description(const streams::DescriptionUpdate& request) {
  using streams::kAllDescriptionsBytesMax, streams::kDescriptionBytesMax;
  if (request.group_id.empty() || request.member_id.empty())
    return fail(ErrorCode::kInvalidRequest, "The group ID and the member ID must not be empty.");
  WEIR_TRY(const GroupEntry* const found, store_.find(request.group_id));
  streams::StreamsGroup* const current = group_as<streams::StreamsGroup>(found);
  if (current == nullptr) return fail(ErrorCode::kGroupIdNotFound, fmt::format("Streams group {} not found.", request.group_id));
  WEIR_CHECK(streams::check_description_sender(current->group(), request));
  WEIR_TRY(streams::Description sent, streams::read_description(request));
  streams::Description& kept = current->volatile_state().description;
  if (sent.bytes > kDescriptionBytesMax ||
      (sent.bytes > kept.bytes && description_bytes() - kept.bytes + sent.bytes > kAllDescriptionsBytesMax)) {
    kept = {.status = streams::DescriptionStatus::kError};
    const std::string message =
        fmt::format("The topology description of group {} needs {} bytes. The limits are {} per group and {} per broker.",
                    request.group_id, sent.bytes, kDescriptionBytesMax, kAllDescriptionsBytesMax);
    services_.environment.log.warning("{}", message);
    return fail(ErrorCode::kStreamsTopologyDescriptionUpdateFailed, message);
  }
  kept = std::move(sent);
  return {};
}

Result<const streams::StreamsGroup*> StreamsGroups::find(const std::string& group) const {
  WEIR_TRY(const GroupEntry* const found, store_.find(group));
  if (found == nullptr) return fail(ErrorCode::kGroupIdNotFound, fmt::format("Streams group {} not found.", group));
  const streams::StreamsGroup* const current = group_as<streams::StreamsGroup>(found);
  if (current == nullptr) return fail(ErrorCode::kGroupIdNotFound, fmt::format("Group {} is not a streams group.", group));
  return current;
}

}  // namespace weir::coordinator
