// Limits the memory that expression evaluation allocates for strings, jsonb values and arrays.
//
// Owner: the thread. A scope is a local variable of a function that does not suspend.
//
// Errors: row errors. kProgramLimitExceeded means that one value is too large. kOutOfMemory means that the values of a batch are
// too large in total. That depends on how rows were batched and must not become part of a view's state, so the bytes are also
// charged (base/memory_charge.h), which stops the view or fails the query.
#pragma once

#include <cstddef>
#include <optional>

#include "weir/columnar/expression/expression.h"

namespace weir::columnar {

// The limit outside any scope. Column::ends has 32 bits.
inline constexpr size_t kValueBytesMax = size_t{1} << 30;

struct ValueLimit {
  size_t value_bytes = kValueBytesMax;  // one value
  size_t batch_bytes = kValueBytesMax;  // one result column, together with the held values

  // Returns the limits for a view or query that may use `memory_bytes`. One value may use a quarter, since it is copied on its
  // way to a state table or a client. The limits are never lower than the largest batch that a source can deliver.
  static ValueLimit of_memory(size_t memory_bytes);
  // Checks a value of `bytes` that follows `before` bytes in the same column, and returns the row error if it is too large.
  std::optional<RowError> check(uint32_t row, size_t before, size_t bytes) const {
    if (bytes <= value_bytes && before + bytes <= batch_bytes) return std::nullopt;
    return too_large(row, before, bytes);
  }

 private:
  RowError too_large(uint32_t row, size_t before, size_t bytes) const;
};

// The innermost scope's limit, minus the held values.
ValueLimit value_limit();

class ValueLimitScope {
 public:
  explicit ValueLimitScope(ValueLimit limit);
  explicit ValueLimitScope(size_t memory_bytes) : ValueLimitScope(ValueLimit::of_memory(memory_bytes)) {}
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

// Constant folding produces at most `bytes` of large values within this scope. The others are computed during execution.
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
