// Consumer groups of the new protocol (KIP-848) at the coordinator: a request finds its group, the machine decides, what it
// decided is queued and true at once, and the answer waits until it is committed.
#include "weir/coordinator/group_coordinator.h"

namespace weir::coordinator {

using consumer::ConsumerGroup;
using consumer::Heartbeat;
using consumer::HeartbeatResponse;

ConsumerGroup* GroupCoordinator::consumer_group(GroupEntry* entry) {
  const bool is_one = entry != nullptr && entry->modern != nullptr && entry->modern->kind() == modern::Kind::kConsumer;
  return is_one ? static_cast<ConsumerGroup*>(entry->modern.get()) : nullptr;
}

std::unique_ptr<modern::ModernGroup> GroupCoordinator::make_kept(modern::Kind kind, std::string group) const {
  if (kind == modern::Kind::kStreams) return std::make_unique<streams::StreamsGroup>(std::move(group), group_context_);
  if (kind == modern::Kind::kShare) return std::make_unique<share::ShareGroup>(std::move(group), group_context_, options_.fixed);
  WEIR_ASSERT(kind == modern::Kind::kConsumer);  // kind_of_record() names no other
  return std::make_unique<ConsumerGroup>(std::move(group), group_context_);
}

Result<void> GroupCoordinator::end_group(const GroupEntry& entry, OffsetsBatch& batch) {
  if (entry.modern == nullptr) return batch.add(entry.state.id, static_cast<const protocol::GroupMetadataValue*>(nullptr));
  for (const modern::Row& row : entry.modern->tombstones()) batch.add(row);
  return {};
}

Result<void> GroupCoordinator::write(GroupEntry& entry, const modern::Rows& rows, bool ends_classic) {
  const std::string& id = entry.state.id;
  if (rows.empty()) return {};
  OffsetsBatch batch = new_batch();
  if (ends_classic) WEIR_CHECK(batch.add(id, static_cast<const protocol::GroupMetadataValue*>(nullptr)));
  for (const modern::Row& row : rows) batch.add(row);
  WEIR_TRY(SharedBytes bytes, std::move(batch).build(codecs_));
  const auto outcome = std::make_shared<WriteOutcome>();
  const Result<Offset> row = entry.home.writer->append(std::move(bytes), {.group = id, .outcome = outcome});
  if (!row) {
    // It may have been the end of a member whose deadlines are forgotten: everybody has a session anew.
    if (entry.modern != nullptr) entry.modern->opened(now());
    arm(entry);
    return fail(row.error());
  }
  entry.last_row = *row;
  entry.last_outcome = outcome;
  if (entry.modern == nullptr) return {};
  const int32_t epoch = entry.modern->epoch();
  for (const modern::Row& row : rows) {
    const Result<void> applied = entry.modern->apply(row);
    WEIR_ASSERT(applied, id);  // we have just made it
  }
  note_epoch(entry, epoch);
  return {};
}

void GroupCoordinator::note_epoch(GroupEntry& entry, int32_t before) {
  const modern::ModernGroup& group = *entry.modern;
  const TimestampMs wall = environment_.clock.wall_ms();
  if (group.epoch() != before) entry.history.begin(group.cause(), group.epoch(), wall);
  if (entry.history.is_in_progress() && group.is_stable()) entry.history.end(wall);
}

Task<Result<void>> GroupCoordinator::settled(GroupEntry& entry) {
  const std::shared_ptr<WriteOutcome> outcome = entry.last_outcome;
  if (outcome == nullptr || entry.home.committed >= entry.last_row) co_return Result<void>();
  co_return co_await await(outcome);
}

Task<Result<void>> GroupCoordinator::settled(std::string group) {
  WEIR_CO_TRY(GroupPartition* const home, home_of(group));
  GroupEntry* found = existing(*home, group);
  if (found == nullptr) co_return Result<void>();
  co_return co_await settled(*found);
}

// The group as a member finds it who may make one of it; `rows` are to be written with whatever comes of that.
Result<std::unique_ptr<ConsumerGroup>> GroupCoordinator::new_kept(GroupEntry* entry, const std::string& group,
                                                                  modern::Rows& rows) {
  auto fresh = std::make_unique<ConsumerGroup>(group, group_context_);
  if (entry == nullptr || !entry->has_members()) return fresh;
  if (entry->state.write) return fail(ErrorCode::kCoordinatorLoadInProgress, "The group's last assignment is being written.");
  WEIR_TRY(const consumer::State upgraded, consumer::upgraded(entry->state, fresh->heartbeat_context(now())));
  WEIR_TRY(rows, modern::write(consumer::records_of(upgraded)));
  for (const modern::Row& row : rows) WEIR_CHECK(fresh->apply(row));
  fresh->opened(now());
  return fresh;
}

Result<HeartbeatResponse> GroupCoordinator::decide(GroupPartition& home, const std::string& group, const Heartbeat& event) {
  GroupEntry* found = existing(home, group);
  if (found != nullptr && found->state.phase == group::Phase::kDead) return fail(ErrorCode::kCoordinatorNotAvailable);
  ConsumerGroup* kept = consumer_group(found);
  modern::Rows rows;
  std::unique_ptr<ConsumerGroup> fresh;
  if (kept == nullptr) {
    const bool is_other = found != nullptr && found->modern != nullptr;
    if (event.epoch != modern::kJoinEpoch || is_other) {
      return fail(ErrorCode::kGroupIdNotFound, fmt::format("Group {} is not a consumer group.", group));
    }
    WEIR_TRY(fresh, new_kept(found, group, rows));
    kept = fresh.get();
  }
  consumer::HeartbeatContext context = kept->heartbeat_context(now());
  context.visibility = event.visibility;
  consumer::Decision decision = consumer::heartbeat(kept->group(), kept->volatile_state(), context, event);
  if (decision.response.error != ErrorCode::kNone) return std::move(decision.response);
  WEIR_TRY(modern::Rows decided, modern::write(decision.records));
  GroupEntry& entry = this->entry(home, group);
  if (fresh == nullptr) {
    WEIR_CHECK(write(entry, decided));
  } else {
    for (const modern::Row& row : decided) WEIR_CHECK(fresh->apply(row));
    std::ranges::move(decided, std::back_inserter(rows));
    WEIR_CHECK(write(entry, rows, entry.state.protocol_type.has_value()));
    carry_out(entry, group::end(entry.state, ErrorCode::kRebalanceInProgress, now()));
    entry.state = {.id = group, .phase_since_ms = environment_.clock.wall_ms()};
    entry.modern = std::move(fresh);
    note_epoch(entry, 0);
  }
  kept->volatile_state().topics_seen = decision.topics_seen;
  maybe_downgrade(entry);
  arm(entry);
  return std::move(decision.response);
}

Task<HeartbeatResponse> GroupCoordinator::consumer_heartbeat(std::string group, Heartbeat event) {
  const auto rejected = [](const Error& reason) {
    return HeartbeatResponse{.error = reason.code(), .error_message = reason.message()};
  };
  const Result<GroupPartition*> home = home_of(group);
  if (!home) co_return rejected(home.error());
  Result<HeartbeatResponse> response = decide(**home, group, event);
  if (!response) co_return rejected(response.error());
  if (response->error != ErrorCode::kNone) co_return std::move(*response);
  const Result<void> done = co_await settled(std::move(group));
  if (!done) co_return rejected(done.error());
  co_return std::move(*response);
}

void GroupCoordinator::maybe_downgrade(GroupEntry& entry) {
  const ConsumerGroup* kept = consumer_group(&entry);
  if (kept == nullptr) return;
  const consumer::HeartbeatContext context = kept->heartbeat_context(now());
  if (!consumer::should_downgrade(kept->group(), context.config)) return;
  group::GroupState next = consumer::downgraded(kept->group(), context);
  next.cause = kept->cause();
  OffsetsBatch batch = new_batch();
  const protocol::GroupMetadataValue value = group::to_record(next);
  Result<void> queued = end_group(entry, batch);
  if (queued) queued = batch.add(entry.state.id, &value);
  if (queued) queued = append(entry.home, std::move(batch), {.group = entry.state.id});
  if (!queued) return environment_.log.warning("group {} stays a consumer group: {}", entry.state.id, queued.error().describe());
  entry.modern.reset();
  entry.state = std::move(next);
  carry_out(entry, group::rebalance(entry.state, options_.rules, now()));
}

Result<void> GroupCoordinator::make_classic(GroupEntry& entry) {
  OffsetsBatch batch = new_batch();
  WEIR_CHECK(end_group(entry, batch));
  WEIR_CHECK(append(entry.home, std::move(batch), {.group = entry.state.id}));
  entry.modern.reset();
  return {};
}

Task<group::JoinReply> GroupCoordinator::classic_join(GroupEntry& entry, ConsumerGroup& kept, group::Join event) {
  const std::string group = entry.state.id;
  consumer::HeartbeatContext context = kept.heartbeat_context(now());
  context.visibility = event.visibility;
  consumer::JoinDecision decision = consumer::join(kept.group(), kept.volatile_state(), context, event);
  const auto rejected = [&](ErrorCode error) { return group::JoinReply{.error = error, .member_id = event.member_id}; };
  if (decision.reply.error != ErrorCode::kNone) co_return std::move(decision.reply);
  const Result<modern::Rows> rows = modern::write(decision.records);
  if (!rows) co_return rejected(rows.error().code());
  if (const Result<void> written = write(entry, *rows); !written) co_return rejected(written.error().code());
  kept.volatile_state().topics_seen = decision.topics_seen;
  maybe_downgrade(entry);
  arm(entry);
  if (const Result<void> done = co_await settled(group); !done) co_return rejected(done.error().code());
  co_return std::move(decision.reply);
}

Task<group::SyncReply> GroupCoordinator::classic_sync(GroupEntry& entry, ConsumerGroup& kept, group::Sync event) {
  group::SyncReply reply = consumer::sync(kept.group(), kept.volatile_state(), kept.heartbeat_context(now()), event);
  arm(entry);
  if (reply.error != ErrorCode::kNone) co_return reply;
  if (const Result<void> done = co_await settled(entry); !done) co_return group::SyncReply{.error = done.error().code()};
  co_return reply;
}

Result<std::vector<ErrorCode>> GroupCoordinator::classic_leave(GroupEntry& entry, ConsumerGroup& kept,
                                                               const std::vector<group::Identity>& members) {
  std::vector<ErrorCode> codes;
  std::set<std::string> leavers;
  for (const group::Identity& who : members) {
    const Result<std::string> leaver = consumer::leaving_member(kept.group(), who);
    codes.push_back(leaver ? ErrorCode::kNone : leaver.error().code());
    if (!leaver) continue;
    const consumer::Member& member = *kept.group().member(*leaver);
    kept.volatile_state().cause = {"left", group::describe_member(member.client_id, member.client_host, member.id)};
    leavers.insert(*leaver);
  }
  const consumer::Records gone =
      consumer::remove(kept.group(), kept.volatile_state(), kept.heartbeat_context(now()), {leavers.begin(), leavers.end()});
  WEIR_TRY(const modern::Rows rows, modern::write(gone));
  WEIR_CHECK(write(entry, rows));
  maybe_downgrade(entry);
  return codes;
}

Result<const ConsumerGroup*> GroupCoordinator::find_consumer_group(const std::string& group) const {
  WEIR_TRY(GroupPartition* const home, home_of(group));
  GroupEntry* found = existing(*home, group);
  if (found == nullptr) return fail(ErrorCode::kGroupIdNotFound, fmt::format("Group {} not found.", group));
  const ConsumerGroup* kept = consumer_group(found);
  if (kept == nullptr) return fail(ErrorCode::kGroupIdNotFound, fmt::format("Group {} is not a consumer group.", group));
  return kept;
}

ErrorCode GroupCoordinator::check_fetch(const GroupEntry* group, const std::optional<std::string>& member_id,
                                        int32_t member_epoch) {
  if (group == nullptr || group->modern == nullptr || (!member_id && member_epoch < 0)) return ErrorCode::kNone;
  if (group->modern->kind() == modern::Kind::kStreams)
    return streams::check_fetch(static_cast<const streams::StreamsGroup&>(*group->modern).group(), member_id.value_or(""),
                                member_epoch);
  if (group->modern->kind() != modern::Kind::kConsumer) return ErrorCode::kNone;
  return consumer::check_fetch(static_cast<const ConsumerGroup&>(*group->modern).group(), member_id.value_or(""), member_epoch);
}

ErrorCode GroupCoordinator::check_commit(GroupEntry& entry, Commit& commit) const {
  // Within a transaction the members may be left out, and any version that names them knows epochs.
  const bool names_nobody = commit.generation < 0 && commit.who.member_id.empty() && !commit.who.instance_id;
  if (commit.transaction && entry.modern != nullptr) {
    if (names_nobody) return ErrorCode::kNone;
    commit.has_member_epoch = true;
  }
  if (const ConsumerGroup* const kept = consumer_group(&entry)) return check_consumer_commit(*kept, commit);
  if (const streams::StreamsGroup* const kept = streams_group(&entry)) return check_streams_commit(*kept, commit);
  return group::check_commit(entry.state, commit.who, commit.generation, now(), commit.transaction.has_value());
}

ErrorCode GroupCoordinator::check_consumer_commit(const ConsumerGroup& kept, Commit& commit) const {
  const consumer::CommitCheck check =
      consumer::check_commit(kept.group(), commit.who.member_id, commit.generation, commit.has_member_epoch);
  if (check.error != ErrorCode::kNone || check.by_partition == nullptr) return check.error;
  ErrorCode first = ErrorCode::kNone;
  std::erase_if(commit.changes, [&](const OffsetChange& change) {
    // Positions within a transaction name topics alone.
    const metadata::Topic* const topic = group_context_.image().topic(std::string_view(change.place.topic));
    const bool has_id = change.value && !change.value->topic_id.is_zero();
    const Uuid id = has_id ? change.value->topic_id : topic == nullptr ? kZeroUuid : topic->id;
    const modern::TopicPartition one{id, change.place.partition};
    const ErrorCode rejected = consumer::may_commit(*check.by_partition, commit.generation, one);
    if (rejected == ErrorCode::kNone) return false;
    first = rejected;
    if (commit.rejected != nullptr) commit.rejected->emplace(change.place, rejected);
    return true;
  });
  return commit.rejected == nullptr ? first : ErrorCode::kNone;
}

}  // namespace weir::coordinator
