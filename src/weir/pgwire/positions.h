// Maps error positions back to the text that the client sent. The engine sees only a part of that text, with literals substituted
// for parameters, so each step that derives a text must map its errors back. No I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/base/sql_state.h"

namespace weir::pgwire {

// Builds an error with a hint that clients display separately from the message.
[[nodiscard]] std::unexpected<Error> fail_with_hint(SqlState state, std::string summary, std::string hint);

// The byte offset in `text` of the error's position, or nullopt if it has none.
std::optional<size_t> error_offset(const Error& error, std::string_view text);
// Returns a copy of `error` whose position is byte `offset` of `text`.
Error with_position(const Error& error, std::string_view text, size_t offset);
// Maps the position of an error in `part`, a substring of `whole`, to `whole`.
Error map_position_to_whole(const Error& error, std::string_view part, std::string_view whole);
// Removes the position. Used when the error refers to a text other than the one that the client just sent.
Error clear_position(const Error& error);

}  // namespace weir::pgwire
