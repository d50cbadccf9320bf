// What may stand in the place of the word that is being typed: names where the statement wants one, keywords elsewhere. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "weir/shell/line_editor.h"
#include "weir/shell/relations.h"

namespace weir::shell {

// `before` is the statement up to the cursor, with its earlier lines; `behind` what stands behind it.
Completions completions_at(std::string_view before, std::string_view after, std::span<const Relation> relations);

}  // namespace weir::shell
