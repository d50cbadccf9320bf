// Reads the records of a topic for HTTP, within the node's RecordBudget. client::Consumer is not suitable, because it
// decompresses on the event loop, which also serves Kafka clients.
//
// Owner: one request. The constructor arguments must outlive it. Calls must not overlap.
//
// Errors: those of the cluster; kDeadlineExceeded; kCancelled.
#pragma once

#include <optional>
#include <string>

#include "weir/base/function_ref.h"
#include "weir/client/cluster.h"
#include "weir/console/record_budget.h"
#include "weir/registry/record_schemas.h"

namespace weir::console {

// The offsets from `begin` up to, but excluding, `end`.
struct OffsetRange {
  Offset begin;
  Offset end;
};

struct RecordSource {
  client::Cluster& cluster;
  registry::SchemaReader& schemas;
  RecordBudget& budget;
  runtime::StopToken stop = {};  // ends a read
  std::string user = {};         // empty if not authenticated
};

// Valid only while it is visited.
struct VisitedRecord {
  const record::Record& record;
  const registry::RecordSchemas& schemas;
  const Error* error;  // if set, the batch is too large, and `record` has only an offset and the timestamp of the batch
  // "committed", "aborted", or "pending" from the last stable offset on. Empty outside a transaction. A constant.
  std::string_view transaction = {};

  // RecordSchemas::decode, up to kRecordDecodedBytesMax.
  std::optional<registry::DecodedData> decode(std::optional<ByteView> data) const;
};

struct RecordSelection {
  PartitionIndex partition;
  OffsetRange range;
  size_t count = 1;  // records other than the first or last `count` of the range may be skipped
  bool takes_last = false;
  bool is_offloaded = false;  // the visitor can be slow even for small records
  bool needs_schemas = true;
};

class RecordReader {
 public:
  // May be called on another thread. An error ends the read.
  using Visitor = FunctionRef<Result<void>(const VisitedRecord&)>;

  // `timeout` applies to all reads together. Schemas are awaited only for `schema_timeout`.
  RecordReader(RecordSource source, std::string topic, Duration timeout, Duration schema_timeout);
  RecordReader(const RecordReader&) = delete;
  RecordReader& operator=(const RecordReader&) = delete;
  ~RecordReader() { source_.cluster.give_back(lane_); }

  // Visits the records that still exist, in the order of their offsets.
  runtime::Task<Result<void>> read(RecordSelection selection, Visitor visit);

 private:
  struct Unvisited;

  // These remove what they have read from `left`.
  runtime::Task<Result<void>> fetch(RecordSelection& left, const Visitor& visit);
  runtime::Task<Result<void>> read_batch(record::BatchView batch, std::string_view transaction, RecordSelection& left,
                                         Unvisited& into);
  runtime::Task<Result<void>> visit_all(Unvisited unvisited, RecordSelection selection, const Visitor& visit);
  Result<void> check_deadline() const;

  RecordSource source_;
  runtime::Environment& environment_;
  std::string topic_;
  client::Patience patience_;
  client::Patience schema_patience_;
  rpc::Lane lane_;
};

}  // namespace weir::console
