// Plans a query: turns its syntax tree into a tree of streams::PlanNode.
//
// Errors: kInvalidArgument, positioned at the invalid construct.
#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/catalog.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/planner/grouping_sets.h"

namespace weir::sql {

// A planned query. Its columns are the visible ones, then those used only by ORDER BY, then the outer columns that it refers to.
struct Query {
  PlanPtr plan;
  // The default key of alerts, so a planner version must not change it for a query that an earlier one accepted. Views and sinks
  // without a key derive one from the properties of their plan.
  std::vector<size_t> key;  // the columns that identify a row; empty for all columns or a single row
  bool is_keyed = false;    // false if rows can repeat, or if the select list omits a GROUP BY column
  size_t visible = 0;
  std::vector<ResultOrder> order = {};
  size_t outer_columns = 0;             // the number of trailing outer columns
  bool is_single_row = false;           // an aggregate without GROUP BY returns exactly one row
  std::vector<std::string> names = {};  // the selected names of the visible columns; the plan's names are made unique
  std::vector<bool> is_untyped = {};    // per visible column: whether it is an untyped literal
  bool has_ambiguous_null_key = false;  // a FULL JOIN may give two rows whose key columns are all NULL
  bool has_view_order = false;          // `order` is inherited, and passes to the queries that read this one
  PlanPtr ordered_plan = {};            // see Object::ordered_plan
  // Per visible column; empty unless the query reads pg_catalog.
  std::vector<CatalogType> catalog_types = {};
};

// The columns of the enclosing query that a correlated subquery refers to.
struct OuterReferences {
  struct Column {
    std::string relation;
    std::string name;
    ExpressionPtr value;  // bound in the enclosing query
  };
  Binder* enclosing = nullptr;
  std::vector<Column> columns;  // the outer columns referenced so far
  PlanPtr domain;               // produces the distinct values of `columns`; set after the first pass
};

class ClausePlanner;

class QueryPlanner {
 public:
  QueryPlanner(const SourceText& text, const Catalog& catalog) : text_(text), catalog_(catalog) {}

  // Plans a stored query, whose result has no order.
  Result<Query> plan(const Select& query);
  // Plans the query of a view, with its order and its column list.
  Result<Query> plan_view(const CreateViewStatement& view);
  // An ad hoc query. The caller applies the order, LIMIT and OFFSET.
  struct AdHocQuery {
    Query query;
    std::optional<uint64_t> limit;
    uint64_t offset = 0;
  };
  Result<AdHocQuery> plan_ad_hoc(const SelectStatement& statement);
  // The objects that the queries planned so far refer to, without duplicates.
  const std::vector<std::string>& reads() const { return reads_; }

  // For ClausePlanner. Plans a subquery of an expression that `enclosing` is binding, and adds its outer references to `outer`.
  Result<Query> plan_subquery(const Select& query, Binder& enclosing, OuterReferences& outer, bool is_order_used);
  const SourceText& text() const { return text_; }
  const Catalog& catalog() const { return catalog_; }
  PlannerRules rules() const { return catalog_.rules(); }
  bool is_stored_query() const { return is_view_; }
  // Whether comparisons with now() become time filters. Otherwise the clock is a constant.
  bool has_time_filters() const;
  // A unique name for a generated column. These names are part of the stored plan text.
  std::string generate_column_name(std::string_view prefix);

 private:
  // The windows of SESSION, which depend on the GROUP BY keys. Until the group is planned, their bounds are two columns of NULLs.
  struct SessionWindows {
    size_t time_column = 0;
    size_t start_column = 0;  // window_end follows it
    int64_t gap_us = 0;
    Span at;

    bool has_bound(const std::vector<size_t>& columns) const;
  };
  struct Input {
    Query query;
    Scope scope;
    std::optional<SessionWindows> sessions = {};
  };
  struct Item {
    std::string name;
    const Expr* expr = nullptr;  // null for input column `column`, expanded from *
    size_t column = 0;
    Span at;
    std::optional<size_t> key = {};                      // the GROUP BY key that refers to this item
    std::optional<columnar::TypeKind> merged_kind = {};  // of `column`; see ScopeColumn
  };
  // The select list: the visible items, then the hidden ones.
  struct Items {
    std::vector<Item> all;
    size_t visible = 0;
    std::vector<ResultOrder> order;        // indexes into `all`
    std::vector<size_t> distinct_on;       // indexes into `all`
    bool is_distinct_before_sets = false;  // DISTINCT ON applies before the set-returning functions
  };
  struct Limits {
    std::optional<uint64_t> limit;
    uint64_t offset = 0;
  };
  struct BoundJoin {
    Scope scope;                                    // the columns of both sides
    std::vector<ExpressionPtr> conditions;          // over `scope`
    std::vector<std::pair<size_t, size_t>> merged;  // the left and right column of each name in USING
    bool is_factored = false;                       // conjuncts were factored out of an OR
    bool lacks_outer_columns = false;               // ON refers to the enclosing query, so it is not bound yet
    bool is_filter = false;                         // ON is applied to the result of the inner join, as WHERE is
    // If ON of an outer join has subqueries: the sides, extended by their values. `conditions` then read these.
    PlanPtr extended_left = {};
    PlanPtr extended_right = {};
  };
  // Rows of functions and VALUES are numbered only where their order can change a result.
  struct PositionUse {
    bool in_input = false;
    bool in_result = false;  // its limit or the enclosing query uses the order of the result
  };
  enum class QueryRole : uint8_t { kNested, kView, kAdHoc };

