// The shell's view of query results: the kind of a column, and the display of server messages.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "weir/postgres/result_handler.h"

namespace weir::shell {

using postgres::Cell;
using postgres::Column;
using postgres::ResultHandler;
using postgres::ServerMessage;

// Determines how a column is displayed.
enum class ColumnKind : uint8_t { kText, kNumber, kBoolean, kJson };
ColumnKind kind_of(const Column& column);

// Formats `message` for display, with the error's position in `sql`.
std::string format_message(const ServerMessage& message, std::string_view sql);

}  // namespace weir::shell
