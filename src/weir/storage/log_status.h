// Whether a log is open, closing or failed, and whether an I/O error fails the log or its whole log directory.
//
// Owner: LogContext.
//
// Shard: runs on the log's shard.
//
// Invariants: closing and failure are permanent. The first error is kept, and the failure callback runs once.
#pragma once

#include <optional>
#include <string>

#include "weir/base/callback.h"
#include "weir/base/error.h"
#include "weir/storage/log_directory.h"

namespace weir::storage {

class LogStatus final : private DirectoryUser {
 public:
  // `directory` and `path` must outlive this object. `on_failed` runs after failure() is set.
  LogStatus(LogDirectory& directory, const std::string& path, Callback<> on_failed);

  const std::optional<Error>& failure() const { return failure_; }
  bool has_failed() const { return failure_.has_value(); }
  bool is_closing() const { return closing_; }
  // Errors: kKafkaStorageError (the log has failed or is closing, or its log directory is offline).
  Result<void> check_open() const;
  Error closed_error() const;

  void begin_close() { closing_ = true; }
  // Fails this log only.
  void fail_with(const Error& error);
  // Corrupt data and missing files fail this log. Any other error takes the log directory offline, which fails all of its logs.
  void on_io_error(const Error& error);

 private:
  void on_directory_failed(const Error& error) override { fail_with(error); }

  LogDirectory& directory_;
  const std::string& path_;
  Callback<> on_failed_;
  std::optional<Error> failure_;
  bool closing_ = false;
};

}  // namespace weir::storage