  // query_planner.cc
  Result<Query> plan_select(const Select& query, QueryRole role);
  Result<void> add_named_query(const NamedQuery& named, size_t first);
  Result<void> plan_with(const Select& query);
  Result<Query> plan_body(const Select& query, QueryRole role);
  Result<void> apply_where(const Expr& where, Input& from, std::string_view clause = "WHERE");
  Result<PlanPtr> optimize(Span at, PlanPtr plan) const;
  Result<Query> plan_ungrouped_query(const Input& input, const Items& items, const std::vector<columnar::Type>* target_types);
  // Binds the item at `index`. An untyped literal gets its target type, or else text, and is marked in `result`.
  Result<ExpressionPtr> bind_item(Binder& binder, const Expr& expr, size_t index, const std::vector<columnar::Type>* target_types,
                                  Query& result) const;
  Result<void> order_outer_columns(Span at, OuterReferences& outer) const;
  void join_outer_domain(Input& input) const;
  // Makes the last columns of `input` its outer columns.
  void add_outer_columns(Input& input) const;
  Result<Query> apply_distinct_and_limit(const Select& query, QueryRole role, Query result, const Items& items);
  Result<void> check_order(const Select& query, QueryRole role) const;
  // query_items.cc
  Result<Items> items(const Select& query, const Scope& scope, QueryRole role);
  Result<void> add_star(const Expr& star, const Scope& scope, std::vector<Item>& items) const;
  Result<void> add_order(const Select& query, const Scope& scope, Items& items) const;
  void add_offset_order(const Select& query, const Scope& scope, Items& items) const;
  // Passes DISTINCT ON to the planner of the select list, if it must apply it. `columns` are the bound items.
  static void pass_distinct_on(const Items& items, const std::vector<ExpressionPtr>& columns, ClausePlanner& clause);
  // query_catalog.cc
  std::vector<CatalogType> catalog_types_of(const Items& items, const Scope& scope) const;
  Result<PlanPtr> plan_recursion(Span at, const PlanPtr& start) const;
  // query_order.cc
  PositionUse position_use_of(const Select& query, QueryRole role) const;
  // Gives the scope of `from` the order of its only relation. Returns whether the result of `query` has that order too.
  Result<bool> take_input_order(const Select& query, Input& from);
  // query_group.cc
  // `dependent_keys`: columns that GROUP BY determines, and that become further keys.
  Result<Query> plan_grouped_query(const Select& query, const Input& input, Items items,
                                   const std::vector<columnar::Type>* target_types, const std::set<size_t>& dependent_keys = {});
  Result<size_t> add_key(const Expr& expr, const Scope& scope, Items& items, Grouping& grouping, Binder& binder,
                         bool has_sets) const;
  Result<std::vector<GroupingSet>> add_keys(const Select& query, const Scope& scope, Items& items, Grouping& grouping,
                                            BindContext& context) const;
  Result<PlanPtr> plan_groups(const Select& query, const Input& input, PlanPtr plan, Grouping& grouping,
                              const std::vector<GroupingSet>& sets, std::vector<std::string> names) const;
  // query_set.cc
  Result<Query> plan_set_operation(const Select& query);
  Result<Query> plan_values(const Select& query);
  Result<Query> order_set_result(const Select& query, QueryRole role, Query result);
  Result<Limits> limits(const Select& query) const;
  PlanPtr apply_limits(const Query& query, const Limits& limits) const;
  // query_input.cc
  // `is_joined`: `from` is the right side of a join, which handles FOR SYSTEM_TIME.
  Result<Input> input(const Relation& from, bool is_joined = false);
  Result<Input> plan_named_relation(const Identifier& name);
  Result<Input> plan_table_function(const Relation& from, const Input* before, bool keeps_empty = false);
  Result<void> apply_as_of(const Relation& from, Input& input);
  Result<void> rename(const Relation& from, Input& input) const;
  // query_window.cc
  Result<void> add_windows(const Relation& from, Input& input) const;
  Result<PlanPtr> with_sessions(PlanPtr plan, const SessionWindows& sessions, Grouping& grouping) const;
  // query_match.cc
  Result<Input> plan_match(const MatchRecognizeClause& clause, const Input& input);
  // query_join.cc
  Result<Input> plan_join(const Join& join);
  // `from` is the right side of `join`. For a comma, it may also be the relations with which that side begins.
  Result<Input> join_relation(const Join& join, const Input& left, const Relation& from);
  Result<Input> plan_function_join(const Join& join, const Input& left, const Relation& from);
  // `correlation`: the keys that pair the rows of a LATERAL subquery with their left rows.
  Result<Input> plan_join_of_inputs(const Join& join, Input left, Input right, std::vector<streams::JoinKey> correlation = {});
  void add_row_markers(Input& input);
  Result<BoundJoin> bind_join(const Join& join, const Input& left, const Input& right);
  Result<void> bind_join_condition(const Join& join, const Input& left, const Input& right, BoundJoin& both);
  Result<void> merge_columns(const Join& join, const Input& left, const Input& right, BoundJoin& both) const;
  Result<PlanPtr> plan_outer_join(const Join& join, const PlanPtr& left, const PlanPtr& right,
                                  const std::vector<ExpressionPtr>& conditions, std::vector<streams::JoinKey> correlation);
  // query_lateral.cc
  Result<Input> plan_lateral_join(const Join& join, Input left, const Relation& from);

