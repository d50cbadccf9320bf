// Splits streamed CSV into rows of UTF-8 fields. It detects the delimiter unless that is given. No I/O.
//
// Owner: the reader of one input.
//
// Input: RFC 4180, and these deviations from it:
// - Lines end in LF, CR LF or CR. A first line such as "sep=;" names the delimiter.
// - A quote that does not start a field is an ordinary character. Spaces around a quoted field are ignored.
//
// Invariants: the rows do not depend on how the input is divided into pieces.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/text_decoder.h"
#include "weir/codec/csv_options.h"

namespace weir::codec {

struct CsvField {
  std::string text;
  bool is_quoted = false;
};

struct CsvRow {
  std::vector<CsvField> fields;  // an empty line has one
  uint64_t line = 0;             // where the row starts, counted from 1
};

class CsvReader {
 public:
  static constexpr size_t kRowBytesMax = 16 << 20;
  static constexpr size_t kFieldsMax = 16'384;

  explicit CsvReader(CsvOptions options);

  // An empty piece ends the input.
  void add(std::string_view piece);
  // Returns false if no complete row is buffered. Errors: kInvalidArgument, for the row at line().
  Result<bool> next(CsvRow& row);

  uint64_t line() const { return line_; }
  bool is_ended() const { return is_ended_; }
  // Includes the delimiter, once it is detected.
  const CsvOptions& options() const { return options_; }

 private:
  std::string_view unread() const { return std::string_view(buffer_).substr(position_); }
  Result<bool> read_start();
  Result<bool> read_row(CsvRow& row);
  Result<void> check_text(std::string_view text) const;

  CsvOptions options_;
  TextDecoder decoder_{options_.encoding};
  std::optional<Error> decoder_error_;
  std::string buffer_;
  size_t position_ = 0;
  size_t wanted_bytes_ = 0;  // an incomplete long row is scanned again when this many bytes are unread
  uint64_t line_ = 1;
  bool has_begun_ = false;
  bool is_ended_ = false;
};

// Splits the first row of `text`. Returns its size including the line end, or 0 if it is incomplete. `is_ended`: no input
// follows. Errors: kInvalidArgument.
Result<size_t> split_csv_row(std::string_view text, char delimiter, bool is_ended, std::vector<CsvField>& fields);

// A value for a message: in quotes, and truncated if it is long.
std::string csv_excerpt(std::string_view text);

}  // namespace weir::codec
