#include "weir/placement/assignor.h"

#include <algorithm>
#include <array>

#include "weir/base/assert.h"

namespace weir::placement {
namespace {

constexpr size_t kNoMember = SIZE_MAX;

// Compared element by element; the highest wins.
using Rank = std::array<uint64_t, 6>;
constexpr uint64_t fewest(uint64_t count) { return UINT64_MAX - count; }

// Keeps the first index with the highest rank.
struct BestChoice {
  void consider(size_t candidate, const Rank& candidate_rank) {
    if (index != kNoMember && candidate_rank <= rank) return;
    index = candidate;
    rank = candidate_rank;
  }
  size_t index = kNoMember;
  Rank rank = {};
};

// The relation of one member to one unit. Counts are of the unit's workloads.
struct Candidate {
  bool can_own = true;
  bool has_declined = false;
  bool was_successor = false;
  bool was_standby = false;  // or successor
  bool is_reserved = false;  // `missing_bytes` have been subtracted from the member's free memory
  size_t owned = 0;
  size_t running = 0;
  size_t current = 0;  // running, or caught up
  size_t loaded = 0;   // current, or catching up
  uint64_t owned_bytes = 0;
  uint64_t missing_bytes = 0;  // of the workloads that are not current
};

struct UnitPlan {
  const Unit* unit = nullptr;
  std::vector<Candidate> candidates = {};  // by member
  uint64_t state_bytes = 0;
  size_t owner = kNoMember;
  size_t successor = kNoMember;
  std::vector<size_t> standbys = {};  // without the successor
};

struct MemberLoad {
  size_t units = 0;  // a unit that is being moved counts for its successor
  size_t standbys = 0;
  uint64_t free_bytes = 0;
};

const Claim* find_claim(const Member& member, const std::string& workload) {
  const auto found = member.claims.find(workload);
  return found == member.claims.end() ? nullptr : &found->second;
}

bool has_current_state(const Member& member, const std::string& workload) {
  const auto standby = member.report.standby.find(workload);
  return member.report.running.contains(workload) || (standby != member.report.standby.end() && standby->second);
}

class Assignor {
 public:
  Assignor(std::vector<Member> members, const Placement& last, size_t standbys)
      : members_(std::move(members)), last_(last), standbys_(standbys) {
    WEIR_ASSERT(std::ranges::is_sorted(members_, {}, &Member::name));
    for (const Member& member : members_) {
      loads_.push_back({.free_bytes = member.report.free_memory_bytes});
      uint64_t& level = decision_.placement.state_level;
      level = &member == members_.data() ? member.report.state_level : std::min(level, member.report.state_level);
      decision_.placement.members.push_back(member.name);
    }
  }

  Decision run(const std::vector<Unit>& units) {
    for (const Unit& unit : units) {
      for (const std::string& workload : unit.workloads) ignore_fenced_members(workload);
      if (!unit.workloads.empty()) plans_.push_back(make_plan(unit));
    }
    const bool knows_all_workloads = keep_unknown_workloads();
    for (UnitPlan& plan : plans_) keep_owner(plan);
    place_orphans();
    for (UnitPlan& plan : plans_) start_required_move(plan);
    if (knows_all_workloads && !is_any_unit_moving()) start_balancing_move();
    for (UnitPlan& plan : plans_) complete_move(plan);
    for (size_t member = 0; member < members_.size(); ++member) drop_standby_if_full(member);
    for (UnitPlan& plan : plans_) keep_standbys(plan);
    for (UnitPlan& plan : plans_) add_standbys(plan);
    for (const UnitPlan& plan : plans_) publish(plan);
    for (const UnitPlan& plan : plans_) assert_placed_together(plan);
    return std::move(decision_);
  }

