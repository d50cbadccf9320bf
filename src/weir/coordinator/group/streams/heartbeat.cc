#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/coordinator/group/modern/metadata_hash.h"
#include "weir/coordinator/group/modern/target.h"
#include "weir/coordinator/group/stepper.h"
#include "weir/coordinator/group/streams/assignor.h"
#include "weir/coordinator/group/streams/machine.h"

namespace weir::coordinator::streams {
namespace {

using Request = protocol::StreamsGroupHeartbeatRequest;
using Response = protocol::StreamsGroupHeartbeatResponse;

constexpr std::string_view kStandbysOption = "num.standby.replicas";
constexpr std::string_view kRackTagsOption = "rack.aware.assignment.tags";

// The tasks that the member reports, or nullopt if it omitted them.
std::optional<AssignedTasks> reported(const Request& request) {
  if (request.member_epoch == modern::kJoinEpoch) return AssignedTasks();
  if (!request.active_tasks) return std::nullopt;
  AssignedTasks assigned_tasks;
  add_tasks(assigned_tasks, Role::kActive, *request.active_tasks);
  add_tasks(assigned_tasks, Role::kStandby, *request.standby_tasks);
  add_tasks(assigned_tasks, Role::kWarmup, *request.warmup_tasks);
  return sorted(std::move(assigned_tasks));
}

MemberMetadata updated_metadata(const Member& before, const Heartbeat& event) {
  const Request& request = event.request;
  MemberMetadata member_metadata = static_cast<const MemberMetadata&>(before);
  if (request.instance_id) member_metadata.instance_id = request.instance_id;
  if (request.member_epoch == modern::kJoinEpoch) member_metadata.endpoint.reset();
  if (request.rack_id) member_metadata.rack_id = request.rack_id;
  if (request.rebalance_timeout_ms != -1) member_metadata.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (request.topology) member_metadata.topology_epoch = request.topology->epoch;
  if (request.process_id) member_metadata.process_id = *request.process_id;
  if (request.user_endpoint) member_metadata.endpoint = Endpoint{request.user_endpoint->host, request.user_endpoint->port};
  if (request.client_tags) {
    member_metadata.tags.clear();
    for (const auto& tag : *request.client_tags) member_metadata.tags.insert_or_assign(tag.key, tag.value);
  }
  member_metadata.client_id = event.client_id;
  member_metadata.client_host = event.client_host;
  return member_metadata;
}

// A static member may return with another host or client ID without causing a rebalance.
bool needs_rebalance(const MemberMetadata& before, const MemberMetadata& after) {
  if (!after.instance_id) return before != after;
  return before.process_id != after.process_id || before.topology_epoch != after.topology_epoch ||
         before.rack_id != after.rack_id || before.tags != after.tags;
}

// Processes one heartbeat: updates the member's metadata, the group epoch and the target assignment, and then reconciles the
// member. Only volatile state is modified; until the records are applied, this class overlays the updated member on the group.
// `member` has another ID than the request if it is a static member that is being replaced.
class MemberUpdate {
 public:
  MemberUpdate(const State& group, VolatileState& volatile_state, const HeartbeatContext& context, const Heartbeat& event,
               Member member)
      : group_(group),
        volatile_state_(volatile_state),
        context_(context),
        event_(event),
        before_(std::move(member)),
        after_(before_),
        epoch_(group.epoch),
        target_epoch_(group.target_epoch),
        target_(group.target(before_.id)) {}

  Result<Decision> run(const std::optional<AssignedTasks>& owned) {
    static_cast<MemberMetadata&>(after_) = updated_metadata(before_, event_);
    after_.id = event_.request.member_id;
    const bool is_new = group_.member(before_.id) == nullptr;
    const bool replaces = before_.id != after_.id;
    if (replaces) add_member_tombstones(records_, group_.id, before_.id);
    const bool member_changed = is_new || static_cast<const MemberMetadata&>(after_) != before_;
    if (member_changed) records_.push_back(member_metadata_record(group_.id, after_));
    WEIR_TRY(const Topology* const topology, resolve_topology());
    update_configured_topology(*topology);
    if (owned) WEIR_CHECK(check_tasks(*owned));
    if (replaces) {
      records_.push_back(target_record(group_.id, after_.id, target_));
      volatile_state_.deadlines.remove(before_.id);
      volatile_state_.task_offsets.erase(before_.id);
    }
    update_offsets(event_.request.task_offsets, &ReportedOffsets::current);
    update_offsets(event_.request.task_end_offsets, &ReportedOffsets::end);
    bump_epoch(is_new || needs_rebalance(before_, after_), *topology);
    update_target();
    const AssignedTasks* const reported = owned ? &*owned : nullptr;
    reconcile_member(reported);
    return decide(reported);
  }

