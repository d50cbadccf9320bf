// An ObjectStore in a directory. Files are written under a temporary name, synced and renamed. A conditional write holds a file
// lock from its test until the rename. Lock files are never removed, because two processes could then lock different files.
#include <optional>
#include <utility>

#include <fmt/core.h>

#include "weir/base/crc32c.h"
#include "weir/runtime/isolated_disk.h"
#include "weir/runtime/wait_queue.h"
#include "weir/s3/object_store.h"
#include "weir/s3/signature.h"

namespace weir::s3 {
namespace {

constexpr uint64_t kReadFileBytesMax = 256 << 20;
constexpr char kLockDirectory[] = ".locks";
constexpr uint32_t kLockFiles = 256;  // all processes must agree on it
constexpr int kLockAttemptsMax = 25;
constexpr Duration kLockRetryDelay = 5ms;
constexpr int kCreateAttemptsMax = 4;

template <typename T>
bool is_not_found(const Result<T>& result) {
  return !result && result.error().code() == ErrorCode::kNotFound;
}

class TextSource final : public ObjectSource {
 public:
  explicit TextSource(std::string_view text) : text_(text) {}
  void rewind() override { is_at_end_ = false; }
  Task<Result<SharedBytes>> next() override {
    if (std::exchange(is_at_end_, true)) co_return SharedBytes();
    co_return SharedBytes::copy_of(as_bytes(text_));
  }

 private:
  std::string_view text_;
  bool is_at_end_ = false;
};

class DirectoryStore final : public ObjectStore {
 public:
  DirectoryStore(const runtime::Environment& env, std::string path, std::string location,
                 std::unique_ptr<runtime::IsolatedDisk> isolated)
      : env_(env),
        isolated_(std::move(isolated)),
        disk_(isolated_ != nullptr ? *isolated_ : env.disk),
        path_(std::move(path)),
        location_(std::move(location)) {}

  std::string location() const override { return location_.empty() ? "file://" + path_ : location_; }

  Task<Result<std::string>> get(std::string key) override {
    const Result<Bytes> content = co_await runtime::read_file(disk_, path_of(key), kReadFileBytesMax);
    if (content) co_return std::string(as_text(*content));
    WEIR_CO_CHECK(co_await check_root());
    co_return fail(content.error());
  }

  Task<Result<std::string>> get_range(std::string key, int64_t offset, int64_t bytes) override {
    WEIR_CO_TRY(const SharedBytes content, co_await read(std::move(key), offset, bytes));
    co_return std::string(as_text(content));
  }

  Task<Result<SharedBytes>> read(std::string key, int64_t offset, int64_t bytes) override {
    Result<SharedBytes> content = co_await read_range(path_of(key), static_cast<uint64_t>(offset), static_cast<size_t>(bytes));
    if (!content) WEIR_CO_CHECK(co_await check_root());
    co_return content;
  }

  Task<Result<VersionedObject>> get_versioned(std::string key) override {
    WEIR_CO_TRY(std::string content, co_await get(key));
    has_seen_root_ = true;
    // The writer may not have synced its rename yet. A read-only file system may refuse the sync.
    const Result<void> synced = co_await disk_.sync_directory(runtime::parent_directory(path_of(key)));
    if (!synced && synced.error().code() != ErrorCode::kPermissionDenied && synced.error().code() != ErrorCode::kInvalidArgument)
      co_return fail(synced.error());
    std::string version = payload_hash(content);
    co_return VersionedObject{std::move(content), std::move(version)};
  }

  Task<Result<std::vector<std::string>>> list(std::string directory, std::string prefix) override {
    std::string path = path_of(directory);
    path.pop_back();
    std::vector<std::string> paths(1, path);
    auto listings = co_await disk_.list_each(std::move(paths));  // unlike list(), on another thread
    Result<std::vector<runtime::DirEntry>>& entries = listings.front();
    if (!entries && entries.error().code() != ErrorCode::kNotFound) co_return fail(entries.error());
    std::vector<std::string> names;
    if (!entries) {
      const Result<runtime::DirEntry> file = co_await disk_.stat(path);
      if (file && !file->is_directory) co_return fail(ErrorCode::kInvalidConfig, path + " is not a directory");
      WEIR_CO_CHECK(co_await check_root());
      co_return names;
    }
    for (runtime::DirEntry& entry : *entries)
      if (entry.name.starts_with(prefix) && entry.name != kLockDirectory) names.push_back(std::move(entry.name));
    co_return names;
  }

