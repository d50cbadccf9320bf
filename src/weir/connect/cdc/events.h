// Writes rows as change events in Debezium's JSON envelope, without the schema part. Pure.
//
// Format: the key is an object of the key columns. The value is
//   {"before":ROW,"after":ROW,"source":{"connector":"weir",...,"generation":N},"op":"r|c|u|d","ts_ms":N}
// and a tombstone follows each delete. The generation identifies the table's latest snapshot or TRUNCATE (stale_keys.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/connect/cdc/values.h"

namespace weir::connect {
struct SourceBatch;
}

namespace weir::connect::cdc {

struct Datum {
  // kUnchanged is a TOAST value that an UPDATE did not change. The WAL does not contain it.
  enum class Kind : char { kNull = 'n', kUnchanged = 'u', kText = 't' };
  Kind kind = Kind::kNull;
  std::string_view text = {};
};
using Tuple = std::vector<Datum>;

struct RelationColumn {
  std::string name;
  uint32_t type = 0;  // the database's identifier
  int32_t modifier = -1;
  bool is_in_identity = false;
};

// The columns of a tuple.
struct RowFormat {
  struct Field {
    RelationColumn column;
    ValueType type;
    std::string label;  // "name":
  };
  void add(RelationColumn column, const ValueType& type);
  std::optional<size_t> find(std::string_view name) const;

  // These replace the contents of `out`. write_key() returns false if a key column has no value.
  void write_row(std::string& out, const Tuple& row) const;
  bool write_key(std::string& out, const Tuple& row) const;

  std::vector<Field> fields;
  std::vector<size_t> key;  // indexes of `fields`
};

enum class Operation : char { kRead = 'r', kCreate = 'c', kUpdate = 'u', kDelete = 'd' };

// Where and when a change happened.
struct EventOrigin {
  uint32_t xid = 0;
  uint64_t lsn = 0;
  uint64_t sequence = 0;  // the number of the change within its transaction
  int64_t commit_ms = 0;
  int64_t now_ms = 0;
  int64_t valid_from_us = 0;
  std::optional<std::string> gtid = {};  // as JSON; it is written instead of `xid` and `lsn`
};

// Where the unchanged TOAST values of a row come from.
enum class ToastValues : uint8_t { kLogged, kReread, kUnavailable };

struct Event {
  size_t table = 0;
  Operation operation = Operation::kRead;
  std::string_view key;
  std::string_view before = "null";
  std::string_view after = "null";
  int64_t generation = 0;
  ToastValues toast = ToastValues::kLogged;
};

// Returns the constant fields at the start of "source".
std::string source_fields(std::string_view source, std::string_view database, std::string_view schema, std::string_view table);
void append_event(SourceBatch& batch, const Event& event, std::string_view source_fields, const EventOrigin& origin);
// Returns 0 for a value that append_event() did not write.
int64_t generation_of(std::string_view value);

}  // namespace weir::connect::cdc
