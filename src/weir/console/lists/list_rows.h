// Rows of a list that the node keeps, in the form of a view's, so that pages treat both alike.
//
// Pure. The first column is the key.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/engine.h"

namespace weir::console {

class ListRows {
 public:
  explicit ListRows(std::vector<std::string_view> columns);
  // A cell for each column, in order: these add one.
  ListRows& text(std::string value);
  ListRows& text_or_null(std::string value);
  ListRows& integer(int64_t value);
  ListRows& integer_or_null(int64_t value);  // null below 0
  ListRows& real(double value);
  ListRows& json(std::string value);
  ListRows& time(columnar::TimestampUs value);  // in milliseconds, null before any

  engine::ViewRows take() && { return std::move(found_); }

 private:
  ListRows& add(columnar::TypeKind kind, decltype(columnar::Value::datum) value);
  engine::ViewRows found_;
};

// What of `all` somebody wants to see. Errors: kInvalidArgument (no such column).
Result<engine::ViewRows> select_rows(const engine::ViewRows& all, const engine::Engine::ReadQuery& query);

}  // namespace weir::console
