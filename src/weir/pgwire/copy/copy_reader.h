// Converts the input of COPY FROM, in any format, to batches of text values, which the engine casts to the columns' types. No
// I/O.
//
// Owner: the session, for one statement.
//
// Invariants: the rows do not depend on how the input is divided into pieces.
//
// Errors: their message begins with the table, the line and, where it applies, the column. In the binary format a line is a row.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/text_decoder.h"
#include "weir/engine/copy_input.h"
#include "weir/pgwire/copy/copy_csv.h"
#include "weir/pgwire/copy/copy_dates.h"

namespace weir::pgwire {

class CopyReader {
 public:
  static constexpr size_t kRowBytesMax = 16 << 20;
  static constexpr size_t kHeadBytes = 256 << 10;  // of CSV, examined before the first row is returned

  CopyReader(CopyOptions options, std::string table, columnar::Schema columns);
  CopyReader(const CopyReader&) = delete;  // csv_ refers to its members

  // Checks the options against the columns. Call it before add().
  Result<void> start();
  // Returns the rows that `piece` completes.
  Result<std::vector<engine::CopyBatch>> add(std::string_view piece, bool is_last);
  // What the user should know about how the input was read.
  std::vector<std::string> notes() const;

 private:
  // Each removes the rows that it reads from `input`.
  Result<void> read_lines(std::string_view& input, bool is_last);
  Result<void> read_binary(std::string_view& input, bool is_last);
  Result<bool> read_binary_row(std::string_view& input);
  Result<void> check_header();
  Result<void> add_row();
  Result<void> add_field(size_t column);
  void end_batch();

  CopyOptions options_;
  std::string table_;
  columnar::Schema columns_;
  CopyDates dates_{options_, columns_};
  std::vector<bool> force_not_null_;
  std::vector<bool> force_null_;
  TextDecoder decoder_{options_.encoding};
  CopySplitter splitter_;
  std::optional<SpreadsheetCsv> csv_;
  std::string buffer_;  // the input that is not yet read
  bool has_read_header_ = false;
  bool has_ended_ = false;  // the end marker was read
  CopyRow row_;
  std::optional<size_t> failed_column_;
  std::vector<std::string> notes_;
  columnar::BatchBuilder rows_;
  std::vector<uint64_t> lines_;  // of rows_
  std::vector<engine::CopyBatch> batches_;
};

}  // namespace weir::pgwire
