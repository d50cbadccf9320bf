// The rows of a system view as they were read at one time, with the parts that could not be read.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/value.h"

namespace weir::engine {

struct ViewRows;  // statement_result.h

// Holds one cell for each column except is_stale.
struct SampledRow {
  using Cell = decltype(columnar::Value::datum);

  // Each of these appends a cell. An empty text and a negative number are NULL.
  SampledRow& text(std::string_view value);
  SampledRow& integer(int64_t value);
  SampledRow& boolean(bool value);
  SampledRow& interval_ms(int64_t value);
  SampledRow& time(int64_t value_us);  // only streams::kNoTime is NULL
  // Marks the last cell as unread, unless `condition` holds.
  SampledRow& read_if(bool condition);
  // Appends a cell that is unread if `value` is nullopt.
  SampledRow& measured(std::optional<int64_t> value) { return integer(value.value_or(-1)).read_if(value.has_value()); }
  SampledRow& measured_ms(std::optional<int64_t> value) { return interval_ms(value.value_or(-1)).read_if(value.has_value()); }

  std::vector<Cell> cells;
  uint32_t unread = 0;          // a bit for each cell that keeps its previous value, or is NULL if there is none
  bool is_stale = false;        // the values are outdated although they were read
  bool is_provisional = false;  // does not replace a stale row
};

struct Sample {
  SampledRow& add() { return rows.emplace_back(); }

  std::vector<SampledRow> rows = {};
  // If this is false, the previous rows that the sample lacks may still exist, and are kept.
  bool has_all_rows = true;
  // Overrides `has_all_rows` for the rows whose first column has this text.
  std::map<std::string, bool> has_all_rows_of = {};
  std::string problem = {};  // why rows are missing or stale
};

// For the results of SHOW: appends `row`, with the types of `rows.schema`.
void add_listed_row(SampledRow row, ViewRows& rows);

}  // namespace weir::engine
