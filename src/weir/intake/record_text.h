// Converts one JSON value of a request body into a record (docs/http.md, "Records"). String views point into the input. No I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/intake/json_scan.h"

namespace weir::intake {

using RecordHeaders = std::vector<std::pair<std::string, std::optional<std::string>>>;

// The content mode of a request with CloudEvents.
enum class EventMode : uint8_t { kNone, kBinary, kStructured, kBatched };

struct RecordRules {
  std::optional<std::string> key_field;  // the field whose value is the key
  bool uses_envelopes = false;           // {"key":...,"value":...,"headers":{...},"partition":...,"timestamp":...}
  EventMode event_mode = EventMode::kNone;
  RecordHeaders headers = {};  // of each event
};

struct ParsedRecord {
  std::optional<std::string> key;
  std::optional<std::string> decoded_value;  // the decoded value of an envelope whose value is a string
  std::optional<std::string_view> value;     // the record's value is null if both are unset
  RecordHeaders headers;
  std::optional<PartitionIndex> partition;
  TimestampMs timestamp = kNoTimestamp;  // if unset, the time of sending
};

// A string is decoded, null becomes nullopt, and anything else is kept as JSON.
std::optional<std::string> plain_text(std::string_view raw);

// The first member of that name, or null.
const RawMember* find_member(const std::vector<RawMember>& members, std::string_view name);

// The plain text of a field. Errors: kInvalidArgument if it is missing.
Result<std::optional<std::string>> read_key(const std::vector<RawMember>& members, std::string_view field);

// Errors: kInvalidArgument.
Result<ParsedRecord> read_record(std::string_view text, const RecordRules& rules);

}  // namespace weir::intake
