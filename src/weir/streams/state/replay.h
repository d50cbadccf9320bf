// Puts what frames say into tables. Pure.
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
  // `tables` are those of `wanted`, in its order.
  Replay(const LogCatalog& wanted, const std::vector<Table*>& tables) : wanted_(wanted), tables_(tables) {}

  Result<void> apply(ByteView body);
  // A file begins.
  void begin_file() { images_ = 0; }

  uint64_t epoch() const { return epoch_; }
  TimestampUs watermark() const { return watermark_; }
  TimestampUs now() const { return now_; }
  size_t images() const { return images_; }  // in this file
  // In the numbers of `wanted`. Sources and parts that are not wanted any more are left out.
  std::vector<StoredPosition> positions() const;
  std::vector<StoppedDataflow> stopped() const;
  // One for each source of `wanted`; kNoTime for a source that the log does not have.
  std::vector<TimestampUs> source_watermarks() const;
  // Errors: kInvalidArgument when the last catalogue does not fit what is wanted.
  Result<void> check() const;

 private:
  Result<void> catalog(LogCatalog catalog) override;
  void use_announced();
  Result<void> epoch(EpochHead head) override;
  void row(size_t table, std::string_view key, std::optional<std::string_view> row) override;
  void image(size_t range) override;

  const LogCatalog& wanted_;
  const std::vector<Table*>& tables_;
  std::optional<LogCatalog> announced_;  // holds from the next epoch on: without one it means nothing
  LogCatalog catalog_;                   // of the last epoch
  std::vector<Table*> numbered_;         // by its numbers; null: not wanted any more
  uint64_t epoch_ = 0;
  TimestampUs watermark_ = kNoTime;
  std::vector<TimestampUs> source_watermarks_;  // in the numbers of the last catalogue
  TimestampUs now_ = 0;
  size_t images_ = 0;
  std::map<std::pair<size_t, PartitionIndex>, StoredPosition> positions_;  // in the numbers of the last catalogue
  std::map<size_t, std::string> stopped_;
};

}  // namespace weir::streams
