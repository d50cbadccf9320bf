// A query as a plan.
//
// Errors   kInvalidArgument, at the place of what is wrong
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "weir/sql/binder/binder.h"
#include "weir/sql/catalog.h"
#include "weir/sql/optimizer/steps.h"

namespace weir::sql {

struct ResultOrder {
  size_t column;
  columnar::SortOrder order;
  friend bool operator==(const ResultOrder&, const ResultOrder&) = default;
};

// Its columns: those that are shown, those that only ORDER BY names, then those of the queries around it that it looked at.
struct Query {
  PlanPtr plan;
  std::vector<size_t> key;  // columns that tell its rows apart; empty: all of them, or there is one row
  bool is_keyed = false;    // false: rows come twice, or GROUP BY has columns that SELECT does not show
  size_t visible = 0;
  std::vector<ResultOrder> order = {};
  size_t outer_columns = 0;             // how many of the queries around it
  bool is_single_row = false;           // an aggregate over all rows: there is exactly one
  std::vector<std::string> names = {};  // of the shown columns as SELECT gives them; those of the plan are unique
  std::vector<bool> is_untyped = {};    // of the shown columns: a literal that can still be anything
  bool has_ambiguous_null_key = false;  // a FULL JOIN may give two rows whose key columns are all NULL
};

// Columns of the query around, as a query within looks at them.
struct OuterReferences {
  struct Column {
    std::string relation;
    std::string name;
    ExpressionPtr value;  // in terms of the query around
  };
  Binder* around = nullptr;
  std::vector<Column> columns;  // found so far
  PlanPtr domain;               // their values, once all are known
};

class QueryPlanner {
 public:
  QueryPlanner(const SourceText& text, const Catalog& catalog) : text_(text), catalog_(catalog) {}

  // Of a view: it has no order.
  Result<Query> plan(const Select& query);
  // What is asked once: order, LIMIT and OFFSET are for the reader.
  struct AdHocQuery {
    Query query;
    streams::ScanRange part;  // of the topic that it reads, if it does
    std::optional<uint64_t> limit;
    uint64_t offset = 0;
  };
  Result<AdHocQuery> plan_ad_hoc(const SelectStatement& statement);
  // The objects that the queries so far name, each once.
  const std::vector<std::string>& reads() const { return reads_; }

  // For Stage. A query within a term of `around`; the columns of it that it looks at are added to `outer`.
  Result<Query> plan_subquery(const Select& query, Binder& around, OuterReferences& outer);
  const SourceText& text() const { return text_; }
  const Catalog& catalog() const { return catalog_; }
  bool is_planner_v1() const { return catalog_.planner_version() == 1; }
  // A name for a column that nobody typed, each time another.
  std::string fresh_name(std::string_view what);

 private:
  struct Input {
    Query query;
    Scope scope;
  };
  struct Item {
    std::string name;
    const Expr* expr = nullptr;  // null: column `column` of the input, from *
    size_t column = 0;
    Span at;
    std::optional<size_t> key = {};  // of GROUP BY, when that names the item
  };
  // What SELECT computes: the items that are shown, then hidden ones.
  struct Items {
    std::vector<Item> all;
    size_t visible = 0;
    std::vector<ResultOrder> order;   // places in `all`
    std::vector<size_t> distinct_on;  // likewise
  };
  struct Limits {
    std::optional<uint64_t> limit;
    uint64_t offset = 0;
  };
  enum class QueryRole : uint8_t { kNested, kView, kAdHoc };

  // query.cc
  Result<Query> plan_select(const Select& query, QueryRole role);
  Result<void> plan_with(const Select& query);
  Result<Query> plan_body(const Select& query, QueryRole role);
  Result<Query> ungrouped_query(const Input& input, const Items& items, const std::vector<columnar::Type>* wanted);
  void add_domain(Input& input) const;
  Result<Query> apply_distinct_and_limit(const Select& query, QueryRole role, Query result, const Items& items);
  Result<void> check_order(const Select& query, QueryRole role) const;
  // query_items.cc
  Result<Items> items(const Select& query, const Scope& scope, QueryRole role);
  Result<void> add_star(const Expr& star, const Scope& scope, std::vector<Item>& items) const;
  Result<void> add_order(const Select& query, Items& items) const;
  void add_offset_order(const Select& query, const Scope& scope, Items& items) const;
  // query_group.cc
  Result<Query> grouped_query(const Select& query, const Input& input, Items items);
  Result<void> add_keys(const Select& query, const Scope& scope, Items& items, Grouping& grouping, BindContext& around);
  PlanPtr with_empty_groups(PlanPtr group, const Grouping& grouping) const;
  // query_set.cc
  Result<Query> plan_set_operation(const Select& query);
  Result<Query> plan_values(const Select& query);
  Result<Query> order_set_result(const Select& query, QueryRole role, Query result);
  Result<Limits> limits(const Select& query) const;
  PlanPtr first_rows(const Query& query, const Limits& limits) const;
  // query_input.cc
  Result<Input> input(const Relation& from);
  Result<Input> named_input(const Identifier& name);
  Result<Input> function_input(const Relation& from, const Input* before, bool keeps_empty = false);
  Result<void> add_windows(const Relation& from, Input& input) const;
  Result<void> rename(const Relation& from, Input& input) const;
  // query_join.cc
  Result<Input> joined_input(const Join& join);
  Result<Input> joined_inputs(const Join& join, Input left, const Input& right);
  Result<void> join_on(const Join& join, Input& left, const Input& right, Input& both);
  Result<void> merge_columns(const Join& join, const Input& left, const Input& right, Input& both,
                             std::vector<ExpressionPtr>& conditions) const;

  const SourceText& text_;
  const Catalog& catalog_;
  AdHocQuery ad_hoc_;
  std::vector<std::string> reads_;
  std::vector<std::pair<std::string_view, Input>> with_;  // queries that WITH names, the nearest last
  const std::vector<columnar::Type>* wanted_ = nullptr;   // of the query that is planned next: what its untyped columns become
  OuterReferences* outer_ = nullptr;                      // of the query that is planned; null: it may look at nothing around it
  bool is_view_ = false;                                  // what is planned lasts
  size_t names_ = 0;
  size_t nesting_ = 0;  // queries in terms of one another
};

// The columns of `plan` that go with event time: a source's own, or what is computed from it alone. One that changes while its
// row stays (the greatest time of a group) does not: the row would have to leave a window that is closed.
std::vector<size_t> event_times_of(const PlanNode& plan, const Catalog& catalog);

// A length of time, in microseconds. Errors: no interval, months (their length differs), not above 0 unless `may_be_zero`.
Result<int64_t> bind_duration(const SourceText& text, Span at, const columnar::Value& value, bool may_be_zero);

// `name`, or with a number where `taken` has it already.
std::string unique_name(const std::string& name, std::set<std::string>& taken);
bool has_aggregate(const Expr& expr);
std::vector<size_t> first_columns(size_t count);

}  // namespace weir::sql
