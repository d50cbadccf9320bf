// An open file of RealDisk.
#pragma once

#include <atomic>
#include <memory>
#include <optional>

#include "weir/runtime/cached_file.h"
#include "weir/runtime/real/disk.h"
#include "weir/runtime/real/page_cache.h"

namespace weir::runtime {

class RealFile final : public File, public CachedFile {
 public:
  // Takes `fd`.
  RealFile(RealLoop& loop, RealOffload& offload, std::shared_ptr<RealDisk::Accounts> accounts, std::string path, int fd);
  ~RealFile() override;

  Task<Result<size_t>> read_at(uint64_t position, MutableBytes into) override;
  Result<size_t> read_cached(uint64_t position, MutableBytes into) override;
  Task<Result<void>> write_at(uint64_t position, std::span<const ByteView> parts) override;
  Task<Result<void>> sync_data() override;
  Task<Result<void>> truncate(uint64_t size) override;
  Result<uint64_t> size() const override;
  const std::string& path() const override { return path_; }
  void leave_cache() override { drop_cached(descriptor_->fd); }
  Task<void> prefetch(uint64_t position, size_t size) override;

  // Returns whether the range is in the page cache, after the offload pool has loaded what was missing. Runs on any shard, whose
  // loop is `caller`.
  Task<bool> ensure_cached(RealLoop& caller, uint64_t position, size_t size);

  int fd() const { return descriptor_->fd; }

 private:
  class WriteBack;
  // The descriptor outlives the file while write-back uses it.
  struct Descriptor {
    explicit Descriptor(int fd) : fd(fd) {}
    ~Descriptor();
    const int fd;
    std::optional<uint64_t> device;  // st_dev, from its first sync on; 0 when the system would not say
    uint64_t dirty_bytes = 0;       // ours of the disk's account
    uint64_t dirty_from = UINT64_MAX;
    uint64_t dirty_to = 0;
  };
  static void note_lost(RealDisk::Accounts& accounts, const Descriptor& descriptor, int error);
  // The errno of a write that was lost, or 0.
  int lost_error() const;
  void note_written(uint64_t position, uint64_t count);

  RealLoop& loop_;
  RealOffload& offload_;
  std::shared_ptr<RealDisk::Accounts> accounts_;
  std::string path_;
  std::shared_ptr<Descriptor> descriptor_;
  std::atomic<bool> is_cacheable_ = true;  // false if the file system does not cache pages, or does not report them
};

}  // namespace weir::runtime
