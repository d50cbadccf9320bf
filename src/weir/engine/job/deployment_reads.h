// The part of a deployment (deployment.h) that statements use without the DDL lock: it binds them to the current objects, and
// loads the rows that they read.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/job/deployment_status.h"
#include "weir/engine/planning.h"
#include "weir/engine/request.h"

namespace weir::engine {

// The time for loading the rows of the views that a statement reads.
inline constexpr Duration kLoadTimeMax = 5min;
// The same for a request that cannot be canceled, or that delays others. Loading continues afterwards.
inline constexpr Duration kShortLoadTimeMax = 10s;

// Maps a name to an error message that names the node which has the object.
using Redirects = std::map<std::string, std::string, std::less<>>;
// If `error` reports an undefined relation that another node owns, replaces its summary and hint with the redirect and keeps the
// quoted line and caret. Returns any other error unchanged.
Error with_redirect(const Error& error, const Redirects& redirects);

struct PrepareOptions {
  PlanningUse use = PlanningUse::kQuery;
  std::vector<columnar::Type>* parameters = nullptr;
  columnar::TimestampUs now = 0;
};

class DeploymentReads : public DeploymentStatus {
 public:
  using DeploymentStatus::DeploymentStatus;

  // Binding statements.
  //
  // Differs after another process has changed the objects.
  virtual uint64_t revision() const { return 0; }
  // Reads such changes before objects are listed, unless that takes long.
  virtual Task<void> refresh() { co_return; }
  // Applies all such changes, before rows are written. Errors: kUnavailable, kCancelled.
  virtual Task<Result<void>> require_current(runtime::StopToken /*stop*/) { co_return Result<void>(); }
  // Call it after a statement that was bound with the objects of `revision` has failed. Adds a hint to the error if it cannot be
  // determined whether they are current.
  virtual Task<bool> should_bind_again(uint64_t /*revision*/, Error* /*error*/) { co_return false; }
  // The objects of other nodes, as far as the caller may describe them. Empty if the cluster does not respond in time.
  virtual Task<Redirects> redirects_for(const auth::Caller* caller) = 0;
  // Calls sql::prepare on the query pool, and adds a redirect to its error.
  Task<Result<std::vector<sql::Prepared>>> prepare(std::string_view sql, sql::Catalog* catalog, const auth::Caller* caller,
                                                   const Request* request, PrepareOptions options = {});

  // Reading rows.
  //
  // Waits until each object is served by a job that is open or has failed to open, unless check_loaded() can already tell that
  // this will not happen. Names without a job are ignored.
  virtual Task<void> load(std::vector<std::string> /*names*/, Duration /*time_max*/, runtime::StopToken /*stop*/) { co_return; }
  // Waits briefly for the jobs that this process loads after its start, before the status of objects is shown.
  virtual Task<void> wait_for_start() { co_return; }
  // Errors: kUnavailable if this process does not have the state of the object; 55000 if none will until a member returns.
  virtual Result<void> check_loaded(std::string_view /*name*/) const { return {}; }
  // Keeps the job of an object open at this process, as after a read.
  virtual void keep_loaded(std::string_view /*name*/) {}
  // Makes another process store what the job has computed, and publish a report that reflects all changes that the upstream views
  // had at the time of the call. Returns the job's spec, or null if there is no report after a few seconds. It also
  // commits the waiting rows of `flushed_sink`, unless that is empty.
  virtual Task<const JobSpec*> request_report(uint64_t /*job*/, std::string /*flushed_sink*/, runtime::StopToken /*stop*/) {
    co_return nullptr;
  }
};

using CurrentReads = Current<DeploymentReads>;

}  // namespace weir::engine