 private:
  const ConfiguredTopology& configured() const { return *volatile_state_.configured_topology; }
  void add_status(Status status, std::string detail) { status_.push_back({static_cast<int8_t>(status), std::move(detail)}); }

  Result<const Topology*> resolve_topology() {
    const auto& sent = event_.request.topology;
    if (!group_.topology) {
      if (!sent) return fail(ErrorCode::kInvalidRequest, "The group has no topology. The member must rejoin.");
      fresh_topology_ = recorded(*sent);
      records_.push_back(topology_record(group_.id, *fresh_topology_));
      return &*fresh_topology_;
    }
    const Topology& known = *group_.topology;
    if (sent && sent->epoch >= known.epoch && !is_same(known, recorded(*sent)))
      return fail(ErrorCode::kInvalidRequest, "Topology updates are not supported yet.");
    if (after_.topology_epoch < known.epoch) {
      add_status(Status::kStaleTopology, fmt::format("The member's topology epoch {} is behind the group's topology epoch {}.",
                                                     after_.topology_epoch, known.epoch));
    }
    return &known;
  }

  void update_configured_topology(const Topology& topology) {
    if (volatile_state_.configured_topology && group_.topology &&
        volatile_state_.applied_topics_offset == context_.topics_change_offset)
      return;
    const std::set<std::string> topics = topics_of(topology);
    volatile_state_.metadata_hash = modern::metadata_hash({topics.begin(), topics.end()}, context_.image);
    volatile_state_.configured_topology = configure_topics(topology, [&](const std::string& name) -> std::optional<int32_t> {
      const metadata::Topic* const topic = context_.image.topic(name);
      return topic == nullptr ? std::nullopt : std::optional(topic->partition_count());
    });
    volatile_state_.applied_topics_offset = context_.topics_change_offset;
  }

  Result<void> check_tasks(const AssignedTasks& owned) const {
    if (!configured().is_ready()) return {};
    for (const AssignedTask& assigned : owned) {
      const auto part = configured().subtopologies.find(assigned.task.subtopology);
      if (part == configured().subtopologies.end()) {
        return fail(ErrorCode::kInvalidRequest,
                    fmt::format("Subtopology {} does not exist in the topology.", assigned.task.subtopology));
      }
      const int32_t number = assigned.task.partition.value();
      if (number >= 0 && number < part->second.tasks) continue;
      return fail(ErrorCode::kInvalidRequest,
                  fmt::format("Task {} for subtopology {} is invalid. Number of tasks for this subtopology: {}", number,
                              assigned.task.subtopology, part->second.tasks));
    }
    return {};
  }

  // Keeps only the tasks of the topology, because a state directory can contain others.
  void update_offsets(const std::optional<std::vector<Request::TaskOffset>>& sent, TaskOffsets ReportedOffsets::* kind) {
    if (!sent) return;
    const auto& parts = configured().subtopologies;
    TaskOffsets& offsets = volatile_state_.task_offsets[after_.id].*kind;
    offsets.clear();
    for (const Request::TaskOffset& row : *sent) {
      const auto part = parts.find(row.subtopology_id);
      if (part != parts.end() && row.partition.value() >= 0 && row.partition.value() < part->second.tasks)
        offsets[{row.subtopology_id, row.partition}] = row.offset.value();
    }
  }

