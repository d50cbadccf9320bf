// Errors and notices from a PostgreSQL server, and their conversion to an Error that keeps the SQLSTATE. Pure.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/bytes.h"
#include "weir/base/error.h"

namespace weir::postgres {

// An error, a warning or a notice.
struct ServerMessage {
  std::string severity;  // ERROR, FATAL, WARNING, NOTICE ...
  std::string code;      // SQLSTATE
  std::string text;
  std::string detail;
  std::string hint;
  size_t position = 0;  // 1-based character position of the error in the query; 0 if unknown
  bool is_error() const { return severity == "ERROR" || severity == "FATAL" || severity == "PANIC"; }
};

// Parses the fields of an ErrorResponse or NoticeResponse.
ServerMessage parse_server_message(ByteView fields);
// Returns "text (SQLSTATE)", followed by `place`, the detail and the hint, each on its own line if it is not empty.
std::string describe(const ServerMessage& message, std::string_view place = {});

// Returns a kInvalidRequest error with the text of describe(). Error::within() keeps its SQLSTATE.
Error to_error(const ServerMessage& message);
// Returns the SQLSTATE that the server sent, such as "23505", or "" if the error did not come from to_error().
std::string_view sqlstate_of(const Error& error);
// Returns whether the same work may succeed later on a new connection: network failures and timeouts, the SQLSTATE classes 08,
// 40, 53, 57 and 58, and 25006 (read-only server), 55006 (object in use) and 55P03 (lock timeout).
bool is_transient(const Error& error);

// The error for bytes that do not follow the protocol: kMalformedFrame.
std::unexpected<Error> protocol_violation();

}  // namespace weir::postgres
