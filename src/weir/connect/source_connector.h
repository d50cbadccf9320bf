// The interface of a connector that reads another system. SourceTask (source_task.h) writes each batch and its position to Kafka
// in one transaction, so a connector that can continue from a position is exactly once.
//
// An object serves one purpose: describe(), monitor(), drop(), or open() followed by next() until the first error or
// a change of the recoveries. Then close() is called. Every retry makes a new object. Calls that return a Task never overlap.
//
// Errors: is_transient() (retry.h) decides whether the source retries or stops. The message is shown to the user.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/columnar/type.h"
#include "weir/connect/context.h"
#include "weir/connect/options.h"
#include "weir/connect/status.h"
#include "weir/rpc/connection.h"
#include "weir/streams/cut.h"

namespace weir::connect {

// A table of the other system. It becomes the relation SOURCE.NAME: a source in the debezium format over a compacted topic.
struct SourceTable {
  struct Column {
    std::string name;
    columnar::Type type;
  };
  std::string name;   // "orders"
  std::string topic;  // "shop.public.orders"; see topic_name_of()
  std::vector<Column> columns = {};
  std::vector<size_t> key = {};  // indexes of `columns`
};

// Returns `name` with each byte that a topic name cannot contain written as "-" and two hex digits.
std::string topic_name_of(std::string_view name);

// What readers may use of a table at a cut; see streams::TableCut.
struct TableCompleteness {
  bool has_all_rows = false;
  streams::ColumnDigests columns = {};
  std::string warning = {};
  std::vector<streams::VersionWarning> version_warnings = {};
};

struct SourceBatch {
  static constexpr uint32_t kNull = UINT32_MAX;
  struct Record {
    uint32_t table = 0;           // an index of SourceStart::tables
    uint32_t key_size = kNull;    // kNull for no key
    uint32_t value_size = kNull;  // kNull for a tombstone
    TimestampMs timestamp = kNoTimestamp;
    std::optional<int64_t> valid_from_us = {};  // see streams/version_header.h
  };

  void add(size_t table, std::optional<std::string_view> key, std::optional<std::string_view> value,
           TimestampMs timestamp = kNoTimestamp);

  std::vector<Record> records;
  std::string bytes;  // the key and then the value of each record, without gaps
  // Where to continue after these records, in the connector's own format. If it is empty or unchanged and there are no records,
  // and no new cut, nothing is written.
  std::string position;
  // For a source with tables: set if the batch ends between two transactions of the other system, with an entry for each table.
  // Readers see records only once such a batch has followed or included them.
  std::optional<std::vector<TableCompleteness>> cut;
};

// Reads back what the source has written, for example to delete the rows of a truncated table.
class CommittedRecords {
 public:
  class Visitor {
   public:
    virtual ~Visitor() = default;
    // `value` is nullopt for a tombstone. The views are valid during the call.
    virtual void on_record(std::string_view key, std::optional<std::string_view> value) = 0;
  };
  virtual ~CommittedRecords() = default;
  // Visits all records of a table's topic, including those of every batch that next() has returned. The records of one key are
  // in order.
  virtual Task<Result<void>> scan(size_t table, Visitor* visitor, runtime::StopToken stop) = 0;
};

// A process that was suspended may continue after another has taken its source over. A connector therefore reads the state of the
// other system, calls confirm(), and then changes only what it has seen. That cannot be the work of a successor.
class SourceFence {
 public:
  virtual ~SourceFence() = default;
  // Succeeds if no other process had taken the source over at the time of the call.
  virtual Task<Result<void>> confirm() = 0;
};

struct SourceStart {
  // Empty for a new source. Remote resources that a dropped source of the same name left behind must not be continued then.
  std::string position;
  // As describe() returned them when the statement was executed. A source without tables has one entry, for its topic.
  std::vector<SourceTable> tables;
  CommittedRecords* committed = nullptr;  // valid until close()
  SourceFence* fence = nullptr;           // likewise
  // The tables whose topics lack what precedes the position. request_snapshot() is called for each before the first batch.
  std::vector<size_t> lost_tables = {};
  std::vector<size_t> empty_tables = {};  // their topics have never had a record
};

class SourceConnector {
 public:
  virtual ~SourceConnector() = default;

