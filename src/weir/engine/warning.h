// One reason why a result is incomplete, as one object reports it to one reader.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace weir::engine {

// It is not redacted for the reader, so its texts must not be shown.
struct WarningCause {
  std::string key = {};    // equal for the same last record, or the same failure; empty for other warnings
  std::string topic = {};  // of that record, if known
  int64_t count = 0;       // of omitted rows or of gaps; 0 for other warnings
  bool is_inherited = false;
  std::string occurrence = {};  // a hash of the kind, the location and the reason of the last omitted row or gap
  friend bool operator==(const WarningCause&, const WarningCause&) = default;
};

// Stored with an object. It covers no later occurrence, no greater count, and no state that was built again.
struct WarningAcknowledgement {
  std::string occurrence;
  int64_t count = 0;
  int64_t built_us = 0;  // see StateHistory
  int64_t time_us = 0;
  std::string user = {};  // empty without authentication
  friend bool operator==(const WarningAcknowledgement&, const WarningAcknowledgement&) = default;
};

// Why a warning is an error for `weir doctor` and the Prometheus rules.
enum class ObjectError : uint8_t {
  kNone,
  kStopped,  // or paused, although no user has chosen that
  kFailing,  // it has been retrying for streams::kDeliveryFailureTimeMax
  kLostRecords,
  kFailedNotifications,
};
inline constexpr std::string_view kObjectErrorNames[] = {"", "stopped", "failing", "lost_records", "failed_notifications"};
inline std::string_view name_of(ObjectError error) { return kObjectErrorNames[static_cast<size_t>(error)]; }

// The firings of an alert that have a message which was given up, and not sent again.
struct FailedNotifications {
  static constexpr int64_t kCountMax = 1000;  // only the newest are counted
  int64_t count = 0;
  int64_t last_failure_us = 0;
};

struct Warning {
  std::string id;  // equal for all objects that have it; derived only from what the reader may see
  std::string title;
  std::string details;  // the line that SQL clients receive
  std::string remedy;
  std::string object = {};  // empty for a query
  WarningCause cause = {};
  std::optional<WarningAcknowledgement> acknowledgement = {};
  ObjectError error = ObjectError::kNone;

  bool is_error() const { return error != ObjectError::kNone && !acknowledgement; }
  // Other warnings describe a current condition, and end with it.
  bool is_acknowledgeable() const { return cause.count > 0 && !object.empty(); }
  friend bool operator==(const Warning&, const Warning&) = default;
};

}  // namespace weir::engine
