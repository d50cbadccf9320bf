// Test helpers that build expressions and batches.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "weir/columnar/expression/expression.h"

namespace weir::columnar::testing {

// An untyped literal, like 'text' in a query.
// Not a function, because argument-dependent lookup would prefer std::quoted.
inline constexpr auto quoted = [](std::string text) { return make_literal({{TypeKind::kUnknown}, std::move(text)}); };
inline ExpressionPtr null() { return make_literal({}); }
inline ExpressionPtr integer(int64_t value) { return make_literal({{TypeKind::kInteger}, value}); }
inline ExpressionPtr decimal(std::string_view digits) { return make_literal({{TypeKind::kNumeric}, *parse_numeric(digits)}); }
inline ExpressionPtr typed(TypeKind kind, std::string text) {
  auto made = make_cast(quoted(std::move(text)), {kind});
  EXPECT_TRUE(made.has_value()) << made.error().message();
  return made.value_or(null());
}

// Like make_call, but an error fails the test.
inline ExpressionPtr call(std::string_view name, std::vector<ExpressionPtr> arguments) {
  auto made = make_call(name, std::move(arguments));
  EXPECT_TRUE(made.has_value()) << name << ": " << made.error().message();
  return made.value_or(null());
}
inline std::string error_of(std::string_view name, std::vector<ExpressionPtr> arguments) {
  auto made = make_call(name, std::move(arguments));
  return made ? "no error: " + (*made)->text() : made.error().message();
}

// Builds a column from values in PostgreSQL's text format. A null pointer is NULL.
inline ColumnPtr column_of(Type type, std::initializer_list<const char*> values) {
  ColumnBuilder builder(type);
  for (const char* value : values) {
    if (value == nullptr) {
      builder.add_null();
    } else {
      builder.add_value(*constant(**make_cast(quoted(value), type)));
    }
  }
  return builder.finish();
}
inline Batch batch_of(std::vector<ColumnPtr> columns) {
  Batch batch;
  batch.rows = columns.front()->rows;
  batch.columns = std::move(columns);
  return batch;
}

// Evaluates to one string per row: "-" for NULL and "!reason" for an error.
inline std::vector<std::string> results(const ExpressionPtr& expression, const Batch& batch, Selection selected = nullptr) {
  RowErrors errors;
  const ColumnPtr column = expression->evaluate(batch, selected, errors);
  EXPECT_EQ(column->rows, batch.rows);
  std::vector<std::string> texts;
  for (uint32_t row = 0; row < batch.rows; ++row) {
    texts.push_back(column->is_null(row) ? "-" : text_of(column->value(row)));
  }
  for (auto error = errors.rbegin(); error != errors.rend(); ++error) texts[error->row] = "!" + error->reason;
  return texts;
}
// The same for an expression that references no column.
inline std::string result(const ExpressionPtr& expression) {
  const auto value = constant(*expression);
  return !value ? "!" + value.error().message() : value->is_null() ? "-" : text_of(*value);
}

}  // namespace weir::columnar::testing
