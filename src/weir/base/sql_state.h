// SQLSTATE codes: the kind of a SQL error. Programs branch on the code, never on the message.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "weir/base/error.h"

namespace weir {

enum class SqlState : uint16_t {
  kNone = 0,
#define WEIR_SQL_STATE(name, code) name,
#include "weir/base/sql_states.def"
#undef WEIR_SQL_STATE
};

// The fields of an error message, as the PostgreSQL protocol sends them.
struct SqlDetail {
  std::string summary;      // the message without the quoted line and the hint
  std::string hint = {};    // how to fix it
  uint32_t position = 0;    // in the statement text, in characters, from 1; 0: none
  std::string object = {};  // the relation that is missing or already exists
  // The value of the string literal that is invalid. The binder uses it to choose the position; it is not sent to clients.
  std::optional<std::string> literal = {};
};

// The five-character code, such as "42P01". kNone is "XX000".
std::string_view code_of(SqlState state);

// The error's SQLSTATE. For an error without one, such as a broker error, the closest match to its ErrorCode.
SqlState sql_state_of(const Error& error);

}  // namespace weir
