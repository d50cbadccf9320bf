// The write-ahead log of a job's state, as the job writes it. EpochLog stores it in a directory, and TopicEpochStore in a topic.
//
// Owner: the job. One task calls prepare() and write(); another may call sync() concurrently.
//
// Shard: runs on the job's shard.
//
// Errors: after kNoSpace or kUnavailable from write(), or kUnavailable from sync(), nothing has changed and the call may be
// retried. All other errors are fatal. If prepare() cannot read a spilled row, write() reports that.
#pragma once

#include <optional>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/time.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task.h"
#include "weir/streams/state/epoch_encoder.h"

namespace weir::streams {

class EpochStore {
 public:
  virtual ~EpochStore() = default;

  // Encodes the record of an epoch from the changes of the tables. `head` has all positions and all stopped dataflows.
  void prepare(EpochHeader head, std::span<TakenChanges> taken = {}) {
    WEIR_ASSERT(!prepared_, head.epoch);
    head.durable = durable_epoch_;
    prepared_ = encoder_.encode_epoch(std::move(head), false, taken);
  }
  // Encodes the changes of some tables as a part of the next record.
  void prepare_part(std::span<Table* const> changed) {
    WEIR_ASSERT(!prepared_);
    prepared_ = encoder_.encode_part(changed);
  }
  // Writes the prepared record or part.
  virtual runtime::Task<Result<void>> write() = 0;
  // The table of which prepare() could not read a spilled row, or null.
  const Table* unreadable_table() const { return prepared_ ? prepared_->unreadable_table : nullptr; }

  // Makes everything that was written before the call durable. `deadline` and `stop` limit only a wait for the network.
  virtual runtime::Task<Result<void>> sync(Deadline deadline = {}, runtime::StopToken stop = {}) = 0;
  uint64_t written_epoch() const { return written_epoch_; }
  uint64_t durable_epoch() const { return durable_epoch_; }
  bool has_prepared() const { return prepared_.has_value(); }
  const EpochEncoder& encoder() const { return encoder_; }
  void begin_compaction() { encoder_.begin_compaction(); }
  // The memory of the records that the store still needs.
  virtual size_t buffered_bytes() const { return prepared_ ? prepared_->memory_bytes() : 0; }

 protected:
  explicit EpochStore(size_t image_bytes_min) : encoder_(image_bytes_min) {}

  uint64_t written_epoch_ = 0;
  uint64_t durable_epoch_ = 0;
  std::optional<EncodedEpoch> prepared_;
  EpochEncoder encoder_;
};

}  // namespace weir::streams
