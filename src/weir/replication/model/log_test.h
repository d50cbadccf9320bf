// A replica's log as a vector of epochs and values, with the real LeaderEpochCache. A crash can lose records that are not
// fsynced.
#pragma once

#include <algorithm>
#include <vector>

#include "weir/base/assert.h"
#include "weir/base/prng.h"
#include "weir/storage/leader_epoch_cache.h"
#include "weir/storage/log.h"

namespace weir::replication::model {

struct Record {
  LeaderEpoch epoch;
  int64_t value = 0;
  friend bool operator==(const Record&, const Record&) = default;
};

class ModelLog {
 public:
  Offset start() const { return start_; }
  Offset end() const { return base_ + static_cast<int64_t>(records_.size()); }
  Offset durable_end() const { return durable_end_; }
  LeaderEpoch latest_epoch() const { return epochs_.latest(); }
  storage::EpochEnd end_offset_for_epoch(LeaderEpoch epoch) const {
    const auto found = epochs_.end_of(epoch, end());
    return {found.leader_epoch, found.end_offset};
  }
  const Record& at(Offset offset) const {
    WEIR_ASSERT(offset >= start_ && offset < end(), offset, start_, end());
    return records_[static_cast<size_t>(offset - base_)];
  }

  void begin_epoch(LeaderEpoch epoch) { epochs_.assign(epoch, end()); }
  void append(Record record) {
    epochs_.assign(record.epoch, end());
    records_.push_back(record);
  }
  void synced_to(Offset offset) { durable_end_ = std::max(durable_end_, std::min(offset, end())); }
  void move_start(Offset offset) {
    WEIR_ASSERT(offset <= end(), offset, end());
    if (offset <= start_) return;
    start_ = offset;
    epochs_.truncate_from_start(offset);
  }
  // `keep_epochs_at_end` plants the bug of KAFKA-10706.
  void truncate_to(Offset offset, bool keep_epochs_at_end) {
    if (offset >= end() && keep_epochs_at_end) return;
    if (offset < start_) return restart_at(offset);
    if (offset < end()) records_.resize(static_cast<size_t>(offset - base_));
    durable_end_ = std::min(durable_end_, end());
    epochs_.truncate_from_end(end());
  }
  void restart_at(Offset offset) {
    records_.clear();
    epochs_.clear();
    base_ = start_ = durable_end_ = offset;
  }
  void lose_power(Prng& prng) {
    truncate_to(Offset(prng.between(std::max(durable_end_, start_).value(), end().value())), false);
    durable_end_ = end();
  }

 private:
  Offset base_{0};
  Offset start_{0};
  Offset durable_end_{0};
  std::vector<Record> records_;
  storage::LeaderEpochCache epochs_;
};

}  // namespace weir::replication::model
