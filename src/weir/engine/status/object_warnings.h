// Collects the warnings about views, sinks and alerts (view_warnings.h) for one reader. The reader gets details only for objects
// whose sources they may read.
//
// Owner: any component of the engine; it has no state of its own.
//
// Shard: runs on the engine's shard.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/catalog/privileges.h"
#include "weir/engine/job/deployment_status.h"
#include "weir/engine/view_warnings.h"

namespace weir::engine {

class ObjectWarnings {
 public:
  ObjectWarnings(const EngineContext& context, const ObjectStore& store, Privileges& privileges, CurrentStatus deployment)
      : context_(context), store_(store), privileges_(privileges), deployment_(deployment) {}

  // The current state of the object. Call it in the same step that reads the object's rows.
  WarningSubject subject(std::string_view name) const;
  // The warnings about each of `subjects`, including the acknowledged ones.
  Task<std::vector<std::vector<Warning>>> each(std::vector<WarningSubject> subjects, const auth::Caller* caller) const;
  // The same for all objects that the caller may describe, as one list.
  Task<std::vector<Warning>> visible_to(const auth::Caller* caller) const;
  // The lines of those about `subjects` that are not acknowledged.
  Task<Warnings> all(std::vector<WarningSubject> subjects, const auth::Caller* caller) const;
  // The warnings about the objects that a SHOW statement shows or lists.
  Task<Warnings> all_for(const sql::TextResult* shown, const auth::Caller* caller) const;

 private:
  const EngineContext& context_;
  const ObjectStore& store_;
  Privileges& privileges_;
  const CurrentStatus deployment_;
};

}  // namespace weir::engine
