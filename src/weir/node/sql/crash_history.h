// Attributes crashes of the SQL process to the object or statement that was executing, and decides which objects to pause and
// which statements to reject after the restart. Performs no I/O.
//
// Owner: SqlSupervisor. The counts last until the broker stops.
//
// Invariants: at most kSuspectsMax objects and kSuspectsMax statements are tracked. Beyond that, the entry with the oldest crash
// is evicted.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/base/time.h"
#include "weir/runtime/child_process.h"

namespace weir::node {

struct RejectedStatement {
  uint64_t hash = 0;  // runtime::activity_hash of the statement text
  Duration remaining{0};
};

class CrashHistory {
 public:
  static constexpr int kCrashesMax = 2;
  static constexpr Duration kRejectionTime = 10min;
  static constexpr size_t kSuspectsMax = 1000;

  // Records a crash. Returns true if the object that caused it must now be paused, or the statement rejected.
  bool record(const runtime::ChildExit& exit, MonoTime now);

  // Maps each object's name to the reason for pausing it.
  std::map<std::string, std::string> objects_to_pause() const;
  // Call after the engine has stored these objects as paused. Resets their crash counts, so that a restart does not undo a
  // RESUME.
  void reset_paused();
  std::vector<RejectedStatement> rejected_statements(MonoTime now) const;

 private:
  struct Suspect {
    int crashes = 0;
    MonoTime last_crash;
    std::string last_cause;
  };
  template <typename Key>
  static Suspect& suspect_of(std::map<Key, Suspect>& suspects, const Key& key);

  std::map<std::string, Suspect> objects_;
  std::map<uint64_t, Suspect> statements_;
};

}  // namespace weir::node
