#include "weir/console/history/history_file.h"

#include <algorithm>
#include <optional>

#include <fmt/core.h>

#include "weir/base/crc32c.h"
#include "weir/base/parse_prefix.h"
#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/console/history/history_values.h"

namespace weir::console {
namespace {

std::string history_line(const std::string& text) { return fmt::format("{},{}\n", crc32c(as_bytes(text)), text); }

int64_t take_history_number(std::string_view& line, int64_t otherwise) { return parse_prefix(take_part(line, ','), otherwise); }

// Returns the fields of the next line of this type.
std::optional<std::string_view> take_history_line(std::string_view& file, std::string_view type) {
  while (!file.empty()) {
    std::string_view line = take_part(file, '\n');
    const int64_t checksum = take_history_number(line, -1);
    if (checksum != crc32c(as_bytes(line))) break;
    if (take_part(line, ',') == type) return line;
  }
  return std::nullopt;
}

}  // namespace

std::string HistoryEncoder::encode(TimestampMs time, int64_t span_ms, const HistoryValues& values) {
  std::string lines;
  std::vector<int64_t> current(columns_.size(), HistorySeries::kAbsent);
  for (const auto& [series, value] : values) {
    const auto [column, is_new] = columns_.try_emplace(series, columns_.size());
    current.resize(columns_.size());
    current[column->second] = value;
    if (!is_new) continue;
    const int measure = series.measure;
    lines += history_line(fmt::format("series,{},{},{}", measure, series.topic, base64_encode(as_bytes(series.group))));
  }
  previous_.resize(current.size(), HistorySeries::kAbsent);
  std::string sample = fmt::format("sample,{},{}", time, span_ms);
  for (size_t i = 0; i < current.size(); ++i) {
    sample += ',';
    if (current[i] != previous_[i]) sample += std::to_string(current[i]);
  }
  sample.erase(sample.find_last_not_of(',') + 1);
  previous_ = std::move(current);
  return lines + history_line(sample);
}

std::vector<HistorySeries> history_series(std::string_view file) {
  std::vector<HistorySeries> found;
  while (std::optional<std::string_view> line = take_history_line(file, "series")) {
    const int64_t measure = take_history_number(*line, -1);
    const std::string_view topic = take_part(*line, ',');
    const std::optional<Bytes> group = base64_decode(take_part(*line, ','));
    if (measure < 0 || measure >= HistorySeries::kMeasures || !group) break;
    found.push_back({static_cast<HistorySeries::Measure>(measure), std::string(topic), std::string(as_text(*group))});
  }
  return found;
}

std::vector<HistoryPoint> history_points(std::string_view file, const std::vector<HistoryColumn>& columns) {
  std::vector<HistoryPoint> points;
  std::vector<int64_t> values;
  for (const HistoryColumn& column : columns) values.resize(std::max(values.size(), column.index + 1), HistorySeries::kAbsent);
  while (std::optional<std::string_view> line = take_history_line(file, "sample")) {
    HistoryPoint& point = points.emplace_back();
    point.time = take_history_number(*line, 0);
    point.span_ms = take_history_number(*line, 0);
    for (size_t i = 0; i < values.size() && !line->empty(); ++i) values[i] = take_history_number(*line, values[i]);
    point.values.fill(HistorySeries::kAbsent);
    for (const HistoryColumn& column : columns) {
      const int64_t value = values[column.index];
      if (value == HistorySeries::kAbsent) continue;
      add_history_value(column.measure, point.values[column.measure], column.is_hidden ? HistorySeries::kUnknown : value);
    }
  }
  return points;
}

}  // namespace weir::console
