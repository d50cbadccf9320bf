// The main loop and output shared by the demos.
#pragma once

#include <functional>
#include <string>

#include "weir/demo/demo_session.h"

namespace weir::demo {

// Formats a number with thousands separators, such as "1,234,567".
std::string with_commas(uint64_t number);
// Prints what was compared, and any differences.
void print_verification(const Verification& verification);

// run_in_session runs `action` with Ctrl-C handling, always closes the session, and returns the exit code: 0 if `action` returned
// true.
using DemoAction = std::function<Task<Result<bool>>(runtime::Environment&, DemoSession&, runtime::StopToken)>;
int run_in_session(DemoOptions options, const DemoAction& action);

}  // namespace weir::demo
