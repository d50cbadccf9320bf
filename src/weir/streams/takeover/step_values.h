// The rows of corresponding steps of two plans, as expressions over symbols that both plans share. Pure.
//
// A symbol is a column reference that stands for a column of an input, or of a step with state. Two expressions with the same
// text and type have the same value in each row that exists at the time of the edit, whatever their names and positions are.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "weir/streams/takeover/takeover_plan.h"

namespace weir::streams {

using Expressions = std::vector<ExpressionPtr>;

// Conditions and checks are those since the last step with state.
struct StepValues {
  Expressions columns = {};
  Expressions conditions = {};
  Expressions checks = {};  // the expressions that can fail
};

struct ComparedRows : OldAndNew<StepValues> {
  std::optional<OpenRows> open = {};
  bool is_append_only = false;
  // Whether the plans may differ here from now on: none of the rows will be retracted, apart from `open`.
  bool may_differ = false;
};

enum class SymbolKind : uint8_t { kColumn, kOldAggregate, kNewAggregate };

class Symbols {
 public:
  ExpressionPtr add(const columnar::Type& type, SymbolKind kind = SymbolKind::kColumn);
  Expressions add(std::span<const columnar::Field> fields);
  bool reads(const columnar::Expression& value, SymbolKind kind) const;

 private:
  std::vector<SymbolKind> kinds_;
};

// The same symbol with a wider integer type.
ExpressionPtr widened_symbol(const columnar::Expression& symbol, const columnar::Type& type);
bool is_wider_integer(const columnar::Type& old, const columnar::Type& next);

// The expressions in these may be null.
std::string value_text(const ExpressionPtr& value);
bool is_same_value(const ExpressionPtr& old, const ExpressionPtr& next);
bool is_same_or_wider(const ExpressionPtr& old, const ExpressionPtr& next);
ExpressionPtr value_over(const ExpressionPtr& expression, const Expressions& columns);
// Those of `values` that are not among `others`, whatever the widths of their integers.
Expressions values_not_in(const Expressions& values, const Expressions& others);

// Computes `value` from a row of `schema` whose columns have the values `stored`. Returns null if that is impossible.
ExpressionPtr computed_from(const ExpressionPtr& value, const Expressions& stored, const columnar::Schema& schema);

// Applies a kMap. Fails if the expressions become too large to compare.
Result<void> apply_map(const PlanNode& map, StepValues& values);

// The error of an edit that cannot continue.
std::unexpected<Error> cannot_continue(std::string reason);

}  // namespace weir::streams
