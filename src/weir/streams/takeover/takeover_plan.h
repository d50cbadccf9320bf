// How the state of a plan becomes that of its edited version: the result of compare_plans.h, and the input of takeover.h.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/planted_bug.h"
#include "weir/streams/takeover/row_mapping.h"
#include "weir/streams/view/view_layout.h"

namespace weir::streams {

// Something of the plan before an edit, and of the plan after it.
template <typename T>
struct OldAndNew {
  T old = {};
  T next = {};
};

struct AggregateOrigin {
  enum class Kind : uint8_t {
    kNone,    // it starts empty, or is the row count
    kState,   // a copy of the old state
    kCount,   // the count with which the state of a sum begins
    kResult,  // the old sum or extreme, cast to another type
  };
  Kind kind = Kind::kNone;
  size_t aggregate = 0;
};

struct GroupConversion {
  OldAndNew<PlanPtr> steps;
  std::vector<AggregateOrigin> aggregates = {};
  std::optional<RowMapping> keys = {};  // set if they are reordered, or if a condition removes groups
};

// The result rows that a group can still retract. They must equal what the new plan computes from the new state.
struct OpenRows {
  OldAndNew<size_t> lines;                    // of the group
  OldAndNew<std::vector<PlanPtr>> maps = {};  // the steps above it, from the bottom
  bool are_all = false;                       // no result outlives its state
};

struct RowConversion {
  RowMapping mapping;
  ColumnOrigins origins = {};
  std::optional<OpenRows> recomputed = {};
  bool changes_values = false;  // of a column that has an origin
  bool changes_rows = false;    // it may add or remove rows
};

// The tables of a step are copied, except for those that `group`, `schedule`, `upsert` or `top_n` converts.
struct StepTakeover {
  OldAndNew<size_t> lines;                // in the text of the plans
  int64_t longer_us = 0;                  // the change of its time limits
  std::string_view watermark_table = {};  // see MethodLayout
  int64_t longer_ttl_us = 0;
  std::optional<GroupConversion> group = {};
  std::optional<RowConversion> schedule = {};
  std::optional<RowMapping> upsert = {};
  std::optional<RowMapping> top_n = {};
  bool compares_json_by_value = false;  // of both steps
};

// Writes the new form of one row of a table to `into`.
using TableConversion = std::function<Result<void>(std::string_view key, std::string_view row, Table& into)>;
using TableConversions = std::map<std::string, TableConversion, std::less<>>;  // by the name of the table

struct Takeover {
  std::vector<StepTakeover> steps;  // inputs first
  RowConversion result;
  OldAndNew<ViewLayout> layouts = {};  // only of a view
  // Of a view: turns the rows that a reader has consumed into the new layout. Not set if they would not have unique keys.
  std::optional<RowMapping> copy = {};
  TableConversions own_tables = {};  // the other tables outside the plan are copied

  bool is_from_now_on = false;
  bool has_new_limits = false;
  bool has_shorter_limits = false;
  bool mixes_ages = false;
  // An expression that can fail is gone. The rows for which it has failed are not stored, but can be retracted.
  bool may_retract_unchecked = false;
  PlantedBug planted = PlantedBug::kNone;
};

}  // namespace weir::streams
