// The transactional IDs of one partition of __transaction_state during one leader epoch of this broker.
//
// Owner: CoordinatorRuntime. Tasks that serve requests or wait for markers share it.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - A state takes effect when its record is queued; a response waits until the record is committed.
// - An ending transaction has exactly one task that writes its markers, and only that task changes its state.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "weir/coordinator/runtime/coordinator_partition.h"
#include "weir/coordinator/runtime/coordinator_runtime.h"
#include "weir/coordinator/runtime/record_writer.h"
#include "weir/coordinator/txn/marker_queue.h"
#include "weir/coordinator/txn/record.h"
#include "weir/metadata/service.h"

namespace weir::coordinator::txn {

struct TxnPartitionServices {
  metadata::MetadataService& metadata;
  codec::Codecs& codecs;
  MarkerQueue& markers;
  bool planted_marker_before_prepare = false;
};

class TxnPartition final : public CoordinatorPartition, public std::enable_shared_from_this<TxnPartition> {
 public:
  TxnPartition(WriterPlace place, TxnPartitionServices services);

  void on_record(const record::BatchView& batch, const record::Record& one) override;
  void on_loaded() override;
  void on_unloaded() override;

  // Returns null if the ID is unknown. The result is valid until the next change.
  const TxnState* find(std::string_view id) const;
  template <typename Visit>
  void for_each(Visit visit) const {
    for (const auto& [id, entry] : entries_) visit(id, entry.state);
  }

  // Queues `next`, if given, and starts writing markers if it ends a transaction. Returns the offset that a response about `id`
  // must wait for. Propagates errors from RecordWriter::write(); nothing changes on error.
  Result<Offset> write(const std::string& id, std::optional<TxnState> next);
  Task<Result<void>> wait_committed(Offset offset) { return writer_.wait_committed(offset, stop_.token()); }

  // Deletes up to `count` IDs that have been unused for `retention_ms`, and returns how many it deleted.
  size_t expire_ids(int64_t retention_ms, size_t count);

 private:
  struct Entry {
    TxnState state;
    Offset last = kNoOffset;  // offset of the ID's last record; kNoOffset if it was loaded from the log
  };

  Result<Offset> append(const TxnRecord& record);
  static Task<void> finish(std::shared_ptr<TxnPartition> self, std::string id);
  Task<void> write_markers(TxnState ended);
  static Task<void> send_marker(TxnPartition* self, BrokerId leader, Marker marker, std::set<TopicPartition>* missing);
  // Waits for the retry backoff. Returns false if the leadership has ended.
  Task<bool> backoff(int failures);

  WriterPlace place_;
  TxnPartitionServices services_;
  std::map<std::string, Entry, std::less<>> entries_;
  runtime::StopSource stop_;
  RecordWriter writer_;
};

}  // namespace weir::coordinator::txn
