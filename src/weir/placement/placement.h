// The inputs and the result of assigning work to the members of a group. A workload is named by a string that the assignor does
// not interpret.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace weir::placement {

// Workloads that must run on the same member.
struct Unit {
  std::vector<std::string> workloads;
  std::vector<std::string> objects = {};  // the names by which users know the unit, for tools
  std::string required_member = {};       // the unit runs nowhere else, and has no standby
  std::string preferred_member = {};      // chosen by a user; the unit runs there whenever that member is available
  bool needs_mail = false;                // runs only on a member with a mail relay, if the group has one
  bool has_state = true;                  // if false, it gets no standby
  friend bool operator==(const Unit&, const Unit&) = default;
};

// What a member tells the group about itself.
struct Report {
  uint64_t free_memory_bytes = UINT64_MAX;
  bool has_mail = false;
  bool is_leaving = false;                       // its workloads are to be handed over
  std::map<std::string, uint64_t> running = {};  // the workloads that it has taken over, with the size of their state
  std::map<std::string, bool> standby = {};      // true once the standby has caught up
  std::set<std::string> declined = {};           // it cannot plan these, or cannot read their state
  uint64_t state_level = 0;                      // of the newest kind of state that it can read
  friend bool operator==(const Report&, const Report&) = default;
};

struct Assignment {
  std::string owner = {};                  // empty if no member can run the workload
  std::vector<std::string> standbys = {};  // includes `successor`
  std::string successor = {};              // becomes the owner once it has caught up
  std::string previous_owner = {};         // a live member that still runs the workload, and is about to release it
  std::string reason = {};                 // why there is no owner
  uint64_t state_bytes = 0;                // as last reported by a member that ran the workload; 0 if unknown
  friend bool operator==(const Assignment&, const Assignment&) = default;
};

// Every member receives the whole placement.
struct Placement {
  std::vector<std::string> members = {};
  std::map<std::string, Assignment, std::less<>> workloads = {};
  uint64_t state_level = 0;  // the lowest of all members
  friend bool operator==(const Placement&, const Placement&) = default;
};

}  // namespace weir::placement
