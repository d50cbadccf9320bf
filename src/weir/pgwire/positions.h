// The position of an error must point into the text that the client sent, while the engine sees a part of that text, with
// literals in the place of parameters. Each step that derives a text maps errors back. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/base/sql_state.h"

namespace weir::pgwire {

// An error whose hint clients display separately.
[[nodiscard]] std::unexpected<Error> fail_with_hint(SqlState state, std::string summary, std::string hint);

// The byte of `text` that the error's position names. Nothing: it has no position.
std::optional<size_t> error_offset(const Error& error, std::string_view text);
// The same error at byte `offset` of `text`.
Error positioned(const Error& error, std::string_view text, size_t offset);
// An error in `part`, which is a substring of `whole`, as an error in `whole`.
Error positioned_in(const Error& error, std::string_view part, std::string_view whole);
// For an error in a text that the client has not just sent.
Error unpositioned(const Error& error);

}  // namespace weir::pgwire