  Task<Result<void>> prepare() override {
    is_table_ = true;
    WEIR_CO_CHECK(co_await disk_.create_directories(path_of("data")));
    co_return co_await disk_.create_directories(path_of("metadata"));
  }

  Task<Result<void>> put(std::string key, std::string content) override {
    if (is_table_) co_return co_await runtime::write_file_atomically(disk_, path_of(key), to_bytes(content));
    TextSource source(content);
    co_return co_await upload(std::move(key), source);
  }

  Task<Result<void>> create(std::string key, std::string content) override {
    if (!is_table_) {
      WEIR_CO_CHECK(co_await replace(std::move(key), std::move(content), ""));
      co_return Result<void>();
    }
    WEIR_CO_TRY(const std::unique_ptr<runtime::FileLock> lock, co_await disk_.lock(path_of("metadata/.lock")));
    const Result<runtime::DirEntry> existing = co_await disk_.stat(path_of(key));
    if (existing) co_return fail(ErrorCode::kAlreadyExists, path_of(key) + " exists");
    if (existing.error().code() != ErrorCode::kNotFound) co_return fail(existing.error());
    co_return co_await put(std::move(key), std::move(content));
  }

  Task<Result<std::string>> replace(std::string key, std::string content, std::string version) override {
    TextSource source(content);
    WEIR_CO_CHECK(co_await write(std::move(key), source, std::move(version)));
    co_return payload_hash(content);
  }

  Task<Result<void>> upload(std::string key, ObjectSource& source) override {
    return write(std::move(key), source, std::nullopt);
  }

  // Also removes the parents that become empty, except those at the top level.
  Task<Result<void>> remove(std::string key) override {
    WEIR_CO_CHECK(co_await disk_.remove(path_of(key)));
    for (key = runtime::parent_directory(key); !is_table_ && key.find('/', 1) != std::string::npos;
         key = runtime::parent_directory(key)) {
      const Result<void> removed = co_await disk_.remove(path_of(key) + '/');
      if (!removed) break;
    }
    co_return co_await check_root();
  }

 private:
  std::string path_of(const std::string& key) const { return path_ + '/' + key; }

  Task<Result<SharedBytes>> read_range(std::string path, uint64_t position, size_t bytes) {
    if (isolated_ != nullptr) co_return co_await isolated_->read_range(std::move(path), position, bytes);
    WEIR_CO_TRY(const std::unique_ptr<runtime::File> file, co_await disk_.open(std::move(path), runtime::OpenMode::kRead));
    const SharedBytes content = SharedBytes::allocate(bytes);
    WEIR_CO_TRY(const size_t size, co_await file->read_at(position, content.mutable_view()));
    co_return content.slice(0, size);
  }

  // A directory that has disappeared, for example with its mount, must not look like an empty store.
  Task<Result<void>> check_root() {
    if (!has_seen_root_) co_return Result<void>();
    const Result<runtime::DirEntry> root = co_await disk_.stat(path_);
    if (!root) co_return fail(ErrorCode::kUnavailable, root.error().message());
    if (!root->is_directory) co_return fail(ErrorCode::kUnavailable, path_ + " is not a directory");
    co_return Result<void>();
  }

  Task<Result<void>> create_parents(const std::string& path) {
    WEIR_CO_CHECK(co_await check_root());
    const Result<void> created = co_await disk_.create_directories(runtime::parent_directory(path));
    // A file in the place of a directory is not a conflict between writers.
    if (!created && created.error().code() == ErrorCode::kAlreadyExists)
      co_return fail(ErrorCode::kInvalidConfig, created.error().message());
    co_return created;
  }

