#include "weir/console/lists/list_rows.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"

namespace weir::console {

using columnar::TypeKind;
using columnar::Value;

namespace {

double number_of(const Value& value) {
  if (const auto* const whole = std::get_if<int64_t>(&value.datum)) return static_cast<double>(*whole);
  const auto* const real = std::get_if<double>(&value.datum);
  return real == nullptr ? 0 : *real;
}

// A column holds either strings or numbers. NULL sorts last in both directions.
bool comes_before(const Value& a, const Value& b, bool descending) {
  if (a.is_null() || b.is_null()) return !a.is_null() && b.is_null();
  const auto* const text_a = std::get_if<std::string>(&a.datum);
  const auto* const text_b = std::get_if<std::string>(&b.datum);
  if (text_a != nullptr && text_b != nullptr) return descending ? *text_b < *text_a : *text_a < *text_b;
  return descending ? number_of(b) < number_of(a) : number_of(a) < number_of(b);
}

Result<size_t> column_of(const engine::ViewRows& all, std::string_view list, std::string_view name) {
  const auto found = all.schema.find(name);
  if (found) return *found;
  std::string names;
  for (const columnar::Field& field : all.schema.fields) names += (names.empty() ? "" : ", ") + field.name;
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("column \"{}\" does not exist in {}; available columns: {}", name, list, names));
}

}  // namespace

ListRows::ListRows(std::vector<std::string_view> columns) {
  for (const std::string_view column : columns) result_.schema.fields.push_back({.name = std::string(column), .type = {}});
  result_.key = {0};
}

ListRows& ListRows::add(TypeKind kind, decltype(Value::datum) value) {
  if (result_.rows.empty() || result_.rows.back().size() == result_.schema.fields.size()) result_.rows.emplace_back();
  result_.rows.back().push_back({.type = {.kind = kind}, .datum = std::move(value)});
  return *this;
}

ListRows& ListRows::text(std::string value) { return add(TypeKind::kText, std::move(value)); }
ListRows& ListRows::text_or_null(std::string value) { return value.empty() ? add(TypeKind::kText, {}) : text(std::move(value)); }
ListRows& ListRows::integer(int64_t value) { return add(TypeKind::kBigint, value); }
ListRows& ListRows::integer_or_null(int64_t value) { return value < 0 ? add(TypeKind::kBigint, {}) : integer(value); }
ListRows& ListRows::real(double value) { return add(TypeKind::kFloat8, value); }
ListRows& ListRows::json(std::string value) { return add(TypeKind::kJsonb, std::move(value)); }
ListRows& ListRows::time(columnar::TimestampUs value) {
  return value == streams::kNoTime || value == 0 ? add(TypeKind::kBigint, {}) : integer(value / 1000);
}

Result<engine::ViewRows> select_rows(const engine::ViewRows& all, const engine::Engine::ReadQuery& query) {
  engine::ViewRows found{.schema = all.schema, .key = all.key, .rows = {}, .frontier = all.frontier, .warnings = all.warnings};
  std::vector<std::pair<size_t, std::string_view>> equals;
  for (const auto& [name, text] : query.equals) {
    WEIR_TRY(const size_t column, column_of(all, query.view, name));
    equals.emplace_back(column, text);
  }
  std::vector<std::pair<size_t, bool>> order;
  for (const auto& [name, descending] : query.order) {
    WEIR_TRY(const size_t column, column_of(all, query.view, name));
    order.emplace_back(column, descending);
  }
  std::vector<const std::vector<Value>*> chosen;
  for (const std::vector<Value>& row : all.rows) {
    const bool fits =
        std::ranges::all_of(equals, [&](const auto& wanted) { return columnar::text_of(row[wanted.first]) == wanted.second; });
    if (fits) chosen.push_back(&row);
  }
  std::ranges::sort(chosen, [&](const std::vector<Value>* a, const std::vector<Value>* b) {
    for (const auto& [column, descending] : order) {
      if (comes_before((*a)[column], (*b)[column], descending)) return true;
      if (comes_before((*b)[column], (*a)[column], descending)) return false;
    }
    return a < b;  // keeps the original order
  });
  if (chosen.size() > query.limit) chosen.resize(query.limit);
  for (const std::vector<Value>* const row : chosen) found.rows.push_back(*row);
  return found;
}

}  // namespace weir::console
