#include "weir/runtime/isolated_disk.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <functional>

#include "weir/runtime/event.h"
#include "weir/runtime/real/directory.h"
#include "weir/runtime/real/disk.h"
#include "weir/runtime/real/sync_policy.h"

namespace weir::runtime {
namespace {

constexpr size_t kIsolatedThreads = 8;
constexpr Duration kStopGracePeriod = 2s;
constexpr size_t kDirectAlignment = 4096;
constexpr size_t kDirectBytesMin = 256 << 10;
constexpr size_t kDirectWriteBytes = 2 << 20;

class BlockingCalls {
 public:
  BlockingCalls(RealLoop& loop, StopToken stop) : loop_(loop), stop_(std::move(stop)) {}
  ~BlockingCalls() { threads_.abandon(); }

  // `call` must own everything that it uses, because it can outlive the caller.
  template <typename T>
  Task<Result<T>> run(std::function<Result<T>()> call) {
    const auto result = std::make_shared<Result<T>>();
    WEIR_CO_CHECK(co_await wait_for(start([result, call = std::move(call)] { *result = call(); })));
    co_return std::move(*result);
  }

  std::shared_ptr<Event> start(std::function<void()> call) {
    auto done = std::make_shared<Event>();
    if (!is_hung_) threads_.submit(loop_, std::make_unique<Job>(std::move(call), done));
    return done;
  }

 private:
  class Job final : public DetachedJob {
   public:
    Job(std::function<void()> call, std::shared_ptr<Event> done) : call_(std::move(call)), done_(std::move(done)) {}
    void run() noexcept override {
      const sched_param priority{};
      if (RealLoop::current() == nullptr) ::sched_setscheduler(0, SCHED_BATCH, &priority);  // it then does not preempt a shard
      call_();
    }

   private:
    void finish() noexcept override { done_->set(); }

    std::function<void()> call_;
    std::shared_ptr<Event> done_;
  };

  Task<Result<void>> wait_for(std::shared_ptr<Event> done) {
    (void)co_await done->wait(loop_, Deadline::never(), stop_);
    if (!is_hung_) (void)co_await done->wait(loop_, Deadline::at(loop_.now() + kStopGracePeriod));
    if (done->is_set()) co_return Result<void>();
    is_hung_ = true;
    co_return fail(ErrorCode::kCancelled, "the file system does not respond");
  }

  RealLoop& loop_;
  StopToken stop_;
  bool is_hung_ = false;
  RealOffload threads_{kIsolatedThreads, "store"};
};

Result<void> errno_result(int error, const char* doing, const std::string& path) {
  if (error != 0) return disk_failure(doing, path, error);
  return {};
}

SharedBytes allocate_aligned(size_t bytes) {
  const SharedBytes block = SharedBytes::allocate(bytes + kDirectAlignment);
  return block.slice(-reinterpret_cast<uintptr_t>(block.view().data()) % kDirectAlignment, bytes);
}

// `call` is pread or pwrite. Stops at the end of the file. Uses the page cache if the file system rejects direct I/O.
template <typename Call>
std::expected<size_t, int> transfer_all(Call call, int fd, uint64_t position, MutableBytes buffer) {
  bool is_direct = buffer.size() >= kDirectBytesMin && (position | buffer.size()) % kDirectAlignment == 0;
  size_t done = 0;
  while (done < buffer.size()) {
    ::fcntl(fd, F_SETFL, is_direct ? O_DIRECT : 0);
    const ssize_t count = call(fd, buffer.data() + done, buffer.size() - done, static_cast<off_t>(position + done));
    if (count == 0) break;
    if (count < 0 && errno != EINTR && (errno != EINVAL || !is_direct)) return std::unexpected(errno);
    if (count > 0) done += static_cast<size_t>(count);
    is_direct = false;
  }
  return done;
}

Result<SharedBytes> read_descriptor(int fd, const std::string& path, uint64_t position, size_t bytes) {
  const size_t skipped = position % kDirectAlignment;
  const SharedBytes buffer = allocate_aligned((skipped + bytes + kDirectAlignment - 1) / kDirectAlignment * kDirectAlignment);
  const std::expected<size_t, int> count = transfer_all(&::pread, fd, position - skipped, buffer.mutable_view());
  if (!count) return disk_failure("read", path, count.error());
  return buffer.slice(skipped, std::clamp(*count, skipped, skipped + bytes) - skipped);
}

// Closing a descriptor can block too.
class IsolatedDescriptor final : public FileLock {
 public:
  IsolatedDescriptor(BlockingCalls& calls, int fd) : calls_(calls), fd_(fd) {}
  ~IsolatedDescriptor() override {
    calls_.start([fd = fd_] { ::close(fd); });
  }
  int fd() const { return fd_; }

 private:
  BlockingCalls& calls_;
  int fd_;
};

class IsolatedFile final : public File {
 public:
  struct Opened {
    int fd = -1;
    uint64_t size = 0;
  };

  IsolatedFile(BlockingCalls& calls, std::string path, Opened opened)
      : calls_(calls), path_(std::move(path)), descriptor_(calls, opened.fd), size_(opened.size) {}

  Task<Result<size_t>> read_at(uint64_t position, MutableBytes into) override {
    const auto read = std::bind_front(&read_descriptor, descriptor_.fd(), path_, position, into.size());
    WEIR_CO_TRY(const SharedBytes content, co_await calls_.run<SharedBytes>(read));
    std::copy_n(content.view().data(), content.size(), into.data());
    co_return content.size();
  }

