// Evaluates the arguments and filters of the aggregates of a GROUP BY. Each distinct expression is evaluated once per batch.
#pragma once

#include <vector>

#include "weir/columnar/expression/expression.h"
#include "weir/streams/ops/aggregate/accumulator.h"

namespace weir::streams {

class Arguments {
 public:
  // Registers the argument of `aggregate`, and returns its index.
  size_t add(const columnar::Aggregate& aggregate);

  // Evaluates all arguments for `rows` of `batch`. Both must stay unchanged while the results are in use.
  void evaluate(const columnar::Batch& batch, const GroupedRows& rows, RowErrors& errors);
  struct Evaluated {
    ColumnPtr values;  // null for count(*)
    GroupedRows rows;  // the rows that pass the filter and are not NULL
  };
  const Evaluated& operator[](size_t argument) const { return arguments_[argument].evaluated; }

 private:
  struct Rows {
    // Selects the rows of `from` for which `predicate(row)` is true.
    template <typename Predicate>
    GroupedRows select(const GroupedRows& from, Predicate predicate);

    std::vector<uint32_t> rows;
    std::vector<int64_t> weights;
    std::vector<uint32_t> groups;
  };
  struct Filter {
    columnar::ExpressionPtr condition;  // null: all rows pass
    Rows selection;
    GroupedRows rows;
  };
  struct Argument {
    size_t filter = 0;
    columnar::ExpressionPtr expression;  // null for count(*)
    Rows selection;
    Evaluated evaluated;
  };

  std::vector<Filter> filters_;
  std::vector<Argument> arguments_;
  std::vector<uint32_t> selected_;
};

}  // namespace weir::streams
