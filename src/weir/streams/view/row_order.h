// The filter and the order of a read of a view, encoded as comparable bytes.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "weir/streams/view/view.h"

namespace weir::streams {

class RowOrder {
 public:
  explicit RowOrder(const ReadRequest& request);

  // Appends bytes that sort in the requested order. Returns false, and appends nothing, if the filter excludes the row.
  bool append(std::string& sort_key, const Batch& batch, uint32_t row) const;
  // The table key of the matching row, if the filter fixes all of the key `columns`.
  std::optional<std::string> full_key(std::span<const size_t> columns) const;
  // The columns that the filter fixes.
  std::vector<size_t> fixed_columns() const;

  friend bool operator==(const RowOrder&, const RowOrder&) = default;

 private:
  std::vector<std::pair<size_t, std::string>> filter_;  // a column, and its required value as a key
  std::vector<ReadRequest::Order> order_;
};

}  // namespace weir::streams
