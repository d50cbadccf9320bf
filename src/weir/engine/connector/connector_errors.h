// Positions the errors of a connector's options in the statement. Performs no I/O.
#pragma once

#include <string_view>

#include "weir/base/error.h"

namespace weir::engine {

// Adds the line of `sql` and a caret to an error of connect::Options. Other errors are returned unchanged.
Error positioned_option_error(const Error& error, std::string_view sql);

}  // namespace weir::engine
