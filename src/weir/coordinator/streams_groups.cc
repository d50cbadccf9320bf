// Streams groups (KIP-1071) at the coordinator: as consumer_groups.cc, for applications that share tasks.
#include "weir/coordinator/group/streams/options.h"
#include "weir/coordinator/group_coordinator.h"

namespace weir::coordinator {

using streams::StreamsGroup;

StreamsGroup* GroupCoordinator::streams_group(GroupEntry* entry) {
  const bool is_one = entry != nullptr && entry->modern != nullptr && entry->modern->kind() == modern::Kind::kStreams;
  return is_one ? static_cast<StreamsGroup*>(entry->modern.get()) : nullptr;
}

Result<streams::Decision> GroupCoordinator::decide(GroupPartition& home, const streams::Heartbeat& event) {
  const std::string& group = event.request.group_id;
  GroupEntry* const found = existing(home, group);
  if (found != nullptr && found->state.phase == group::Phase::kDead) return fail(ErrorCode::kCoordinatorNotAvailable);
  StreamsGroup* kept = streams_group(found);
  std::unique_ptr<StreamsGroup> fresh;
  if (kept == nullptr) {
    // An empty group of another kind makes room.
    const bool may_begin = found == nullptr || (found->modern == nullptr && !found->has_members());
    if (event.request.member_epoch != modern::kJoinEpoch || !may_begin)
      return fail(ErrorCode::kGroupIdNotFound, fmt::format("Group {} is not a streams group.", group));
    fresh = std::make_unique<StreamsGroup>(group, group_context_);
    kept = fresh.get();
  }
  const streams::GroupConfig config = streams::config_of(group_context_.config_context(), group);
  const streams::HeartbeatContext context{group_context_.image(), group_context_.topics_changed(), config, now()};
  streams::Decision decision = streams::heartbeat(kept->group(), kept->volatile_state(), context, event);
  if (decision.response.error_code != ErrorCode::kNone) return decision;
  WEIR_TRY(const modern::Rows rows, modern::write(decision.records));
  GroupEntry& entry = this->entry(home, group);
  if (fresh != nullptr) {
    for (const modern::Row& row : rows) WEIR_CHECK(fresh->apply(row));
    WEIR_CHECK(write(entry, rows, entry.state.protocol_type.has_value()));
    carry_out(entry, group::end(entry.state, ErrorCode::kRebalanceInProgress, now()));
    entry.state = {.id = group, .phase_since_ms = environment_.clock.wall_ms()};
    entry.modern = std::move(fresh);
    note_epoch(entry, 0);
  } else {
    WEIR_CHECK(write(entry, rows));
  }
  arm(entry);
  return decision;
}

Task<streams::Decision> GroupCoordinator::streams_heartbeat(streams::Heartbeat event) {
  const auto rejected = [](const Error& reason) {
    streams::Decision decision;
    decision.response.error_code = reason.code();
    if (!reason.message().empty()) decision.response.error_message = reason.message();
    return decision;
  };
  const std::string group = event.request.group_id;
  const Result<GroupPartition*> home = home_of(group);
  if (!home) co_return rejected(home.error());
  Result<streams::Decision> decision = decide(**home, event);
  if (!decision) co_return rejected(decision.error());
  if (decision->response.error_code != ErrorCode::kNone) co_return std::move(*decision);
  const Result<void> done = co_await settled(group);
  if (!done) co_return rejected(done.error());
  co_return std::move(*decision);
}

Result<const StreamsGroup*> GroupCoordinator::find_streams_group(const std::string& group) const {
  WEIR_TRY(GroupPartition* const home, home_of(group));
  GroupEntry* const found = existing(*home, group);
  if (found == nullptr) return fail(ErrorCode::kGroupIdNotFound, fmt::format("Streams group {} not found.", group));
  const StreamsGroup* const kept = streams_group(found);
  if (kept == nullptr) return fail(ErrorCode::kGroupIdNotFound, fmt::format("Group {} is not a streams group.", group));
  return kept;
}

ErrorCode GroupCoordinator::check_streams_commit(const StreamsGroup& kept, Commit& commit) {
  const streams::State& group = kept.group();
  const streams::CommitCheck check =
      streams::check_commit(group, commit.who.member_id, commit.generation, commit.has_member_epoch);
  if (check.error != ErrorCode::kNone || check.by_partition == nullptr) return check.error;
  ErrorCode first = ErrorCode::kNone;
  std::erase_if(commit.changes, [&](const OffsetChange& change) {
    const OffsetPlace& place = change.place;
    const ErrorCode rejected = streams::may_commit(group, *check.by_partition, commit.generation, place.topic, place.partition);
    if (rejected == ErrorCode::kNone) return false;
    first = rejected;
    if (commit.rejected != nullptr) commit.rejected->emplace(place, rejected);
    return true;
  });
  return commit.rejected == nullptr ? first : ErrorCode::kNone;
}

}  // namespace weir::coordinator
