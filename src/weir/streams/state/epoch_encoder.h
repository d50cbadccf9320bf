// Encodes the changes of a job's tables as the frames of an epoch log, with incremental checkpoints. Performs no I/O, except that
// tables may read their spilled rows.
//
// Owner: an EpochStore.
//
// Format: docs/formats/epoch-log.md.
//
// Invariants:
// - A record has the changes of every table together with the source positions that they correspond to.
// - The key ranges are checkpointed in turn: the image (snapshot) of a range is written once as many bytes of the log as a range
//   has are obsolete. Rows that are only inserted are therefore written once, and other changes about twice.
// - A cycle begins with a catalog, and is complete when every range has an image. The next record begins a new cycle.
#pragma once

#include <cstdint>
#include <vector>

#include <span>
#include "weir/streams/state/epoch_record.h"
#include "weir/streams/state/slab_buffer.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

// Each image is accounted as at least this size, so that a job with little state does not begin a new cycle every few seconds.
inline constexpr size_t kImageBytesMin = size_t{16} << 10;

struct EncodedEpoch {
  uint64_t epoch = 0;  // for a part, that of the previous record
  Bytes catalog = {};  // a frame that precedes the record; may be empty
  SlabBuffer record = {};
  bool begins_cycle = false;
  bool completes_cycle = false;
  // An error if an image could not read a spilled row of `unreadable_table`. The record must then not be stored.
  Result<void> outcome = {};
  const Table* unreadable_table = nullptr;

  size_t memory_bytes() const { return catalog.capacity() + record.capacity(); }
  // The record without its frame header.
  std::vector<ByteView> record_body() const;
};

// The changes of one table, encoded before the rest of their record.
struct TakenChanges {
  // Touches only `table`, so several threads can share the work of one record.
  void take();

  Table* table;
  SlabBuffer rows = {};
};

class EpochEncoder {
 public:
  explicit EpochEncoder(size_t image_bytes_min = kImageBytesMin) : image_bytes_min_(image_bytes_min) {}

  // Continues a log that ends with `epoch`, and whose last cycle has `images` images; kRanges begins a new cycle. `tables` are in
  // the order of `catalog`.
  void resume(LogCatalog catalog, std::vector<Table*> tables, uint64_t epoch, size_t images, CycleBytes bytes = {});
  // Takes the changes of the tables. `head` has all positions and all stopped dataflows. With `forces_images`, the record has a
  // few megabytes of images even if nothing is obsolete.
  EncodedEpoch encode_epoch(EpochHeader head, bool forces_images = false, std::span<TakenChanges> taken = {});
  // Takes the changes of some of the tables, as a part of the next record.
  EncodedEpoch encode_part(std::span<Table* const> changed);

  // Whether the log is much larger than the tables, as after a dataflow was dropped.
  bool is_oversized() const;
  // Gives each record a few megabytes of images, until the oversized cycles are obsolete.
  void begin_compaction();
  bool is_compacting() const { return compacted_cycles_left_ > 0; }
  // `head` describes the last record.
  LogProgress progress(EpochHeader head) const { return {catalog_, std::move(head), next_range_, bytes_}; }

 private:
  // Begins a cycle and adds the catalog, if they are due.
  EncodedEpoch begin_frames();
  void add_changes(EpochWriter& record, size_t table, std::span<TakenChanges> taken = {});
  void finish_frames(EpochWriter record, EncodedEpoch& encoded);
  uint64_t state_bytes() const;
  int64_t expected_image_bytes() const;
  void add_images(EpochWriter& record, const Table*& scanned_table);

  size_t image_bytes_min_;
  LogCatalog catalog_;
  std::vector<Table*> tables_;
  uint64_t epoch_ = 0;                     // of the last record
  bool needs_catalog_ = true;              // the next record is preceded by the catalog
  bool is_after_catalog_ = false;          // the next record has every position
  bool has_parts_ = false;                 // of the next record
  std::vector<StoredPosition> positions_;  // the last stored positions
  size_t stopped_ = 0;                     // the number of stopped dataflows, as stored
  size_t next_range_ = kRanges;
  CycleBytes bytes_;
  int compacted_cycles_left_ = 0;
  int64_t credit_bytes_ = 0;            // the bytes that may be spent on images
  std::vector<uint64_t> logged_bytes_;  // the size of each table when its changes were last taken
};

// Encodes all rows of some tables as the first cycle of a new log, and discards their changes.
class CheckpointEncoder {
 public:
  // `tables` are in the order of `catalog`, and `head` describes their epoch.
  CheckpointEncoder(LogCatalog catalog, std::vector<Table*> tables, EpochHeader head);

  bool is_done() const { return is_done_; }
  // Returns the next few megabytes. Errors: kDiskError if a spilled row cannot be read.
  Result<EncodedEpoch> next();

 private:
  EpochEncoder encoder_;
  EpochHeader head_;
  bool is_done_ = false;
};

}  // namespace weir::streams