  const SourceText& text_;
  const Catalog& catalog_;
  const CreateViewStatement* view_ = nullptr;  // set by plan_view()
  const Select* select_ = nullptr;             // the current query
  PositionUse positions_;                      // of the current query
  std::vector<std::string> reads_;
  std::vector<std::pair<std::string_view, Input>> with_;       // the WITH queries in scope, innermost last
  const std::vector<columnar::Type>* target_types_ = nullptr;  // the types for the untyped columns of the next query to plan
  OuterReferences* outer_ = nullptr;  // the current subquery's outer references; null if they are not allowed
  bool is_view_ = false;              // a stored query is being planned
  size_t generated_name_count_ = 0;
  size_t subquery_depth_ = 0;  // the depth of subqueries in expressions
};

// Returns the columns of `plan` that carry event time: a source's event time column, or a value computed from that column alone.
// A column whose value can be updated, such as a group's latest time, does not qualify, because the row would have to leave a
// closed window.
std::vector<size_t> event_times_of(const PlanNode& plan, const Catalog& catalog);
bool is_event_time(const PlanNode& plan, size_t column, const Catalog& catalog);

// `scope` has the columns of the object or the query.
void set_catalog_types(Scope& scope, const Object& object);
void set_catalog_types(Scope& scope, const Query& query);
// Marks the columns of a finished plan for clients; see columnar::OidAlias.
Result<PlanPtr> with_catalog_types(PlanPtr plan, const std::vector<CatalogType>& types);

// `order` is that of the last relation of the scope, which begins at `first_column`.
void set_scope_order(Scope& scope, const std::vector<ResultOrder>& order, size_t first_column);

// Converts an interval to microseconds. Fails if `value` is not an interval, contains months (whose length varies), exceeds 100
// years, is negative, or is zero and `may_be_zero` is false.
Result<int64_t> bind_duration(const SourceText& text, Span at, const columnar::Value& value, bool may_be_zero);

// Returns `name`, with a numeric suffix if it is in `taken`, and adds the result to `taken`.
std::string unique_name(const std::string& name, std::set<std::string>& taken);
// The error (42803) for a query over SESSION that does not group by the sessions.
std::unexpected<Error> session_group_error(const SourceText& text, Span at);
// Whether the error says that a column or a relation was not found.
bool is_undefined_name(const Error& error);
// The name that PostgreSQL gives to a column without AS.
std::string default_column_name(const Expr& expr);
bool has_aggregate(const Expr& expr);
bool has_set_returning_call(const Expr& expr);
std::vector<size_t> first_columns(size_t count);
// The positions of the `key` columns in the select list, or nullopt unless all of them are selected.
std::optional<std::vector<size_t>> visible_key(const std::vector<size_t>& key, std::span<const ExpressionPtr> columns);
// The outer columns, which are the last columns of the query.
std::vector<ExpressionPtr> outer_columns_of(const Query& query);
std::vector<columnar::SortKey> sort_keys_of(const columnar::Schema& schema, const std::vector<ResultOrder>& order);
// The index of the item that `number` stands for in `clause`, among the `visible` ones.
Result<size_t> select_list_position(const SourceText& text, const Expr& number, std::string_view clause, size_t visible);
PlanPtr except_all(const PlanPtr& left, const PlanPtr& right);

}  // namespace weir::sql
