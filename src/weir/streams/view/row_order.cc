#include "weir/streams/view/row_order.h"

#include <algorithm>

#include "weir/columnar/row.h"

namespace weir::streams {

RowOrder::RowOrder(const ReadRequest& request) : order_(request.order) {
  for (const auto& [column, value] : request.equals) {
    std::string key;
    append_key(key, value);
    filter_.emplace_back(column, std::move(key));
  }
}

bool RowOrder::append(std::string& sort_key, const Batch& batch, uint32_t row) const {
  const size_t begin = sort_key.size();
  for (const auto& [column, key] : filter_) {
    append_key(sort_key, *batch.columns[column], row);
    const bool is_wanted = std::string_view(sort_key).substr(begin) == key;
    sort_key.resize(begin);
    if (!is_wanted) return false;
  }
  for (const ReadRequest::Order& by : order_) {
    append_ordered_key(sort_key, *batch.columns[by.column], row,
                       {.is_descending = by.descending, .has_nulls_first = by.descending});
  }
  return true;
}

std::optional<std::string> RowOrder::full_key(std::span<const size_t> columns) const {
  std::string key;
  for (const size_t column : columns) {
    const auto value = std::ranges::find(filter_, column, &std::pair<size_t, std::string>::first);
    if (value == filter_.end()) return std::nullopt;
    key += value->second;
  }
  return key;
}

std::vector<size_t> RowOrder::fixed_columns() const {
  std::vector<size_t> columns;
  for (const auto& [column, key] : filter_) columns.push_back(column);
  return columns;
}

}  // namespace weir::streams
