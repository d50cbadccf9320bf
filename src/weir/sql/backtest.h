// A bound BACKTEST ALERT statement. It is prepared as a query whose only input is the report that the engine computes.
#pragma once

#include <optional>
#include <string>

#include "weir/sql/prepare.h"

namespace weir::sql {

inline constexpr uint64_t kBacktestRowsDefault = 1000;
inline constexpr uint64_t kBacktestRowsMax = 1'000'000;

struct Backtest {
  std::string name;                    // empty if an unsaved alert has none
  std::optional<CreateAlert> unsaved;  // nullopt for a stored alert
  std::optional<columnar::TimestampUs> since;
  std::optional<columnar::TimestampUs> until;
  std::string order_by;  // a column of the sources; empty if omitted
  uint64_t rows_max = kBacktestRowsDefault;
  columnar::TimestampUs now = 0;  // the time of the request
  columnar::SchemaPtr columns;    // of the report: time, kind, state, key, row, recipient, subject, body
};

}  // namespace weir::sql
