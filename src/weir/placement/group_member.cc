#include "weir/placement/group_member.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "weir/placement/broker_liveness.h"
#include "weir/placement/coordinator_connection.h"
#include "weir/placement/member_state.h"
#include "weir/protocol/describe_groups.h"
#include "weir/protocol/heartbeat.h"
#include "weir/protocol/join_group.h"
#include "weir/protocol/leave_group.h"
#include "weir/protocol/sync_group.h"
#include "weir/runtime/event.h"
#include "weir/runtime/task_group.h"

namespace weir::placement {
namespace {

constexpr Duration kMemberSessionTimeout = 6s;  // the shortest that brokers allow by default
constexpr Duration kMemberSessionTimeoutMax = 30min;
constexpr Duration kMemberHeartbeatInterval = 250ms;
// Kafka extends the initial delay of 3 s for each wave of new members, up to the first member's rebalance timeout.
constexpr Duration kFirstRebalanceTimeout = 3s;
// When a whole cluster starts, the leader waits this long for the other nodes before it distributes several units.
constexpr Duration kClusterStartWaitMax = 3s;
constexpr Duration kFastRetryPause = 100ms;
constexpr Duration kSlowRetryPause = 1s;
constexpr int kFastRetriesMax = 60;

}  // namespace

struct GroupMember::State {
  State(client::Cluster& cluster, GroupOptions group_options, Callback<> on_change)
      : cluster(cluster),
        executor(cluster.environment().executor),
        log(cluster.environment().log),
        options(std::move(group_options)),
        on_change(on_change),
        member(options.member),
        coordinator(cluster, options.group),
        own_liveness(cluster),
        peer_liveness(cluster) {}

  Task<void> run(runtime::StopToken stop_token);
  Task<Result<void>> rebalance();
  Task<Result<void>> require_own_broker();
  protocol::JoinGroupRequest join_request(uint64_t join_id);
  bool assign_members(const protocol::JoinGroupResponse& joined, protocol::SyncGroupRequest& sync);
  Task<Result<void>> send_heartbeats();
  Duration handle_error(const Error& error);
  Task<Result<void>> require_free_name();
  Task<void> leave();
  static Task<void> watch_coordinator(State* self);
  static Task<void> watch_brokers(State* self);

  bool is_connected() const { return executor.now() < session_end; }
  void extend_session(MonoTime request_start);
  void notify_if_connection_changed();
  void wake_if_rebalance_needed();

  client::Cluster& cluster;
  runtime::Executor& executor;
  const Logger log;
  const GroupOptions options;
  const Callback<> on_change;
  MemberState member;
  CoordinatorConnection coordinator;
  BrokerLiveness own_liveness;
  BrokerLiveness peer_liveness;
  runtime::StopToken stop;
  runtime::Event wake;  // ends the pause between heartbeats

