// The plan of a view or a query, as a tree of steps. The sql module builds plans and Graph runs them.
//
// Invariants:
// - The expressions of a node refer to the schemas of its inputs.
// - Equal plans have equal text (text_of, state_text_of). The text decides whether stored state can be reused.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/columnar/expression/collection.h"
#include "weir/columnar/expression/expression.h"
#include "weir/columnar/time/epoch_unit.h"
#include "weir/streams/frontier.h"

namespace weir::streams {

using columnar::ExpressionPtr;
using columnar::SchemaPtr;

struct TableStart;  // source/table_start.h

// Records that a scan omits, if the topic has this ID.
struct SkippedOffsets {
  struct Range {
    int64_t begin = 0;
    int64_t end = 0;  // exclusive
    bool operator==(const Range&) const = default;
  };
  Uuid topic = {};
  std::vector<std::vector<Range>> partitions = {};  // by index; ascending and disjoint
  bool operator==(const SkippedOffsets&) const = default;
};

// The records of a topic that a query needs; by default all. The scan may return more.
struct ScanRange {
  std::optional<int64_t> partition;
  std::optional<int64_t> offset;    // the first offset in each partition
  std::optional<int64_t> end;       // the end offset, exclusive
  std::optional<int64_t> since_ms;  // start at the first record with this timestamp or a later one
  bool stops_at_log_end = false;    // stop at the current end offsets; fetches do not wait for new records
  bool starts_at_log_end = false;   // start at the end offsets that the partitions have when reading first begins
  std::shared_ptr<const TableStart> table_start = {};
  SkippedOffsets skipped = {};
  bool operator==(const ScanRange&) const = default;
};

struct RecordFormat;    // record_format.h
struct SourceFields;    // source/source_fields.h
struct PlanProperties;  // plan_properties.h
struct StepMethod;      // step_method.h
struct RowPattern;      // row_pattern.h
struct ErrorPolicy;     // source/error_policy.h

// A topic that is read as rows. Its schema has the declared columns, then kHiddenColumns hidden ones.
struct SourceDefinition {
  std::string name;
  std::string topic;
  SchemaPtr schema;
  size_t declared = 0;                  // the number of columns that are decoded from the record
  bool is_plain = false;                // the record value is a single string column instead of JSON
  columnar::EpochUnit time_unit{};      // the unit of timestamps that are written as numbers
  std::optional<size_t> time_column;    // the event time; nullopt for the record's timestamp
  int64_t delay_us = 0;                 // how far out of order the records of one partition may be
  bool fails_on_missing_topic = false;  // if false, waits for the topic to be created
  ScanRange range = {};                 // applies to a partition that has no stored position
  // The columns that are read from the record's key (row_record.h) instead of its value. If there are any, a tombstone becomes a
  // row of weight -1 that has only these columns, and deletes the row with that key.
  std::vector<size_t> key = {};
  bool skips_tombstones = false;                       // ignore tombstones even with a key, so that the source is append-only
  std::shared_ptr<const SourceFields> fields = {};     // nested and computed columns; null if there are none
  std::shared_ptr<const RecordFormat> format = {};     // null for JSON
  std::shared_ptr<const ErrorPolicy> on_error = {};    // null: a record that cannot be read is skipped
  std::shared_ptr<const TableStart> table_start = {};  // null unless a table omits the first records of its topic
  // These are not part of the identity of stored state.
  bool is_table = false;                        // of CREATE TABLE
  std::string checkpoint_topic = {};            // for a captured table: the topic that has its cuts (cut.h)
  std::optional<int64_t> idle_timeout_us = {};  // may be kNeverIdleUs; nullopt: the default of each reader
  std::string late_topic = {};                  // gets the records that are late for a reader (late/late_records.h)
  bool reads_dates_with_offset = false;         // as in columnar::ZoneContext
  bool reads_connect_schemas = false;           // the planner rule of this name
};
// The hidden columns: _key text, _partition integer, _offset bigint, _timestamp timestamptz, _headers jsonb.
inline constexpr size_t kHiddenColumns = 5;
enum class HiddenColumn : uint8_t { kKey, kPartition, kOffset, kTimestamp, kHeaders };
inline size_t hidden_column(const columnar::Schema& source, HiddenColumn column) {
  return source.fields.size() - kHiddenColumns + static_cast<size_t>(column);
}
// Returns `declared` followed by the hidden columns.
SchemaPtr source_schema(std::vector<columnar::Field> declared);

// One equality of a join: `left` over the first input, `right` over the second. Both have the same type.
struct JoinKey {
  ExpressionPtr left;
  ExpressionPtr right;
  bool nulls_equal = false;  // NULL equals NULL
};

// Restricts a join to at most one right row for each left row.
struct TemporalMatch {
  enum class Kind : uint8_t {
    kAsOf,     // ASOF JOIN: the right row whose `right_time` is nearest to `left_time`
    kVersion,  // FOR SYSTEM_TIME AS OF a column: the version of a table's row at `left_time`
    kCurrent,  // FOR SYSTEM_TIME AS OF now(): the right rows at the moment when the left row is processed
  };
  Kind kind = Kind::kAsOf;
  ExpressionPtr left_time;   // over the left input; null for kCurrent
  ExpressionPtr right_time;  // over the right input; kAsOf only
  bool is_strict = false;    // kAsOf: equal times do not match
  bool is_forward = false;   // kAsOf: the right time follows the left time (<= or <)
};

// A window function, which is computed over the ordered rows of a partition.
struct RankFunction {
  enum class Kind : uint8_t {
    kRowNumber,
    kRank,
    kDenseRank,
    kPercentRank,
    kCumeDist,  // cume_dist
    kNtile,     // `offset` is the number of buckets
    kLagLead,   // lag, lead: the row at distance `offset`, or column `otherwise`
    kNthValue,  // first_value, last_value, nth_value: row `offset` of the frame, from 1, or backwards from -1
    kAggregate,
  };
  // The window frame.
  struct Frame {
    std::optional<int64_t> begin;  // relative to the current row; nullopt: UNBOUNDED PRECEDING
    std::optional<int64_t> end;    // nullopt: UNBOUNDED FOLLOWING
    bool counts_rows = false;      // true for ROWS; for RANGE, a set bound is 0 and includes all peers
    // RANGE with an offset: the constant that is added to the ORDER BY value, negative for a smaller value. The corresponding
    // bound above is then 0.
    ExpressionPtr begin_offset = {};
    ExpressionPtr end_offset = {};
  };
  Kind kind = Kind::kRowNumber;
  std::optional<size_t> argument;  // a column of the input
  int64_t offset = 1;
  std::optional<size_t> otherwise;
  std::optional<columnar::Aggregate> aggregate;  // the aggregate's input is column `argument`
  Frame frame;
  columnar::Type type;
  std::string name;  // as written, for plan text: "row_number()"