 private:
  // The newest claim of ownership wins. Without one, a member that still runs the workload keeps it.
  size_t current_owner(const std::string& workload) const {
    BestChoice best;
    for (size_t i = 0; i < members_.size(); ++i) {
      const Claim* const claim = find_claim(members_[i], workload);
      const bool is_claimed = claim != nullptr && claim->role == Role::kOwner;
      const bool is_running = members_[i].report.running.contains(workload);
      if (is_claimed || is_running) best.consider(i, {is_claimed, members_[i].epoch, is_running});
    }
    return best.index;
  }

  // A member that returns from a pause may not know yet that it was fenced. It would count as a successor that is ready, and take
  // the workload over without waiting for a release.
  void ignore_fenced_members(const std::string& workload) {
    const size_t owner = current_owner(workload);
    if (owner == kNoMember || !members_[owner].report.running.contains(workload)) return;
    for (size_t i = 0; i < members_.size(); ++i) {
      if (i != owner) members_[i].report.running.erase(workload);
    }
  }

  uint64_t state_bytes(const std::string& workload) const {
    const auto last = last_.workloads.find(workload);
    uint64_t bytes = last == last_.workloads.end() ? 0 : last->second.state_bytes;
    BestChoice best;
    for (size_t i = 0; i < members_.size(); ++i) {
      const auto running = members_[i].report.running.find(workload);
      const Claim* const claim = find_claim(members_[i], workload);
      if (running != members_[i].report.running.end())
        best.consider(i, {1, members_[i].epoch, running->second});
      else if (claim != nullptr)
        best.consider(i, {0, members_[i].epoch, claim->state_bytes});
    }
    if (best.index != kNoMember) bytes = best.rank[2];
    return bytes;
  }

  // A member other than `owner` that runs the workload. Once the owner runs it too, the other has been fenced.
  size_t previous_owner(const std::string& workload, size_t owner) const {
    BestChoice best;
    for (size_t i = 0; i < members_.size(); ++i) {
      if (!members_[i].report.running.contains(workload)) continue;
      if (i == owner) return kNoMember;
      best.consider(i, {members_[i].epoch});
    }
    return best.index;
  }

  std::string name_of(size_t member) const { return member == kNoMember ? std::string() : members_[member].name; }

  UnitPlan make_plan(const Unit& unit) {
    UnitPlan plan{.unit = &unit, .candidates = std::vector<Candidate>(members_.size())};
    for (const std::string& workload : unit.workloads) {
      const uint64_t bytes = state_bytes(workload);
      decision_.placement.workloads[workload].state_bytes = bytes;
      plan.state_bytes += bytes;
      if (const size_t owner = current_owner(workload); owner != kNoMember) {
        ++plan.candidates[owner].owned;
        plan.candidates[owner].owned_bytes += bytes;
      }
      for (size_t i = 0; i < members_.size(); ++i) {
        const Report& report = members_[i].report;
        const Claim* const claim = find_claim(members_[i], workload);
        const bool is_current = has_current_state(members_[i], workload);
        Candidate& candidate = plan.candidates[i];
        candidate.has_declined |= report.declined.contains(workload);
        candidate.was_successor |= claim != nullptr && claim->role == Role::kSuccessor;
        candidate.was_standby |= claim != nullptr && claim->role != Role::kOwner;
        candidate.running += report.running.count(workload);
        candidate.current += is_current ? 1 : 0;
        candidate.loaded += is_current ? 1 : report.standby.count(workload);
        candidate.missing_bytes += is_current ? 0 : bytes;
      }
    }
    restrict_owners(plan);
    return plan;
  }

  // Only the members that meet the unit's needs best can own it, so a need that no member meets excludes none.
  void restrict_owners(UnitPlan& plan) const {
    const auto suitability = [&](size_t i) {
      const Report& report = members_[i].report;
      return Rank{plan.unit->needs_mail && report.has_mail, !plan.candidates[i].has_declined, !report.is_leaving};
    };
    BestChoice best;
    for (size_t i = 0; i < members_.size(); ++i) best.consider(i, suitability(i));
    const std::string& required = plan.unit->required_member;
    for (size_t i = 0; i < members_.size(); ++i)
      plan.candidates[i].can_own = required.empty() ? suitability(i) == best.rank : members_[i].name == required;
  }

