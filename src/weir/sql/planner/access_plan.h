// Finds the rows that an ad hoc query needs from each materialized view, table and source. No I/O.
//
// The result depends neither on indexes nor on the values of parameters; access_path.h applies both at each execution.
//
// Invariants: the plan still evaluates all of its conditions, so it may be given more rows than it needs.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/sql/planner/key_condition.h"
#include "weir/sql/prepare.h"

namespace weir::sql {

struct AccessPlan {
  struct Relation {
    std::string name;
    columnar::SchemaPtr schema;
    std::vector<size_t> columns;  // those that the plan reads
    size_t readers = 0;
  };
  // Of the rows that pass the reader's filters, only the first `count` are needed.
  struct Limit {
    std::vector<SelectRows::Order> order;
    uint64_t count = 0;
    bool has_ties = false;  // also those that equal the last one in `order`
  };
  // One occurrence of a relation in the plan. The expressions refer to the relation's columns.
  struct Reader {
    size_t relation = 0;
    KeyCondition condition = {};
    std::vector<columnar::ExpressionPtr> filters = {};  // conditions of the steps directly above it, lowest first
    std::optional<Limit> limit = {};
    bool prefers_key_order = false;  // its rows become the result, and there is no ORDER BY
  };
  // Values of the filtered rows of one reader, which include all values that an input of a join has for a key.
  struct JoinKey {
    size_t reader = 0;
    columnar::ExpressionPtr value;
    columnar::ExpressionPtr element;  // if not null, `value` is an array, and this converts its elements
    std::vector<size_t> users = {};   // the readers whose conditions refer to it
  };
  // One occurrence of a source. Below the current rows of its keys, it needs all records.
  struct Scan {
    std::string source;
    Reader needed;
  };

  std::vector<Scan> scans;
  std::vector<Relation> relations;
  std::vector<Reader> readers;
  std::vector<JoinKey> join_keys;
};

AccessPlan plan_access(const SelectRows& query);

}  // namespace weir::sql
