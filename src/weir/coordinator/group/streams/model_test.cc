// Model test of a streams group with lost responses, reloads, and members that join, leave and time out.
#include <random>

#include <gtest/gtest.h>

#include "weir/coordinator/group/streams/assignor.h"
#include "weir/coordinator/group/streams/machine.h"

namespace weir::coordinator::streams {
namespace {

using Request = protocol::StreamsGroupHeartbeatRequest;
using Response = protocol::StreamsGroupHeartbeatResponse;

constexpr int32_t kTasks = 8;

metadata::MetadataImage image_with(const std::vector<std::string>& names) {
  metadata::MetadataImage image;
  for (const std::string& name : names) {
    auto topic = std::make_shared<metadata::Topic>();
    topic->name = name;
    topic->id = {1, static_cast<uint64_t>(image.topics_by_name.size()) + 1};
    for (int32_t i = 0; i < kTasks; ++i) topic->partitions.set(PartitionIndex(i), std::make_shared<metadata::Partition>());
    image.topics_by_name.set(name, topic);
  }
  return image;
}

Request::Topology app() {
  Request::Topology topology;
  Request::Subtopology& part = topology.subtopologies.emplace_back();
  part.subtopology_id = "0";
  part.source_topics = {"lines"};
  part.state_changelog_topics = {{.name = "app-changelog"}};
  return topology;
}

// A single-threaded Kafka Streams instance: it runs the tasks of the last response and reports them.
struct Instance {
  std::string id;
  int32_t epoch = 0;
  AssignedTasks runs;
  bool is_silent = false;
  std::optional<std::string> instance_id = {};
};

class Model {
 public:
  explicit Model(uint64_t seed) : random_(seed) { group_.id = "app"; }

  void run(int steps) {
    for (int i = 0; i < steps; ++i) step();
    for (Instance& one : instances_) one.is_silent = false;
    config_.initial_delay_ms = 0;
    for (int i = 0; i < 40; ++i) {
      pass(2s);
      for (size_t at = 0; at < instances_.size(); ++at) beat(at, false);
    }
  }
  // Checks that the group is stable and every task is active.
  void expect_settled() const {
    if (instances_.empty()) return;
    EXPECT_EQ(state_of(group_), "Stable");
    size_t active = 0;
    for (const Instance& one : instances_)
      active += static_cast<size_t>(std::ranges::count(one.runs, Role::kActive, &AssignedTask::role));
    EXPECT_EQ(active, static_cast<size_t>(kTasks));
  }

 private:
  size_t below(size_t end) { return std::uniform_int_distribution<size_t>(0, end - 1)(random_); }