  // The leader's units may be behind those of other members. Returns false if they are, or if they are ahead.
  bool keep_unknown_workloads() {
    const size_t known = decision_.placement.workloads.size();
    for (const Member& member : members_) {
      for (const auto& [workload, claim] : member.claims) {
        if (claim.is_known) keep_unknown_workload(workload);
      }
    }
    return decision_.placement.workloads.size() == known;
  }

  void keep_unknown_workload(const std::string& workload) {
    if (decision_.placement.workloads.contains(workload)) return;
    Assignment& assignment = decision_.placement.workloads[workload];
    const size_t owner = current_owner(workload);
    assignment.owner = name_of(owner);
    assignment.previous_owner = name_of(previous_owner(workload, owner));
    assignment.state_bytes = state_bytes(workload);
    if (owner == kNoMember) assignment.reason = "the group leader's catalog does not contain it yet";
    for (size_t i = 0; i < members_.size(); ++i) {
      const Claim* const claim = find_claim(members_[i], workload);
      if (i == owner || claim == nullptr || claim->role == Role::kOwner) continue;
      assignment.standbys.push_back(members_[i].name);
      if (claim->role == Role::kSuccessor && owner != kNoMember) assignment.successor = members_[i].name;
    }
  }

  void reserve_memory(UnitPlan& plan, size_t member) {
    Candidate& candidate = plan.candidates[member];
    if (!candidate.is_reserved) loads_[member].free_bytes -= std::min(loads_[member].free_bytes, candidate.missing_bytes);
    candidate.is_reserved = true;
  }

  void set_owner(UnitPlan& plan, size_t member) {
    if (member == kNoMember) return;
    plan.owner = member;
    ++loads_[member].units;
    reserve_memory(plan, member);
  }

  void set_successor(UnitPlan& plan, size_t member) {
    if (member == kNoMember || member == plan.owner) return;
    plan.successor = member;
    --loads_[plan.owner].units;
    ++loads_[member].units;
    reserve_memory(plan, member);
  }

  size_t available_preferred_member(const UnitPlan& plan) const {
    for (size_t i = 0; i < members_.size(); ++i) {
      if (plan.candidates[i].can_own && members_[i].name == plan.unit->preferred_member) return i;
    }
    return kNoMember;
  }

  // Also continues a move that an earlier placement started.
  void keep_owner(UnitPlan& plan) {
    BestChoice owner;
    for (size_t i = 0; i < members_.size(); ++i) {
      const Candidate& candidate = plan.candidates[i];
      if (candidate.owned > 0 && (candidate.can_own || plan.unit->required_member.empty()))
        owner.consider(i, {candidate.owned_bytes, candidate.running, candidate.owned});
    }
    set_owner(plan, owner.index);
    if (plan.owner == kNoMember || available_preferred_member(plan) != kNoMember) return;
    for (size_t i = 0; i < members_.size() && plan.successor == kNoMember; ++i) {
      const Candidate& candidate = plan.candidates[i];
      if (candidate.was_successor && candidate.can_own && members_[i].epoch >= members_[plan.owner].epoch) set_successor(plan, i);
    }
  }

  size_t best_new_owner(const UnitPlan& plan) const {
    BestChoice best;
    for (size_t i = 0; i < members_.size(); ++i) {
      const Candidate& candidate = plan.candidates[i];
      if (!candidate.can_own) continue;
      const MemberLoad& load = loads_[i];
      const bool is_preferred = members_[i].name == plan.unit->preferred_member;
      const bool fits = load.free_bytes > candidate.missing_bytes;
      // State that fits nowhere is spilled to disk, least of it on the member with the most free memory.
      best.consider(i, {candidate.current, candidate.loaded, is_preferred, fits, fits ? 0 : load.free_bytes, fewest(load.units)});
    }
    return best.index;
  }

