// Binds the expressions of DEFINE and MEASURES. Each becomes an expression whose columns are values of a match.
//
// Its scope has the input's columns once without a qualifier, for all rows of the match, and once for each variable.
//
// Errors: kInvalidArgument, positioned at the invalid expression.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "weir/sql/binder/expression/binder.h"
#include "weir/streams/row_pattern.h"

namespace weir::sql {

class PatternBinder final : private BindContext {
 public:
  struct Values {
    std::vector<streams::PatternValue> values;
    columnar::Schema schema;  // a name states how its value is computed
  };

  // The last column of `input` is kMatchPosition. `query` resolves catalog functions.
  PatternBinder(const SourceText& text, const Scope& input, const streams::RowPattern& pattern, size_t time_column,
                BindContext& query);

  // Returns an expression over `into`, to which it adds the values that are missing.
  Result<ExpressionPtr> bind(const Expr& expr, std::string_view clause, Values& into);
  // The value of an input column in the first or last row of the match.
  ExpressionPtr bind_column(size_t column, bool is_first, Values& into);

  // The step stores only the columns that it uses. This returns the stored form of an input column.
  ExpressionPtr stored(size_t column);
  const std::vector<size_t>& stored_columns() const { return stored_columns_; }

 private:
  Result<ExpressionPtr> bind_subquery(const Expr& expr, Binder&, bool) override { return unsupported(expr, "subqueries"); }
  Result<ExpressionPtr> bind_window_call(const Expr& expr, Binder&) override { return unsupported(expr, "window functions"); }
  Result<ExpressionPtr> bind_set_function(const Expr& expr, ExpressionPtr, Binder&) override {
    return unsupported(expr, "set-returning functions");
  }
  Result<ExpressionPtr> bind_pattern_call(const Expr& expr, Binder& binder) override;
  Result<ExpressionPtr> outer_column(const Expr&) override { return nullptr; }
  PlannerRules rules() const override { return query_.rules(); }
  bool is_stored_query() const override { return query_.is_stored_query(); }
  Result<ExpressionPtr> catalog_call(std::string_view name, std::vector<ExpressionPtr>& arguments) override {
    return query_.catalog_call(name, arguments);
  }
  Result<ExpressionPtr> catalog_cast(const ExpressionPtr& value, std::string_view type) override {
    return query_.catalog_cast(value, type);
  }

  std::unexpected<Error> unsupported(const Expr& expr, std::string_view what) const;
  void collect_copies(const Expr& expr, std::set<size_t>& copies) const;
  Result<ExpressionPtr> bind_navigation(std::string_view name, const std::vector<ExpressionPtr>& arguments, bool names_column);
  Result<ExpressionPtr> add_value(streams::PatternValue value, std::set<size_t> copies, Values& into);

  const SourceText& text_;
  BindContext& query_;
  const streams::RowPattern& pattern_;
  columnar::SchemaPtr input_;
  size_t time_column_;
  Scope scope_;
  Grouping grouping_;                                    // has a placeholder among its aggregates for each FIRST and LAST
  std::map<size_t, streams::PatternValue> navigations_;  // by the column of that placeholder
  // For each of those aggregates, the copies of the input that its call names. Constant folding may remove their columns.
  std::vector<std::set<size_t>> named_copies_;
  const Expr* aggregate_call_ = nullptr;  // the one that is being bound
  std::vector<size_t> stored_columns_;
};

}  // namespace weir::sql
