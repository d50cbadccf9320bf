// The state that all components of one log share: configuration, offsets, directory, status and the maintenance lock.
//
// Owner: Log::Core, which constructs it before its components and destroys it after them.
//
// Shard: runs on the log's shard.
#pragma once

#include <algorithm>
#include <string>
#include <utility>

#include "weir/base/callback.h"
#include "weir/base/ids.h"
#include "weir/base/log.h"
#include "weir/runtime/semaphore.h"
#include "weir/runtime/stop.h"
#include "weir/storage/log.h"
#include "weir/storage/log_files.h"
#include "weir/storage/log_status.h"
#include "weir/storage/tier_file.h"

namespace weir::storage {

// Once the log is loaded, start <= end and durable <= written <= end. Only truncation moves an offset backward.
struct LogOffsets {
  Offset start{0};    // advanced by DeleteRecords and retention
  Offset end{0};      // advanced by appends
  Offset written{0};  // advanced by LogWriter
  Offset durable{0};  // advanced by LogFlusher
  Offset tiered{0};   // the records below it are not local; at most the base offset of the active segment

  Offset local_start() const { return std::max(start, tiered); }
};

struct LogContext {
  LogContext(LogServices log_services, std::string path, const LogOptions& log_options, Callback<> on_failed)
      : services(log_services),
        options(log_options),
        files(services.environment.disk, std::move(path)),
        status(services.directory, files.path(), on_failed) {}

  runtime::Executor& executor() const { return services.environment.executor; }
  Logger& logger() const { return services.environment.log; }
  TimestampMs wall_ms() const { return services.environment.clock.wall_ms(); }
  const std::string& path() const { return files.path(); }

  LogServices services;
  LogOptions options;
  LogObserver* observer = nullptr;
  LogOffsets offsets;
  LogFiles files;
  TierFile tier_file;
  LogStatus status;
  // Serializes flush, truncation, segment deletion and replacement, index repair, hold and close. Appends and LogWriter never
  // take it: a holder that needs the writer idle waits for the writer.
  runtime::Semaphore maintenance{1};
  // Requested when the log closes; ends the sleeps of its background tasks.
  runtime::StopSource stop;
};

}  // namespace weir::storage
