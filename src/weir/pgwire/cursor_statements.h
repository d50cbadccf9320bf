// Parses DECLARE, FETCH, MOVE and COPY ... TO STDOUT, and formats the output of COPY. No I/O.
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

// COPY (query) TO STDOUT [WITH (FORMAT csv, ...)]
struct CopyStatement {
  std::string query;
  size_t added_bytes = 0;    // length of the prefix added to `query` when the statement names a relation
  size_t source_offset = 0;  // where the rest of `query` starts in the statement
  bool is_csv = false;
  bool has_header = false;
  char delimiter = '\t';
  std::string null = "\\N";
};
Result<CopyStatement> parse_copy(std::string_view text);
// Maps the position of an error in `copy.query` to the statement `text`.
Error map_copy_error_position(const Error& error, const CopyStatement& copy, std::string_view text);
// Builds one line of COPY output. A cell of nullopt is NULL.
class CopyLine {
 public:
  explicit CopyLine(const CopyStatement& options) : options_(options) {}
  void add(std::optional<std::string_view> cell);
  std::string take();

 private:
  const CopyStatement& options_;
  std::string line_;
  bool is_first_ = true;
};

}  // namespace weir::pgwire
