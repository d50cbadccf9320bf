// Maps the HTTP binding of CloudEvents 1.0 to its Kafka binding (docs/http.md, "CloudEvents"). No I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/http/message.h"
#include "weir/intake/record_text.h"

namespace weir::intake {

EventMode event_mode_of(const http::Request& request);

// The headers of each record of the request. Errors: kInvalidArgument.
Result<RecordHeaders> event_headers_of(const http::Request& request, EventMode mode);

// Warns if the request has attributes in its headers, but is not an event.
std::optional<std::string> event_warning_of(const http::Request& request);

// Converts the JSON of a structured event, or the data of a binary one. The record points into `text`. Errors: kInvalidArgument.
Result<ParsedRecord> read_event(std::string_view text, const RecordRules& rules);

}  // namespace weir::intake
