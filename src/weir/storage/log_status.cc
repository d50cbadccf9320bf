#include "weir/storage/log_status.h"

#include <fmt/format.h>

#include "weir/base/assert.h"

namespace weir::storage {

LogStatus::LogStatus(LogDirectory& directory, const std::string& path, Callback<> on_failed)
    : directory_(directory), path_(path), on_failed_(on_failed) {
  WEIR_ASSERT(static_cast<bool>(on_failed_));
  directory_.add_user(*this);
}

Error LogStatus::closed_error() const { return {ErrorCode::kKafkaStorageError, fmt::format("log {} is closed", path_)}; }

Result<void> LogStatus::check_open() const {
  if (failure_) return fail(*failure_);
  if (directory_.is_offline()) return fail(directory_.offline_error());
  if (closing_) return fail(closed_error());
  return {};
}

void LogStatus::fail_with(const Error& error) {
  if (failure_) return;
  failure_ = error;
  on_failed_();
}

void LogStatus::on_io_error(const Error& error) {
  const ErrorCode code = error.code();
  if (code == ErrorCode::kCorruptMessage || code == ErrorCode::kMalformedFile || code == ErrorCode::kNotFound) {
    fail_with(Error(ErrorCode::kKafkaStorageError, fmt::format("log {}: {}", path_, error.describe())));
  } else if (!failure_) {
    directory_.take_offline(error);
  }
}

}  // namespace weir::storage
