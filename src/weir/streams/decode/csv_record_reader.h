// Reads records that are one row of CSV into the columns of a source (docs/data-formats.md, "CSV").
//
// Owner: a FormatDecoder. The dialect and the RowWriter outlive it. Performs no I/O.
//
// Invariants: a row depends only on its own record, because readers start at any offset. Only the wording of an error can depend
// on an earlier header.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/codec/csv_reader.h"
#include "weir/streams/decode/row_writer.h"
#include "weir/streams/record_format.h"

namespace weir::streams {

// Whether at least half of `fields` name one of `columns`. With the option `header`, such a record is never a row.
bool resembles_csv_header(std::span<const codec::CsvField> fields, std::span<const std::string> columns);

class CsvRecordReader {
 public:
  CsvRecordReader(const CsvDialect& dialect, RowWriter& row, std::vector<size_t> columns, bool is_key);

  // Returns false if the record is a header or an empty row. Errors: kInvalidArgument, with the option to set if there is one.
  Result<bool> read(std::string_view text);

 private:
  Result<bool> is_header();
  std::unexpected<Error> malformed(std::string_view text, std::string problem) const;
  void read_field(size_t column, const std::string& text);

  const CsvDialect& dialect_;
  RowWriter& row_;
  std::vector<size_t> columns_;
  std::vector<std::string> names_;
  bool is_key_;
  std::vector<codec::CsvField> fields_;
  std::string header_hint_;  // for errors, if the last header did not match the columns
};

}  // namespace weir::streams
