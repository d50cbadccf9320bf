// Converts one JSON value of a request body into a record (docs/http.md, "Records"). String views point into the input. No I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/ids.h"

namespace weir::intake {

struct RecordRules {
  std::optional<std::string> key_field;  // the field whose value is the key
  bool uses_envelopes = false;           // {"key":...,"value":...,"headers":{...},"partition":...,"timestamp":...}
};

struct ParsedRecord {
  std::optional<std::string> key;
  std::optional<std::string> decoded_value;  // the decoded value of an envelope whose value is a string
  std::optional<std::string_view> value;     // the record's value is null if both are unset
  std::vector<std::pair<std::string, std::optional<std::string>>> headers;
  std::optional<PartitionIndex> partition;
  TimestampMs timestamp = kNoTimestamp;  // if unset, the time of sending
};

// Errors: kInvalidArgument.
Result<ParsedRecord> read_record(std::string_view text, const RecordRules& rules);

}  // namespace weir::intake
