// The definition of a dashboard, and the planning of its queries for a time range and the values of its variables. No I/O.
//
// Invariants: the value of a variable becomes a literal of the syntax tree, and never part of a SQL text.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/sql/panel_description.h"
#include "weir/sql/parser/syntax.h"
#include "weir/sql/prepare.h"

namespace weir::sql {

struct StatementContext;  // binder/statement/statements.h

inline constexpr size_t kDashboardPanelsMax = 100;
inline constexpr size_t kDashboardVariablesMax = 20;
inline constexpr size_t kDashboardRowsMax = 10'000;  // per query
// The value of now() and :time_to while CREATE checks the queries. It is constant, so that a stored statement stays valid.
inline constexpr columnar::TimestampUs kDashboardCheckTimeUs = 86'400'000'000;

struct Dashboard {
  using Options = PanelOptions;
  // The query of a panel or of a variable.
  struct Query {
    std::string id;    // the index of the panel, or ":name"
    std::string kind;  // of the panel; empty for a variable
    std::string sql;
    std::vector<std::string> reads = {};  // the objects and topics that it names
    // The next five include what it reads through plain views.
    std::vector<ObjectPtr> sources = {};  // also tables and topics
    std::vector<std::string> views = {};  // materialized views
    uint64_t fingerprint = 0;             // of the definitions of all its inputs
    bool reads_clock = false;             // or a system table: the result changes without a change of `views`
    bool reads_topics = false;
    bool uses_time_range = false;
    bool is_append_only = false;  // apart from its LIMIT and the time range
    Options options = {};         // of the panel
  };
  struct Variable {
    VariableBinding binding;  // with the default value
    std::string type;         // empty if it was omitted
    std::optional<size_t> query = {};
  };
  struct Panel {
    std::string kind;
    std::string title;
    Options options = {};
    std::optional<size_t> query = {};  // an index of `queries`
  };

  uint64_t text_hash = 0;  // of the statement
  Options options;
  int64_t time_range_us = 0;  // 0 for all time
  std::string time_zone;      // the session zone of its queries; if empty, UTC
  std::vector<Variable> variables;
  std::vector<Panel> panels;
  std::vector<Query> queries;
};

// What a viewer has selected. A relative range has no `to_us`, so that it includes the rows of a producer whose clock is ahead.
struct DashboardSelection {
  std::optional<columnar::TimestampUs> from_us = {};
  std::optional<columnar::TimestampUs> to_us = {};
  std::vector<std::pair<std::string, std::optional<std::string>>> variables = {};  // the others have their defaults
  int64_t utc_offset_us = 0;   // of the viewer, for whom a time without a zone is local time
  std::string time_zone = {};  // of the viewer; replaces `utc_offset_us`. The zone of the dashboard replaces both
};

struct PreparedPanel {
  Prepared statement;        // SelectRows, which returns at most kDashboardRowsMax + 1 rows
  bool is_reversed = false;  // the rows arrive in reverse order, so that the limit keeps the newest
  bool is_filtered = false;  // by the time range
  PanelDescription description = {};
  streams::PlanPtr logical_plan = {};
  std::optional<std::vector<size_t>> key = {};  // the columns that identify a row, if the planner knows them
};

// Sets the members of `query` that follow from its text and from the objects `open`, which it names.
void note_query_inputs(const Catalog& catalog, std::vector<std::string> open, Dashboard::Query& query);

// :time_from and :time_to
std::vector<VariableBinding> time_range_variables(columnar::TimestampUs from_us, columnar::TimestampUs to_us);

// Plans the query of a panel or of a variable, which `statement` is parsed from.
Result<PreparedPanel> bind_panel_query(const StatementContext& context, const SelectStatement& statement,
                                       const Dashboard::Query& query, const DashboardSelection& selection);
// Errors: those of prepare(), positioned in `query.sql`.
Result<PreparedPanel> prepare_panel(const Dashboard& dashboard, const Dashboard::Query& query,
                                    const DashboardSelection& selection, const Catalog& catalog, columnar::TimestampUs now);

}  // namespace weir::sql
