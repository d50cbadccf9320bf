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
#include "weir/streams/state/table.h"

namespace weir::streams {

class Replay final : public FrameVisitor {
 public:
  // `tables` must be in the order of `expected`.
  Replay(const LogCatalog& expected, const std::vector<Table*>& tables) : expected_(expected), tables_(tables) {}

  Result<void> apply(ByteView body);
  // Called at the start of each file.
  void begin_file() { images_ = 0; }

  uint64_t epoch() const { return epoch_; }
  TimestampUs watermark() const { return watermark_; }
  TimestampUs now() const { return now_; }
  size_t images() const { return images_; }  // the key-range snapshots in the current file
  // The results are indexed as in `expected`. Sources and dataflows that are not in `expected` are omitted.
  std::vector<StoredPosition> positions() const;
  std::vector<StoppedDataflow> stopped() const;
  // Returns one watermark for each source of `expected`; kNoTime for a source that the log does not have.
  std::vector<TimestampUs> source_watermarks() const;
  // Errors: kInvalidArgument if the last stored catalog is incompatible with `expected`.
  Result<void> check() const;

 private:
  enum class Section : uint8_t { kChanges, kFirstImage, kLaterImage };

  Result<void> catalog(LogCatalog catalog) override;
  void apply_pending_catalog();
  Result<void> epoch(EpochHeader head) override;
  void row(size_t table, std::string_view key, std::optional<std::string_view> row) override;
  void image(size_t range) override;
  void restore_queued();

  const LogCatalog& expected_;
  const std::vector<Table*>& tables_;
  std::optional<LogCatalog> pending_catalog_;  // takes effect with the next epoch, and is ignored if none follows
  LogCatalog catalog_;                         // the catalog of the last epoch
  std::vector<Table*> numbered_;               // indexed as in catalog_; null for a table that is not in expected_
  uint64_t epoch_ = 0;
  TimestampUs watermark_ = kNoTime;
  std::vector<TimestampUs> source_watermarks_;  // numbered as in catalog_
  TimestampUs now_ = 0;
  size_t images_ = 0;
  std::bitset<kRanges> is_complete_;  // the range has had an image, or the log began with empty tables
  bool has_all_ranges_ = false;
  Section section_ = Section::kChanges;
  // Rows of one table and of the current frame. They are restored in groups, which allows prefetching.
  Table* queued_table_ = nullptr;
  std::vector<std::string_view> queued_keys_;
  std::vector<std::optional<std::string_view>> queued_rows_;
  std::map<std::pair<size_t, PartitionIndex>, StoredPosition> positions_;  // numbered as in catalog_
  std::map<size_t, std::string> stopped_;
};

}  // namespace weir::streams
