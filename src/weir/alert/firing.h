// One time that an alert's row appeared, and what became of it: what lists, pages and `weir alert show` tell.
#pragma once

#include <string>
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
  uint32_t topic = 0;  // of Firing::topics
};
inline constexpr size_t kEvidenceMax = 50;  // the newest are kept

struct Message {
  std::string id;  // the same on every try: an e-mail's Message-ID, a webhook's header Weir-Id
  bool is_email = true;
  std::string to;       // address or URL
  std::string subject;  // e-mails
  std::string body;
  // Of a webhook, as name and value. They may hold its password: readers of firings get none.
  std::vector<std::pair<std::string, std::string>> headers;
  bool has_default_body = false;  // of a webhook: Weir wrote it, so it holds no key
};

using Row = std::vector<std::pair<std::string, columnar::Value>>;

struct Firing {
  enum class State : uint8_t {
    kWaiting,    // the row is there, the delay runs
    kCancelled,  // the row went in time: nothing is sent
    kPending,    // in the outbox; tried again after failures
    kSent,       // taken by the server, or, without one, in the inbox only
    kMissed,     // due more than an hour before it could be sent: not sent
    kFailed,     // refused for good: the dead letters
  };
  uint64_t id = 0;
  std::string alert;
  Row row;  // as it was when it appeared, then when it fired
  State state = State::kWaiting;
  TimestampUs appeared = 0;  // event time
  TimestampUs due = 0;       // event time
  TimestampUs settled = 0;   // wall clock of the last change of state
  uint32_t attempts = 0;     // of the message that was tried most often
  std::string last_error;
  std::vector<Message> messages;
  std::vector<Evidence> evidence;
  std::vector<std::string> topics = {};  // of the evidence; a name is empty for a user who may not read that topic
};

}  // namespace weir::alert
