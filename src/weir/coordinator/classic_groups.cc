#include "weir/coordinator/classic_groups.h"

#include <utility>

#include "weir/base/assert.h"

namespace weir::coordinator {

// Registers a slot for the state machine's reply for as long as it exists.
class ClassicGroups::ParkedRequest {
 public:
  explicit ParkedRequest(ClassicGroups& groups) : parked_(groups.parked_), token_(++groups.last_token_) {
    const bool is_new = parked_.emplace(token_, &slot_).second;
    WEIR_ASSERT(is_new, token_);
  }
  ~ParkedRequest() { parked_.erase(token_); }
  ParkedRequest(const ParkedRequest&) = delete;
  ParkedRequest& operator=(const ParkedRequest&) = delete;

  group::Token token() const { return token_; }
  Slot& slot() { return slot_; }

 private:
  std::unordered_map<group::Token, Slot*>& parked_;
  group::Token token_;
  Slot slot_;
};

std::string ClassicGroups::new_member_id(const group::Join& event) const {
  const uint64_t high = services_.environment.random.word();
  const uint64_t low = services_.environment.random.word();
  return fmt::format("{}-{:08x}-{:04x}-{:04x}-{:04x}-{:012x}", event.instance_id ? *event.instance_id : event.client_id,
                     high >> 32, (high >> 16) & 0xffff, (high & 0x0fff) | 0x4000, ((low >> 48) & 0x3fff) | 0x8000,
                     low & 0xffff'ffff'ffff);
}

Task<group::JoinReply> ClassicGroups::join(GroupEntry& entry, group::Join event, runtime::StopToken stop) {
  WEIR_ASSERT(entry.modern == nullptr, entry.state.id);
  ParkedRequest request(*this);
  event.token = request.token();
  execute(entry, group::join(entry.state, services_.options.rules, event, services_.now()));
  const Result<void> ready = co_await request.slot().ready.wait(services_.environment.executor, Deadline::never(), stop);
  if (!ready) co_return group::JoinReply{.error = ErrorCode::kRequestTimedOut};
  co_return std::move(std::get<group::JoinReply>(request.slot().reply));
}

Task<group::SyncReply> ClassicGroups::sync(GroupEntry& entry, group::Sync event, runtime::StopToken stop) {
  ParkedRequest request(*this);
  event.token = request.token();
  execute(entry, group::sync(entry.state, services_.options.rules, event, services_.now()));
  const Result<void> ready = co_await request.slot().ready.wait(services_.environment.executor, Deadline::never(), stop);
  if (!ready) co_return group::SyncReply{.error = ErrorCode::kRequestTimedOut};
  co_return std::move(std::get<group::SyncReply>(request.slot().reply));
}

ErrorCode ClassicGroups::heartbeat(GroupEntry& entry, const group::Identity& identity, int32_t generation) {
  const ErrorCode code = group::heartbeat(entry.state, identity, generation, services_.now());
  entry.partition.arm(entry);
  return code;
}

std::vector<ErrorCode> ClassicGroups::leave(GroupEntry& entry, const std::vector<group::Identity>& members) {
  std::vector<ErrorCode> codes;
  for (const group::Identity& identity : members) {
    group::Actions actions;
    codes.push_back(group::leave(entry.state, services_.options.rules, identity, services_.now(), actions));
    execute(entry, std::move(actions));
  }
  return codes;
}

void ClassicGroups::tick(GroupEntry& entry) {
  execute(entry, group::tick(entry.state, services_.options.rules, services_.now()));
}

void ClassicGroups::on_group_write(GroupEntry& entry, uint64_t id, ErrorCode error) {
  WEIR_ASSERT(id != 0, entry.state.id);
  const bool was_stable = entry.state.phase == group::Phase::kStable;
  execute(entry, group::appended(entry.state, services_.options.rules, id, error, services_.now()));
  if (!was_stable && entry.state.phase == group::Phase::kStable) services_.metrics.completed_rebalances.add();
}

void ClassicGroups::mark_dead(GroupEntry& entry, ErrorCode error) {
  execute(entry, group::end(entry.state, error, services_.now()));
}

Result<void> ClassicGroups::convert_to_modern(GroupEntry& entry, std::unique_ptr<modern::ModernGroup> replacement,
                                              const modern::Rows& rows) {
  WEIR_ASSERT(entry.modern == nullptr && replacement != nullptr, entry.state.id);
  std::string id = entry.state.id;
  WEIR_CHECK(entry.partition.write(entry, rows, entry.state.protocol_type.has_value()));
  mark_dead(entry, ErrorCode::kRebalanceInProgress);
  entry.state = {.id = std::move(id), .phase_since_ms = services_.environment.clock.wall_ms()};
  entry.modern = std::move(replacement);
  entry.partition.record_epoch(entry, 0);
  return {};
}

Result<void> ClassicGroups::convert_from_modern(GroupEntry& entry, group::GroupState state) {
  WEIR_ASSERT(entry.modern != nullptr && !state.members.empty(), entry.state.id);
  OffsetsBatch batch = entry.partition.new_batch();
  const protocol::GroupMetadataValue value = group::to_record(state);
  WEIR_CHECK(add_tombstones(entry, batch));
  WEIR_CHECK(batch.add(entry.state.id, &value));
  WEIR_CHECK(entry.partition.append(std::move(batch), {.group = entry.state.id}));
  entry.modern.reset();
  entry.state = std::move(state);
  execute(entry, group::rebalance(entry.state, services_.options.rules, services_.now()));
  return {};
}

// Completes the parked requests, updates the history and the timer, and appends the records that a step has produced.
void ClassicGroups::execute(GroupEntry& entry, group::Actions actions) {
  for (group::Reply& reply : actions.replies) {
    const auto slot = parked_.find(reply.token);
    if (slot == parked_.end()) continue;  // the client has disconnected
    slot->second->reply = std::move(reply.answer);
    slot->second->ready.set();
  }
  runtime::Environment& environment = services_.environment;
  const group::GroupState& state = entry.state;
  if (state.phase == group::Phase::kPreparingRebalance && !entry.history.is_in_progress()) {
    entry.history.begin(state.cause, state.generation + 1, environment.clock.wall_ms());
  } else if (entry.history.is_in_progress() && entry.modern == nullptr && state.phase != group::Phase::kPreparingRebalance &&
             state.phase != group::Phase::kCompletingRebalance) {
    entry.history.end(environment.clock.wall_ms());
  }
  entry.partition.arm(entry);
  for (group::Append& append : actions.appends) {
    OffsetsBatch batch = entry.partition.new_batch();
    Result<void> queued = batch.add(state.id, &append.value);
    if (queued) queued = entry.partition.append(std::move(batch), {.group = state.id, .group_write = append.id});
    if (queued) continue;
    environment.log.warning("could not write the metadata of group {}: {}", state.id, queued.error().describe());
    if (append.id == 0) continue;
    execute(entry, group::appended(entry.state, services_.options.rules, append.id, queued.error().code(), services_.now()));
  }
}

}  // namespace weir::coordinator
