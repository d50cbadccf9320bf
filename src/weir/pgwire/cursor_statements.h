// Statements that put a query into something else: DECLARE, FETCH, MOVE, CLOSE, COPY ... TO STDOUT. Pure.
//
// Errors   42601 with what was expected; 0A000
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/base/error.h"

namespace weir::pgwire {

// DECLARE name [NO SCROLL] CURSOR [WITH HOLD] FOR query
struct DeclareStatement {
  std::string name;
  bool is_held = false;    // beyond the transaction
  std::string_view query;  // a part of the text
};
Result<DeclareStatement> parse_declare(std::string_view text);

// FETCH [FORWARD] [count | ALL] [FROM | IN] name
struct FetchStatement {
  std::string name;
  std::optional<uint64_t> count = 1;  // none: all
  bool is_move = false;
};
Result<FetchStatement> parse_fetch(std::string_view text);

// COPY (query) TO STDOUT [WITH (FORMAT csv, ...)]
struct CopyStatement {
  std::string query;
  size_t added_bytes = 0;    // at the beginning of `query`, when the statement names a relation
  size_t source_offset = 0;  // of the rest of `query`, in the statement
  bool is_csv = false;
  bool has_header = false;
  char delimiter = '\t';
  std::string null = "\\N";
};
Result<CopyStatement> parse_copy(std::string_view text);
// An error in `copy.query` as an error in the statement `text`.
Error in_copy_statement(const Error& error, const CopyStatement& copy, std::string_view text);
// One row's cells as a line; nothing: NULL.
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