  // Called before describe() if the source exists, with the tables that it has so far.
  virtual void set_declared_tables(const std::vector<SourceTable>&) {}
  // Called before monitor() and drop() in a cluster with recoveries, where the position may name the remote resources.
  virtual Result<void> set_position(std::string_view) { return {}; }
  // Called for CREATE SOURCE and ALTER SOURCE ... REFRESH, also in a dry run, so it changes nothing. Checks that the source can
  // work, and returns its tables. `position` is empty for a new source; otherwise fail if the options cannot continue from it.
  virtual Task<Result<std::vector<SourceTable>>> describe(std::string position, rpc::Patience patience) = 0;

  // Connects, and creates the remote resources if necessary.
  virtual Task<Result<void>> open(SourceStart start, rpc::Patience patience) = 0;
  // After open(): the ID of the recovery because of which it reads its tables again, or zero.
  virtual Uuid rereads_after() const { return {}; }
  // Returns as soon as there are records: all that are available, up to about `bytes_max`. At `patience.deadline`, about a second
  // away, returns a batch without records instead of an error. All earlier batches have been committed and acknowledged.
  virtual Task<Result<SourceBatch>> next(size_t bytes_max, rpc::Patience patience) = 0;
  // The batch with this position is committed, so the other system may discard what precedes it.
  virtual void acknowledge(std::string_view position) = 0;
  // Asks to read a table again. Called between open() and next(), or between two calls of next(). The position of the following
  // batch must record the request.
  virtual void request_snapshot(size_t table) = 0;
  // Sets the lag and the warnings, sets the state to kSnapshotting or kRunning, and adds new dead letters. Called after open()
  // and after each batch.
  virtual void update_status(Status& status) = 0;

  // Called every 10 s in every state of the source, also while it is paused or has failed. Watches what the source costs the
  // other system, and returns warnings.
  virtual Task<Result<std::vector<std::string>>> monitor(rpc::Patience) { co_return std::vector<std::string>(); }

  // Called for DROP SOURCE: removes the remote resources. The message of an error says what is left
  // behind and how to remove it; it becomes a warning, and the source is dropped nevertheless.
  virtual Task<Result<void>> drop(rpc::Patience patience) = 0;

  // Ends the connections and the tasks of this object.
  virtual Task<void> close() = 0;
};

struct SourceIdentity {
  std::string name;        // of the source
  std::string cluster_id;  // of the Kafka cluster; with `name` it identifies remote resources
  // Whether the source may remove the padding of char(n) if it is new. make_source_connector() sets it from the options.
  bool trims_captured_chars = false;
};

// A factory reads `options` and performs no I/O. Its caller rejects the options that it has not read.
using SourceFactory = Result<std::unique_ptr<SourceConnector>> (*)(Context& context, const SourceIdentity& identity,
                                                                   Options& options);
Result<std::unique_ptr<SourceConnector>> make_file_source(Context& context, const SourceIdentity& identity, Options& options);
namespace cdc {
Result<std::unique_ptr<SourceConnector>> make_postgres_source(Context& context, const SourceIdentity& identity, Options& options);
Result<std::unique_ptr<SourceConnector>> make_mysql_source(Context& context, const SourceIdentity& identity, Options& options);
}  // namespace cdc

// For tests: replaces the connector that the options of a source name.
class SourceOverride {
 public:
  virtual ~SourceOverride() = default;
  virtual std::unique_ptr<SourceConnector> make_connector(Context& context) = 0;
};

// Calls the factory that `options` names (source_factory.cc).
Result<std::unique_ptr<SourceConnector>> make_source_connector(Context& context, const SourceIdentity& identity,
                                                               const streams::ConnectorOptions& options);

}  // namespace weir::connect