  std::string member_id;          // empty outside the group
  int32_t group_generation = -1;  // -1 if the member must join
  Duration session_timeout = kMemberSessionTimeout;
  MonoTime session_end;
  MonoTime started_at;
  bool was_connected = false;
  bool is_fenced = false;
  int failures = 0;
  ErrorCode logged_error = ErrorCode::kNone;
};

Task<void> GroupMember::State::run(runtime::StopToken stop_token) {
  stop = std::move(stop_token);
  started_at = executor.now();
  runtime::TaskGroup watchers(executor);
  watchers.spawn(&State::watch_coordinator, this);
  if (options.members_are_brokers) watchers.spawn(&State::watch_brokers, this);
  while (!stop.stop_requested()) {
    Task<Result<void>> step = is_fenced ? require_free_name() : group_generation < 0 ? rebalance() : send_heartbeats();
    const Result<void> done = co_await std::move(step);
    if (done || stop.stop_requested()) continue;
    const Duration pause = handle_error(done.error());
    notify_if_connection_changed();
    (void)co_await runtime::sleep_until(executor, executor.now() + pause, stop);
  }
  (void)co_await watchers.join();
  co_await leave();
  coordinator.close();
  own_liveness.close();
  peer_liveness.close();
}

// The others would remove this member again, so it stays outside while its broker is absent.
Task<Result<void>> GroupMember::State::require_own_broker() {
  WEIR_CO_TRY(const runtime::Endpoint endpoint, co_await coordinator.find(stop));
  std::vector<std::string> names(1, options.member);
  const auto absent = co_await own_liveness.find_absent(endpoint, std::move(names), stop);
  if (absent && absent->empty()) co_return Result<void>();
  coordinator.forget();  // it may be the one that is stale
  if (!absent) co_return fail(absent.error());
  co_return fail(ErrorCode::kBrokerNotAvailable, "this node's broker is stopped or fenced");
}

protocol::JoinGroupRequest GroupMember::State::join_request(uint64_t join_id) {
  protocol::JoinGroupRequest request;
  request.group_id = options.group;
  request.session_timeout_ms = static_cast<int32_t>(session_timeout / 1ms);
  request.rebalance_timeout_ms = static_cast<int32_t>((member_id.empty() ? kFirstRebalanceTimeout : 2 * session_timeout) / 1ms);
  request.member_id = member_id;
  request.group_instance_id = options.member;
  request.protocol_type = kProtocolType;
  request.protocols.push_back({std::string(kProtocolName), encode(MemberMetadata{join_id, member.begin_join(executor.now())})});
  return request;
}

// Returns false if the assignment should wait for more members.
bool GroupMember::State::assign_members(const protocol::JoinGroupResponse& joined, protocol::SyncGroupRequest& sync) {
  std::vector<Member> members;
  std::vector<uint64_t> join_ids;
  for (const auto& row : joined.members) {
    Result<MemberMetadata> metadata = decode_metadata(row.metadata);
    if (!metadata) {
      log.warning("group {}: member {} gets no work: {}", options.group, row.member_id, metadata.error().message());
      continue;
    }
    members.push_back(std::move(metadata->member));
    join_ids.push_back(metadata->join_id);
    sync.assignments.push_back({row.member_id, {}});
  }
  const bool is_cluster_starting = options.members_are_brokers && executor.now() - started_at < kClusterStartWaitMax &&
                                   std::ranges::all_of(members, [](const Member& one) { return one.epoch == 0; });
  if (is_cluster_starting && member.units().size() > 1 && members.size() < cluster.brokers().size()) return false;
  MemberAssignment assignment = member.lead(std::move(members), joined.generation_id, options.standbys, executor.now());
  for (size_t i = 0; i < join_ids.size(); ++i) {
    assignment.join_id = join_ids[i];
    assignment.units = sync.assignments[i].member_id == member_id ? member.units() : std::vector<Unit>();
    sync.assignments[i].assignment = encode(assignment);
  }
  return true;
}

Task<Result<void>> GroupMember::State::rebalance() {
  if (options.members_are_brokers && member_id.empty()) WEIR_CO_CHECK(co_await require_own_broker());
  const uint64_t join_id = cluster.environment().random.word();
  const protocol::JoinGroupRequest join = join_request(join_id);
  protocol::JoinGroupResponse joined;
  WEIR_CO_CHECK(co_await coordinator.call({join, joined}, 3 * session_timeout, stop));
  if (joined.error_code != ErrorCode::kNone) co_return fail(joined.error_code);
  member_id = joined.member_id;
  // A restarted static member takes its former place without a rebalance. Its next JoinGroup starts one.
  if (joined.skip_assignment) co_return Result<void>();

  protocol::SyncGroupRequest sync;
  sync.group_id = options.group;
  sync.generation_id = joined.generation_id;
  sync.member_id = member_id;
  sync.group_instance_id = options.member;
  sync.protocol_type = std::string(kProtocolType);
  sync.protocol_name = std::string(kProtocolName);
  if (joined.leader == member_id && !assign_members(joined, sync))
    co_return co_await runtime::sleep_until(executor, executor.now() + kFastRetryPause, stop);
  const MonoTime sync_start = executor.now();
  protocol::SyncGroupResponse synced;
  WEIR_CO_CHECK(co_await coordinator.call({sync, synced}, 3 * session_timeout, stop));
  if (synced.error_code != ErrorCode::kNone) co_return fail(synced.error_code);
  WEIR_CO_TRY(MemberAssignment assignment, decode_assignment(synced.assignment));
  if (assignment.join_id != join_id) co_return Result<void>();  // it was meant for this member's previous process

  group_generation = joined.generation_id;
  member.receive(std::move(assignment), executor.now());
  extend_session(sync_start);
  was_connected = is_connected();
  on_change();
  co_return Result<void>();
}

// Returns when the member should rejoin.
Task<Result<void>> GroupMember::State::send_heartbeats() {
  while (!member.needs_rebalance(executor.now())) {
    if (failures == 0) (void)co_await wake.wait(executor, Deadline::at(executor.now() + kMemberHeartbeatInterval), stop);
    wake.reset();
    if (member.needs_rebalance(executor.now())) break;
    protocol::HeartbeatRequest request;
    request.group_id = options.group;
    request.generation_id = group_generation;
    request.member_id = member_id;
    request.group_instance_id = options.member;
    const MonoTime start = executor.now();
    protocol::HeartbeatResponse response;
    WEIR_CO_CHECK(co_await coordinator.call({request, response}, session_timeout, stop));
    if (response.error_code == ErrorCode::kNone || response.error_code == ErrorCode::kRebalanceInProgress) extend_session(start);
    notify_if_connection_changed();
    if (response.error_code != ErrorCode::kNone) co_return fail(response.error_code);
  }
  group_generation = -1;
  co_return Result<void>();
}

// Returns the pause before the next attempt.
Duration GroupMember::State::handle_error(const Error& error) {
  const ErrorCode code = error.code();
  if (code == ErrorCode::kRebalanceInProgress || code == ErrorCode::kIllegalGeneration) {
    group_generation = -1;
    return {};
  }
  if (code == ErrorCode::kInvalidSessionTimeout && session_timeout < kMemberSessionTimeoutMax) {
    session_timeout *= 2;
    log.warning(
        "group {}: the brokers reject the session timeout; trying {} s, which delays failover. Lower "
        "group.min.session.timeout.ms to 6000",
        options.group, session_timeout / 1s);
    return {};
  }
  if (code == ErrorCode::kUnknownMemberId || code == ErrorCode::kFencedInstanceId) {
    member_id.clear();
    group_generation = -1;
    session_end = {};
    member.reset_age();
  }
  if (code == ErrorCode::kFencedInstanceId) {
    if (std::exchange(is_fenced, true)) return session_timeout;
    log.error(
        "another process has joined group {} as member \"{}\"; this process runs no jobs until that one has left. Give "
        "each process its own name",
        options.group, options.member);
    member.clear_placement();
    was_connected = false;
    on_change();
    return session_timeout;
  }
  const bool is_coordinator_error = client::is_coordinator_trouble(code);
  if (is_coordinator_error && code != ErrorCode::kCoordinatorLoadInProgress) coordinator.forget();
  const bool is_expected = is_coordinator_error || code == ErrorCode::kCancelled || code == ErrorCode::kUnknownMemberId ||
                           code == ErrorCode::kBrokerNotAvailable;
  failures = std::min(failures + 1, kFastRetriesMax);
  if (is_expected && failures < kFastRetriesMax) return code == ErrorCode::kCancelled ? Duration() : kFastRetryPause;
  if (std::exchange(logged_error, code) != code)
    log.warning("cannot take part in group {}; retrying: {}", options.group, error.describe());
  return kSlowRetryPause;
}

// Joining would fence the other process, so a fenced member waits until that one has left.
Task<Result<void>> GroupMember::State::require_free_name() {
  const protocol::DescribeGroupsRequest request{.groups = {options.group}};
  protocol::DescribeGroupsResponse response;
  WEIR_CO_CHECK(co_await coordinator.call({request, response}, session_timeout, stop));
  for (const auto& group : response.groups) {
    if (group.error_code != ErrorCode::kNone && group.error_code != ErrorCode::kGroupIdNotFound) co_return fail(group.error_code);
    for (const auto& other : group.members) {
      if (other.group_instance_id == options.member) co_return fail(ErrorCode::kFencedInstanceId);
    }
  }
  is_fenced = false;
  co_return Result<void>();
}

// One attempt: otherwise the session expires.
Task<void> GroupMember::State::leave() {
  session_end = {};
  if (is_fenced || !coordinator.endpoint()) co_return;
  protocol::LeaveGroupRequest request;
  request.group_id = options.group;
  request.members.push_back({member_id, options.member, "the process is stopping"});
  protocol::LeaveGroupResponse response;
  BrokerCaller caller(cluster);
  (void)co_await caller.call(*coordinator.endpoint(), {request, response}, {});
  caller.close();
}

Task<void> GroupMember::State::watch_coordinator(State* self) {
  while (!self->stop.stop_requested()) {
    self->notify_if_connection_changed();
    co_await self->coordinator.check_stalled_request(self->stop);
    (void)co_await runtime::sleep_until(self->executor, self->executor.now() + kMemberHeartbeatInterval, self->stop);
  }
  self->coordinator.abandon_requests();
}

Task<void> GroupMember::State::watch_brokers(State* self) {
  while (!self->stop.stop_requested()) {
    const runtime::StopToken until_change = self->coordinator.until_change();
    const std::optional<runtime::Endpoint> endpoint = self->coordinator.endpoint();
    // A rebalance may be waiting for a member that is in no placement that this one has received.
    bool suspects_member = self->coordinator.is_stalled();
    if (endpoint && !suspects_member && !self->member_id.empty()) {
      const auto absent = co_await self->peer_liveness.find_absent(*endpoint, self->member.placement().members, until_change);
      suspects_member = absent && !absent->empty();
    }
    Duration pause = kMemberHeartbeatInterval;
    if (endpoint && suspects_member) {
      const Result<bool> removed = co_await self->peer_liveness.remove_absent(*endpoint, self->options.group, until_change);
      if (removed && *removed) self->wake.set();
      if (!removed) pause = kFastRetryPause;
    }
    (void)co_await runtime::sleep_until(self->executor, self->executor.now() + pause, until_change);
  }
}

void GroupMember::State::extend_session(MonoTime request_start) {
  session_end = request_start + session_timeout;
  failures = 0;
  logged_error = ErrorCode::kNone;
  coordinator.confirm();
}

void GroupMember::State::notify_if_connection_changed() {
  if (std::exchange(was_connected, is_connected()) != is_connected()) on_change();
}

void GroupMember::State::wake_if_rebalance_needed() {
  if (member.needs_rebalance(executor.now())) wake.set();
}

GroupMember::GroupMember(client::Cluster& cluster, GroupOptions options, Callback<> on_change)
    : state_(std::make_unique<State>(cluster, std::move(options), on_change)) {}

GroupMember::~GroupMember() = default;

runtime::Task<void> GroupMember::run(runtime::StopToken stop) { return state_->run(std::move(stop)); }

void GroupMember::set_units(std::vector<Unit> units) {
  state_->member.set_units(std::move(units), state_->executor.now());
  state_->wake_if_rebalance_needed();
}

void GroupMember::set_report(Report report) {
  state_->member.set_report(std::move(report), state_->executor.now());
  state_->wake_if_rebalance_needed();
}

void GroupMember::request_rebalance() {
  state_->member.request_rebalance();
  state_->wake_if_rebalance_needed();
}

const Placement& GroupMember::placement() const { return state_->member.placement(); }

uint64_t GroupMember::generation() const { return state_->member.generation(); }

bool GroupMember::is_connected() const { return state_->is_connected(); }

}  // namespace weir::placement
