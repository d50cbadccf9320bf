// What a view computes, as a tree of steps: sql makes it, Graph runs it. Pure values.
//
// Holds    - a node's schema is what its expressions and those of its parent speak of
//          - text() is the same for the same meaning: plans are compared by it to tell whether stored state can be kept
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/columnar/expression/collection.h"
#include "weir/columnar/expression/expression.h"
#include "weir/columnar/json/json_reader.h"
#include "weir/streams/frontier.h"

namespace weir::streams {

using columnar::ExpressionPtr;
using columnar::SchemaPtr;

// The records that somebody looks at; the default is all. Others may come too.
struct ScanRange {
  std::optional<int64_t> partition;
  std::optional<int64_t> offset;    // the first one, of each partition
  std::optional<int64_t> end;       // the offset behind the last one
  std::optional<int64_t> since_ms;  // the first record of that time or later, and what lies behind it
  bool stops_at_log_end = false;    // somebody waits for the present end: brokers are to say at once that there is no more
};

// A topic read as rows. Its schema: the declared columns, then the hidden ones of kHiddenColumns.
struct SourceDefinition {
  std::string name;
  std::string topic;
  SchemaPtr schema;
  size_t declared = 0;                  // columns that come from the record's value
  bool is_plain = false;                // the value is no JSON: the one declared column is its text
  columnar::EpochUnit time_unit{};      // of times that are bare numbers
  std::optional<size_t> time_column;    // event time; none: the record's timestamp
  int64_t delay_us = 0;                 // how much later than its successors a record of one partition may come
  bool fails_on_missing_topic = false;  // false: waits for it
  ScanRange range = {};                 // of queries that are asked once
  // Columns that are read from the record's key (row_record.h), not from its value. With them a record without a value is a row
  // of weight -1 that has these columns alone: what had this key is gone.
  std::vector<size_t> key = {};
  bool skips_tombstones = false;  // also with a key: each record is a row, and no row goes
};
// After the declared columns: _key text, _partition integer, _offset bigint, _timestamp timestamptz, _headers jsonb.
inline constexpr size_t kHiddenColumns = 5;
enum class HiddenColumn : uint8_t { kKey, kPartition, kOffset, kTimestamp, kHeaders };
// `declared` and the hidden columns behind them.
SchemaPtr source_schema(std::vector<columnar::Field> declared);

// Two columns that must be equal: `left` of the first input, `right` of the second, of one type.
struct JoinKey {
  ExpressionPtr left;
  ExpressionPtr right;
  bool is_null_a_value = false;  // NULL equals NULL
};

// What a window function says of a row, by the rows of its partition in their order.
struct RankFunction {
  enum class Kind : uint8_t {
    kRowNumber,
    kRank,
    kDenseRank,
    kPercentRank,
    kCumeDist,  // cume_dist
    kNtile,     // into `offset` pieces
    kLagLead,   // lag, lead: `offset` rows on, else column `otherwise`
    kNth,       // first_value, last_value, nth_value: row `offset` of the frame from 1, or from -1 backwards
    kAggregate,
  };
  // The rows that it looks at, from those before to those behind.
  struct Frame {
    std::optional<int64_t> begin;  // so many rows on from the row itself; none: the partition's first
    std::optional<int64_t> end;    // none: the partition's last
    bool counts_rows = false;      // false: begin and end are 0, and stand for all rows of equal order
  };
  Kind kind = Kind::kRowNumber;
  std::optional<size_t> argument;  // a column of the input
  int64_t offset = 1;
  std::optional<size_t> otherwise;
  std::optional<columnar::Aggregate> aggregate;  // its argument is `argument`
  Frame frame;
  columnar::Type type;
  std::string name;  // as it was written, for texts: "row_number()"

  std::string text() const;
};

struct PlanNode;
using PlanPtr = std::shared_ptr<const PlanNode>;

struct PlanNode {
  enum class Kind : uint8_t {
    kSource,  // rows of a source
    kView,    // changes of another view of the same job; without a name: one row without columns
    kMap,     // rows for which `condition` is true, as `columns`
    kWindow,  // the input's columns, then window_start and window_end; rows of windows long closed are late and left out
    kGroup,   // one row a group: the keys, then the aggregates
    kJoin,    // pairs of rows of two inputs: the left one's columns, then the right one's
    kUnion,   // the rows of all inputs
    kUnnest,  // the input's columns, then an element of each of `columns`, which are arrays: a row for each
    kRank,    // the input's columns, then what `ranks` say; of each partition by `columns` the rows from `skipped` on
    kUpsert,  // of a source with a key: the row of each key's newest record
  };
  Kind kind = Kind::kMap;
  SchemaPtr schema;
  std::vector<PlanPtr> inputs;
  std::string name;                             // kSource, kView
  ExpressionPtr condition;                      // kMap; null: all rows
  std::vector<ExpressionPtr> columns;           // kMap; kGroup: the keys; kExpand; kRank
  std::vector<columnar::Aggregate> aggregates;  // kGroup
  std::vector<size_t> key;                      // kLatest
  size_t time_column = 0;                       // kWindow: of the input
  int64_t window_us = 0;                        // kWindow
  int64_t slide_us = 0;                         // kWindow: how often one begins; 0: each where the last one ends
  std::optional<size_t> window_key;  // kGroup: the key that is a window's end or start: its state goes when the window is over
  std::vector<JoinKey> join_keys;    // kJoin
  bool keeps_left = false;           // kJoin: rows of that side without a partner come too; kExpand: rows without elements
  bool keeps_right = false;          // kJoin
  bool has_ordinal = false;          // kExpand: a last column counts the elements from 1
  std::vector<columnar::SortKey> order;  // kRank
  std::vector<RankFunction> ranks;       // kRank
  uint64_t skipped = 0;                  // kRank
  std::optional<uint64_t> first;         // kRank: how many rows of a partition come; none: all
};

// Indented, one step a line, the last step first: what EXPLAIN shows.
std::string text_of(const PlanNode& plan);
// The same with the types of all that state is made of: stored state is good for a plan with the same text.
std::string state_text_of(const PlanNode& plan);

// Whether no row of its result ever goes.
bool is_append_only(const PlanNode& plan);

// How long the windows are that `group` groups by; none when its state does not go with them: it has no window_key, or the
// windows were made in another view.
std::optional<int64_t> window_of(const PlanNode& group);

struct ViewDefinition {
  std::string name;
  PlanPtr plan;
  std::vector<size_t> key;  // columns of the plan's schema that tell rows apart; empty: all of them
};

}  // namespace weir::streams
