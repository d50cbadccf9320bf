// Which rows of a view a reader wants and in which order, as bytes that can be compared.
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

  // Appends bytes that sort as the rows shall come; false, and nothing, for a row that is not wanted.
  bool append(std::string& sort_key, const Batch& batch, uint32_t row) const;
  // The key that a wanted row has, when all of its `columns` are named.
  std::optional<std::string> full_key(std::span<const size_t> columns) const;

  friend bool operator==(const RowOrder&, const RowOrder&) = default;

 private:
  std::vector<std::pair<size_t, std::string>> wanted_;  // a column, and the key of the value that it must have
  std::vector<ReadRequest::Order> order_;
};

}  // namespace weir::streams
