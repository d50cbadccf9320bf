// The part of a deployment (deployment.h) that reports the state of objects and jobs, wherever they run. It never waits, and
// changes nothing. A co_await invalidates the pointers that it returns.
#pragma once

#include <concepts>
#include <optional>
#include <string>
#include <string_view>

#include "weir/engine/job/job_manager.h"
#include "weir/engine/job/job_report.h"
#include "weir/engine/job_summary.h"

namespace weir::engine {

class Deployment;

struct JobHealth {
  enum class State : uint8_t {
    kRunning,     // its objects may still be paused or stopped
    kStarting,    // its owner does not run it yet
    kUnassigned,  // it has no owner that is alive
    kUnknown,     // the group or the reports cannot be read
  };
  State state = State::kRunning;
  std::string owner = {};
  std::string problem = {};  // a clause that names no object: "its job has no owner: ..."; empty if there is none
};

class DeploymentStatus {
 public:
  DeploymentStatus(EngineContext& context, ObjectStore& store, JobManager& jobs)
      : context_(context), store_(store), jobs_(jobs) {}
  virtual ~DeploymentStatus() = default;

  JobManager& jobs() const { return jobs_; }
  const Objects& objects() const { return store_.objects(); }

  // The job that serves reads of an object, which may be a follower. Null if there is none or it is still starting.
  const RunningJob* serving(std::string_view name) const;
  // The `failure` field is also set if the object is invalid or its new definition has stopped.
  streams::JobStatus status(std::string_view name) const;
  // What the owner, or else the last owner, has published. Null if this process runs the job, or if nothing is known.
  virtual const ObjectReport* published(uint64_t /*job*/, std::string_view /*name*/) const { return nullptr; }
  // The same, for the job that serves the object.
  const ObjectReport* remote_report(std::string_view name) const;
  // That, or the report of the job that runs here. Nullopt unless the job has a dataflow for the object.
  std::optional<ObjectReport> report(std::string_view name) const;
  // Nullopt unless `name` is a source with a connector. If it is paused, its first warning is the reason: "paused by a user".
  virtual std::optional<connect::Status> source_status(std::string_view name) const = 0;
  virtual JobHealth job_health(uint64_t /*job*/) const { return {.owner = member()}; }
  virtual JobHealth source_health(std::string_view /*name*/) const { return {.owner = member()}; }
  // Jobs come by number, then sources. The replica counts are unknown.
  virtual JobSummaries job_summaries() const = 0;
  // Why objects cannot be changed; otherwise empty.
  virtual std::string catalog_warning() const { return ""; }
  // Whether the connector of the object would use the files of another process.
  virtual bool uses_remote_files(std::string_view /*name*/, const streams::ConnectorOptions& /*options*/) const { return false; }
  std::string member() const { return context_.options.member_name(); }

 protected:
  virtual const RunningJob* follower(uint64_t /*job*/) const { return nullptr; }

  EngineContext& context_;
  ObjectStore& store_;
  JobManager& jobs_;
};

// Refers to one interface of the deployment that is in use. That changes at most once, under the DDL lock, and both outlive all
// calls.
template <typename Interface>
class Current {
 public:
  explicit Current(Deployment* const& current) : current_(&current) {}
  template <std::derived_from<Interface> Wider>
  Current(Current<Wider> wider) : current_(wider.current_) {}  // NOLINT(google-explicit-constructor): converts like a pointer

  Interface* operator->() const;  // defined in deployment.cc, where Deployment is complete
  Interface& operator*() const { return *operator->(); }

 private:
  template <typename>
  friend class Current;

  Deployment* const* current_;
};

using CurrentStatus = Current<DeploymentStatus>;

}  // namespace weir::engine
