// Applies the frames of an epoch log to tables. Performs no I/O, except that tables may read their spilled rows.
//
// The first image of a range and the changes after it determine its rows. Earlier changes and later images are skipped.
#pragma once

#include <bitset>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/streams/state/epoch_record.h"
#include "weir/streams/state/recover.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

// The rows of a frame that are applied between two checks of the time slice and of the memory.
inline constexpr size_t kReplayedRowsPerStep = 4096;

class Replay final : public FrameVisitor {
 public:
  // Changes of one table, which point into their frame. They are restored in groups, which allows prefetching.
  struct Rows {
    size_t table = 0;  // indexed as in `expected`
    std::vector<std::string_view> keys;
    std::vector<std::optional<std::string_view>> rows;
  };

  // `tables` must be in the order of `expected`. The rows of a null table are skipped.
  Replay(const LogCatalog& expected, const std::vector<Table*>& tables) : expected_(expected), tables_(tables) {}

  // Continues after the frames that another reader or writer has processed. The tables must have their rows.
  void resume(const LogProgress& progress);
  LogProgress progress() const;
  // Called once for each frame.
  void count_frame(ByteView body) { bytes_.current += body.size(); }
  // Applies a part of a frame; see FrameCursor::read().
  Result<bool> apply_some(FrameCursor& frame, size_t rows_max);
  // Called at the start of each cycle.
  void begin_file() {
    images_ = 0;
    bytes_.begin_cycle();
  }
  // From now on, the changes of this table are returned by take_deferred() instead of being applied.
  void defer(size_t table);
  std::vector<Rows> take_deferred() { return std::exchange(deferred_, {}); }

  uint64_t epoch() const { return epoch_; }
  size_t images() const { return images_; }  // the key-range snapshots in the current cycle
  // Whether the tables have the rows of every range.
  bool has_all_ranges() const { return is_complete_.all(); }
  // The last epoch, without the files. Sources and dataflows that are not in `expected` are omitted.
  Recovered recovered() const;
  // Whether the next epoch has a new catalog.
  bool has_pending_catalog() const { return pending_catalog_.has_value(); }
  // Of the last epoch's catalog: the number of all dataflows, and of the tables that are in `expected`.
  size_t stored_dataflows() const { return catalog_.dataflows.size(); }
  size_t stored_tables() const { return stored_tables_; }
  // Errors: kInvalidArgument if the last stored catalog is incompatible with `expected`.
  Result<void> check() const;

 private:
  enum class Section : uint8_t { kChanges, kFirstImage, kLaterImage };
  static constexpr size_t kUnexpected = SIZE_MAX;

  std::vector<StoredPosition> positions() const;
  std::vector<StoppedDataflow> stopped() const;
  // Returns one watermark for each source of `expected`; kNoTime for a source that the log does not have.
  std::vector<TimestampUs> source_watermarks() const;
  Result<void> catalog(LogCatalog catalog) override;
  void apply_pending_catalog();
  void apply_header(EpochHeader head);
  Result<void> epoch(EpochHeader head) override;
  void part() override;
  void row(size_t table, std::string_view key, std::optional<std::string_view> row) override;
  void image(size_t range) override;
  void restore_queued();

  const LogCatalog& expected_;
  const std::vector<Table*>& tables_;
  std::optional<LogCatalog> pending_catalog_;  // takes effect with the next epoch, and is ignored if none follows
  LogCatalog catalog_;                         // the catalog of the last epoch
  std::vector<size_t> numbered_;               // for each table of catalog_, its index in tables_, or kUnexpected
  size_t stored_tables_ = 0;
  uint64_t epoch_ = 0;
  TimestampUs watermark_ = kNoTime;
  std::vector<TimestampUs> source_watermarks_;  // numbered as in catalog_
  TimestampUs now_ = 0;
  size_t images_ = 0;
  CycleBytes bytes_;
  std::bitset<kRanges> is_complete_;  // the range has had an image, or the log began with empty tables
  bool has_all_ranges_ = false;
  Section section_ = Section::kChanges;
  Rows queued_;                    // of the current frame
  std::vector<bool> is_deferred_;  // indexed as tables_; empty if none is
  std::vector<Rows> deferred_;
  std::map<std::pair<size_t, PartitionIndex>, StoredPosition> positions_;  // numbered as in catalog_
  std::map<size_t, std::string> stopped_;
};

// The last epoch of `progress`, numbered as in `expected`. Errors: those of Replay::check().
Result<Recovered> recovered_from(const LogProgress& progress, const LogCatalog& expected);

}  // namespace weir::streams
