// Detects write errors on standard output, regardless of which function printed the text. std::printf and fmt::print do not
// report errors for buffered data, and an exception from fmt::print would terminate a coroutine and the program.
//
// Owner: run_command_line. A long-running command, or one that must detect a write error early, calls flush_output().
//
// Shard: only one thread may print at a time.
#pragma once

#include <string_view>

namespace weir::codec {
class JsonWriter;
}

namespace weir::command {

// Starts tracking write errors. Call once, before anything is printed.
void watch_output();
// Returns whether all output so far was written.
bool flush_output();
// Prints `text` and flushes.
bool write_output(std::string_view text);
// Prints the finished value in `json` as one line, and resets the writer.
void print_json_line(codec::JsonWriter& json);
// Returns the final exit code for a command that returned `code`. Lost output is reported and turns success into failure. A
// closed pipe (EPIPE) is not a failure.
int checked_exit_code(int code);

}  // namespace weir::command
