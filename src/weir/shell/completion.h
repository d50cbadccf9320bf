// Computes completions for the word at the cursor: relation and column names, functions and keywords. Performs no I/O.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "weir/shell/line_editor.h"
#include "weir/shell/relations.h"

namespace weir::shell {

// `before` is the statement up to the cursor, including earlier lines. `after` is the rest of the line.
Completions completions_at(std::string_view before, std::string_view after, std::span<const Relation> relations,
                           std::span<const std::string> functions);

}  // namespace weir::shell
