// Limits the memory that expression evaluation allocates for strings, jsonb values and arrays.
//
// Owner: the limits are thread-local. A scope must be a local variable of a function that does not suspend.
//
// Errors: reported as row errors. kProgramLimitExceeded means that one value is too large. kOutOfMemory means that the values of
// a batch are too large in total. The latter depends on how rows were batched and must not become part of a view's state, so the
// bytes are also charged to the memory budget (base/memory_charge.h), which stops the view or fails the query.
#pragma once

#include <cstddef>
#include <optional>

#include "weir/columnar/expression/expression.h"

namespace weir::columnar {

// The default limit, used outside any scope. It keeps offsets within the 32 bits of Column::ends.
inline constexpr size_t kValueBytesMax = size_t{1} << 30;

struct ValueLimit {
  size_t value_bytes = kValueBytesMax;  // maximum size of one value
  size_t batch_bytes = kValueBytesMax;  // maximum size of one result column plus the values in HeldValues

  // Returns the limits for a view or query that may use `memory_bytes`. One value may use a quarter, since it is copied on its
  // way to a state table or a client. The limits are never lower than the largest batch that a source can deliver.
  static ValueLimit for_memory_budget(size_t memory_bytes);
  // Checks a value of `bytes` that follows `before` bytes in the same column, and returns the row error if it is too large.
  std::optional<RowError> check(uint32_t row, size_t before, size_t bytes) const {
    if (bytes <= value_bytes && before + bytes <= batch_bytes) return std::nullopt;
    return size_error(row, before, bytes);
  }

 private:
  RowError size_error(uint32_t row, size_t before, size_t bytes) const;
};

// Returns the limit of the innermost scope, minus the bytes tracked by HeldValues.
ValueLimit value_limit();

class ValueLimitScope {
 public:
  explicit ValueLimitScope(ValueLimit limit);
  explicit ValueLimitScope(size_t memory_bytes) : ValueLimitScope(ValueLimit::for_memory_budget(memory_bytes)) {}
  ValueLimitScope(const ValueLimitScope&) = delete;
  ValueLimitScope& operator=(const ValueLimitScope&) = delete;
  ~ValueLimitScope();

 private:
  ValueLimit outer_;
};

// Accounts for results that stay in memory while more expressions are evaluated: the arguments of a call, or the columns of a
// SELECT.
class HeldValues {
 public:
  HeldValues() = default;
  HeldValues(const HeldValues&) = delete;
  HeldValues& operator=(const HeldValues&) = delete;
  ~HeldValues() {
    if (bytes_ > 0) release();
  }

  // Accounts for a result of evaluate() and returns it. A column of the input batch is not counted.
  ColumnPtr hold(ColumnPtr column) {
    if (!column->heap.empty() && column.use_count() == 1) add(column->heap.size());
    return column;
  }

 private:
  void add(size_t bytes);
  void release() const;

  size_t bytes_ = 0;
};

// Limits the large values that constant folding produces within this scope to `bytes` in total. Values that exceed the limit are
// computed during execution instead.
class FoldingScope {
 public:
  explicit FoldingScope(std::optional<size_t> bytes);  // nullopt means no limit
  FoldingScope(const FoldingScope&) = delete;
  FoldingScope& operator=(const FoldingScope&) = delete;
  ~FoldingScope();

 private:
  std::optional<size_t> outer_;
};

}  // namespace weir::columnar
