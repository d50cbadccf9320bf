// Downloads and verifies parts of segment objects in the background, within one memory budget for the broker.
//
// Owner: TierManager.
//
// Shard: the broker shard.
//
// Invariants:
// - A part stays until it is released, or until nobody has asked for it for kKeepTime. More readers than the budget can serve
//   therefore take turns, instead of evicting each other's unread parts.
// - Read-ahead never waits for memory, and leaves a quarter of the budget to the parts that readers are waiting for.
// - A download has reserved its memory before it begins, and its entry stays until it ends.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "weir/runtime/task_group.h"
#include "weir/tier/bucket.h"
#include "weir/tier/segment_footer.h"

namespace weir::tier {

// One block, or else the footer. The footer of a small segment comes with all of its blocks.
struct PartAddress {
  RemoteSegment segment;
  std::optional<Block> block = std::nullopt;
};

inline bool is_small(const RemoteSegment& segment) { return segment.bytes <= kBlockBytes; }

struct Part {
  std::shared_ptr<const SegmentFooter> footer;  // without the producers; null for a block
  SharedBytes batches;
};

class DownloadObserver {
 public:
  virtual void on_downloaded() = 0;

 protected:
  ~DownloadObserver() = default;
};

class DownloadCache {
 public:
  static constexpr Duration kKeepTime = 3s;
  static constexpr Duration kRetryTime = 1s;
  static constexpr Duration kIdleTime = 30s;
  static constexpr int64_t kDownloadsMax = 48;

  DownloadCache(Bucket& bucket, int64_t budget, runtime::StopToken stop)
      : bucket_(bucket), budget_(budget), stop_(std::move(stop)), tasks_(bucket.env.executor) {}

  // Returns nullopt while the part is downloaded, and then notifies `observer`. An error is repeated for kRetryTime.
  Result<std::optional<Part>> get(const std::string& directory, const PartAddress& address,
                                  std::weak_ptr<DownloadObserver> observer);
  // Returns false if there is no memory for it.
  bool read_ahead(const std::string& directory, const PartAddress& address);
  // Null unless it has been downloaded.
  std::shared_ptr<const SegmentFooter> find_footer(const RemoteSegment& segment) const;
  void release(const PartAddress& address);
  void drop_idle();

  int64_t used_bytes() const { return used_; }
  Task<Result<void>> join() { return tasks_.join(); }

 private:
  using Key = std::pair<uint64_t, int64_t>;  // the object's random number, and the block's position or -1
  struct Entry {
    std::optional<Result<Part>> part;
    int64_t charge = 0;  // 0 while it waits for memory
    MonoTime keep_until = kFarFuture;
    std::weak_ptr<DownloadObserver> observer;
  };
  using Entries = std::map<Key, Entry>;

  static Key key_of(const PartAddress& address) { return {address.segment.random, address.block ? address.block->position : -1}; }
  int64_t charge_of(const PartAddress& address) const;
  bool reserve(int64_t bytes, int64_t kept_bytes_max);
  Entries::iterator erase(Entries::iterator entry);
  static Task<void> run_download(DownloadCache* self, std::string object, PartAddress address);
  Task<Result<void>> wait_for_memory(int64_t bytes);
  Task<Result<Part>> download(const std::string& object, const PartAddress& address, Entry& entry);

  Bucket& bucket_;
  const int64_t budget_;
  const runtime::StopToken stop_;
  int64_t used_ = 0;
  Entries entries_;
  runtime::Semaphore memory_queue_{1};
  runtime::Semaphore verification_queue_{1};
  runtime::WaitQueue released_;
  runtime::Semaphore download_permits_{kDownloadsMax};
  runtime::TaskGroup tasks_;
};

}  // namespace weir::tier
