// Fetches and buffers the records of one log.
//
// A fetch outlives a call that misses its deadline, and the next call continues it. While more records exist, the next fetch is
// in flight before the caller has processed the last one.
//
// Errors: those of PartitionClient; kOffsetOutOfRange if the position was trimmed or truncated; kCorruptMessage.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "weir/chain/partition_client.h"

namespace weir::chain {

struct LogRecord {
  std::optional<Link> link;  // nullopt for a record of another application, which is void
  ByteView piece;
};

class RecordReader {
 public:
  explicit RecordReader(PartitionClient& partition) : partition_(partition) {}

  // The record at `offset`, or null if it is not buffered. It is valid until the next call.
  const LogRecord* find(Offset offset);
  // Replaces the buffer by the response to one fetch from `offset`, which has no records if the long poll ends first.
  Task<Result<void>> fetch(Offset offset, client::Patience patience);
  // Whether a fetch from `offset` detects that the log has diverged before it.
  bool continues_at(Offset offset) const { return offset == next_; }
  // Abandons the fetch in flight.
  void cancel() { pending_.reset(); }

  // Notes that the log ended at `end` at the time `when`.
  void note_end(Offset end, MonoTime when);
  // The highest end that was noted or fetched, and when that was last reported. kNoOffset before the first.
  Offset end() const { return end_; }
  MonoTime end_reported_at() const { return end_reported_at_; }

 private:
  void submit(Offset offset, PendingFetch::Mode mode);
  Result<void> parse(const PendingFetch& fetched);
  void clear();

  PartitionClient& partition_;
  std::shared_ptr<PendingFetch> pending_;
  SharedBytes bytes_;
  std::vector<Bytes> decompressed_;  // batches that the broker compressed
  std::vector<LogRecord> records_;
  Offset first_ = kNoOffset;                 // of records_
  Offset next_ = kNoOffset;                  // after the last record that was fetched
  LeaderEpoch last_epoch_ = kNoLeaderEpoch;  // of that record
  bool was_empty_ = false;
  Offset end_ = kNoOffset;
  MonoTime end_reported_at_;
};

}  // namespace weir::chain
