// Applies the frames of an epoch log to tables. Pure.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "weir/streams/state/epoch_record.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

class Replay final : public FrameVisitor {
 public:
  // `tables` are those of `expected`, in its order.
  Replay(const LogCatalog& expected, const std::vector<Table*>& tables) : expected_(expected), tables_(tables) {}

  Result<void> apply(ByteView body);
  // Called at the start of each file.
  void begin_file() { images_ = 0; }

  uint64_t epoch() const { return epoch_; }
  TimestampUs watermark() const { return watermark_; }
  TimestampUs now() const { return now_; }
  size_t images() const { return images_; }  // in this file
  // Numbered as in `expected`. Sources and dataflows that `expected` lacks are omitted.
  std::vector<StoredPosition> positions() const;
  std::vector<StoppedDataflow> stopped() const;
  // One for each source of `expected`; kNoTime for a source that the log does not have.
  std::vector<TimestampUs> source_watermarks() const;
  // Errors: kInvalidArgument if the last stored catalog is incompatible with `expected`.
  Result<void> check() const;

 private:
  Result<void> catalog(LogCatalog catalog) override;
  void apply_pending_catalog();
  Result<void> epoch(EpochHeader head) override;
  void row(size_t table, std::string_view key, std::optional<std::string_view> row) override;
  void image(size_t range) override;

  const LogCatalog& expected_;
  const std::vector<Table*>& tables_;
  std::optional<LogCatalog> pending_catalog_;  // takes effect with the next epoch, and is ignored if none follows
  LogCatalog catalog_;                         // of the last epoch
  std::vector<Table*> numbered_;               // by the table numbers of catalog_; null for a table that is not wanted
  uint64_t epoch_ = 0;
  TimestampUs watermark_ = kNoTime;
  std::vector<TimestampUs> source_watermarks_;  // numbered as in catalog_
  TimestampUs now_ = 0;
  size_t images_ = 0;
  std::map<std::pair<size_t, PartitionIndex>, StoredPosition> positions_;  // numbered as in catalog_
  std::map<size_t, std::string> stopped_;
};

}  // namespace weir::streams
