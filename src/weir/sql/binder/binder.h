// Terms as expressions: names become columns, functions are found by their arguments' types, constants are computed.
//
// Owner    the planner of one query; a Binder reads one scope.
// Errors   kInvalidArgument, at the place of the term that is wrong
#pragma once

#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "weir/columnar/collection.h"
#include "weir/columnar/expression.h"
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
class Surroundings {
 public:
  virtual ~Surroundings() = default;
  // `term` is of a kind with a query. `is_condition`: only the rows for which it is true are wanted.
  virtual Result<ExpressionPtr> nested(const Term& term, Binder& binder, bool is_condition) = 0;
  // A call with OVER.
  virtual Result<ExpressionPtr> over_window(const Term& term, Binder& binder) = 0;
  // A function that gives several rows: unnest, generate_series.
  virtual Result<ExpressionPtr> rows_of(const Term& term, ExpressionPtr array, Binder& binder) = 0;
  // A column of a query around this one; null: there is none.
  virtual Result<ExpressionPtr> outer_column(const Term& name) = 0;
  // Whether a stored object is planned as planner version 1 did, mistakes included: its state depends on that plan.
  virtual bool keeps_first_plan() const = 0;
  // What looks into the catalog: pg_get_viewdef(), ::regclass. Null: the name is nothing of that kind.
  virtual Result<ExpressionPtr> catalog_call(std::string_view name, std::vector<ExpressionPtr>& arguments) = 0;
  virtual Result<ExpressionPtr> catalog_cast(const ExpressionPtr& value, std::string_view type) = 0;
};

class Binder {
 public:
  // `place` is the clause, for errors: "WHERE". With `grouping` aggregates may stand in terms, and are added to it.
  Binder(const SourceText& text, const Scope& scope, std::string_view place, Grouping* grouping = nullptr,
         Surroundings* around = nullptr)
      : text_(text), scope_(scope), place_(place), grouping_(grouping), around_(around) {}

  // Any value; a literal of unknown type may stay one.
  Result<ExpressionPtr> value(const Term& term);
  // A value that can be a column: text where nothing says its type.
  Result<ExpressionPtr> column_value(const Term& term);
  // A condition, as what must all be true.
  Result<std::vector<ExpressionPtr>> conditions(const Term& term);
  // The column that a name means.
  Result<size_t> column(const Term& name) const;
  // ORDER BY within a term.
  Result<std::vector<columnar::SortKey>> order(const std::vector<OrderItem>& items);
  // A part of the term at hand, for Surroundings; with all that it may hold.
  Result<ExpressionPtr> part(const Term& term) { return bind(term); }
  // The aggregate that a call names, with its arguments: for a window function.
  Result<columnar::Aggregate> aggregate_of(const Term& term);
  // The array of a function that gives several rows.
  // `function`: by another name than the term has.
  Result<ExpressionPtr> array_of_rows(const Term& term, std::string_view function = {});

  // Columns behind those of the scope: those that grouping adds.
  const Grouping* grouping() const { return grouping_; }
  const SourceText& text() const { return text_; }

 private:
  struct Loose {  // a column outside of aggregates
    Span at;
    size_t column;
  };

  // bind_term.cc
  Result<ExpressionPtr> bind(const Term& term);
  Result<ExpressionPtr> bind_shape(const Term& term);
  Result<ExpressionPtr> name(const Term& term);
  Result<std::vector<ExpressionPtr>> bind_all(const std::vector<TermPtr>& terms);
  Result<ExpressionPtr> made(const Term& term, Span at, Result<ExpressionPtr> result) const;
  Result<ExpressionPtr> call(const Term& term, Span at, std::string_view function, std::vector<ExpressionPtr> arguments) const;
  Result<ExpressionPtr> parameter(const Term& term) const;
  Result<ExpressionPtr> infix(const Term& term);
  Result<ExpressionPtr> like(const Term& term);
  Result<ExpressionPtr> between(const Term& term);
  Result<ExpressionPtr> in(const Term& term);
  Result<ExpressionPtr> compare_rows(const Word& comparison, const Term& left, const Term& right);
  Result<ExpressionPtr> in_rows(const Term& term);
  Result<ExpressionPtr> case_of(const Term& term);
  Result<ExpressionPtr> field(const Term& term);
  Result<ExpressionPtr> with_query(const Term& term);
  // bind_call.cc
  Result<ExpressionPtr> function(const Term& term);
  Result<ExpressionPtr> cast(const Term& term);
  // bind_aggregate.cc
  Result<ExpressionPtr> aggregate(const Term& term);
  Result<void> check_aggregate(const Term& term) const;
  Result<ExpressionPtr> add_aggregate(const Term& term, Result<columnar::Aggregate> one);
  // An aggregate in terms of others.
  Result<ExpressionPtr> composed(const Term& term);
  Result<ExpressionPtr> collected(const Term& term, ExpressionPtr value, std::vector<columnar::SortKey> order, bool has_nulls);
  Result<ExpressionPtr> string_aggregate(const Term& term, ExpressionPtr value, std::vector<columnar::SortKey> order);
  Result<ExpressionPtr> variance(const Term& term);
  Result<ExpressionPtr> sum_of_squares(const Term& term, const ExpressionPtr& value, const ExpressionPtr& filter);
  Result<ExpressionPtr> percentile(const Term& term);
  Result<ExpressionPtr> of_pairs(const Term& term);
  Result<ExpressionPtr> object_of_pairs(const Term& term);

  bool keeps_first_plan() const { return around_ != nullptr && around_->keeps_first_plan(); }
  ExpressionPtr as_key(ExpressionPtr made, size_t loose_before);
  Result<void> check_grouped(const Term& term) const;

  const SourceText& text_;
  const Scope& scope_;
  std::string_view place_;
  Grouping* grouping_;
  Surroundings* around_;
  bool in_aggregate_ = false;
  const Term* condition_ = nullptr;  // of which only true rows are wanted
  std::vector<Loose> loose_;
};

// The type that a name stands for.
Result<columnar::Type> bind_type(const SourceText& text, const TypeName& name);
// What kind of function a name is, without its arguments.
bool is_aggregate_name(std::string_view name);
bool is_window_function_name(std::string_view name);
bool gives_rows(std::string_view function);
// Of those: a name and a value in each row.
bool gives_pairs(std::string_view function);
inline constexpr std::string_view kMatches = "regexp_matches";  // its rows are arrays, given as their texts

}  // namespace weir::sql
