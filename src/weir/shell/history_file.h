// The persistent statement history: one statement per line, with line feeds and backslashes escaped. Several shells can share the
// file, because each appends whole lines.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace weir::shell {

// Returns $XDG_STATE_HOME/weir/sql_history, by default under ~/.local/state, or "" without a home directory.
std::string default_history_file();

// Returns the last `count_max` statements, oldest first. A file with more than twice that many is truncated to the returned
// statements.
std::vector<std::string> read_history(const std::string& path, size_t count_max);
// Creates the file and its directory if necessary, accessible only to this user. Write errors are ignored.
void append_history(const std::string& path, std::string_view statement);

}  // namespace weir::shell