  Task<Result<void>> write_at(uint64_t position, std::span<const ByteView> parts) override {
    WEIR_ASSERT(position == size_ + buffered_, position, size_);
    if (buffer_.empty()) buffer_ = allocate_aligned(kDirectWriteBytes);
    for (ByteView part : parts) {
      while (!part.empty()) {
        const size_t count = std::min(part.size(), buffer_.size() - buffered_);
        std::memcpy(buffer_.mutable_view().data() + buffered_, part.data(), count);
        buffered_ += count;
        part = part.subspan(count);
        if (buffered_ == buffer_.size()) WEIR_CO_CHECK(co_await flush(false));
      }
    }
    co_return Result<void>();
  }

  Task<Result<void>> sync_data() override { return flush(!skips_fsync); }
  Result<size_t> read_cached(uint64_t, MutableBytes) override { return fail(ErrorCode::kUnavailable); }
  Task<Result<void>> truncate(uint64_t) override { co_return fail(ErrorCode::kUnsupportedFeature); }
  Result<uint64_t> size() const override { return size_ + buffered_; }
  const std::string& path() const override { return path_; }

 private:
  Task<Result<void>> flush(bool syncs) {
    const SharedBytes content = buffer_.slice(0, std::exchange(buffered_, 0));
    const uint64_t position = std::exchange(size_, size_ + content.size());
    return calls_.run<void>([fd = descriptor_.fd(), path = path_, position, content, syncs]() -> Result<void> {
      const std::expected<size_t, int> count = transfer_all(&::pwrite, fd, position, content.mutable_view());
      if (count != content.size()) return disk_failure("write to", path, count ? EIO : count.error());
      return errno_result(syncs ? sync_error([fd] { return ::fdatasync(fd); }) : 0, "sync", path);
    });
  }

  BlockingCalls& calls_;
  std::string path_;
  IsolatedDescriptor descriptor_;
  uint64_t size_;  // without the buffer
  SharedBytes buffer_;
  size_t buffered_ = 0;
};

Result<IsolatedFile::Opened> open_with_size(const std::string& path, OpenMode mode) {
  WEIR_TRY(const int fd, open_descriptor(path, mode));
  struct stat about{};
  if (::fstat(fd, &about) == 0) return IsolatedFile::Opened{fd, static_cast<uint64_t>(about.st_size)};
  const int error = errno;
  ::close(fd);
  return disk_failure("stat", path, error);
}

class RealIsolatedDisk final : public IsolatedDisk {
 public:
  RealIsolatedDisk(RealLoop& loop, StopToken stop) : calls_(loop, std::move(stop)) {}

  Task<Result<SharedBytes>> read_range(std::string path, uint64_t position, size_t bytes) override {
    return calls_.run<SharedBytes>([=]() -> Result<SharedBytes> {
      WEIR_TRY(const int fd, open_descriptor(path, OpenMode::kRead));
      Result<SharedBytes> content = read_descriptor(fd, path, position, bytes);
      ::close(fd);
      return content;
    });
  }
  Task<Result<std::unique_ptr<File>>> open(std::string path, OpenMode mode) override {
    WEIR_CO_TRY(const auto opened, co_await calls_.run<IsolatedFile::Opened>(std::bind_front(&open_with_size, path, mode)));
    co_return std::make_unique<IsolatedFile>(calls_, std::move(path), opened);
  }
  Task<Result<std::unique_ptr<FileLock>>> lock(std::string path) override {
    WEIR_CO_TRY(const int fd, co_await calls_.run<int>(std::bind_front(&open_locked, path)));
    co_return std::make_unique<IsolatedDescriptor>(calls_, fd);
  }
  Task<Result<std::vector<DirEntry>>> list(std::string dir) override {
    return calls_.run<std::vector<DirEntry>>([=] { return read_directory(dir); });
  }
  Task<Result<void>> create_directories(std::string dir) override { return create_with_parents(*this, std::move(dir)); }
  Task<Result<void>> create_directory(std::string dir) override {
    return calls_.run<void>([=] { return make_directory(dir); });
  }
  Task<Result<void>> rename(std::string from, std::string to) override {
    return calls_.run<void>([=] { return rename_path(from, to); });
  }
  Task<Result<void>> remove(std::string path) override {
    return calls_.run<void>([=] { return remove_path(path); });
  }
  Task<Result<void>> remove_all(std::string dir) override {
    return calls_.run<void>([=] { return errno_result(remove_tree(dir), "remove", dir); });
  }
  Task<Result<void>> sync_directory(std::string dir) override {
    return calls_.run<void>([=] { return errno_result(sync_directory_now(dir), "sync the directory", dir); });
  }
  Task<Result<DirEntry>> stat(std::string path) override {
    return calls_.run<DirEntry>([=] { return stat_path(path); });
  }
  Task<Result<std::unique_ptr<Volume>>> volume(std::string) override { co_return fail(ErrorCode::kUnsupportedFeature); }
  Task<Result<DiskSpace>> space(std::string) override { co_return fail(ErrorCode::kUnsupportedFeature); }

 private:
  BlockingCalls calls_;
};

}  // namespace

std::unique_ptr<IsolatedDisk> make_isolated_disk(const Environment& env, StopToken stop) {
  auto* const loop = dynamic_cast<RealLoop*>(&env.executor);
  return loop == nullptr ? nullptr : std::make_unique<RealIsolatedDisk>(*loop, std::move(stop));
}

}  // namespace weir::runtime
