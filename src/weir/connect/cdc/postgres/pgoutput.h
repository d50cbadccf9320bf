// Parses the messages of PostgreSQL's output plugin pgoutput, protocol version 1, with values in text format. Pure.
//
// Format: "Logical Replication Message Formats" in the PostgreSQL documentation.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/connect/cdc/events.h"

namespace weir::connect::cdc {

// One object is reused for all messages. Only the fields of the current kind are valid, and views point into the input.
struct PgoutputMessage {
  enum class Kind : char {
    kBegin = 'B',
    kCommit = 'C',
    kRelation = 'R',
    kInsert = 'I',
    kUpdate = 'U',
    kDelete = 'D',
    kTruncate = 'T',
    kMessage = 'M',
    kOrigin = 'O',
    kType = 'Y',
  };
  Kind kind = Kind::kBegin;
  uint64_t lsn = 0;            // kBegin: the start of the commit record; kCommit: its end
  int64_t commit_time_us = 0;  // kBegin; since 2000
  uint32_t xid = 0;            // kBegin
  uint32_t relation = 0;       // the table's OID
  std::vector<RelationColumn> columns;
  bool has_full_identity = false;  // kRelation
  bool has_old_row = false;        // an UPDATE has one if its key has changed, or with REPLICA IDENTITY FULL
  bool is_old_row_whole = false;   // otherwise only the key columns have values
  Tuple old_row;
  Tuple new_row;
  std::vector<uint32_t> truncated;
  std::string_view prefix;  // kMessage
  std::string_view content;
};

// Errors: kMalformedFrame.
Result<void> parse_pgoutput(ByteView bytes, PgoutputMessage& into);

}  // namespace weir::connect::cdc
