#include "weir/postgres/server_error.h"

#include <cstdlib>

#include "weir/base/sql_state.h"
#include "weir/base/terminal_text.h"
#include "weir/postgres/wire.h"

namespace weir::postgres {
namespace {

// Returns the matching SqlState, or kNone: sql_states.def lists only the codes that Weir itself reports.
SqlState known_state(std::string_view code) {
  for (auto state = uint16_t{1}; state <= static_cast<uint16_t>(SqlState::kInternalError); ++state) {
    if (code_of(static_cast<SqlState>(state)) == code) return static_cast<SqlState>(state);
  }
  return SqlState::kNone;
}

}  // namespace

ServerMessage parse_server_message(ByteView fields) {
  ServerMessage message;
  Reader reader(fields);
  for (char kind = static_cast<char>(reader.i8()); kind != 0; kind = static_cast<char>(reader.i8())) {
    const std::string_view value = read_cstring(reader);
    switch (kind) {
      case 'S':
        if (message.severity.empty()) message.severity = value;
        break;
      case 'V': message.severity = value; break;  // the untranslated severity
      case 'C': message.code = value; break;
      case 'M': message.text = value; break;
      case 'D': message.detail = value; break;
      case 'H': message.hint = value; break;
      case 'P': message.position = static_cast<size_t>(std::strtoull(std::string(value).c_str(), nullptr, 10)); break;
      default: break;
    }
  }
  return message;
}

std::string describe(const ServerMessage& message, std::string_view place) {
  std::string text = escape_controls(message.text);
  // The SQLSTATE of a warning or notice adds nothing.
  if (message.is_error() && !message.code.empty()) text += " (" + escape_controls(message.code) + ")";
  if (!place.empty()) text.append("\n").append(place);
  if (!message.detail.empty()) text += "\n" + escape_controls(message.detail);
  if (!message.hint.empty()) text += "\n" + escape_controls(message.hint);
  return text;
}

// The SQLSTATE is stored in SqlDetail::literal, the one field that is never sent to Weir's own clients.
Error to_error(const ServerMessage& message) {
  const std::string text = describe(message);
  return Error(ErrorCode::kInvalidRequest, text)
      .with(known_state(message.code))
      .with(SqlDetail{.summary = text, .literal = message.code});
}

std::string_view sqlstate_of(const Error& error) {
  const SqlDetail* detail = error.sql_detail();
  if (error.code() != ErrorCode::kInvalidRequest || detail == nullptr || !detail->literal) return {};
  return *detail->literal;
}

bool is_transient(const Error& error) {
  switch (error.code()) {
    case ErrorCode::kConnectionClosed:
    case ErrorCode::kConnectionRefused:
    case ErrorCode::kDeadlineExceeded:
    case ErrorCode::kMalformedFrame:
    case ErrorCode::kUnavailable:
    case ErrorCode::kUnreachable: return true;
    default: break;
  }
  const std::string_view state = sqlstate_of(error);
  for (const std::string_view prefix : {"08", "40", "53", "57", "58", "25006", "55006", "55P03"}) {
    if (state.starts_with(prefix)) return true;
  }
  return false;
}

std::unexpected<Error> protocol_violation() {
  return fail(ErrorCode::kMalformedFrame, "the server's response does not follow the PostgreSQL protocol");
}

}  // namespace weir::postgres
