// Builds the rows of a built-in list in the form of a view's rows, so that pages can treat both alike. The first column is the
// key. No I/O.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/engine/engine.h"

namespace weir::console {

class ListRows {
 public:
  explicit ListRows(std::vector<std::string_view> columns);
  // Each of these appends the cell of the next column.
  ListRows& text(std::string value);
  ListRows& text_or_null(std::string value);
  ListRows& integer(int64_t value);
  ListRows& integer_or_null(int64_t value);  // null if negative
  ListRows& real(double value);
  ListRows& json(std::string value);
  ListRows& time(columnar::TimestampUs value);  // written in milliseconds; null if unset

  engine::ViewRows take() && { return std::move(result_); }

 private:
  ListRows& add(columnar::TypeKind kind, decltype(columnar::Value::datum) value);
  engine::ViewRows result_;
};

// Applies the filter, order and limit of `query`. Errors: kInvalidArgument for an unknown column.
Result<engine::ViewRows> select_rows(const engine::ViewRows& all, const engine::Engine::ReadQuery& query);

}  // namespace weir::console
