// A state machine for tests that records the values applied to it.
#pragma once

#include <string>
#include <vector>

#include "weir/base/assert.h"
#include "weir/raft/quorum.h"

namespace weir::raft {

struct Recorder final : StateMachine {
  std::vector<std::string> values;
  Offset next{0};
  std::optional<SnapshotId> snapshot;

  Result<void> begin_snapshot(SnapshotId id, TimestampMs) override {
    values.clear();
    snapshot = id;
    next = id.end;
    return {};
  }
  Result<void> apply_snapshot(const std::vector<ByteView>& some) override {
    for (const ByteView value : some) values.emplace_back(as_text(value));
    return {};
  }
  Result<void> end_snapshot() override { return {}; }
  Result<void> apply(const CommittedBatch& batch) override {
    WEIR_ASSERT(batch.base_offset >= next, batch.base_offset, next);
    next = batch.base_offset;
    for (const ByteView value : batch.values) {
      values.emplace_back(as_text(value));
      next = next.next();
    }
    return {};
  }
  std::vector<Bytes> content() const {
    std::vector<Bytes> all;
    for (const std::string& value : values) all.push_back(to_bytes(value));
    return all;
  }
};

}  // namespace weir::raft
