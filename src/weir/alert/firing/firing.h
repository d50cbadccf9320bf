// A firing: one appearance of an alert's row and its outcome, as the web console and `weir alert show` display it.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/columnar/value.h"
#include "weir/streams/frontier.h"

namespace weir::alert {

using columnar::TimestampUs;

struct Evidence {
  PartitionIndex partition;
  Offset offset;
  TimestampUs time;    // event time
  uint32_t topic = 0;  // an index into Firing::topics
};
inline constexpr size_t kEvidenceMax = 50;  // only the newest records are kept

struct Message {
  std::string id;  // stable across attempts: the Message-ID of an e-mail, the Weir-Id header of a webhook
  bool is_email = true;
  std::string to;       // address or URL
  std::string subject;  // e-mails only
  std::string body;
  // Additional headers, as name and value. They may contain credentials, so they are never returned to readers of firings.
  std::vector<std::pair<std::string, std::string>> headers;
  bool has_default_body = false;  // Weir generated the webhook body, so it contains no secret
  std::string html = {};          // e-mails only: the HTML alternative of `body`; empty for none
  bool skips_on_doubt = false;    // on_doubt => 'skip': not sent again if the receiver may already have it
};

using Row = std::vector<std::pair<std::string, columnar::Value>>;

// Why a firing is waiting. It is derived when the firing is listed.
struct FiringWait {
  std::string reason = {};
  std::string source = {};  // whose watermark it waits for; may be empty
  int32_t partition = -1;   // that holds this watermark back
};

struct Firing {
  enum class State : uint8_t {
    kWaiting,     // the row exists and the delay is running
    kCancelled,   // the row was removed during the delay; nothing is sent
    kPending,     // in the outbox; retried after failures
    kSent,        // accepted by the server; with weir.smtp.url=inbox, only in the inbox
    kMissed,      // not sent, because it was due more than an hour earlier
    kFailed,      // invalid, rejected, or undeliverable for its retry time
    kSilenced,    // not sent, because a silence matched its row
    kQueued,      // waits for the message of its group
    kGrouped,     // listed in the message of the firing `reported_in`
    kSuppressed,  // not sent because of the hourly limit; counted in the summary `reported_in`
    kUnknown,     // the receiver may or may not have a message, which is not sent again
    kWithdrawn,   // a pending message was removed, by a statement or because the row disappeared
  };
  // Messages that do not announce a row are listed like firings. So is, on request, the input that waits for the alert's clock.
  enum class Kind : uint8_t { kFiring, kResolution, kSummary, kTest, kInput, kReminder };
  uint64_t id = 0;
  std::string alert;
  Row row;  // the row when it appeared; replaced when it fires
  State state = State::kWaiting;
  TimestampUs appeared = 0;    // event time
  TimestampUs due = 0;         // event time
  TimestampUs updated_at = 0;  // the wall clock time of the last state change
  uint32_t attempts = 0;       // the highest attempt count of any of its messages
  std::string last_error;
  std::vector<Message> messages;
  std::vector<Evidence> evidence;
  std::vector<std::string> topics = {};  // the topics of the evidence; a name is empty if the user may not read that topic
  Kind kind = Kind::kFiring;
  uint64_t count = 1;           // the number of firings that its messages report
  uint64_t reported_in = 0;     // the ID of the entry whose messages report this firing, if that is another entry
  TimestampUs resolved_at = 0;  // the event time at which the row disappeared; 0 if it has not, or without SEND RESOLVED
  FiringWait wait = {};
};

inline std::string_view name_of(Firing::State state) {
  constexpr std::string_view kNames[] = {"waiting",  "cancelled", "pending", "sent",       "missed",  "failed",
                                         "silenced", "queued",    "grouped", "suppressed", "unknown", "withdrawn"};
  return kNames[static_cast<size_t>(state)];
}

inline std::string_view name_of(Firing::Kind kind) {
  constexpr std::string_view kNames[] = {"firing", "resolution", "summary", "test", "input", "reminder"};
  return kNames[static_cast<size_t>(kind)];
}

}  // namespace weir::alert
