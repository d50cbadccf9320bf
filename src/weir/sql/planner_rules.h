// The differences between the versions of the planner. A stored object is planned by the version that created it, including that
// version's bugs, so that its state stays valid.
//
// Invariants: other files test a rule, never a version number. A change to the plan of a statement that a release has accepted is
// a new rule of a new version. A release adds at most one version.
#pragma once

namespace weir::sql {

inline constexpr int kFirstPlannerVersion = 1;
inline constexpr int kPlannerVersion = 8;

struct PlannerRules {
  int version = kPlannerVersion;

  // Rules that change results or state: both versions accept a statement, but plan or evaluate it differently.
  bool folds_sign_into_number = version >= 2;       // -2147483648 is an integer
  bool formats_boolean_as_letter = version >= 2;    // format() prints t or f
  bool filters_any_value = version >= 2;            // any_value() applies FILTER
  bool keeps_bit_aggregate_type = version >= 2;     // bit_and() and the like return the type of their argument
  bool accepts_null_delimiter = version >= 2;       // string_agg() takes it as an empty string
  bool squares_distinct_values = version >= 2;      // variance(DISTINCT x) removes duplicates of x, not of its square
  bool shares_subquery_input = version >= 2;        // the subqueries of a clause take their outer values from its input
  bool qualified_name_skips_with = version >= 2;    // public.name is never a WITH query
  bool target_types_skip_with = version >= 2;       // INSERT's column types do not apply to WITH queries
  bool keeps_unmatched_regexp_rows = version >= 2;  // in a LEFT JOIN with regexp_matches()
  bool set_functions_remove_key = version >= 2;     // in the select list of a grouped query
  bool detects_ambiguous_null_key = version >= 2;   // of a FULL JOIN
  bool adds_window_to_key = version >= 2;           // if windows overlap
  bool sets_table_retention = version >= 2;         // the topic of a table without a key does not use the broker's default

  bool has_unicode_initcap = version >= 3;  // words end at Unicode's punctuation marks and symbols

  bool guards_variance_underflow = version >= 4;  // the result is 0 instead of an error

  bool has_step_methods = version >= 5;             // optimizer/physical_plan.h; also derives keys and limits windows
  bool has_zone_names = version >= 5;               // such as 'Europe/Berlin'
  bool has_time_filters = version >= 5;             // comparisons with now() in stored queries
  bool has_incremental_percentiles = version >= 5;  // for a constant fraction
  bool has_lateral_subqueries = version >= 5;       // which also need the keys of correlated subqueries
  bool has_outer_join_conditions = version >= 5;    // besides equality keys
  bool orders_joins = version >= 5;                 // optimizer/join_order.h
  bool factors_join_conditions = version >= 5;      // optimizer/common_conjuncts.h
  bool filters_before_subqueries = version >= 5;    // conditions without subqueries are applied first
  bool decorrelates_subqueries = version >= 5;      // optimizer/decorrelate.h
  bool groups_by_outer_columns = version >= 5;      // GROUP BY with only outer columns differs from no GROUP BY
  bool natural_join_skips_merged = version >= 5;    // the columns that an earlier join has merged
  bool projects_window_input = version >= 5;        // so that its unused columns can be pruned

  bool has_column_watermarks = version >= 6;     // a column loses its watermark where old values can appear or be retracted
  bool delays_temporal_joins = version >= 6;     // with EMIT ON WINDOW CLOSE, until the watermark has passed the left row
  bool has_long_idle_timeout = version >= 6;     // the default of idle_timeout is a minute instead of a second
  bool lists_view_watermarks = version >= 6;     // weir.views has the watermark columns
  bool has_calendar_windows = version >= 6;      // months and offsets; short windows follow every change of a zone's clock
  bool has_infinite_times = version >= 6;        // text and numbers convert to 'infinity'; date - date and age() can fail
  bool has_view_order = version >= 6;            // and column lists
  bool follows_schemas = version >= 6;           // fields are followed through versions; an Avro union of records has columns
  bool has_window_aggregates = version >= 6;     // all aggregates accept OVER, and collect their values in the window's order
  bool closes_window_functions = version >= 6;   // EMIT ON WINDOW CLOSE accepts functions that are ordered by event time
  bool has_exact_variance = version >= 6;        // the squares of floating-point values are not rounded
  bool has_portable_math = version >= 6;         // instead of columnar/functions/math_v1.h
  bool keeps_literals_untyped = version >= 6;    // in the select list of a grouped query, until a set operation gives them a type
  bool has_wide_json_numbers = version >= 6;     // jsonb numbers such as 1e40 are sorted and cast by value; also < for jsonb[]
  bool has_dates_with_offset = version >= 6;     // such as '2000-01-01 +02'
  bool has_window_chunks = version >= 6;         // streams/ops/rank/over_chunk.h
  bool casts_array_elements = version >= 6;      // in ARRAY[...]::type[], each by itself
  bool replays_expiring_windows = version >= 6;  // a sink inlines the views that have them

  bool tracks_alert_rows = version >= 7;        // each row of an alert's key has its own delay and firing
  bool reads_dates_with_offset = version >= 7;  // a field of a record can be "2000-01-01Z"
  bool compares_json_by_value = version >= 7;   // the jsonb numbers 1e40 and 10e39 are equal, and have one key
  bool reads_connect_schemas = version >= 7;    // the dates, times and decimals in Kafka Connect's envelope of a JSON record
  bool checks_change_events = version >= 7;     // a source of Debezium's events stops at one whose values it cannot know
  bool marks_subquery_rows = version >= 7;      // IN and EXISTS join whether a subquery has rows and NULLs, not their numbers
  bool shares_window_arguments = version >= 7;  // a window function reads an argument from its ORDER BY column
  bool trims_captured_chars = version >= 7;     // a new PostgreSQL source removes the padding of char(n)

  // Functions follow PostgreSQL at the ends of their ranges and for rare template patterns; docs/internals/columnar.md lists
  // them.
  bool handles_edge_cases = version >= 7;
  bool backdates_table_loads = version >= 7;  // alert/table_loads.h
  bool has_reader_views = version >= 7;       // binder/statement/reader_view.cc
  bool narrows_copies = version >= 7;         // of the views of other jobs; streams/view/needed_rows.h
  bool has_tool_queries = version >= 7;       // the forms that ORMs and SQL editors send, such as date(x)

  bool lists_failing_since = version >= 8;  // weir.connectors has that column

  // Rules that only add a check: an earlier version accepts the statement, so that its stored objects still load.
  bool limits_planning = version >= 2;                // planning_budget.h, and the size of constants
  bool rejects_outer_aggregates = version >= 2;       // an aggregate of only the outer query's columns
  bool checks_function_join_constant = version >= 2;  // a LEFT JOIN with a function rejects ON false and ON NULL
  bool rejects_mixed_array_values = version >= 4;     // an array and jsonb in one column of VALUES
  bool checks_set_order_position = version >= 7;      // one that overflows, in the ORDER BY of UNION or VALUES
  // A stored function stays valid if a later version has a built-in function of the same name.
  bool reserves_function_names = version == kPlannerVersion;
};

}  // namespace weir::sql
