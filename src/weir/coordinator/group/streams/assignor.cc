#include "weir/coordinator/group/streams/assignor.h"

#include <set>
#include <tuple>

namespace weir::coordinator::streams {
namespace {

// The maximum number of tasks per member. A member that reaches it is removed from the calculation together with its tasks, so
// that the remaining tasks are spread evenly.
class Quota {
 public:
  Quota(int32_t tasks, size_t members) : tasks_(tasks), members_(static_cast<int32_t>(members)) {}
  int32_t each() const { return members_ == 0 ? 0 : (tasks_ + members_ - 1) / members_; }
  void on_assigned(int32_t count) {
    if (members_ == 0 || count != each()) return;
    tasks_ -= count;
    --members_;
  }

 private:
  int32_t tasks_;
  int32_t members_;
};

class TaskAssignor {
 public:
  explicit TaskAssignor(const AssignmentSpec& spec)
      : spec_(spec),
        members_(spec.members.size()),
        targets_(spec.members.size()),
        active_quota_(count_tasks(false), spec.members.size()),
        quota_(count_tasks(false) + spec.standbys * count_tasks(true), spec.members.size()) {
    for (size_t at = 0; at < spec.members.size(); ++at) {
      members_[at].process = &processes_[spec.members[at].process];
      members_[at].process->members.push_back(at);
      for (const AssignedTask& assigned : *spec.members[at].current) {
        if (assigned.role == Role::kActive) was_active_.emplace(assigned.task, at);
        if (assigned.role == Role::kStandby) was_standby_.emplace(assigned.task, at);
      }
    }
    add_reported_state();
  }

  std::vector<AssignedTasks> run() {
    if (members_.empty()) return {};
    assign_active();
    if (spec_.standbys > 0) assign_standby();
    for (AssignedTasks& assigned_tasks : targets_) std::ranges::sort(assigned_tasks);
    return std::move(targets_);
  }

 private:
  struct Process {
    std::vector<size_t> members;
    std::set<TaskId> tasks;
    double load() const { return static_cast<double>(tasks.size()) / static_cast<double>(members.size()); }
  };
  struct Member {
    Process* process = nullptr;
    int32_t count = 0;
  };

  // For a task without standbys, the members with the newest state on disk count as such. Restarted instances thereby get their
  // tasks back.
  void add_reported_state() {
    std::map<TaskId, std::map<int64_t, std::vector<size_t>>> reporters;
    for (size_t at = 0; at < spec_.members.size(); ++at) {
      const MemberSpec& member = spec_.members[at];
      if (member.offsets == nullptr) continue;
      for (const auto& [task, sum] : *member.offsets) {
        const bool is_active = std::ranges::binary_search(*member.current, AssignedTask{Role::kActive, task});
        if (!is_active && !was_standby_.contains(task)) reporters[task][sum].push_back(at);
      }
    }
    for (const auto& [task, by_offset] : reporters) {
      for (const size_t member : by_offset.rbegin()->second) was_standby_.emplace(task, member);
    }
  }

  int32_t count_tasks(bool with_state_only) const {
    int32_t count = 0;
    for (const auto& [id, part] : spec_.subtopologies) count += with_state_only && !part.is_stateful ? 0 : part.tasks;
    return count;
  }
  // Sorted by partition number first, so that the subtopologies of one partition tend to be assigned together.
  std::vector<TaskId> tasks(bool with_state_only) const {
    std::vector<TaskId> all;
    for (const auto& [id, part] : spec_.subtopologies) {
      for (int32_t i = 0; i < part.tasks && (part.is_stateful || !with_state_only); ++i) all.push_back({id, PartitionIndex(i)});
    }
    std::ranges::sort(all, [](const TaskId& a, const TaskId& b) {
      return std::tie(a.partition, a.subtopology) < std::tie(b.partition, b.subtopology);
    });
    return all;
  }

