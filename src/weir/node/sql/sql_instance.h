// The broker's handle to one run of the SQL process, from launch to exit.
//
// Owner: SqlSupervisor, shared with the requests and sessions that use it. Call start(), wait() and close() in that order.
//
// Shard: runs on the broker shard.
//
// Invariants: after kMissedHeartbeatsMax missed heartbeats the process gets SIGABRT, and SIGKILL after kAbortHeartbeatsMax more.
// Heartbeats are counted, not timed, so a suspended machine is not mistaken for a hang.
#pragma once

#include <memory>

#include "weir/http/limits.h"
#include "weir/node/sql/broker_service.h"
#include "weir/node/sql/call_pool.h"
#include "weir/node/sql/registered_nodes.h"
#include "weir/runtime/fair_semaphore.h"

namespace weir::node {

// The broker's services that every instance uses. They outlive the instances.
struct SqlInstanceContext {
  runtime::Environment& environment;
  server::Services& services;
  const auth::AccessControl& access_control;
  RegisteredNodes& nodes;
  runtime::WaitQueue& state_changed;  // notified when the engine becomes ready
};

class SqlInstance {
 public:
  static constexpr Duration kHeartbeatInterval = 1s;
  static constexpr int kMissedHeartbeatsMax = 30;
  static constexpr int kAbortHeartbeatsMax = 5;

  SqlInstance(const SqlInstanceContext& context, std::unique_ptr<runtime::ChildProcess> process, uint64_t number);

  Task<void> start(ChildStart start);
  // Asks the process to make all state durable and exit. Heartbeats stop during shutdown, so the process is killed if it does not
  // exit within the missed-heartbeat limit.
  void request_stop();
  void kill() { process_->kill(); }
  // Completes when the process has exited. If the broker terminated the process, the result's description gives the reason.
  Task<runtime::ChildExit> wait();
  // Completes when all tasks that serve the process have ended.
  Task<void> close();

  template <typename Call>
  Task<Result<typename Call::Response>> call(Call call, Deadline deadline = Deadline::never()) {
    return calls_.call<ChildRequest>(std::move(call), deadline);
  }
  CallPool& calls() { return calls_; }
  // Waits for the turn of a read of the web console. The permit must not outlive the instance.
  Task<Result<runtime::FairSemaphore::Permit>> admit_read(const auth::Caller& caller);
  // The same for sending a long request, so that the process receives few of them in one turn of its event loop.
  Task<Result<runtime::FairSemaphore::Permit>> admit_upload(const auth::Caller& caller, runtime::StopToken gone);
  // Returns a change number above `change`. All callers share one call. Errors: kDeadlineExceeded, kUnavailable.
  Task<Result<uint64_t>> wait_for_change(uint64_t change, Duration within);

  int64_t pid() const { return process_->pid(); }
  // Returns the launch number, starting at 1.
  uint64_t number() const { return number_; }
  // Returns true once the engine has recovered its objects.
  bool is_ready() const { return is_ready_; }
  bool is_responsive() const { return missed_heartbeats_ <= 2; }
  // Returns the statistics from the last heartbeat.
  const ProcessStats& stats() const { return stats_; }

 private:
  static Task<void> send_heartbeats(SqlInstance* self, ChildStart start);
  static Task<void> watch_heartbeats(SqlInstance* self);
  static Task<void> accept_streams(SqlInstance* self);
  static Task<void> wait_for_engine(SqlInstance* self);
  static Task<void> poll_changes(SqlInstance* self);

  const SqlInstanceContext context_;
  const std::unique_ptr<runtime::ChildProcess> process_;
  const uint64_t number_;
  std::unique_ptr<runtime::Stream> control_;
  CallPool calls_;
  BrokerService service_;
  runtime::FairSemaphore reads_{http::Limits::kEngineReads, http::Limits::kEngineReads / 4};
  runtime::FairSemaphore uploads_{2, 1};
  uint64_t change_ = 0;  // the latest that the process has reported
  bool is_polling_changes_ = false;
  runtime::WaitQueue changed_;
  bool is_ready_ = false;
  int missed_heartbeats_ = 0;
  bool is_aborted_ = false;
  ProcessStats stats_;
  runtime::StopSource exited_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::node
