// Parses COPY, in both of PostgreSQL's syntaxes, and formats the lines of its text and CSV output. No I/O.
//
// Errors: 42601 (syntax error), with the expected token as the hint; 0A000 (unsupported feature); 22023 (invalid option value).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/text_decoder.h"
#include "weir/codec/csv_date.h"
#include "weir/columnar/batch.h"

namespace weir::pgwire {

inline constexpr std::string_view kCopySignature{"PGCOPY\n\377\r\n\0", 11};  // begins the binary format

struct CopyOptions {
  enum class Format : uint8_t { kText, kCsv, kBinary };
  enum class Header : uint8_t { kNone, kPresent, kMatch };

  Format format = Format::kText;
  Header header = Header::kNone;
  Encoding encoding = Encoding::kUtf8;
  char delimiter = '\t';
  char quote = '"';
  char escape = '"';
  std::string null = "\\N";
  bool has_delimiter = false;  // the statement specifies it
  bool has_null = false;
  std::optional<char> decimal_mark;            // DECIMAL, which PostgreSQL lacks
  std::optional<codec::DateOrder> date_order;  // DATE_ORDER, which it lacks too, or else a DateStyle with DMY
  // Names of columns. An empty name stands for all.
  std::vector<std::string> force_quote;
  std::vector<std::string> force_not_null;
  std::vector<std::string> force_null;

  bool is_csv() const { return format == Format::kCsv; }
};

// COPY {relation [(column, ...)] | (query)} TO STDOUT, or COPY table [(column, ...)] FROM STDIN
struct CopyStatement {
  bool is_from = false;
  std::string query;         // empty for COPY FROM, whose whole text the engine binds
  size_t added_bytes = 0;    // length of the prefix added to `query` when the statement names a relation
  size_t source_offset = 0;  // where the rest of `query` starts in the statement
  CopyOptions options;
};
Result<CopyStatement> parse_copy(std::string_view text);
// Maps the position of an error in `copy.query` to the statement `text`.
Error map_copy_error_position(const Error& error, const CopyStatement& copy, std::string_view text);

// For each column, whether `names`, one of the force_ options, includes it. Errors: 42703 for a name that is not a column.
Result<std::vector<bool>> forced_columns(const std::vector<std::string>& names, const columnar::Schema& columns);

// Builds one line of output. A cell of nullopt is NULL.
class CopyLine {
 public:
  explicit CopyLine(const CopyOptions& options) : options_(options) {}
  void add(std::optional<std::string_view> cell, bool is_quote_forced = false);
  std::string take();

 private:
  const CopyOptions& options_;
  std::string line_;
  bool is_first_ = true;
};

}  // namespace weir::pgwire
