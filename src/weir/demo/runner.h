// How the demos run and speak.
#pragma once

#include <functional>
#include <string>

#include "weir/demo/demo_session.h"

namespace weir::demo {

// 1234567 -> "1,234,567".
std::string with_commas(uint64_t number);
// What was compared, and what differs.
void print_verification(const Verification& verification);

// Runs `act` with Ctrl-C watched, closes the play whatever happened, and returns the exit code: 0 when `act` said true.
using DemoAction = std::function<Task<Result<bool>>(runtime::Environment&, DemoSession&, runtime::StopToken)>;
int run_in_session(DemoOptions options, const DemoAction& action);

}  // namespace weir::demo
