// Collects the warnings about views, sinks and alerts (view_warnings.h) for one reader, who gets details only about objects whose
// sources they may read.
//
// Owner    whoever needs it; it has no state of its own. Shard    the engine's.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/job_manager.h"
#include "weir/engine/privileges.h"
#include "weir/engine/view_warnings.h"

namespace weir::engine {

class ObjectWarnings {
 public:
  ObjectWarnings(const ObjectStore& store, Privileges& privileges, const JobManager& jobs)
      : store_(store), privileges_(privileges), jobs_(jobs) {}

  // The object's state now. Take it in the same step as the rows that it is about.
  WarningSubject subject(std::string_view name) const;
  // The warnings about each of `subjects`.
  Task<std::vector<std::vector<std::string>>> lines(std::vector<WarningSubject> subjects, const auth::Caller* caller) const;
  // All of them, one per line.
  Task<std::string> text(std::vector<WarningSubject> subjects, const auth::Caller* caller) const;
  // For the objects that a SHOW statement shows or lists.
  Task<std::string> text_for(const sql::TextResult* shown, const auth::Caller* caller) const;

 private:
  const ObjectStore& store_;
  Privileges& privileges_;
  const JobManager& jobs_;
};

}  // namespace weir::engine
