// Terms as expressions: names become columns, functions are found by their arguments' types, constants are computed.
//
// Owner    the planner of one query; a Binder reads one scope.
// Errors   kInvalidArgument, at the place of the term that is wrong
#pragma once

#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "weir/columnar/expression/collection.h"
#include "weir/columnar/expression/expression.h"
#include "weir/sql/binder/scope.h"
#include "weir/sql/parser/source_text.h"
#include "weir/sql/parser/syntax.h"

namespace weir::sql {

using columnar::ExpressionPtr;

// What GROUP BY makes of a query. While terms are bound, the keys and then the aggregates lie behind the columns of the scope.
struct Grouping {
  std::vector<ExpressionPtr> keys;
  std::vector<columnar::Aggregate> aggregates;
  std::map<std::string, size_t, std::less<>> places;  // by what they read like: of keys, then of aggregates

  // False: there is such a key already.
  bool add_key(ExpressionPtr key);
};

class Binder;

// What terms may need that is no expression over columns: a query of their own, the rows beside this one. Each becomes a column
// of the plan once the clause is bound (stage.h); where a clause has none of it, they are refused.
class BindContext {
 public:
  virtual ~BindContext() = default;
  // `term` is of a kind with a query. `is_condition`: only the rows for which it is true are wanted.
  virtual Result<ExpressionPtr> bind_subquery(const Expr& expr, Binder& binder, bool is_condition) = 0;
  // A call with OVER.
  virtual Result<ExpressionPtr> bind_window_call(const Expr& expr, Binder& binder) = 0;
  // A function that gives several rows: unnest, generate_series.
  virtual Result<ExpressionPtr> bind_set_function(const Expr& expr, ExpressionPtr array, Binder& binder) = 0;
  // A column of a query around this one; null: there is none.
  virtual Result<ExpressionPtr> outer_column(const Expr& name) = 0;
  // Whether a stored object is planned as planner version 1 did, mistakes included: its state depends on that plan.
  virtual bool is_planner_v1() const = 0;
  // What looks into the catalog: pg_get_viewdef(), ::regclass. Null: the name is nothing of that kind.
  virtual Result<ExpressionPtr> catalog_call(std::string_view name, std::vector<ExpressionPtr>& arguments) = 0;
  virtual Result<ExpressionPtr> catalog_cast(const ExpressionPtr& value, std::string_view type) = 0;
};

class Binder {
 public:
  // `place` is the clause, for errors: "WHERE". With `grouping` aggregates may stand in terms, and are added to it.
  Binder(const SourceText& text, const Scope& scope, std::string_view clause, Grouping* grouping = nullptr,
         BindContext* context = nullptr)
      : text_(text), scope_(scope), clause_(clause), grouping_(grouping), context_(context) {}

  // Any value; a literal of unknown type may stay one.
  Result<ExpressionPtr> value(const Expr& expr);
  // A value that can be a column: text where nothing says its type.
  Result<ExpressionPtr> column_value(const Expr& expr);
  // A condition, as what must all be true.
  Result<std::vector<ExpressionPtr>> conditions(const Expr& expr);
  // The column that a name means.
  Result<size_t> column(const Expr& name) const;
  // ORDER BY within a term.
  Result<std::vector<columnar::SortKey>> order(const std::vector<OrderItem>& items);
  // A part of the term at hand, for Surroundings; with all that it may hold.
  Result<ExpressionPtr> bind_operand(const Expr& expr) { return bind(expr); }
  // The aggregate that a call names, with its arguments: for a window function.
  Result<columnar::Aggregate> aggregate_of(const Expr& expr);
  // The array of a function that gives several rows.
  // `function`: by another name than the term has.
  Result<ExpressionPtr> set_function_array(const Expr& expr, std::string_view function = {});

  // Columns behind those of the scope: those that grouping adds.
  const Grouping* grouping() const { return grouping_; }
  const SourceText& text() const { return text_; }

 private:
  struct UngroupedColumn {  // a column outside of aggregates
    Span at;
    size_t column;
  };

  // bind_term.cc
  Result<ExpressionPtr> bind(const Expr& expr);
  Result<ExpressionPtr> bind_node(const Expr& expr);
  Result<ExpressionPtr> name(const Expr& expr);
  Result<std::vector<ExpressionPtr>> bind_all(const std::vector<ExprPtr>& exprs);
  Result<ExpressionPtr> locate_error(const Expr& expr, Span at, Result<ExpressionPtr> result) const;
  Result<ExpressionPtr> call(const Expr& expr, Span at, std::string_view function, std::vector<ExpressionPtr> arguments) const;
  Result<ExpressionPtr> parameter(const Expr& expr) const;
  Result<ExpressionPtr> infix(const Expr& expr);
  Result<ExpressionPtr> like(const Expr& expr);
  Result<ExpressionPtr> between(const Expr& expr);
  Result<ExpressionPtr> in(const Expr& expr);
  Result<ExpressionPtr> compare_rows(const Identifier& comparison, const Expr& left, const Expr& right);
  Result<ExpressionPtr> in_rows(const Expr& expr);
  Result<ExpressionPtr> case_of(const Expr& expr);
  Result<ExpressionPtr> field(const Expr& expr);
  Result<ExpressionPtr> subquery(const Expr& expr);
  // bind_call.cc
  Result<ExpressionPtr> function(const Expr& expr);
  Result<ExpressionPtr> cast(const Expr& expr);
  // bind_aggregate.cc
  Result<ExpressionPtr> aggregate(const Expr& expr);
  Result<void> check_aggregate(const Expr& expr) const;
  Result<ExpressionPtr> add_aggregate(const Expr& expr, Result<columnar::Aggregate> one);
  // An aggregate in terms of others.
  Result<ExpressionPtr> composite_aggregate(const Expr& expr);
  Result<ExpressionPtr> collect_values(const Expr& expr, ExpressionPtr value, std::vector<columnar::SortKey> order,
                                       bool has_nulls);
  Result<ExpressionPtr> string_aggregate(const Expr& expr, ExpressionPtr value, std::vector<columnar::SortKey> order);
  Result<ExpressionPtr> variance(const Expr& expr);
  Result<ExpressionPtr> sum_of_squares(const Expr& expr, const ExpressionPtr& value, const ExpressionPtr& filter);
  Result<ExpressionPtr> percentile(const Expr& expr);
  Result<ExpressionPtr> regression_aggregate(const Expr& expr);
  Result<ExpressionPtr> json_object_aggregate(const Expr& expr);

  bool is_planner_v1() const { return context_ != nullptr && context_->is_planner_v1(); }
  ExpressionPtr as_key(ExpressionPtr result, size_t ungrouped_before);
  Result<void> check_grouped(const Expr& expr) const;

  const SourceText& text_;
  const Scope& scope_;
  std::string_view clause_;
  Grouping* grouping_;
  BindContext* context_;
  bool in_aggregate_ = false;
  const Expr* condition_ = nullptr;  // of which only true rows are wanted
  std::vector<UngroupedColumn> ungrouped_;
};

// The type that a name stands for.
Result<columnar::Type> bind_type(const SourceText& text, const TypeName& name);
// What kind of function a name is, without its arguments.
bool is_aggregate_name(std::string_view name);
bool is_window_function_name(std::string_view name);
bool returns_set(std::string_view function);
// Of those: a name and a value in each row.
bool returns_pairs(std::string_view function);
inline constexpr std::string_view kRegexpMatches = "regexp_matches";  // its rows are arrays, given as their texts

}  // namespace weir::sql
