// The segments of one log, in offset order: lookup, roll, truncation and replacement.
//
// Owner: Log::Core. Reads in progress share ownership of the segments that they use.
//
// Shard: runs on the log's shard.
//
// Invariants, once the log is loaded:
// - The list is never empty, and base offsets increase strictly.
// - Appends go to active(). The writer is at writing(), which lags behind active() while a roll is queued.
// - generation() changes whenever existing data is truncated or replaced. A read that spans a change must be repeated.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/storage/log_context.h"
#include "weir/storage/segment.h"
#include "weir/storage/txn_index_list.h"

namespace weir::storage {

class SegmentList {
 public:
  using Segments = std::vector<std::shared_ptr<Segment>>;

  // Marks a truncation as in progress for as long as it lives.
  class Truncation {
   public:
    explicit Truncation(SegmentList& list);
    ~Truncation() { list_.truncating_ = false; }
    Truncation(const Truncation&) = delete;
    Truncation& operator=(const Truncation&) = delete;

   private:
    SegmentList& list_;
  };

  explicit SegmentList(const LogContext& context) : context_(context) {}
  SegmentList(const SegmentList&) = delete;
  SegmentList& operator=(const SegmentList&) = delete;

  // Copy the vector before iterating across a co_await.
  const Segments& all() const { return segments_; }
  size_t size() const { return segments_.size(); }
  bool empty() const { return segments_.empty(); }
  const std::shared_ptr<Segment>& operator[](size_t index) const { return segments_[index]; }
  Segment& active() const { return *segments_.back(); }
  const std::shared_ptr<Segment>& writing() const { return writing_; }
  Offset first_base_offset() const { return segments_.front()->base_offset(); }
  // Returns the index of the last segment that starts at or before `offset`, or 0 if there is none.
  size_t index_of(Offset offset) const;
  // Whether the writer has moved on to a later segment.
  bool is_behind_writer(const Segment& segment) const { return segment.base_offset() < writing_->base_offset(); }
  size_t count_behind_writer() const { return index_of(writing_->base_offset()); }
  int64_t size_bytes(size_t first_index = 0) const;
  // Returns the base offset of the first segment that has a transaction index file, or kNoOffset.
  Offset first_with_txn_index() const;
  // See TxnIndexList. Saving requires the maintenance lock, except during loading.
  Task<Result<void>> load_txn_index_list() { return txn_index_list_.load(context_.files); }
  Task<Result<void>> save_txn_index_list() { return txn_index_list_.save(context_.files, segments_); }
  std::optional<Offset> first_missing_txn_index() const { return txn_index_list_.first_missing(segments_); }

  // Creates a segment without adding it to the list or creating its files.
  std::shared_ptr<Segment> make_segment(Offset base) const;
  // Fills the empty list with the segments found on disk, given in any order.
  void assign(Segments found);
  // Seals the active segment and starts a new one at `base`.
  void roll(Offset base, TimestampMs now);
  void set_writing(std::shared_ptr<Segment> segment);
  // Replaces all segments with an empty one at `base`. Returns the old segments, whose files still exist.
  Segments restart_at(Offset base);
  // Deletes the segments from `index` on, and their files without delay, because their offsets will be reused.
  Task<Result<void>> delete_from(size_t index);
  // Deletes the files of segments that have left the list: newest first and one at a time, so that a crash leaves no hole.
  Task<Result<void>> delete_files(Segments removed) const;
  // Removes `first`, which must be the oldest segment, from the list.
  void pop_front(const Segment& first);
  // Whether `run` is a contiguous part of the list that excludes the active segment.
  bool contains_run(const Segments& run) const;
  // Replaces `run` with `cleaned`, which has the same base offset.
  void replace(const Segments& run, std::shared_ptr<Segment> cleaned);
  // Removes the .swap suffix from the files of `cleaned`. May be retried after a transient error.
  Task<Result<void>> rename_into_place(Segment& cleaned);

  uint64_t generation() const { return generation_; }
  // The files do not match the offsets yet: appends are rejected and reads wait.
  bool is_truncating() const { return truncating_; }
  // A read that misses a file during rename_into_place() waits and retries.
  bool is_renaming() const { return renaming_; }

 private:
  std::shared_ptr<Segment> make_segment(Offset base, TimestampMs now) const;

  const LogContext& context_;
  Segments segments_;
  std::shared_ptr<Segment> writing_;
  TxnIndexList txn_index_list_;
  uint64_t generation_ = 0;
  bool truncating_ = false;
  bool renaming_ = false;
};

}  // namespace weir::storage