  // remove() may remove a parent until the file exists.
  Task<Result<std::unique_ptr<runtime::File>>> create_file(const std::string& path) {
    for (int attempt = 1;; ++attempt) {
      Result<std::unique_ptr<runtime::File>> file = co_await disk_.open(path, runtime::OpenMode::kCreateNew);
      if (!is_not_found(file) || attempt == kCreateAttemptsMax) co_return file;
      const Result<void> created = co_await create_parents(path);
      if (!created && !is_not_found(created)) co_return fail(created.error());
    }
  }

  Task<Result<void>> write_temporary(const std::string& path, ObjectSource& source) {
    WEIR_CO_TRY(const std::unique_ptr<runtime::File> file, co_await create_file(path));
    has_seen_root_ = true;
    source.rewind();
    for (uint64_t position = 0;;) {
      WEIR_CO_TRY(const SharedBytes piece, co_await source.next());
      if (piece.empty()) co_return co_await file->sync_data();
      const ByteView part = piece.view();
      WEIR_CO_CHECK(co_await file->write_at(position, std::span(&part, 1)));
      position += part.size();
      co_await runtime::yield(env_.executor);
    }
  }

  Task<Result<std::unique_ptr<runtime::FileLock>>> lock_key(const std::string& key) {
    const std::string path = fmt::format("{}/{}/{}", path_, kLockDirectory, crc32c(as_bytes(key)) % kLockFiles);
    for (int attempt = 1;; ++attempt) {
      Result<std::unique_ptr<runtime::FileLock>> lock = co_await disk_.lock(path);
      if (lock || attempt == kLockAttemptsMax) co_return lock;
      if (is_not_found(lock))
        WEIR_CO_CHECK(co_await create_parents(path));
      else if (lock.error().code() == ErrorCode::kLocked)
        WEIR_CO_CHECK(co_await runtime::sleep_until(env_.executor, env_.executor.now() + kLockRetryDelay * attempt, {}));
      else
        co_return lock;
    }
  }

  Task<Result<void>> publish(const std::string& temporary, const std::string& key, const std::optional<std::string>& version) {
    std::unique_ptr<runtime::FileLock> lock;
    if (version) {
      WEIR_CO_TRY(lock, co_await lock_key(key));
      const Result<std::string> current = co_await get(key);
      if (!current && !is_not_found(current)) co_return fail(current.error());
      if (*version != (current ? payload_hash(*current) : ""))
        co_return fail(ErrorCode::kAlreadyExists, path_of(key) + " was changed by another writer");
    }
    co_return co_await disk_.rename(temporary, path_of(key));
  }

  Task<Result<void>> write(std::string key, ObjectSource& source, std::optional<std::string> version) {
    const std::string temporary_key = fmt::format("{}.{:016x}.tmp", key, env_.random.word());
    const std::string temporary = path_of(temporary_key);
    Result<void> written = co_await write_temporary(temporary, source);
    if (written) written = co_await publish(temporary, key, version);
    if (written) co_return co_await disk_.sync_directory(runtime::parent_directory(temporary));
    (void)co_await remove(temporary_key);
    co_return written;
  }

  runtime::Environment env_;
  std::unique_ptr<runtime::IsolatedDisk> isolated_;
  runtime::Disk& disk_;
  std::string path_;
  std::string location_;
  bool is_table_ = false;  // a lake table has fixed directories, and its own names for locks and temporary files
  bool has_seen_root_ = false;
};

}  // namespace

std::unique_ptr<ObjectStore> make_directory_store(const runtime::Environment& env, std::string path,
                                                  std::string catalog_location) {
  return std::make_unique<DirectoryStore>(env, std::move(path), std::move(catalog_location), nullptr);
}

std::unique_ptr<ObjectStore> make_isolated_directory_store(const runtime::Environment& env, std::string path,
                                                           const runtime::StopToken& stop) {
  return std::make_unique<DirectoryStore>(env, std::move(path), "", runtime::make_isolated_disk(env, stop));
}

}  // namespace weir::s3
