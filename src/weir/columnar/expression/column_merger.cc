#include "weir/columnar/expression/column_merger.h"

#include "weir/base/assert.h"
#include "weir/columnar/expression/expression_text.h"

namespace weir::columnar {
namespace {

// The loop is branch-free because conditions are hard to predict.
template <typename Test>
std::vector<uint32_t> rows_that(const Column& condition, Selection selected, Test test) {
  const uint32_t count = selected == nullptr ? condition.rows : static_cast<uint32_t>(selected->size());
  std::vector<uint32_t> rows(count + 1);
  size_t found = 0;
  for (uint32_t i = 0; i < count; ++i) {
    const uint32_t row = selected == nullptr ? i : (*selected)[i];
    rows[found] = row;
    found += test(row) ? 1 : 0;
  }
  rows.resize(found);
  return rows;
}

template <size_t width>
struct FixedWidthValue {
  std::byte bytes[width];
};

}  // namespace

// A NULL is stored as zero, so it counts as false.
std::vector<uint32_t> rows_where_true(const Column& condition, Selection selected) {
  const std::byte* const values = condition.fixed.data();
  return rows_that(condition, selected, [=](uint32_t row) { return values[row] != std::byte{0}; });
}

std::vector<uint32_t> rows_where_not_true(const Column& condition, Selection selected) {
  const std::byte* const values = condition.fixed.data();
  return rows_that(condition, selected, [=](uint32_t row) { return values[row] == std::byte{0}; });
}

void ColumnMerger::assign(const Operand& source, Selection rows) {
  const TypeKind kind = source.column().type.kind;
  WEIR_ASSERT(kind == type_.kind, static_cast<int>(kind), static_cast<int>(type_.kind));
  sources_.push_back(source);
  const auto number = static_cast<uint32_t>(sources_.size());
  if (rows == nullptr) {
    source_indexes_.assign(source_indexes_.size(), number);
  } else {
    for (const uint32_t row : *rows) source_indexes_[row] = number;
  }
}

void ColumnMerger::assign(const Expression& expression, const Batch& batch, Selection rows, RowErrors& errors) {
  if (rows != nullptr && rows->empty()) return;
  const Value* const value = expression.literal();
  evaluated_.push_back(value != nullptr ? literal_row(expression) : held_.hold(expression.evaluate(batch, rows, errors)));
  assign(Operand(evaluated_.back().get(), value != nullptr), rows);
}

std::vector<uint32_t> ColumnMerger::null_rows(Selection rows) const {
  const Operand& source = sources_.back();
  if (source.column().valid.empty()) return {};
  return rows_that(source.column(), rows, [&](uint32_t row) { return source.is_null(row); });
}

template <typename T>
void ColumnMerger::copy(Column& result) const {
  result.fixed.resize(source_indexes_.size() * sizeof(T));
  T* const out = reinterpret_cast<T*>(result.fixed.data());
  for (uint32_t row = 0; row < source_indexes_.size(); ++row) {
    if (source_indexes_[row] != 0) out[row] = sources_[source_indexes_[row] - 1].get<T>(row);
  }
}

Column ColumnMerger::finish(RowErrors& errors) const {
  Column result{.type = type_, .rows = static_cast<uint32_t>(source_indexes_.size())};
  Frame frame{{}, result, nullptr, errors};
  for (uint32_t row = 0; row < source_indexes_.size(); ++row) {
    if (source_indexes_[row] == 0 || sources_[source_indexes_[row] - 1].is_null(row)) frame.set_null(row);
  }
  switch (fixed_width(type_.kind)) {
    case 1: copy<FixedWidthValue<1>>(result); break;
    case 2: copy<FixedWidthValue<2>>(result); break;
    case 4: copy<FixedWidthValue<4>>(result); break;
    case 8: copy<FixedWidthValue<8>>(result); break;
    case sizeof(Interval): copy<FixedWidthValue<sizeof(Interval)>>(result); break;
    case sizeof(Numeric): copy<FixedWidthValue<sizeof(Numeric)>>(result); break;
    default: {
      const ValueLimit limit = value_limit();
      for (uint32_t row = 0; row < source_indexes_.size(); ++row) {
        if (!result.is_null(row)) {
          // Only the total is checked: each value already exists, but a literal is copied for each row.
          const auto text = sources_[source_indexes_[row] - 1].get<std::string_view>(row);
          if (std::optional<RowError> error = limit.check(row, result.heap.size() + text.size(), 0))
            frame.fail(row, error->state, std::move(error->reason));
          else
            result.heap += text;
        }
        result.ends.push_back(static_cast<uint32_t>(result.heap.size()));
      }
    }
  }
  return result;
}

}  // namespace weir::columnar
