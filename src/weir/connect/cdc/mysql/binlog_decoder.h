// Turns the events of MySQL's binary log into records, and keeps the position that follows them. Pure.
//
// A transaction is its GTID, followed by one statement, or by table maps, rows and a commit. Rows are decoded with the columns of
// their table map, never with the current definition. The rows of an XA transaction are kept until its XA COMMIT.
//
// Owner: MysqlCapture, which performs the I/O that the results ask for.
//
// Invariants:
// - Whatever may have changed a table without whole row events makes its rows or columns outdated before the next cut.
// - A chunk is written only when the log has reached its end, so any DDL that it has seen has discarded it by then.
#pragma once

#include <set>
#include <unordered_map>

#include "weir/connect/cdc/change_recorder.h"
#include "weir/connect/cdc/mysql/binlog_position.h"
#include "weir/connect/cdc/mysql/mysql_table.h"
#include "weir/mysql/binlog.h"
#include "weir/mysql/statement.h"

namespace weir::connect::cdc {

class BinlogDecoder final : public ChangeRecorder {
 public:
  // For one compressed transaction, and for all prepared ones. Beyond it, the tables are read again.
  static constexpr size_t kBufferedBytesMax = 256 << 20;

  // The first three outlive this object. The server sends what follows position.start().
  BinlogDecoder(const CaptureSettings& settings, const MysqlServer& server, const std::vector<ListedTable>& listed,
                BinlogPosition position);

  void set_tables(std::vector<MysqlTable> tables);
  const MysqlTable& table(size_t index) const { return definitions_[index]; }
  // These tables may have another definition now. The owner removes them.
  std::set<size_t>& altered_tables() { return altered_; }
  // Why tables are read again. The owner removes it.
  std::string& notice() { return notice_; }
  void note_unfit_values(size_t table) { position_.tables[table].has_unfit_values = true; }
  // For a transaction that was written in part, and that the server will not repeat next.
  void abandon_partial_transaction();

  // Errors: kMalformedFrame; kFeatureNotSupported for an unknown event.
  Result<Outcome> on_event(ByteView bytes);
  // While this is true, call take_step() instead of on_event().
  bool has_step() const { return queued_.remaining() > 0 || is_chunk_due(); }
  Result<Outcome> take_step();

  const mysql::GtidSet& received() const { return received_; }
  mysql::Coordinate coordinate() const { return stream_.coordinate(); }
  // Call it when all received transactions are visible. Returns what a chunk that is read next is known to see.
  Visibility begin_chunk();
  void set_chunk_end(mysql::Coordinate end) { chunk_end_ = end; }
  const BinlogPosition& position();

 private:
  // A table map.
  struct Binding {
    struct Source {
      size_t column = 0;
      size_t field = 0;
      MysqlType type;
    };
    Bytes event_body;
    std::optional<size_t> table = {};  // nullopt if it is not captured
    std::vector<mysql::Column> columns = {};
    std::vector<Source> sources = {};
    std::vector<size_t> missing_fields = {};
  };
  struct RowImage {
    std::vector<std::optional<std::string_view>> values;  // by column
    std::vector<std::string> decoded;                     // likewise
    std::vector<std::string> converted;                   // by field
    Tuple tuple;
  };
  struct XaTransaction {
    mysql::GtidSet before;
    std::string xid = {};
    Writer events = {};
    bool is_incomplete = false;
  };

  bool awaits_rest_of_transaction() const override { return position_.partial.has_value(); }
  bool is_chunk_due() const { return merge_.has_chunk() && !is_in_transaction_ && coordinate() >= chunk_end_; }
  Result<Outcome> dispatch(const mysql::Event& event);
  Result<void> begin_transaction(const mysql::Event& event);
  void end_transaction();
  Result<Outcome> on_query(const mysql::Event& event);
  Outcome on_ddl(const std::vector<mysql::TableChange>& changes);
  void on_column_changes(size_t table, const std::map<std::string, std::string>& columns);
  Outcome end_xa(const std::string& xid, bool commits);
  Outcome commit_xa(XaTransaction transaction);
  Result<Outcome> on_payload(const mysql::Event& event);
  void on_table_map(const mysql::Event& event);
  void bind(Binding& binding) const;
  Result<Outcome> on_rows(const mysql::Event& event);
  static void read_image(Reader& in, const Binding& binding, size_t fields, RowImage& image);
  // For changes that the log does not show as whole rows. `table` is nullopt if any may have changed.
  Outcome lose(std::optional<size_t> table, std::string_view reason);

  const CaptureSettings& settings_;
  const MysqlServer& server_;
  const std::vector<ListedTable>& listed_;
  BinlogPosition position_;
  std::vector<MysqlTable> definitions_;
  std::set<size_t> altered_;
  std::string notice_;

  mysql::EventStream stream_;
  mysql::GtidSet received_;
  bool is_replaying_;          // received_ is behind the position, for the sake of a prepared transaction
  uint64_t transactions_ = 0;  // numbers them for the merge
  mysql::TransactionStart transaction_;
  bool is_repeated_ = false;               // the position includes it
  std::optional<std::string> ending_xid_;  // it commits or rolls back this prepared transaction
  std::map<size_t, int64_t> row_numbers_;  // by table, within the transaction
  std::optional<XaTransaction> xa_;        // the current transaction
  std::vector<XaTransaction> prepared_;    // the oldest first
  Bytes queue_;                            // the events of a compressed or XA transaction
  Reader queued_{{}};
  std::unordered_map<uint64_t, Binding> bindings_;  // by the table's ID
  mysql::Coordinate chunk_end_;
  Bytes scratch_;
  RowImage old_row_;
  RowImage new_row_;
};

}  // namespace weir::connect::cdc
