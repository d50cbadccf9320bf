// Lets COPY FROM read CSV as spreadsheets save it (docs/postgres-tools.md): it detects the delimiter and the decimal mark, and
// skips titles and empty rows. An option of the statement always takes precedence. No I/O.
//
// Owner: CopyReader.
//
// Invariants: notes() mentions each kind of non-blank line that was skipped.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/pgwire/copy/copy_splitter.h"

namespace weir::pgwire {

class SpreadsheetCsv {
 public:
  // Examines the start of the input, and sets the delimiter of `options`. `options` and `columns` outlive this object.
  SpreadsheetCsv(std::string_view head, bool is_whole, CopyOptions& options, const columnar::Schema& columns);

  // Returns false for a line that precedes the header, or is not a row. Removes empty fields after the last column.
  bool accept(CopyRow& row);
  // Rewrites a number, or a word for a missing value, as PostgreSQL spells it. Errors: 22P02 if the decimal mark is ambiguous.
  Result<void> normalize(size_t column, CopyField& field);
  uint64_t header_line() const { return header_.line; }
  // What the user should know about the rows so far.
  std::vector<std::string> notes() const;

 private:
  struct Lines {
    uint64_t first = 0;
    uint64_t count = 0;
  };

  void choose_delimiter(std::string_view head, bool is_whole, CopyOptions& options);
  bool names_columns(const CopyRow& row) const;
  size_t find_header(const std::vector<CopyRow>& rows) const;
  // Returns false.
  bool note(const CopyRow& row, std::string_view remark);
  Result<void> normalize_number(CopyField& field);

  const CopyOptions& options_;
  const columnar::Schema& columns_;
  bool has_typed_column_ = false;  // one that is not text, so that PostgreSQL would reject a header as a row
  bool names_delimiter_ = false;   // the first line is "sep=;"
  CopyRow header_;                 // its line is 0 if there is none
  std::optional<char> decimal_mark_;
  std::map<std::string_view, Lines> notes_;
};

}  // namespace weir::pgwire
