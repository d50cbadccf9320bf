// On a fatal signal, writes the activity (base/activity.h) and the backtrace of the crashing thread to a pipe. The process then
// dies of that signal. For a signal from another process, such as the SIGABRT after a hang, every registered thread is reported.
//
// Format: lines, which crash_report.h parses.
// - `thread NAME` starts a thread's section.
// - `out-of-memory` reports a failed allocation.
// - `object HASH SIZE` or `statement HASH SIZE`, in hexadecimal, is followed by SIZE bytes of name and a newline.
// - `+OFFSET` is a frame in the program, as a hexadecimal address in its ELF file.
// - Any other line is a frame in a shared library.
#pragma once

#include "weir/base/activity.h"

namespace weir::runtime {

// Call once, on the main thread, which it also registers.
void install_crash_handler(int report_fd);

// Gives the calling thread a stack for the handler, so that a stack overflow is reported, and includes it in the report of a
// hang. The thread runs until the process exits.
void register_thread_for_crash_reports();

// Reports a failed allocation, attributed to `cause`, and aborts. Allocates nothing.
[[noreturn]] void abort_out_of_memory(Activity cause);

}  // namespace weir::runtime
