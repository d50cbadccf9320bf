// The grammar that materialized views, sinks and alerts share. See grammar.h.
#pragma once

#include <optional>

#include "weir/sql/parser/token_stream.h"

namespace weir::sql {

// Consumes EMIT ON WINDOW CLOSE if it comes next, and returns its position.
Result<std::optional<Span>> parse_emit_on_window_close(TokenStream& in);

}  // namespace weir::sql
