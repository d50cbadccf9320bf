#include "weir/connect/file/file_source.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/connect/file/file_follower.h"
#include "weir/runtime/wait_queue.h"

namespace weir::connect {
namespace {

constexpr Duration kFilePollInterval = 100ms;

struct FileSourceOptions {
  std::string path;
  bool starts_at_end = false;
  bool keeps_empty_lines = false;
};

// Rotation can leave a file unreadable for a moment, and an administrator can repair it.
Error as_transient_file_error(const Error& error) {
  return error.code() == ErrorCode::kMalformedFile ? error : Error(ErrorCode::kUnavailable, error.message());
}

class FileSource final : public SourceConnector {
 public:
  FileSource(Context& context, FileSourceOptions options) : context_(context), options_(std::move(options)) {}

  Task<Result<std::vector<SourceTable>>> describe(std::string, rpc::Patience) override {
    WEIR_CO_TRY(const std::string path, co_await checked_path());
    const Result<bool> checked = co_await env().offload.run(env().executor, [&]() -> Result<bool> {
      WEIR_CHECK(runtime::names_in_directory(runtime::parent_directory(path)));
      const auto file = runtime::LocalFile::open(path);
      if (!file && file.error().code() != ErrorCode::kNotFound) return fail(file.error());
      if (!file && path.find_first_of("*?") != std::string::npos)
        return fail(ErrorCode::kNotFound, "wildcards are not supported in \"path\"; create one source for each file");
      return true;
    });
    if (!checked) co_return fail(SqlState::kUndefinedFile, checked.error().message());
    co_return std::vector<SourceTable>();
  }

  Task<Result<void>> open(SourceStart start, rpc::Patience) override {
    if (!start.position.empty()) {
      WEIR_CO_TRY(FilePosition stored, parse_file_position(start.position));
      if (stored.path == options_.path) follower_.emplace(std::move(stored));
    }
    if (follower_) co_return Result<void>();
    follower_.emplace(FilePosition{.path = options_.path});
    WEIR_CO_TRY(const std::string path, co_await checked_path());
    const Result<void> started =
        co_await env().offload.run(env().executor, [&] { return follower_->start(path, options_.starts_at_end); });
    if (!started) co_return fail(as_transient_file_error(started.error()));
    co_return started;
  }

  Task<Result<SourceBatch>> next(size_t bytes_max, rpc::Patience patience) override {
    constexpr int64_t kNsPerMs = 1'000'000;
    WEIR_CO_TRY(const std::string path, co_await checked_path());
    for (;;) {
      const int64_t now_ns = env().clock.wall_ms() * kNsPerMs;
      const std::string earlier_loss = follower_->position().loss;
      Result<SourceBatch> batch = co_await env().offload.run(env().executor, [&] { return read_batch(path, bytes_max, now_ns); });
      if (!batch) co_return fail(as_transient_file_error(batch.error()));
      // The status has only the latest loss.
      if (follower_->position().loss != earlier_loss) env().log.warning("{}", follower_->position().loss);
      const MonoTime again = env().executor.now() + kFilePollInterval;
      const bool has_moved = std::exchange(returned_position_, batch->position) != batch->position;
      if (has_moved || again > patience.deadline.when) co_return batch;
      WEIR_CO_CHECK(co_await runtime::sleep_until(env().executor, again, patience.stop));
    }
  }

  void update_status(Status& status) override {
    is_reading_existing_lines_ = is_reading_existing_lines_ && lag_bytes_ != unterminated_bytes_;
    status.state = is_reading_existing_lines_ ? State::kSnapshotting : State::kRunning;
    status.lag_bytes = lag_bytes_;
    status.lag_ms = lag_bytes_ == 0 ? 0 : -1;
    status.dead_letters += std::exchange(long_lines_, 0);
    status.warnings.clear();
    if (is_missing_) status.warnings.push_back(fmt::format("waiting for \"{}\", which does not exist", options_.path));
    if (!warning_.empty()) status.warnings.push_back(warning_);
    if (!follower_->position().loss.empty()) status.warnings.push_back(follower_->position().loss);
  }

  void acknowledge(std::string_view) override {}
  void request_snapshot(size_t) override {}
  Task<Result<void>> drop(rpc::Patience) override { co_return Result<void>(); }
  Task<void> close() override { co_return; }

 private:
  runtime::Environment& env() { return context_.env(); }

  // The directory must be allowed too, because the rotated files are in it. A symbolic link may change at any time.
  Task<Result<std::string>> checked_path() {
    WEIR_CO_TRY(std::string path, co_await context_.allowed_path(options_.path));
    WEIR_CO_CHECK(co_await context_.allowed_path(runtime::parent_directory(path)));
    co_return path;
  }

  // Blocks.
  Result<SourceBatch> read_batch(const std::string& path, size_t bytes_max, int64_t now_ns) {
    constexpr size_t kTextBytesMax = 1 << 20;  // limits the records of a batch if lines are very short
    WEIR_TRY(const FileLines lines, follower_->read(path, std::min(bytes_max, kTextBytesMax), now_ns));
    SourceBatch batch;
    for (std::string_view rest = lines.text; !rest.empty();) {
      std::string_view line = rest.substr(0, rest.find('\n'));
      rest.remove_prefix(line.size() + 1);
      if (line.ends_with('\r')) line.remove_suffix(1);
      if (!line.empty() || options_.keeps_empty_lines) batch.add(0, std::nullopt, line);
    }
    batch.position = text_of(follower_->position());
    lag_bytes_ = static_cast<int64_t>(lines.lag_bytes);
    unterminated_bytes_ = static_cast<int64_t>(lines.unterminated_bytes);
    warning_ = lines.warning;
    long_lines_ += lines.long_lines;
    is_missing_ = lines.is_missing;
    return batch;
  }

  Context& context_;
  const FileSourceOptions options_;
  std::optional<FileFollower> follower_;
  std::string returned_position_;
  int64_t lag_bytes_ = -1;
  int64_t unterminated_bytes_ = 0;
  std::string warning_;
  uint64_t long_lines_ = 0;  // not yet in the status
  bool is_missing_ = false;
  bool is_reading_existing_lines_ = true;
};

}  // namespace

Result<std::unique_ptr<SourceConnector>> make_file_source(Context& context, const SourceIdentity&, Options& options) {
  FileSourceOptions chosen;
  WEIR_TRY(chosen.path, options.required("path"));
  if (!chosen.path.starts_with('/')) return options.invalid("path", "expected an absolute path on the server");
  WEIR_TRY(const std::string start, options.choice("start", {"earliest", "latest"}));
  WEIR_TRY(const std::string format, options.text("format"));
  chosen.starts_at_end = start == "latest";
  chosen.keeps_empty_lines = format == "text";
  return std::make_unique<FileSource>(context, std::move(chosen));
}

}  // namespace weir::connect
