#include "weir/engine/system/sample.h"
#include "weir/engine/statement_result.h"
#include "weir/streams/watermark.h"

namespace weir::engine {

SampledRow& SampledRow::text(std::string_view value) {
  cells.push_back(value.empty() ? Cell() : Cell(std::string(value)));
  return *this;
}

SampledRow& SampledRow::integer(int64_t value) {
  cells.push_back(value < 0 ? Cell() : Cell(value));
  return *this;
}

SampledRow& SampledRow::time(int64_t value_us) {
  cells.push_back(value_us == streams::kNoTime ? Cell() : Cell(value_us));
  return *this;
}

SampledRow& SampledRow::boolean(bool value) {
  cells.emplace_back(value);
  return *this;
}

SampledRow& SampledRow::interval_ms(int64_t value) {
  constexpr int64_t kMsPerDay = 86'400'000;
  const columnar::Interval interval{.days = static_cast<int32_t>(value / kMsPerDay), .microseconds = value % kMsPerDay * 1000};
  cells.push_back(value < 0 ? Cell() : Cell(interval));
  return *this;
}

SampledRow& SampledRow::read_if(bool condition) {
  if (condition) return *this;
  cells.back() = Cell();
  unread |= 1U << (cells.size() - 1);
  return *this;
}

void add_listed_row(SampledRow row, ViewRows& rows) {
  std::vector<columnar::Value>& values = rows.rows.emplace_back();
  for (SampledRow::Cell& cell : row.cells) values.push_back({rows.schema.fields[values.size()].type, std::move(cell)});
}

}  // namespace weir::engine
