// Collects the changes of one input of a join by key, so that its JoinStore rewrites a key once for many batches.
//
// Owner: HashJoin, which applies the changes of a key before it reads that key, and all others before the epoch ends.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "weir/streams/operator.h"
#include "weir/streams/ops/join/join_rows.h"
#include "weir/streams/ops/join/join_store.h"
#include "weir/streams/ops/key_list.h"

namespace weir::streams {

class JoinBuffer {
 public:
  static constexpr size_t kBytesMax = size_t{8} << 20;

  // The bytes that the changes of one batch refer to.
  struct Rows {
    PackedRows packed;
    KeyList orders;
  };

  size_t bytes() const { return bytes_; }
  bool is_empty() const { return batches_.empty(); }
  // If true, call apply_some() until it is false before adding a batch. It stays true until the buffer is empty, also if the
  // store has been spilled since the last batch.
  bool is_full(const JoinStore& store) const {
    return bytes_ >= kBytesMax || applied_ > 0 || (!is_empty() && store.has_spilled_rows());
  }

  // Whether a batch must be added. Unless its keys have many rows, storing it at once is faster, because it is in the CPU cache.
  bool accepts(const JoinStore& store, size_t rows, size_t keys) const {
    return !is_empty() || (keys > 0 && rows >= kRowsPerKeyMin * keys && !store.has_spilled_rows());
  }

  // The result is valid until the buffer is empty.
  const Rows& add_batch(Rows rows);
  // The arguments are those of JoinStore::apply(). `changes` is not empty.
  void add(std::string_view key, std::span<const JoinStore::Change> changes, TimestampUs due);

  void apply(std::span<const std::string_view> keys, JoinStore& store, Output& out);
  // Applies the changes of the next keys, about as many as a batch has.
  void apply_some(JoinStore& store, Output& out);

 private:
  static constexpr size_t kRowsPerKeyMin = 4;
  static constexpr uint32_t kNone = UINT32_MAX;

  // The changes of one call of add().
  struct Run {
    const JoinStore::Change* begin;
    uint32_t size;
    uint32_t next = kNone;  // of the same key
  };
  struct RunList {
    uint32_t first = kNone;
    uint32_t last = kNone;
    TimestampUs due = kEndOfTime;
  };
  struct Slot {
    uint32_t hash = 0;
    uint32_t key = kNone;
  };
  struct BatchChanges {
    Rows rows;
    std::vector<JoinStore::Change> changes;  // never reallocated
  };

  // The slot of `key`, or an empty one with its hash.
  Slot& find_slot(std::string_view key);
  void reserve_slots(size_t keys);
  // Returns the number of changes.
  size_t apply_key(size_t key, JoinStore& store, Output& out);

  std::vector<std::unique_ptr<BatchChanges>> batches_;
  std::vector<Run> runs_;
  KeyList keys_;
  std::vector<RunList> runs_of_key_;
  std::vector<Slot> slots_;  // an open-addressing hash table of keys_
  size_t applied_ = 0;       // the keys that apply_some() has passed
  size_t bytes_ = 0;
  std::vector<JoinStore::Change> collected_;
};

}  // namespace weir::streams
