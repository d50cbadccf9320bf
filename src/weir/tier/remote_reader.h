// Finds the batches of one partition in its segment objects, and reads ahead of sequential readers. Never waits: nullopt means
// that a download is in progress, and that the call must be repeated after the observer's notification.
//
// Owner: TieredPartition.
#pragma once

#include <list>

#include "weir/replication/remote_log.h"
#include "weir/tier/download_cache.h"

namespace weir::tier {

class RemoteReader {
 public:
  // The position of a reader.
  struct Cursor {
    Offset offset;
    uint64_t object = 0;  // the random number of the segment that `footer` belongs to
    std::shared_ptr<const SegmentFooter> footer = nullptr;
    int64_t blocks_ahead = 0;
    bool has_advanced = false;  // since it last had to wait
    MonoTime used_at{};
  };
  struct Search {
    TimestampMs target;
    Offset below;
    Cursor cursor;
    std::optional<storage::TimestampOffset> found = std::nullopt;
  };

  RemoteReader(DownloadCache& cache, std::string directory) : cache_(cache), directory_(std::move(directory)) {}
  void set_observer(std::weak_ptr<DownloadObserver> observer) { observer_ = std::move(observer); }

  // See replication::RemoteLog::read(). The manifest must contain `from`.
  Result<std::optional<replication::RemoteRead>> read(const Manifest& manifest, Offset from, Offset below, size_t bytes_max,
                                                      bool at_least_one_batch, MonoTime now);
  // Returns whether the search has ended.
  Result<bool> advance(const Manifest& manifest, Search& search, codec::Codecs& codecs);
  void drop_idle(MonoTime now);

 private:
  Cursor& cursor_at(Offset offset);
  Result<bool> load_footer(const RemoteSegment& segment, Cursor& cursor);
  Result<std::optional<SharedBytes>> load_block(const RemoteSegment& segment, const Block& block);
  Result<std::optional<storage::ReadResult>> read_batches(const RemoteSegment& segment, Cursor& cursor, Offset below,
                                                          size_t bytes_max, bool at_least_one_batch);
  void read_ahead(const Manifest& manifest, const Cursor& cursor);

  DownloadCache& cache_;
  const std::string directory_;
  std::weak_ptr<DownloadObserver> observer_;
  std::list<Cursor> cursors_;  // the most recently used one first
};

}  // namespace weir::tier