  void bump_epoch(bool member_changed, const Topology& topology) {
    EpochFields fields{.epoch = epoch_ + 1,
                       .metadata_hash = volatile_state_.metadata_hash,
                       .validated_epoch = configured().is_ready() ? topology.epoch : -1,
                       .assignor_options = {{std::string(kStandbysOption), fmt::format("{}", context_.config.standbys)}},
                       .description_epochs = group_.description_epochs};
    if (!context_.config.rack_tags.empty())
      fields.assignor_options.emplace(kRackTagsOption, fmt::format("{}", fmt::join(context_.config.rack_tags, ",")));
    const bool is_known = fields.metadata_hash == group_.metadata_hash && fields.validated_epoch == group_.validated_epoch &&
                          fields.assignor_options == group_.assignor_options;
    if (!member_changed && is_known) return;
    const bool is_new = group_.member(after_.id) == nullptr;
    volatile_state_.cause = {is_new           ? "joined"
                             : member_changed ? "updated its metadata"
                                              : "detected a change in topics or configuration",
                             group::describe_member(after_)};
    ++epoch_;
    records_.push_back(epoch_record(group_.id, fields));
  }

  void update_target() {
    if (group_.members.empty() && volatile_state_.initial_delay_end <= context_.now.mono) {
      volatile_state_.initial_delay_end = group::after(context_.now.mono, context_.config.initial_delay_ms);
    }
    if (context_.now.mono < volatile_state_.initial_delay_end) {
      add_status(Status::kAssignmentDelayed, "Assignment delayed due to the configured initial rebalance delay.");
      return target_.clear();
    }
    if (target_epoch_ >= epoch_) return;
    if (!modern::may_assign(group_.target_time, context_.config.assignment_interval_ms, context_.now.wall))
      return add_status(Status::kAssignmentDelayed, "Assignment delayed due to the configured assignment interval.");
    std::vector<const Member*> members = {&after_};
    for (const auto& [id, member] : group_.members) {
      if (id != before_.id) members.push_back(&member);
    }
    std::ranges::sort(members, {}, [](const Member* member) -> const std::string& { return member->id; });
    assign_targets(members);
    records_.push_back(target_epoch_record(group_.id, epoch_, context_.now.wall));
    target_epoch_ = epoch_;
  }

  MemberSpec spec_of(const Member& member) const {
    MemberSpec spec{member.id, member.process_id, &group_.target(&member == &after_ ? before_.id : member.id)};
    const auto offsets = volatile_state_.task_offsets.find(member.id);
    if (offsets != volatile_state_.task_offsets.end()) spec.offsets = &offsets->second.current;
    for (const std::string& tag : context_.config.rack_tags) {
      const auto found = member.tags.find(tag);
      spec.racks[tag] = found == member.tags.end() ? std::string_view() : std::string_view(found->second);
    }
    return spec;
  }

  void assign_targets(const std::vector<const Member*>& members) {
    AssignmentSpec spec{.subtopologies = configured().subtopologies, .standbys = context_.config.standbys};
    for (const Member* member : members) spec.members.push_back(spec_of(*member));
    std::vector<AssignedTasks> targets(members.size());
    if (configured().is_ready()) targets = assign(spec);
    WEIR_ASSERT(targets.size() == members.size(), targets.size(), members.size());
    for (size_t at = 0; at < members.size(); ++at) {
      const std::string& id = members[at]->id;
      if (!group_.targets.contains(id) || targets[at] != group_.target(id))
        records_.push_back(target_record(group_.id, id, targets[at]));
      if (id == after_.id) target_ = std::move(targets[at]);
    }
  }

  void reconcile_member(const AssignedTasks* owned) {
    const auto is_owned_by_other = [&](const AssignedTask& assigned) {
      return group_.is_owned_by_other(assigned, before_.id, after_.process_id);
    };
    MemberAssignment next =
        modern::reconcile<AssignedTask>(after_.assignment, {.epoch = target_epoch_,
                                                            .target = target_,
                                                            .reported = owned,
                                                            .subscription_changed = false,
                                                            .is_subscribed = [](const AssignedTask&) { return true; },
                                                            .is_owned_by_other = is_owned_by_other});
    const GroupConfig& config = context_.config;
    volatile_state_.deadlines.set(after_.id, modern::DeadlineKind::kHeartbeat,
                                  group::after(context_.now.mono, config.session_timeout_ms));
    if (next.state != MemberState::kUnrevokedPartitions) {
      volatile_state_.deadlines.cancel(after_.id, modern::DeadlineKind::kRevoke);
    } else if (next != after_.assignment) {
      volatile_state_.deadlines.set(after_.id, modern::DeadlineKind::kRevoke,
                                    group::after(context_.now.mono, after_.rebalance_timeout_ms));
    }
    if (next == after_.assignment) return;
    after_.assignment = std::move(next);
    records_.push_back(assignment_record(group_.id, after_.id, after_.assignment));
  }

