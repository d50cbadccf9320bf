// Finds the table in a CSV file: it names the columns, and skips titles, comments, empty rows and repeated headers. No I/O.
//
// Owner: the reader of one input.
//
// Invariants: every row has one field for each column, and notes() mentions each kind of non-empty line that was skipped.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/base/error.h"
#include "weir/codec/csv_reader.h"

namespace weir::codec {

class CsvTable {
 public:
  struct Column {
    std::string name;  // unique
    bool has_heading = true;
  };

  explicit CsvTable(CsvOptions options) : reader_(std::move(options)) {}

  // An empty piece ends the input.
  void add(std::string_view piece) { reader_.add(piece); }
  // Returns false if no complete row is buffered. Errors: kInvalidArgument, for the row at line().
  Result<bool> next(CsvRow& row);

  // Empty until the header is found.
  const std::vector<Column>& columns() const { return columns_; }
  uint64_t line() const { return line_; }
  const CsvOptions& options() const { return reader_.options(); }
  // What the user should know about the rows so far.
  std::vector<std::string> notes() const;

 private:
  struct Lines {
    uint64_t count = 0;
    uint64_t first = 0;
    void add(uint64_t line) { first = count++ == 0 ? line : first; }
  };
  Result<bool> read_filled_row(CsvRow& row);
  Result<bool> read_header();
  void name_columns();

  CsvReader reader_;
  std::vector<CsvRow> head_;  // the rows that were read to find the header
  size_t head_bytes_ = 0;
  size_t next_in_head_ = 0;
  std::vector<uint64_t> lines_after_gap_;  // the rows of head_ that follow an empty row
  CsvRow header_;
  std::vector<Column> columns_;
  bool is_padded_ = false;  // the header has spaces around its fields, so those around values are not data
  uint64_t line_ = 1;
  uint64_t present_fields_ = 0;  // of all rows so far
  uint64_t missing_fields_ = 0;
  uint64_t name_bytes_ = 0;           // of all columns
  uint64_t repeated_name_bytes_ = 0;  // for all rows so far
  uint64_t row_bytes_ = 0;
  Lines titles_;
  Lines comments_;
  Lines repeated_headers_;
  Lines short_rows_;
  Lines totals_;
};

}  // namespace weir::codec
