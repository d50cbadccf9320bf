// The main loop and output shared by the demos.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "weir/demo/demo_session.h"

namespace weir::demo {

// Prints what was compared, and any differences.
void print_verification(const Verification& verification);
// Prints a line with the time since the start, and flushes the output.
void print_status(Duration elapsed, std::string_view message);
// Returns the recipient and subject of the latest email, if it is new.
Task<std::optional<std::string>> newest_mail(runtime::Environment& env, const DemoNode& node, std::string& last_id);

// run_in_session runs `action` with Ctrl-C handling, always closes the session, and returns the exit code: 0 if `action` returned
// true.
using DemoAction = std::function<Task<Result<bool>>(runtime::Environment&, DemoSession&, runtime::StopToken)>;
int run_in_session(DemoOptions options, const DemoAction& action);

}  // namespace weir::demo
