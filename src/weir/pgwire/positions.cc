#include "weir/pgwire/positions.h"

#include <algorithm>
#include <functional>

#include <fmt/format.h>

#include "weir/base/utf8.h"

namespace weir::pgwire {

std::unexpected<Error> fail_with_hint(SqlState state, std::string summary, std::string hint) {
  const Error error(state, fmt::format("{}\n{}", summary, hint));
  return fail(error.with(SqlDetail{.summary = std::move(summary), .hint = std::move(hint)}));
}

std::optional<size_t> error_offset(const Error& error, std::string_view text) {
  if (error.sql_detail() == nullptr || error.sql_detail()->position == 0) return std::nullopt;
  uint32_t left = error.sql_detail()->position;
  for (size_t offset = 0; offset < text.size(); ++offset) {
    if (!is_utf8_continuation(text[offset]) && --left == 0) return offset;
  }
  return text.size();
}

Error with_position(const Error& error, std::string_view text, size_t offset) {
  SqlDetail detail = error.sql_detail() != nullptr ? *error.sql_detail() : SqlDetail{.summary = error.message()};
  detail.position = static_cast<uint32_t>(std::ranges::count_if(text.substr(0, offset), std::not_fn(is_utf8_continuation))) + 1;
  return error.with(std::move(detail));
}

Error map_position_to_whole(const Error& error, std::string_view part, std::string_view whole) {
  const std::optional<size_t> offset = error_offset(error, part);
  return offset ? with_position(error, whole, static_cast<size_t>(part.data() - whole.data()) + *offset) : error;
}

Error clear_position(const Error& error) {
  if (error.sql_detail() == nullptr || error.sql_detail()->position == 0) return error;
  SqlDetail detail = *error.sql_detail();
  detail.position = 0;
  const Error without_line = Error(error.code(), detail.summary).with(error.sql_state());
  return without_line.with(std::move(detail));
}

}  // namespace weir::pgwire
