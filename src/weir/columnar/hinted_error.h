// Builds errors that have a hint. The message is "summary; hint", and SqlDetail holds the two parts separately.
#pragma once

#include <string>

#include "weir/base/sql_state.h"

namespace weir::columnar {

// `hint` may be empty.
[[nodiscard]] inline std::unexpected<Error> fail_with_hint(SqlState state, std::string summary, std::string hint) {
  const Error error(state, hint.empty() ? summary : summary + "; " + hint);
  return fail(error.with(SqlDetail{.summary = std::move(summary), .hint = std::move(hint)}));
}

// Attributes `error` to the string literal whose value is `literal`.
[[nodiscard]] inline std::unexpected<Error> fail_in_literal(const Error& error, std::string literal) {
  SqlDetail detail = error.sql_detail() != nullptr ? *error.sql_detail() : SqlDetail{.summary = error.message()};
  detail.literal = std::move(literal);
  return fail(error.with(std::move(detail)));
}

}  // namespace weir::columnar
