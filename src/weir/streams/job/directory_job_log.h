// The log of a job in a directory. While the job runs, a task syncs it, so that no epoch waits for fsync.
//
// A job without a directory has this log too, and never opens or writes it.
#pragma once

#include "weir/runtime/task_group.h"
#include "weir/streams/job/job_log.h"
#include "weir/streams/state/epoch_log.h"

namespace weir::streams {

class DirectoryJobLog final : public JobLog {
 public:
  DirectoryJobLog(runtime::Environment& env, const Options& options, Duration sync_interval)
      : JobLog(env, std::make_unique<EpochLog>(env, options.dir), options), sync_interval_(sync_interval), tasks_(env.executor) {}

  // For recovery.
  EpochLog& files() { return static_cast<EpochLog&>(*store_); }

  void request_sync(bool is_urgent) override;
  Task<Result<chain::LogTopic>> initialize(LogCatalog catalog, std::vector<Table*> tables, EpochHeader head,
                                           client::Patience patience) override;
  void begin_epochs() override;
  Task<void> end_run() override;

 private:
  static Task<void> sync_loop(DirectoryJobLog* self);

  const Duration sync_interval_;
  bool is_sync_urgent_ = false;
  bool is_ending_ = false;
  runtime::WaitQueue wakeups_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::streams
