// What every command needs to declare its options and to print, under the names that the commands use.
#pragma once

#include "weir/codec/json.h"
#include "weir/command/command.h"
#include "weir/command/output.h"
#include "weir/command/report.h"
#include "weir/command/table.h"
#include "weir/command/text_width.h"
#include "weir/command/when.h"
#include "weir/runtime/task.h"

namespace weir::cli {

using codec::json_string;
using command::Command;
using command::iso_text;
using command::kDone;
using command::kFailed;
using command::kUsage;
using command::Option;
using command::OptionList;
using command::printable;
using command::report;
using command::report_warning;
using command::Table;
using command::When;

}  // namespace weir::cli