  Decision decide(const AssignedTasks* reported) {
    Decision decision;
    Response& response = decision.response;
    response.member_id = after_.id;
    response.member_epoch = after_.assignment.epoch;
    response.heartbeat_interval_ms = context_.config.heartbeat_interval_ms;
    const AssignedTasks owned = after_.assignment.owned_units();
    const bool has_changed = owned != before_.assignment.owned_units();
    // A member with an old epoch or different tasks has missed a response.
    const bool has_missed =
        event_.request.member_epoch != before_.assignment.epoch || (reported != nullptr && *reported != owned);
    if (event_.request.member_epoch == modern::kJoinEpoch || has_changed || has_missed) {
      response.active_tasks = by_subtopology<Response::TaskIds>(owned, Role::kActive);
      response.standby_tasks = by_subtopology<Response::TaskIds>(owned, Role::kStandby);
      response.warmup_tasks = by_subtopology<Response::TaskIds>(owned, Role::kWarmup);
    }
    if (after_.endpoint != before_.endpoint || (after_.endpoint && has_changed)) ++volatile_state_.endpoint_epoch;
    response.endpoint_information_epoch = volatile_state_.endpoint_epoch;
    if (volatile_state_.endpoint_epoch != event_.request.endpoint_information_epoch)
      response.partitions_by_user_endpoint = endpoints();
    if (configured().error) add_status(configured().error->status, configured().error->detail);
    if (event_.request.shutdown_application && volatile_state_.shutdown_requester.empty())
      volatile_state_.shutdown_requester = after_.id;
    if (!volatile_state_.shutdown_requester.empty()) {
      add_status(
          Status::kShutdownApplication,
          fmt::format("Streams group member {} encountered a fatal error and requested a shutdown for the entire application.",
                      volatile_state_.shutdown_requester));
    }
    if (event_.version >= 1) add_version_1_fields(response);
    response.status = std::move(status_);
    decision.missing = configured().missing;
    decision.records = std::move(records_);
    return decision;
  }

  void add_version_1_fields(Response& response) {
    response.task_offset_interval_ms = context_.config.task_offset_interval_ms;
    response.acceptable_recovery_lag = context_.config.acceptable_recovery_lag;
    // A joining member may run a new release, whose processors differ within the same topology epoch.
    const bool is_wanted =
        event_.request.member_epoch == modern::kJoinEpoch || volatile_state_.description.status == DescriptionStatus::kNotStored;
    response.topology_description_required = is_wanted && (!group_.topology || group_.topology->epoch == after_.topology_epoch);
    std::vector<std::string> missing = context_.config.rack_tags;
    std::erase_if(missing, [&](const std::string& tag) { return after_.tags.contains(tag); });
    if (missing.empty()) return;
    add_status(Status::kMissingClientTags, fmt::format("The group places standby tasks by client tags. Set client.tag.{}.",
                                                       fmt::join(missing, ", client.tag.")));
  }

  // The partitions served by each endpoint, for interactive queries.
  std::vector<Response::EndpointToPartitions> endpoints() const {
    std::vector<Response::EndpointToPartitions> all;
    const auto add = [&](const Member& member) {
      if (!member.endpoint) return;
      Response::EndpointToPartitions& row = all.emplace_back();
      row.user_endpoint = {member.endpoint->host, member.endpoint->port};
      row.active_partitions = read_by(member, Role::kActive);
      row.standby_partitions = read_by(member, Role::kStandby);
    };
    for (const auto& [id, member] : group_.members) {
      if (id != before_.id) add(member);
    }
    add(after_);
    return all;
  }
  std::vector<Response::TopicPartition> read_by(const Member& member, Role role) const {
    std::map<std::string, std::vector<PartitionIndex>> read;
    for (const OwnedUnit<AssignedTask>& held : member.assignment.owned) {
      const auto part = configured().subtopologies.find(held.unit.task.subtopology);
      if (held.unit.role != role || part == configured().subtopologies.end()) continue;
      for (const std::string& name : part->second.topics) {
        const metadata::Topic* const topic = context_.image.topic(name);
        if (topic != nullptr && held.unit.task.partition.value() < topic->partition_count())
          read[name].push_back(held.unit.task.partition);
      }
    }
    std::vector<Response::TopicPartition> rows;
    for (auto& [topic, partitions] : read) rows.push_back({topic, std::move(partitions)});
    return rows;
  }