  std::string text() const;
};

// How the windows of TUMBLE, HOP and CUMULATE differ from multiples of a fixed length since 1970-01-01.
struct WindowCalendar {
  // PlanNode::window_us and slide_us count a month as this long, so they are upper bounds.
  static constexpr int64_t kMonthUs = int64_t{31} * 24 * 3600 * 1'000'000;

  bool has_size_in_months = false;
  bool has_slide_in_months = false;
  // In a time zone: slides of an hour or less also follow the clock, and window_start closes when its own window ends.
  bool follows_clock = false;
  // All bounds are this much later on the local clock.
  int32_t offset_months = 0;
  int64_t offset_us = 0;

  bool operator==(const WindowCalendar&) const = default;
};

struct PlanNode;
using PlanPtr = std::shared_ptr<const PlanNode>;

struct PlanNode {
  enum class Kind : uint8_t {
    kSource,      // the rows of a source
    kView,        // the changes of a materialized view; without a name, one row without columns
    kMap,         // filters by `condition` and projects to `columns`
    kWindow,      // appends window_start and window_end; rows of closed windows are skipped as late
    kGroup,       // one row per group: the keys, then the aggregates
    kJoin,        // equi-join: the columns of the left input, then those of the right
    kUnion,       // the rows of all inputs
    kUnnest,      // appends one element of each array in `columns`, with one row per element
    kRank,        // appends the results of `ranks`; partitions by `columns` and applies `skipped` and `first`
    kUpsert,      // the row of the newest record of each key of a keyed source
    kTimeFilter,  // the rows for which `valid_from` <= now() < `valid_until`
    kMatch,       // one row for each match of `pattern`
  };
  enum class WindowKind : uint8_t {
    kFixed,     // TUMBLE and HOP
    kCumulate,  // windows that share a start and grow by `slide_us`, up to `window_us`
    kSession,   // `window_us` is the gap. A kGroup must follow, whose other keys separate the sessions
  };
  Kind kind = Kind::kMap;
  SchemaPtr schema;
  std::vector<PlanPtr> inputs;
  std::string name;                             // kSource, kView
  ExpressionPtr condition;                      // kMap; kJoin: further restricts the pairs that match; null: all
  std::vector<ExpressionPtr> columns;           // kMap; kGroup: the keys; kUnnest; kRank
  std::vector<columnar::Aggregate> aggregates;  // kGroup
  std::vector<size_t> key;                      // kUpsert
  size_t time_column = 0;                       // kWindow: a column of the input
  int64_t window_us = 0;                        // kWindow
  int64_t slide_us = 0;                         // kWindow: the hop size; 0: tumbling windows
  std::optional<size_t> window_key;      // kGroup: the key that is a window's start or end; the state expires with the window
  std::vector<JoinKey> join_keys;        // kJoin
  bool keeps_left = false;               // kJoin: outer join that preserves this side; kUnnest: keep rows without elements
  bool keeps_right = false;              // kJoin
  bool has_ordinal = false;              // kUnnest: WITH ORDINALITY
  std::vector<columnar::SortKey> order;  // kRank
  std::vector<RankFunction> ranks;       // kRank
  uint64_t skipped = 0;                  // kRank: the offset within each partition
  std::optional<uint64_t> first;         // kRank: the limit for each partition; nullopt: no limit

