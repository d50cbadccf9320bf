#include "weir/coordinator/consumer_groups.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "weir/base/assert.h"
#include "weir/coordinator/group/consumer/classic.h"

namespace weir::coordinator {
namespace {

using consumer::ConsumerGroup;

ConsumerGroup& consumer_group_of(const GroupEntry& entry) {
  ConsumerGroup* const group = group_as<ConsumerGroup>(&entry);
  WEIR_ASSERT(group != nullptr, entry.state.id);
  return *group;
}

}  // namespace

// Returns an empty group, or the upgrade of the classic group in `entry`. The caller must write `rows`, which describe the
// upgraded group, together with the records of the heartbeat.
Result<std::unique_ptr<ConsumerGroup>> ConsumerGroups::create_or_upgrade(const GroupEntry* entry, const std::string& group,
                                                                         modern::Rows& rows) const {
  WEIR_ASSERT(entry == nullptr || entry->modern == nullptr, group);
  auto fresh = std::make_unique<ConsumerGroup>(group, services_.context);
  if (entry == nullptr || !entry->has_members()) return fresh;
  if (entry->state.write)
    return fail(ErrorCode::kCoordinatorLoadInProgress, "Cannot upgrade the group while its last assignment is being written.");
  WEIR_TRY(const consumer::State upgraded, consumer::to_consumer_group(entry->state, fresh->heartbeat_context(services_.now())));
  WEIR_TRY(rows, modern::write(consumer::records_of(upgraded)));
  for (const modern::Row& row : rows) WEIR_CHECK(fresh->apply(row));
  fresh->on_loaded(services_.now());
  return fresh;
}

Result<consumer::HeartbeatResponse> ConsumerGroups::process(GroupPartition& partition, const std::string& group,
                                                            const consumer::Heartbeat& event) {
  WEIR_CHECK(check_group_not_reserved(group));
  const GroupEntry* const found = partition.find(group);
  if (found != nullptr && found->is_dead()) return fail(ErrorCode::kCoordinatorNotAvailable);
  ConsumerGroup* current = group_as<ConsumerGroup>(found);
  modern::Rows rows;
  std::unique_ptr<ConsumerGroup> fresh;
  if (current == nullptr) {
    const bool is_other_type = found != nullptr && found->modern != nullptr;
    if (event.epoch != modern::kJoinEpoch || is_other_type) {
      return fail(ErrorCode::kGroupIdNotFound, fmt::format("Group {} is not a consumer group.", group));
    }
    WEIR_TRY(fresh, create_or_upgrade(found, group, rows));
    current = fresh.get();
  }
  consumer::HeartbeatContext context = current->heartbeat_context(services_.now());
  context.visibility = event.visibility;
  consumer::Decision decision = consumer::heartbeat(current->group(), current->volatile_state(), context, event);
  if (decision.response.error != ErrorCode::kNone) return std::move(decision.response);
  WEIR_TRY(modern::Rows decided, modern::write(decision.records));
  GroupEntry& entry = partition.find_or_create(group);
  if (fresh == nullptr) {
    WEIR_CHECK(partition.write(entry, decided));
  } else {
    for (const modern::Row& row : decided) WEIR_CHECK(fresh->apply(row));
    std::ranges::move(decided, std::back_inserter(rows));
    WEIR_CHECK(classic_.convert_to_modern(entry, std::move(fresh), rows));
  }
  current->volatile_state().applied_topics_offset = decision.applied_topics_offset;
  maybe_downgrade(entry);
  partition.arm(entry);
  return std::move(decision.response);
}

Task<consumer::HeartbeatResponse> ConsumerGroups::heartbeat(std::string group, consumer::Heartbeat event) {
  const auto rejected = [](const Error& error) {
    return consumer::HeartbeatResponse{.error = error.code(), .error_message = error.message()};
  };
  const Result<GroupPartition*> partition = store_.partition_for(group);
  if (!partition) co_return rejected(partition.error());
  Result<consumer::HeartbeatResponse> response = process(**partition, group, event);
  if (!response) co_return rejected(response.error());
  if (response->error != ErrorCode::kNone) co_return std::move(*response);
  const Result<void> done = co_await store_.wait_committed(std::move(group));
  if (!done) co_return rejected(done.error());
  co_return std::move(*response);
}

Result<const ConsumerGroup*> ConsumerGroups::find(const std::string& group) const {
  WEIR_TRY(const GroupEntry* const found, store_.find(group));
  if (found == nullptr) return fail(ErrorCode::kGroupIdNotFound, fmt::format("Group {} not found.", group));
  const ConsumerGroup* const current = group_as<ConsumerGroup>(found);
  if (current == nullptr) return fail(ErrorCode::kGroupIdNotFound, fmt::format("Group {} is not a consumer group.", group));
  return current;
}

void ConsumerGroups::maybe_downgrade(GroupEntry& entry) {
  const ConsumerGroup* const current = group_as<ConsumerGroup>(&entry);
  if (current == nullptr) return;
  const consumer::HeartbeatContext context = current->heartbeat_context(services_.now());
  if (!consumer::should_downgrade(current->group(), context.config)) return;
  group::GroupState next = consumer::to_classic_group(current->group(), context);
  next.cause = current->cause();
  const Result<void> converted = classic_.convert_from_modern(entry, std::move(next));
  if (converted) return;
  services_.environment.log.warning("could not downgrade consumer group {} to a classic group: {}", entry.state.id,
                                    converted.error().describe());
}

Task<group::JoinReply> ConsumerGroups::classic_join(GroupEntry& entry, group::Join event) {
  const std::string group = entry.state.id;
  ConsumerGroup& current = consumer_group_of(entry);
  consumer::HeartbeatContext context = current.heartbeat_context(services_.now());
  context.visibility = event.visibility;
  consumer::JoinDecision decision = consumer::join(current.group(), current.volatile_state(), context, event);
  const auto rejected = [&](ErrorCode error) { return group::JoinReply{.error = error, .member_id = event.member_id}; };
  if (decision.reply.error != ErrorCode::kNone) co_return std::move(decision.reply);
  const Result<modern::Rows> rows = modern::write(decision.records);
  if (!rows) co_return rejected(rows.error().code());
  if (const Result<void> written = entry.partition.write(entry, *rows); !written) co_return rejected(written.error().code());
  current.volatile_state().applied_topics_offset = decision.applied_topics_offset;
  maybe_downgrade(entry);
  entry.partition.arm(entry);
  const Result<void> done = co_await store_.wait_committed(group);
  if (!done) co_return rejected(done.error().code());
  co_return std::move(decision.reply);
}

Task<group::SyncReply> ConsumerGroups::classic_sync(GroupEntry& entry, group::Sync event) {
  ConsumerGroup& current = consumer_group_of(entry);
  group::SyncReply reply =
      consumer::sync(current.group(), current.volatile_state(), current.heartbeat_context(services_.now()), event);
  entry.partition.arm(entry);
  if (reply.error != ErrorCode::kNone) co_return reply;
  const Result<void> done = co_await store_.wait_committed(entry);
  if (!done) co_return group::SyncReply{.error = done.error().code()};
  co_return reply;
}

ErrorCode ConsumerGroups::classic_heartbeat(GroupEntry& entry, const group::Identity& identity, int32_t generation) {
  ConsumerGroup& current = consumer_group_of(entry);
  const ErrorCode code = consumer::heartbeat(current.group(), current.volatile_state(),
                                             current.heartbeat_context(services_.now()), identity, generation);
  entry.partition.arm(entry);
  return code;
}

Result<std::vector<ErrorCode>> ConsumerGroups::classic_leave(GroupEntry& entry, const std::vector<group::Identity>& members) {
  ConsumerGroup& current = consumer_group_of(entry);
  std::vector<ErrorCode> codes;
  std::set<std::string> leaving;
  for (const group::Identity& identity : members) {
    const Result<std::string> id = consumer::resolve_leaving_member(current.group(), identity);
    codes.push_back(id ? ErrorCode::kNone : id.error().code());
    if (!id) continue;
    const consumer::Member& member = *current.group().member(*id);
    current.volatile_state().cause = {"left", group::describe_member(member)};
    leaving.insert(*id);
  }
  const consumer::Records records = consumer::remove(
      current.group(), current.volatile_state(), current.heartbeat_context(services_.now()), {leaving.begin(), leaving.end()});
  WEIR_TRY(const modern::Rows rows, modern::write(records));
  WEIR_CHECK(entry.partition.write(entry, rows));
  maybe_downgrade(entry);
  return codes;
}

}  // namespace weir::coordinator
