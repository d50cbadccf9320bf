// Splits COPY's text and CSV formats into rows of fields, by PostgreSQL's rules. No I/O.
//
// Errors: 22P04.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/pgwire/copy/copy_statement.h"

namespace weir::pgwire {

struct CopyField {
  std::string text;  // not validated as UTF-8
  bool is_quoted = false;
  bool is_null = false;
};

struct CopyRow {
  std::vector<CopyField> fields;  // an empty line has one
  uint64_t line = 0;              // where it starts, from 1
  bool is_end_marker = false;     // the line \.
};

class CopySplitter {
 public:
  // Removes the first row from `input`. Returns false, and removes nothing, if there is no complete row. `is_last` means that
  // nothing follows `input`.
  Result<bool> next(std::string_view& input, bool is_last, const CopyOptions& options, CopyRow& row);

 private:
  uint64_t line_ = 1;
  bool has_line_feeds_ = false;  // a carriage return alone then does not end a line
};

}  // namespace weir::pgwire