  WindowKind window_kind = WindowKind::kFixed;  // kWindow
  std::string time_zone;                        // kWindow: windows are aligned in this zone; empty for UTC
  WindowCalendar calendar = {};                 // kWindow
  std::optional<TemporalMatch> temporal;        // kJoin
  ExpressionPtr valid_from;                     // kTimeFilter: a timestamp; null for no bound
  ExpressionPtr valid_until;                    // kTimeFilter
  std::shared_ptr<const RowPattern> pattern;    // kMatch

  // Set only in a physical plan (sql/optimizer/physical_plan.h).
  // kGroup, and kRank with a limit: a key expires `ttl_us` after the latest `ttl_time` of its rows.
  ExpressionPtr ttl_time;
  int64_t ttl_us = 0;                                     // kTimeFilter: if not zero, its clock is the watermark instead of now()
  std::shared_ptr<const StepMethod> method;               // null: the general operator of `kind`
  std::shared_ptr<const PlanProperties> leaf_properties;  // kSource, kView
  bool is_shared = false;                                 // several steps read this node, and it is computed once
  bool compares_json_by_value = false;                    // it has jsonb keys, and follows the planner rule of this name
};

// The windows of a kWindow, without its input. The fields are those of PlanNode.
struct WindowShape {
  PlanNode::WindowKind window_kind = PlanNode::WindowKind::kFixed;
  int64_t window_us = 0;
  int64_t slide_us = 0;
  std::string time_zone = {};
  WindowCalendar calendar = {};

  bool operator==(const WindowShape&) const = default;
};
inline WindowShape shape_of(const PlanNode& window) {
  return {window.window_kind, window.window_us, window.slide_us, window.time_zone, window.calendar};
}

// The identity of a plan: one indented line per step, root first. Alerts store this text with their state, so the text of an
// existing plan must never change. EXPLAIN has its own wording (sql/planner/explain_step.h).
std::string text_of(const PlanNode& plan);
// The identity of a plan with the types of everything that its state contains. Views and sinks store this text, so it must never
// change either.
std::string state_text_of(const PlanNode& plan);
// The first line of state_text_of().
std::string step_text_of(const PlanNode& step);

// Whether the plan never retracts a row of its result. The layout of stored state depends on it, so it is less precise than
// properties_of(), and its result for an existing plan must not change.
bool is_append_only(const PlanNode& plan);

// The size of the windows that `group` groups by. Returns nullopt if its state does not expire with them, because it has no
// window_key or the windows were assigned in another view.
std::optional<int64_t> window_of(const PlanNode& group);

struct ViewDefinition {
  std::string name;
  PlanPtr plan;
  std::vector<size_t> key;  // the columns that identify a row; empty for all columns
  IdleDefault idle_default = IdleDefault::kShort;
};

}  // namespace weir::streams
