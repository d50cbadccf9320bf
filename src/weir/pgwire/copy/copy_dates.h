// Decides the order of day and month for each date or timestamp column of COPY FROM (docs/postgres-tools.md). No I/O.
//
// Owner: CopyReader.
//
// Invariants: all dates of a column are read in one order. Unless that is specified or shown, notes() reports an ambiguous one.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/codec/csv_date.h"
#include "weir/pgwire/copy/copy_splitter.h"

namespace weir::pgwire {

class CopyDates {
 public:
  static constexpr size_t kInspectedBytes = 8 << 20;

  // `options` and `columns` outlive this object.
  CopyDates(const CopyOptions& options, const columnar::Schema& columns);

  // Examines CSV from its start: the first `head_bytes`, and more while a column has only ambiguous dates. Returns false if it
  // must be called again with a longer input.
  bool inspect(std::string_view input, bool is_whole, size_t head_bytes, uint64_t header_line);
  // Rewrites a date in ISO format. Errors: 22008 if it has the other order.
  Result<void> normalize(size_t column, std::string& text, uint64_t line);
  std::vector<std::string> notes() const;

 private:
  struct Column {
    bool has_dates = false;
    codec::DateOrder order = codec::DateOrder::kMonthFirst;
    codec::DateOrderEvidence evidence = {};

    bool is_undecided() const { return evidence.dates > 0 && evidence.day_first.line == 0 && evidence.month_first.line == 0; }
  };

  static Result<void> normalize_date(Column& dates, std::string& text, uint64_t line);

  const CopyOptions& options_;
  const columnar::Schema& schema_;
  std::vector<Column> columns_;
  CopySplitter splitter_;
  size_t inspected_bytes_ = 0;
  bool is_inspected_ = true;
};

}  // namespace weir::pgwire