  void assign_to(size_t member, Role role, const TaskId& task) {
    targets_[member].push_back({role, task});
    members_[member].process->tasks.insert(task);
    for (const auto& [tag, rack] : spec_.members[member].racks) used_racks_.emplace(task, tag, rack);
    const int32_t count = ++members_[member].count;
    if (role == Role::kActive) active_quota_.on_assigned(count);
    quota_.on_assigned(count);
  }
  // The least loaded member that had a standby of the task, or null.
  const size_t* least_loaded_standby(const TaskId& task, bool may_have_it) const {
    const size_t* best = nullptr;
    const auto [first, last] = was_standby_.equal_range(task);
    for (auto it = first; it != last; ++it) {
      if (!may_have_it && members_[it->second].process->tasks.contains(task)) continue;
      if (best == nullptr || load_of(it->second) < load_of(*best)) best = &it->second;
    }
    return best;
  }
  std::tuple<double, int32_t> load_of(size_t member) const { return {members_[member].process->load(), members_[member].count}; }

  // The number of the process's racks that already have a replica of the task.
  size_t shared_racks(const Process& process, const TaskId& task) const {
    size_t count = 0;
    for (const auto& [tag, rack] : spec_.members[process.members.front()].racks) count += used_racks_.count({task, tag, rack});
    return count;
  }
  // The least loaded of the processes that share the fewest racks. Null if all processes have the task.
  const Process* best_process(const TaskId& task) const {
    const auto cost = [&](const Process& process) { return std::pair(shared_racks(process, task), process.load()); };
    const Process* best = nullptr;
    for (const auto& [id, process] : processes_) {
      if (process.tasks.contains(task)) continue;
      if (best == nullptr || cost(process) < cost(*best)) best = &process;
    }
    return best;
  }

  // Returns false if all processes have the task.
  bool assign_to_least_loaded(Role role, const TaskId& task) {
    const Process* const best = best_process(task);
    if (best == nullptr) return false;
    assign_to(*std::ranges::min_element(best->members, {}, [&](size_t member) { return members_[member].count; }), role, task);
    return true;
  }

  void assign_active() {
    std::vector<TaskId> left;
    for (const TaskId& task : tasks(false)) {
      const auto holder = was_active_.find(task);
      const bool stays = holder != was_active_.end() && members_[holder->second].count < active_quota_.each();
      if (stays)
        assign_to(holder->second, Role::kActive, task);
      else
        left.push_back(task);
    }
    std::vector<TaskId> unassigned;
    for (const TaskId& task : left) {
      const size_t* const copy = least_loaded_standby(task, true);
      if (copy != nullptr && members_[*copy].count < active_quota_.each())
        assign_to(*copy, Role::kActive, task);
      else
        unassigned.push_back(task);
    }
    std::ranges::sort(unassigned);
    for (const TaskId& task : unassigned) assign_to_least_loaded(Role::kActive, task);
  }

  void assign_standby() {
    std::vector<std::pair<TaskId, int32_t>> left;
    for (const TaskId& task : tasks(true)) {
      int32_t wanted = spec_.standbys;
      while (wanted > 0 && stays_as_standby(task)) --wanted;
      if (wanted > 0) left.emplace_back(task, wanted);
    }
    std::ranges::sort(left);
    for (const auto& [task, wanted] : left) {
      for (int32_t i = 0; i < wanted && assign_to_least_loaded(Role::kStandby, task); ++i) {
      }
    }
  }
  // Assigns a standby to a member that already has the task's state, if possible.
  bool stays_as_standby(const TaskId& task) {
    const auto holder = was_active_.find(task);
    const size_t* member = holder == was_active_.end() ? nullptr : &holder->second;
    if (member == nullptr || members_[*member].process->tasks.contains(task)) member = least_loaded_standby(task, false);
    if (member == nullptr || members_[*member].count >= quota_.each()) return false;
    const size_t shared = shared_racks(*members_[*member].process, task);
    if (shared > 0 && shared > shared_racks(*best_process(task), task)) return false;
    assign_to(*member, Role::kStandby, task);
    return true;
  }

  const AssignmentSpec& spec_;
  std::map<std::string_view, Process> processes_;
  std::vector<Member> members_;
  std::vector<AssignedTasks> targets_;
  std::map<TaskId, size_t> was_active_;
  std::multimap<TaskId, size_t> was_standby_;
  std::set<std::tuple<TaskId, std::string_view, std::string_view>> used_racks_;  // task, tag and value
  Quota active_quota_;
  Quota quota_;
};

}  // namespace

std::vector<AssignedTasks> assign(const AssignmentSpec& spec) { return TaskAssignor(spec).run(); }

}  // namespace weir::coordinator::streams
