// Standard output of the commands. What cannot be written to it is noticed, whichever way it is printed: std::printf and
// fmt::print say nothing about what is still in a buffer, and fmt::print throws, which ends a coroutine and the program.
//
// Owner    run_command_line. A command that prints for long, or that must know, asks flush_output().
// Shard    one prints at a time.
#pragma once

#include <string_view>

namespace weir::codec {
class JsonWriter;
}

namespace weir::command {

// From now on. Once, before anything is printed.
void watch_output();
// Whether all that was printed is written.
bool flush_output();
// Prints `text`, and writes it out.
bool write_output(std::string_view text);
// Prints the finished value in `json` as one line, and resets the writer.
void print_json_line(codec::JsonWriter& json);
// The exit code of a command that would end with `code`: when its output is lost it has failed, and that is said. A reader that
// went away has seen enough: that is no failure.
int checked_exit_code(int code);

}  // namespace weir::command
