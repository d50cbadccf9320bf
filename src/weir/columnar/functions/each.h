// Turns a scalar function into a kernel: each<lower>.
//
// Supported signatures:
// - `int32_t length(std::string_view text)` returns a fixed-width value, or a std::optional of one if it can be NULL.
// - `void lower(std::string_view text, std::string& out)` appends its result to `out`. It may return bool; false means NULL.
// - A last parameter `Row& row` lets the function report an error with row.fail(). The result is then ignored.
//
// each_with takes a struct with operator() instead. One instance lives for a whole batch, so it can cache work on an argument
// that is the same in every row, such as a pattern or the name of a unit.
#pragma once

#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "weir/columnar/functions/function.h"
#include "weir/columnar/row_work.h"
#include "weir/columnar/value_limit.h"

namespace weir::columnar {

class Row {
 public:
  Row(Frame& frame, uint32_t number) : frame_(frame), number_(number), begin_(frame.result.heap.size()) {}
  void fail(SqlState state, std::string reason) {
    if (!failed_) frame_.fail(number_, state, std::move(reason));
    failed_ = true;
  }
  bool failed() const { return failed_; }
  // Whether this row's result may grow by `bytes`; if not, fails the row. A function whose result can be much larger than its
  // arguments must call this before it writes.
  bool check_result_size(size_t bytes) {
    std::optional<RowError> error = value_limit().check(number_, begin_, frame_.result.heap.size() - begin_ + bytes);
    if (error) fail(error->state, std::move(error->reason));
    return !error;
  }
  // Whether the function may do `units` more work; if not, fails the row. A function whose time is more than linear, or large for
  // small arguments, must call this.
  bool charge(uint64_t units) {
    if (!work_.charge(units)) fail_for_work();
    return !work_.is_stopped();
  }
  void fail_for_work() { fail(SqlState::kProgramLimitExceeded, kRowWorkExceeded); }

 private:
  Frame& frame_;
  uint32_t number_;
  size_t begin_;  // where this row's result starts in the heap
  bool failed_ = false;
  RowWork work_;
};

// The message for a result that does not fit the integer type T.
template <typename T>
inline constexpr const char* kIntegerOutOfRange = std::is_same_v<T, int16_t>   ? "smallint out of range"
                                                  : std::is_same_v<T, int32_t> ? "integer out of range"
                                                                               : "bigint out of range";

// Returns zero and fails the row if `result` is a fault.
inline Numeric numeric_result(const NumericResult& result, Row& row) {
  if (result) return *result;
  if (result.error() == NumericFault::kDivisionByZero) {
    row.fail(SqlState::kDivisionByZero, "division by zero");
  } else {
    row.fail(SqlState::kNumericValueOutOfRange, "value overflows numeric format");
  }
  return {};
}

// The average size of a row's arguments, or zero if it is so small that one charge for the batch is enough.
uint64_t long_row_units(const Frame& frame);

// Calls `write(row, out)` for each selected non-NULL row to append its result to `out`. The other rows are empty.
template <typename Write>
void write_varlen_results(Frame& frame, Write write) {
  Column& result = frame.result;
  result.ends.resize(result.rows);
  const ValueLimit limit = value_limit();
  uint32_t next = 0;
  const uint64_t units = long_row_units(frame);
  const auto end_rows = [&](uint32_t to) {
    while (next < to) result.ends[next++] = static_cast<uint32_t>(result.heap.size());
  };
  frame.each_row([&](uint32_t row) {
    end_rows(row);
    if (units != 0 && !charge_work(units)) return frame.set_null(row);
    const size_t begin = result.heap.size();
    write(row, result.heap);
    if (!result.is_null(row)) {
      if (auto error = limit.check(row, begin, result.heap.size() - begin))
        frame.fail(row, error->state, std::move(error->reason));
    }
    if (result.is_null(row)) result.heap.resize(begin);
  });
  end_rows(result.rows);
}

namespace detail {

template <typename T>
struct Unwrapped {
  using type = T;
};
template <typename T>
struct Unwrapped<std::optional<T>> {
  using type = T;
};

// Supplies parameter `index`: an argument of the call, the output heap, or the Row.
template <typename P>
decltype(auto) parameter(Frame& frame, Row& row, uint32_t number, size_t index) {
  if constexpr (std::is_same_v<P, std::string&>) {
    return (frame.result.heap);
  } else if constexpr (std::is_same_v<P, Row&>) {
    return (row);
  } else {
    return frame.arguments[index].get<std::remove_cvref_t<P>>(number);
  }
}

template <typename Callable, typename R, typename... P, size_t... I>
void run(Frame& frame, Callable& callable, std::type_identity<R(P...)>, std::index_sequence<I...>) {
  if constexpr ((std::is_same_v<P, std::string&> || ...)) {
    write_varlen_results(frame, [&](uint32_t number, std::string&) {
      Row row(frame, number);
      if constexpr (std::is_void_v<R>) {
        callable(parameter<P>(frame, row, number, I)...);
      } else if (!callable(parameter<P>(frame, row, number, I)...) && !row.failed()) {
        frame.set_null(number);
      }
    });
  } else {
    using Value = typename Unwrapped<R>::type;
    Value* const out = frame.fixed<Value>();
    const uint64_t units = (std::is_same_v<P, std::string_view> || ...) ? long_row_units(frame) : 0;
    frame.each_row([&](uint32_t number) {
      if (units != 0 && !charge_work(units)) return frame.set_null(number);
      Row row(frame, number);
      const R value = callable(parameter<P>(frame, row, number, I)...);
      if constexpr (std::is_same_v<R, Value>) {
        out[number] = value;
      } else if (value) {
        out[number] = *value;
      } else {
        frame.set_null(number);
      }
    });
  }
}

template <typename F>
struct Signature;
template <typename R, typename... P>
struct Signature<R (*)(P...)> {
  using Plain = R(P...);
  using Indices = std::index_sequence_for<P...>;
};
template <typename F, typename R, typename... P>
struct Signature<R (F::*)(P...)> : Signature<R (*)(P...)> {};
template <typename F, typename R, typename... P>
struct Signature<R (F::*)(P...) const> : Signature<R (*)(P...)> {};

}  // namespace detail

template <auto function>
void each(Frame& frame) {
  using S = detail::Signature<decltype(+function)>;
  const auto callable = +function;
  detail::run(frame, callable, std::type_identity<typename S::Plain>{}, typename S::Indices{});
}

template <typename Callable>
void each_with(Frame& frame) {
  using S = detail::Signature<decltype(&Callable::operator())>;
  Callable callable;
  detail::run(frame, callable, std::type_identity<typename S::Plain>{}, typename S::Indices{});
}

}  // namespace weir::columnar
