// Untrusted text in a form that a terminal displays instead of interpreting. Pure.
#pragma once

#include <string>
#include <string_view>

namespace weir {

// Control characters (C0, DEL, C1) and invalid UTF-8 become \xNN. Tabs and line ends (LF, CR LF) are kept.
std::string escape_controls(std::string_view text);

// The same for JSON text, which stays valid and keeps its meaning: control characters become \u00NN, invalid UTF-8 \ufffd.
std::string escape_controls_in_json(std::string_view json);

}  // namespace weir
