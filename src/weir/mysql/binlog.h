// Parses the events of the binary log of MySQL 8 and MariaDB 10.5, or later. Views point into the input. Pure.
//
// Format: "Binlog Event" in MySQL's source documentation, and "Replication Protocol" in MariaDB's.
//
// Errors: kMalformedFrame, unless stated otherwise.
#pragma once

#include <cstdint>
#include <vector>

#include "weir/mysql/gtid.h"
#include "weir/mysql/values.h"

namespace weir::mysql {

enum class EventKind : uint8_t {
  kIgnored,
  kUnknown,
  kGtid,
  kQuery,
  kLoadData,  // logged as a statement
  kIncident,  // the server could not log some changes
  kCommit,
  kXaPrepare,
  kPayload,  // the compressed events of a transaction
  kTableMap,
  kInsert,
  kUpdate,
  kDelete,
  kPartialUpdate,  // of JSON values
};

struct Event {
  EventKind kind() const;
  // In the format that take_event() reads.
  void append_to(Writer& events) const;

  uint8_t type = 0;
  uint32_t seconds = 0;
  uint32_t server = 0;
  uint32_t end = 0;  // the low bits of its end in the file, or 0
  uint16_t flags = 0;
  ByteView body = {};
};
inline constexpr Event kCommitEvent{.type = 16};

// Takes one of a sequence of events without checksums.
Result<Event> take_event(Reader& events);

// A place in the log of one server.
struct Coordinate {
  // The name of a file ends in its number.
  static Coordinate of(std::string_view file, uint64_t offset);
  friend auto operator<=>(const Coordinate&, const Coordinate&) = default;

  uint64_t file = 0;
  uint64_t offset = 0;
};

// Follows the events that one connection receives.
class EventStream {
 public:
  // Verifies and removes the checksum.
  Result<Event> accept(ByteView bytes);
  // The end of the last event.
  Coordinate coordinate() const { return coordinate_; }

 private:
  Coordinate coordinate_;
  bool has_checksums_ = false;
};

struct TransactionStart {
  Gtid gtid = {};
  int64_t commit_us = 0;
  bool is_single_statement = true;  // unless that is BEGIN or XA START
  bool is_xa = false;               // MariaDB logs no XA START
};
Result<TransactionStart> parse_gtid(const Event& event);

struct Query {
  std::string_view database;
  std::string_view text;
};
// `scratch` holds what is decompressed.
Result<Query> parse_query(const Event& event, Bytes& scratch);
// Whether the event commits its transaction instead.
bool is_one_phase(const Event& xa_prepare);
// Errors: also kOutputTooLarge.
Result<Bytes> decompress_payload(const Event& event, size_t bytes_max);

// For kTableMap and the events with rows.
uint64_t table_id_of(const Event& event);

struct TableMap {
  std::string_view database;
  std::string_view table;
  ByteView definition;
};
TableMap parse_table_map(const Event& event);
// The columns have no names unless binlog_row_metadata is FULL.
Result<std::vector<Column>> parse_columns(const TableMap& map, Flavor flavor);

struct RowImages {
  size_t columns = 0;
  bool has_all_columns = false;
  ByteView rows;  // each image has a bitmap of its NULLs, and the other values. An update has the old and then the new one
};
Result<RowImages> parse_rows(const Event& event, Bytes& scratch);

}  // namespace weir::mysql