  // Units that have a standby come first, because their destination is fixed. The others follow by decreasing size.
  void place_orphans() {
    std::vector<std::array<uint64_t, 3>> order;
    for (size_t i = 0; i < plans_.size(); ++i) {
      if (plans_[i].owner != kNoMember) continue;
      const bool is_cold = std::ranges::all_of(plans_[i].candidates, [](const Candidate& one) { return one.loaded == 0; });
      order.push_back({is_cold, fewest(plans_[i].state_bytes), i});
    }
    std::ranges::sort(order);
    for (const auto& entry : order) set_owner(plans_[entry[2]], best_new_owner(plans_[entry[2]]));
  }

  void start_required_move(UnitPlan& plan) {
    if (plan.owner == kNoMember || plan.successor != kNoMember) return;
    if (const size_t preferred = available_preferred_member(plan); preferred != kNoMember)
      set_successor(plan, preferred);
    else if (!plan.candidates[plan.owner].can_own)
      set_successor(plan, best_new_owner(plan));
  }

  bool is_any_unit_moving() const {
    for (const UnitPlan& plan : plans_) {
      if (plan.successor != kNoMember) return true;
      for (const std::string& workload : plan.unit->workloads) {
        if (previous_owner(workload, plan.owner) != kNoMember) return true;
      }
    }
    return false;
  }

  // A standby leaves a margin, so that one that was dropped for lack of memory does not return at once.
  bool has_room_for_standby(const UnitPlan& plan, size_t member) const {
    const uint64_t bytes = plan.candidates[member].missing_bytes;
    return loads_[member].free_bytes > bytes + bytes / 4;
  }

  void start_balancing_move() {
    BestChoice best;  // of unit * member count + member
    for (size_t index = 0; index < plans_.size(); ++index) {
      const UnitPlan& plan = plans_[index];
      // An owner that runs nothing of the unit may be in the middle of loading it.
      if (plan.owner == kNoMember || plan.candidates[plan.owner].running == 0) continue;
      if (available_preferred_member(plan) != kNoMember) continue;
      for (size_t i = 0; i < members_.size(); ++i) {
        const Candidate& candidate = plan.candidates[i];
        if (loads_[i].units + 2 > loads_[plan.owner].units || !candidate.can_own || candidate.has_declined) continue;
        if (members_[i].report.is_leaving || !has_room_for_standby(plan, i)) continue;
        if (const Duration wait = kBalanceMemberAgeMin - members_[i].age; wait > 0s) {
          decision_.expires_after = std::min(decision_.expires_after.value_or(wait), wait);
          continue;
        }
        best.consider(index * members_.size() + i,
                      {loads_[plan.owner].units - loads_[i].units, candidate.loaded > 0, fewest(plan.state_bytes)});
      }
    }
    if (best.index != kNoMember) set_successor(plans_[best.index / members_.size()], best.index % members_.size());
  }

  // The successor needs to catch up only with the workloads that would otherwise be interrupted.
  bool is_successor_ready(const UnitPlan& plan) const {
    if (!plan.unit->has_state || plan.candidates[plan.successor].has_declined) return true;
    return std::ranges::all_of(plan.unit->workloads, [&](const std::string& workload) {
      const bool is_active =
          has_current_state(members_[plan.owner], workload) || previous_owner(workload, plan.owner) != kNoMember;
      return !is_active || has_current_state(members_[plan.successor], workload);
    });
  }

  void complete_move(UnitPlan& plan) const {
    if (plan.successor == kNoMember || !is_successor_ready(plan)) return;
    plan.owner = plan.successor;
    plan.successor = kNoMember;
  }

