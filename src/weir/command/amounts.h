// The formatting functions of base/amounts.h, under the names that the commands use.
#pragma once

#include "weir/base/amounts.h"

namespace weir::command {

using weir::bytes_text;
using weir::count_text;
using weir::counted;
using weir::duration_text;

}  // namespace weir::command
