// Parses DECLARE, FETCH and MOVE. No I/O.
//
// Errors: 42601 (syntax error), with the expected token as the hint; 0A000 (unsupported feature).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/base/error.h"

namespace weir::pgwire {

// DECLARE name [NO SCROLL] CURSOR [WITH HOLD] FOR query
struct DeclareStatement {
  std::string name;
  bool is_holdable = false;  // WITH HOLD: the cursor outlives the transaction
  std::string_view query;    // points into the statement text
};
Result<DeclareStatement> parse_declare(std::string_view text);

// FETCH [FORWARD] [count | ALL] [FROM | IN] name
struct FetchStatement {
  std::string name;
  std::optional<uint64_t> count = 1;  // nullopt means ALL
  bool is_move = false;
};
Result<FetchStatement> parse_fetch(std::string_view text);

}  // namespace weir::pgwire