  const State& group_;
  VolatileState& volatile_state_;
  const HeartbeatContext& context_;
  const Heartbeat& event_;
  Member before_;
  Member after_;
  std::optional<Topology> fresh_topology_;
  int32_t epoch_;
  int32_t target_epoch_;
  AssignedTasks target_;
  Records records_;
  std::vector<Response::Status> status_;
};

Result<Decision> leave(const State& group, VolatileState& volatile_state, const Request& request) {
  WEIR_TRY(const Member* const member, find_sender(group, request));
  if (request.shutdown_application && volatile_state.shutdown_requester.empty())
    volatile_state.shutdown_requester = request.member_id;
  Decision left;
  left.response.member_id = request.member_id;
  left.response.member_epoch = request.member_epoch;
  if (request.member_epoch == modern::kStaticLeaveEpoch) {
    // The tasks stay assigned until the session expires.
    MemberAssignment kept{.epoch = modern::kStaticLeaveEpoch,
                          .previous_epoch = member->assignment.previous_epoch,
                          .owned = member->assignment.owned};
    for (OwnedUnit<AssignedTask>& held : kept.owned) held.assignment_epoch = 0;
    volatile_state.deadlines.cancel(member->id, modern::DeadlineKind::kRevoke);
    left.records.push_back(assignment_record(group.id, member->id, kept));
    return left;
  }
  volatile_state.cause = {"left", group::describe_member(*member)};
  left.records = remove(group, volatile_state, {request.member_id});
  return left;
}

Result<Decision> report(const State& group, VolatileState& volatile_state, const HeartbeatContext& context,
                        const Heartbeat& event) {
  const Request& request = event.request;
  WEIR_TRY(const Member* const known, find_sender(group, request));
  if (known == nullptr && group.members.size() >= static_cast<size_t>(context.config.members_max)) {
    return fail(ErrorCode::kGroupMaxSizeReached,
                fmt::format("The streams group has reached its maximum capacity of {} members.", context.config.members_max));
  }
  const std::optional<AssignedTasks> owned = reported(request);
  if (known != nullptr) WEIR_CHECK(modern::check_epoch("streams", known->assignment, request.member_epoch, owned));
  Member member;
  member.id = request.member_id;
  if (known != nullptr) member = *known;
  if (member.assignment.epoch == modern::kStaticLeaveEpoch) member.assignment.epoch = modern::kJoinEpoch;
  return MemberUpdate(group, volatile_state, context, event, std::move(member)).run(owned);
}

}  // namespace

Decision heartbeat(const State& group, VolatileState& volatile_state, const HeartbeatContext& context, const Heartbeat& event) {
  if (group.members.empty()) volatile_state.shutdown_requester.clear();
  const bool leaves = event.request.member_epoch < modern::kJoinEpoch;
  Result<Decision> decision =
      leaves ? leave(group, volatile_state, event.request) : report(group, volatile_state, context, event);
  if (decision) return std::move(*decision);
  Decision rejected;
  rejected.response.error_code = decision.error().code();
  rejected.response.error_message = decision.error().message();
  return rejected;
}

Records remove(const State& group, VolatileState& volatile_state, const std::vector<std::string>& members) {
  Records records;
  if (members.empty()) return records;
  for (const std::string& id : members) {
    add_member_tombstones(records, group.id, id);
    volatile_state.deadlines.remove(id);
    volatile_state.task_offsets.erase(id);
  }
  records.push_back(epoch_record(group.id, {.epoch = group.epoch + 1,
                                            .metadata_hash = group.metadata_hash,
                                            .validated_epoch = group.validated_epoch,
                                            .assignor_options = group.assignor_options,
                                            .description_epochs = group.description_epochs}));
  return records;
}

}  // namespace weir::coordinator::streams