  bool can_become_standby(const UnitPlan& plan, size_t member) const {
    const Candidate& candidate = plan.candidates[member];
    if (!plan.unit->has_state || !candidate.can_own || candidate.has_declined || members_[member].report.is_leaving) return false;
    return member != plan.owner && member != plan.successor && std::ranges::find(plan.standbys, member) == plan.standbys.end();
  }

  // Drops one standby, the largest. The member's next report shows whether that was enough.
  void drop_standby_if_full(size_t member) {
    if (members_[member].report.free_memory_bytes > 0) return;
    BestChoice largest;
    for (size_t i = 0; i < plans_.size(); ++i) {
      const UnitPlan& plan = plans_[i];
      if (plan.state_bytes > 0 && plan.candidates[member].was_standby && can_become_standby(plan, member))
        largest.consider(i, {plan.state_bytes});
    }
    if (largest.index != kNoMember) plans_[largest.index].candidates[member].was_standby = false;
  }

  void add_standby(UnitPlan& plan, size_t member) {
    plan.standbys.push_back(member);
    ++loads_[member].standbys;
    reserve_memory(plan, member);
  }

  void keep_standbys(UnitPlan& plan) {
    while (plan.standbys.size() < standbys_) {
      BestChoice best;
      for (size_t i = 0; i < members_.size(); ++i) {
        const Candidate& candidate = plan.candidates[i];
        if (candidate.was_standby && can_become_standby(plan, i)) best.consider(i, {members_[i].epoch, candidate.current});
      }
      if (best.index == kNoMember) return;
      add_standby(plan, best.index);
    }
  }

  void add_standbys(UnitPlan& plan) {
    while (plan.standbys.size() + (plan.successor == kNoMember ? 0 : 1) < standbys_) {
      BestChoice best;
      for (size_t i = 0; i < members_.size(); ++i) {
        if (!can_become_standby(plan, i) || !has_room_for_standby(plan, i)) continue;
        best.consider(i, {plan.candidates[i].loaded, fewest(loads_[i].standbys), fewest(loads_[i].units)});
      }
      if (best.index == kNoMember) return;
      add_standby(plan, best.index);
    }
  }

  void publish(const UnitPlan& plan) {
    for (const std::string& workload : plan.unit->workloads) {
      Assignment& assignment = decision_.placement.workloads[workload];
      assignment.owner = name_of(plan.owner);
      assignment.successor = name_of(plan.successor);
      assignment.previous_owner = name_of(previous_owner(workload, plan.owner));
      assignment.standbys.clear();
      for (size_t i = 0; i < members_.size(); ++i) {
        if (i == plan.successor || std::ranges::find(plan.standbys, i) != plan.standbys.end())
          assignment.standbys.push_back(members_[i].name);
      }
      if (plan.owner != kNoMember) continue;
      const std::string& required = plan.unit->required_member;
      assignment.reason =
          required.empty() ? "the group has no members" : "it runs only on node " + required + ", which is unavailable";
    }
  }

  void assert_placed_together(const UnitPlan& plan) const {
    WEIR_ASSERT(std::ranges::count(plan.standbys, plan.owner) == 0, plan.owner);
    const Assignment& first = decision_.placement.workloads.at(plan.unit->workloads.front());
    for (const std::string& workload : plan.unit->workloads) {
      const Assignment& one = decision_.placement.workloads.at(workload);
      WEIR_ASSERT(one.owner == first.owner && one.successor == first.successor && one.standbys == first.standbys, workload);
    }
  }

  std::vector<Member> members_;  // by name
  const Placement& last_;
  const size_t standbys_;
  std::vector<MemberLoad> loads_;  // by member
  std::vector<UnitPlan> plans_;
  Decision decision_;
};

}  // namespace

Decision assign(const std::vector<Unit>& units, std::vector<Member> members, const Placement& last, int standbys) {
  std::ranges::sort(members, {}, &Member::name);
  return Assignor(std::move(members), last, static_cast<size_t>(std::max(standbys, 0))).run(units);
}

}  // namespace weir::placement
