// Parses PREPARE and EXECUTE. The string views point into the statement text. No I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"

namespace weir::pgwire {

// PREPARE name [(type, ...)] AS statement
struct PrepareCommand {
  std::string name;
  std::vector<std::string_view> types;
  std::string_view statement;
};
Result<PrepareCommand> parse_prepare(std::string_view text);

// [EXPLAIN ...] EXECUTE name [(argument, ...)]
struct ExecuteCommand {
  std::string_view explain;  // the text before EXECUTE
  std::string name;
  std::vector<std::string_view> arguments;
};
Result<ExecuteCommand> parse_execute(std::string_view text);

}  // namespace weir::pgwire
