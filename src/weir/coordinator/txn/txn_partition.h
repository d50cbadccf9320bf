// The transactional ids of one partition of __transaction_state, in one leadership of this broker.
//
// Owner    Keeper; tasks that serve requests or wait for markers share it.
// Shard    the broker shard.
// Holds    - a state counts from the moment its record is queued; who is told of it waits until that is committed
//          - an id whose transaction ends has one task that asks for the markers, and nobody else changes its state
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
  TxnPartition(WriterPlace place, TxnPartitionServices services, UnloadPartition on_lost);

  void on_record(const record::BatchView& batch, const record::Record& one) override;
  void opened() override;
  void closed() override;

  // Null when the id is not known; until the next change.
  const TxnState* find(std::string_view id) const;
  template <typename Visit>
  void for_each(Visit visit) const {
    for (const auto& [id, entry] : entries_) visit(id, entry.state);
  }

  // Queues `next`, if there is one, and what follows from it begins. The offset that an answer about `id` waits for. Errors:
  // those of Ledger::write; nothing has changed then.
  Result<Offset> write(const std::string& id, std::optional<TxnState> next);
  Task<Result<void>> committed(Offset offset) { return writer_.committed(offset, stop_.token()); }

  // Forgets at most `count` ids that nobody has used for `retention_ms`; how many it were.
  size_t expire_ids(int64_t retention_ms, size_t count);

 private:
  struct Entry {
    TxnState state;
    Offset last = kNoOffset;  // its last record, unless that was there before us
  };

  Result<Offset> append(const TxnRecord& record);
  static Task<void> finish(std::shared_ptr<TxnPartition> self, std::string id);
  Task<void> write_markers(TxnState ended);
  static Task<void> send_marker(TxnPartition* self, BrokerId leader, Marker marker, std::set<TopicPartition>* missing);
  // False when the leadership is over.
  Task<bool> pause(int failures);

  WriterPlace place_;
  TxnPartitionServices services_;
  std::map<std::string, Entry, std::less<>> entries_;
  runtime::StopSource stop_;
  RecordWriter writer_;
};

}  // namespace weir::coordinator::txn