  void step() {
    const size_t what = below(20);
    if (what == 0 && instances_.size() < 6) {
      instances_.push_back({.id = "member-" + std::to_string(++last_id_)});
      if (below(2) == 0) instances_.back().instance_id = instances_.back().id;
    }
    if (instances_.empty()) return;
    const size_t at = below(instances_.size());
    if (what == 1)
      leave(at);
    else if (what == 2)
      instances_[at].is_silent = true;
    else if (what == 3)
      reload();
    else if (what == 4)
      config_.standbys = static_cast<int32_t>(below(3));
    else if (what == 5 && instances_[at].instance_id)
      restart(at);
    else if (!instances_[at].is_silent)
      beat(at, below(5) == 0);
    pass(std::chrono::milliseconds(below(3'000)));
  }

  HeartbeatContext heartbeat_context() const { return {image_, Offset(1), config_, now_}; }

  void beat(size_t at, bool is_lost) {
    Instance& one = instances_[at];
    Request request;
    request.group_id = group_.id;
    request.member_id = one.id;
    request.member_epoch = one.epoch;
    request.process_id = "process of " + one.instance_id.value_or(one.id);
    request.instance_id = one.instance_id;
    request.active_tasks = by_subtopology<Request::TaskIds>(one.runs, Role::kActive);
    request.standby_tasks = by_subtopology<Request::TaskIds>(one.runs, Role::kStandby);
    request.warmup_tasks.emplace();
    if (one.epoch == 0) {
      request.rebalance_timeout_ms = 60'000;
      request.topology = app();
    }
    ASSERT_TRUE(check(request));
    const Decision decision = heartbeat(group_, volatile_state_, heartbeat_context(), {request, "client", "/127.0.0.1"});
    write(decision.records);
    if (is_lost) return;
    const Response& response = decision.response;
    if (response.error_code != ErrorCode::kNone) {
      one.runs.clear();
      one.epoch = 0;
      return;
    }
    EXPECT_GT(response.member_epoch, modern::kJoinEpoch);
    one.epoch = response.member_epoch;
    if (!response.active_tasks) return;
    one.runs.clear();
    add_tasks(one.runs, Role::kActive, *response.active_tasks);
    add_tasks(one.runs, Role::kStandby, *response.standby_tasks);
    one.runs = sorted(std::move(one.runs));
    expect_one_owner();
  }

  void leave(size_t at) {
    Request request;
    request.group_id = group_.id;
    request.member_id = instances_[at].id;
    request.member_epoch = modern::kLeaveEpoch;
    write(heartbeat(group_, volatile_state_, heartbeat_context(), {request, "client", "/127.0.0.1"}).records);
    instances_.erase(instances_.begin() + static_cast<std::ptrdiff_t>(at));
  }

  void restart(size_t at) {
    Instance& one = instances_[at];
    const Request request{
        .group_id = group_.id, .member_id = one.id, .member_epoch = modern::kStaticLeaveEpoch, .instance_id = one.instance_id};
    write(heartbeat(group_, volatile_state_, heartbeat_context(), {request, "client", "/127.0.0.1"}).records);
    one = {.id = "member-" + std::to_string(++last_id_), .instance_id = one.instance_id};
    if (below(3) == 0) reload();
    beat(at, below(5) == 0);
    EXPECT_EQ(group_.member(request.member_id), nullptr);
    EXPECT_NE(group_.member(one.id), nullptr);
  }

  // A member whose session expires has stopped its tasks by then.
  void pass(Duration time) {
    now_.mono = now_.mono + time;
    now_.wall += time / 1ms;
    std::vector<std::string> late;
    for (const modern::Deadlines::Expiration& due : volatile_state_.deadlines.expired(now_.mono)) late.push_back(due.member);
    for (const std::string& id : late) std::erase_if(instances_, [&](const Instance& one) { return one.id == id; });
    write(remove(group_, volatile_state_, late));
  }

  void write(const Records& records) {
    for (const Record& record : records) {
      log_.push_back(record);
      apply(group_, record);
    }
  }

  // A new coordinator replays the log and must reach the same state.
  void reload() {
    State other;
    other.id = group_.id;
    for (const Record& record : log_) apply(other, record);
    EXPECT_EQ(other.epoch, group_.epoch);
    EXPECT_EQ(other.targets, group_.targets);
    group_ = std::move(other);
    volatile_state_ = {};
    for (const auto& [id, member] : group_.members)
      volatile_state_.deadlines.set(id, modern::DeadlineKind::kHeartbeat, now_.mono + 45s);
  }

  void expect_one_owner() const {
    std::map<TaskId, std::string> owners;
    for (const Instance& one : instances_) {
      for (const AssignedTask& assigned : one.runs) {
        if (assigned.role != Role::kActive) continue;
        const auto [owner, is_first] = owners.emplace(assigned.task, one.id);
        EXPECT_TRUE(is_first) << assigned.task.partition.value() << " runs at " << owner->second << " and " << one.id;
      }
    }
  }

  std::mt19937_64 random_;
  metadata::MetadataImage image_ = image_with({"lines", "app-changelog"});
  GroupConfig config_;
  group::Now now_{MonoTime{} + 3600s, 1'000'000};
  State group_;
  VolatileState volatile_state_;
  Records log_;
  std::vector<Instance> instances_;
  int last_id_ = 0;
};

// Property: no task is ever active on two instances, whichever responses are lost, and eventually each is active on one. Fails if
// a task is assigned before its previous owner has released it, a reloaded group differs, or a member that waits for the first
// target gets the join epoch.
TEST(StreamsGroup, runs_each_task_once) {
  for (uint64_t seed = 1; seed <= 150; ++seed) {
    SCOPED_TRACE(seed);
    Model model(seed);
    model.run(200);
    model.expect_settled();
    if (HasFailure()) return;
  }
}

// Property: loads differ by at most one task, and a new member takes only its share. Fails if tasks move needlessly, since each
// move restores the task's whole state.
TEST(StreamsAssignor, minimizes_task_movement) {
  const std::map<std::string, Subtopology> parts = {{"0", {.tasks = 6, .is_stateful = true, .topics = {"lines"}}}};
  const AssignedTasks none;
  const std::vector<AssignedTasks> first = assign({{{"a", "p1", &none}, {"b", "p2", &none}}, parts});
  ASSERT_EQ(first.size(), 2u);
  EXPECT_EQ(first[0].size(), 3u);
  EXPECT_EQ(first[1].size(), 3u);
  const std::vector<AssignedTasks> second = assign({{{"a", "p1", &first[0]}, {"b", "p2", &first[1]}, {"c", "p3", &none}}, parts});
  EXPECT_EQ(second[2].size(), 2u);
  EXPECT_TRUE(std::ranges::includes(first[0], second[0]));
  EXPECT_TRUE(std::ranges::includes(first[1], second[1]));
}

// Property: a standby runs in another process and takes over when the active member leaves. Fails if both share a process.
TEST(StreamsAssignor, places_standbys_in_other_processes) {
  const std::map<std::string, Subtopology> parts = {{"0", {.tasks = 4, .is_stateful = true, .topics = {"lines"}}}};
  const AssignedTasks none;
  const std::vector<AssignedTasks> both = assign({{{"a", "p1", &none}, {"b", "p2", &none}}, parts, 1});
  for (int32_t i = 0; i < 4; ++i) {
    const TaskId task{"0", PartitionIndex(i)};
    const bool active_first = std::ranges::binary_search(both[0], AssignedTask{Role::kActive, task});
    EXPECT_TRUE(std::ranges::binary_search(both[active_first ? 1 : 0], AssignedTask{Role::kStandby, task})) << i;
  }
  const std::vector<AssignedTasks> left = assign({{{"b", "p2", &both[1]}}, parts, 1});
  EXPECT_EQ(std::ranges::count(left[0], Role::kActive, &AssignedTask::role), 4);
  EXPECT_EQ(left[0].size(), 4u);
}

// Property: a new member gets the tasks whose newest state it has on disk. Fails if reported offsets are ignored.
TEST(StreamsAssignor, prefers_state_on_disk) {
  const std::map<std::string, Subtopology> parts = {{"0", {.tasks = 2, .is_stateful = true}}};
  const AssignedTasks none;
  const TaskId task{"0", PartitionIndex(0)};
  const TaskOffsets older{{task, 5}};
  const TaskOffsets newer{{task, 9}};
  const std::vector<AssignedTasks> targets = assign({{{"a", "p1", &none, &older}, {"b", "p2", &none, &newer}}, parts});
  EXPECT_EQ(targets[1], (AssignedTasks{{Role::kActive, task}}));
}

// Property: a standby is in another rack than the active task. Fails if it stays in the same rack to keep its state.
TEST(StreamsAssignor, spreads_replicas_across_racks) {
  const std::map<std::string, Subtopology> parts = {{"0", {.tasks = 1, .is_stateful = true}}};
  const TaskId task{"0", PartitionIndex(0)};
  const AssignedTasks none;
  const AssignedTasks active{{Role::kActive, task}};
  const AssignedTasks standby{{Role::kStandby, task}};
  AssignmentSpec spec{{{"a", "p1", &active}, {"b", "p2", &standby}, {"c", "p3", &none}}, parts, 1};
  for (MemberSpec& member : spec.members) member.racks["zone"] = member.id == "c" ? "west" : "east";
  EXPECT_EQ(assign(spec), (std::vector{active, none, standby}));
}

// Property: member states are written with Kafka's numbers, and read with those and with the numbers of earlier versions. Fails
// if a pending revocation is forgotten after a load.
TEST(StreamsGroup, stores_member_states_like_kafka) {
  using Stored =
      modern::Change<protocol::StreamsGroupCurrentMemberAssignmentKey, protocol::StreamsGroupCurrentMemberAssignmentValue>;
  for (const int number : {1, 2, 3}) {
    MemberAssignment assignment{.state = static_cast<MemberState>(number - 1)};
    if (number == 2) assignment.revoking.push_back({{Role::kActive, {"0", PartitionIndex(0)}}});
    Record record = assignment_record("app", "m", assignment);
    int8_t& stored = std::get<Stored>(record).value->state;
    EXPECT_EQ(stored, number);
    for (const int written : {number, number - 1}) {
      stored = static_cast<int8_t>(written);
      State group;
      streams::apply(group, record);
      EXPECT_EQ(group.member("m")->assignment, assignment) << written;
    }
  }
}

}  // namespace
}  // namespace weir::coordinator::streams
