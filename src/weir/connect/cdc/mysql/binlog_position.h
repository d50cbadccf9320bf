// The position of a MySQL source. It is stored as JSON, and is valid on every server that has its transactions. Pure.
#pragma once

#include "weir/connect/cdc/position.h"
#include "weir/mysql/gtid.h"

namespace weir::connect::cdc {

// A restored server gives the GTIDs that it has lost to other transactions, but those have other times.
struct LastTransaction {
  mysql::GtidSet before;
  mysql::Gtid gtid;
  int64_t commit_us = 0;
};

struct BinlogPosition : CapturePosition {
  mysql::GtidSet gtids = {};  // these transactions are complete
  // What precedes the oldest XA transaction that is only prepared. The log is read from here, to get its rows again.
  std::optional<mysql::GtidSet> restart = {};
  std::optional<mysql::Gtid> partial = {};  // it was written in part; see TableProgress::partial_rows
  std::optional<LastTransaction> last = {};
  bool has_gap = false;  // the server was seen in a state in which its log may lack changes

  const mysql::GtidSet& start() const { return restart ? *restart : gtids; }
};

std::string position_text(const BinlogPosition& position);
// An empty text is the position of a new source. Errors: kMalformedFile.
Result<BinlogPosition> parse_binlog_position(std::string_view text);

}  // namespace weir::connect::cdc
