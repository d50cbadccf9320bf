// The connector `file`: writes each line of a log file as a record without a key (docs/connectors.md).
#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/connect/file/file_follower.h"
#include "weir/connect/source_connector.h"
#include "weir/runtime/wait_queue.h"

namespace weir::connect {
namespace {

constexpr Duration kFilePollInterval = 100ms;
constexpr Duration kPollIntervalPerFile = 500us;  // limits the cost of polling many idle files

struct FileSourceOptions {
  std::string path;
  std::string rotated_path;
  RecordOptions records;
  bool starts_at_end = false;
  bool keeps_empty_lines = false;
};

class FileSource final : public SourceConnector, public FileScope {
 public:
  FileSource(Context& context, FileSourceOptions options) : context_(context), options_(std::move(options)) {}

  Task<Result<std::vector<SourceTable>>> describe(std::string, rpc::Patience) override {
    const Result<void> checked = co_await env().offload.run(env().executor, [&]() -> Result<void> {
      WEIR_CHECK(check_path(options_.path, true));
      if (!options_.rotated_path.empty()) WEIR_CHECK(check_path(options_.rotated_path, false));
      WEIR_CHECK(list_log_files(*this, {.path = options_.path}));
      return {};
    });
    if (!checked) co_return fail(checked.error());
    co_return std::vector<SourceTable>();
  }

  Task<Result<void>> open(SourceStart start, rpc::Patience) override {
    FilePosition position;
    if (!start.position.empty()) {
      WEIR_CO_TRY(position, parse_file_position(start.position));
    }
    const bool is_new = position.path != options_.path;
    // A new path may match files that have been read.
    if (is_new) position = FilePosition{.path = options_.path, .files = std::move(position.files)};
    follower_.emplace(*this, options_.records, std::move(position));
    if (!is_new) co_return Result<void>();
    const int64_t now_ns = wall_ns();
    co_return co_await env().offload.run(env().executor, [&] { return follower_->start(options_.starts_at_end, now_ns); });
  }

  Task<Result<SourceBatch>> next(size_t bytes_max, rpc::Patience patience) override {
    for (;;) {
      const int64_t now_ns = wall_ns();
      Result<SourceBatch> batch = co_await env().offload.run(env().executor, [&] { return read_batch(bytes_max, now_ns); });
      if (!batch) co_return batch;
      // The status has only the latest loss.
      for (const std::string& loss : losses_) env().log.warning("{}", loss);
      const bool has_moved = std::exchange(returned_position_, batch->position) != batch->position;
      if (has_moved || !batch->records.empty()) co_return batch;
      const MonoTime again =
          env().executor.now() +
          std::max<Duration>(kFilePollInterval, kPollIntervalPerFile * std::ssize(follower_->position().files));
      WEIR_CO_CHECK(co_await runtime::sleep_until(env().executor, std::min(again, patience.deadline.when), patience.stop));
      if (again >= patience.deadline.when) co_return batch;
    }
  }

  void update_status(Status& status) override {
    is_reading_existing_lines_ = is_reading_existing_lines_ && lag_bytes_ != incomplete_bytes_;
    status.state = is_reading_existing_lines_ ? State::kSnapshotting : State::kRunning;
    status.lag_bytes = lag_bytes_;
    status.lag_ms = lag_bytes_ == 0 ? 0 : -1;
    status.dead_letters += std::exchange(long_lines_, 0);
    status.warnings = warnings_;
    if (!follower_->position().loss.empty()) status.warnings.push_back(follower_->position().loss);
  }

  void acknowledge(std::string_view) override {}
  void request_snapshot(size_t) override {}
  Task<Result<void>> drop(rpc::Patience) override { co_return Result<void>(); }
  Task<void> close() override { co_return; }

 private:
  runtime::Environment& env() { return context_.env(); }
  int64_t wall_ns() { return env().clock.wall_ms() * (1ms / 1ns); }
  Result<std::string> allowed_path(const std::string& path) const override { return context_.allowed_path_blocking(path); }
  std::string rotated_path() const override { return options_.rotated_path; }

  // The directory must be allowed too, because the rotated files are in it. Blocks.
  Result<void> check_path(std::string path, bool needs_directory) const {
    std::string directory = file_directory_of(path.substr(0, path.find_first_of("*?")));
    if (!has_wildcard(path)) {
      WEIR_TRY(path, allowed_path(path));
      directory = runtime::parent_directory(path);
      const auto file = runtime::LocalFile::open(path);
      if (!file && file.error().code() != ErrorCode::kNotFound) return fail(SqlState::kUndefinedFile, file.error().message());
    }
    WEIR_TRY(directory, allowed_path(directory));
    const auto names = runtime::names_in_directory(directory);
    if (!names && needs_directory) return fail(SqlState::kUndefinedFile, names.error().message());
    return {};
  }

  // Blocks.
  Result<SourceBatch> read_batch(size_t bytes_max, int64_t now_ns) {
    // These limit the size of a batch if lines are very short.
    constexpr size_t kTextBytesMax = 1 << 20;
    constexpr size_t kKeyedTextBytesMax = 512 << 10;
    const bool has_keys = has_wildcard(options_.path);
    WEIR_TRY(FileRecords records, follower_->read(std::min(bytes_max, has_keys ? kKeyedTextBytesMax : kTextBytesMax), now_ns));
    SourceBatch batch;
    for (const FileRecords::Run& run : records.runs) {
      const std::optional<std::string_view> key = has_keys ? std::optional<std::string_view>(run.log) : std::nullopt;
      std::string_view rest = run.text;
      for (const uint32_t size : run.sizes) {
        if (size > 0 || options_.keeps_empty_lines) batch.add(0, key, rest.substr(0, size));
        rest.remove_prefix(size);
      }
    }
    batch.position = text_of(follower_->position());
    lag_bytes_ = static_cast<int64_t>(records.lag_bytes);
    incomplete_bytes_ = static_cast<int64_t>(records.incomplete_bytes);
    warnings_ = std::move(records.warnings);
    losses_ = std::move(records.losses);
    long_lines_ += records.long_lines;
    return batch;
  }

  Context& context_;
  const FileSourceOptions options_;
  std::optional<FileFollower> follower_;
  std::string returned_position_;
  int64_t lag_bytes_ = -1;
  int64_t incomplete_bytes_ = 0;
  std::vector<std::string> warnings_;
  std::vector<std::string> losses_;  // of the last batch
  uint64_t long_lines_ = 0;          // not yet in the status
  bool is_reading_existing_lines_ = true;
};

Result<std::string> read_file_pattern(Options& options, std::string_view name) {
  WEIR_TRY(std::string path, options.text(name));
  if (!options.has(name)) return path;
  if (!path.starts_with('/') || path.contains('\0')) return options.invalid(name, "expected an absolute path on the server");
  if (path.contains("**")) return options.invalid(name, "\"**\" is not supported; write \"*\" for each level of directories");
  const std::string wild = path.substr(std::min(path.find_first_of("*?"), path.size())) + "/";
  if (wild.contains("/../") || wild.contains("/./") || wild.ends_with("//"))
    return options.invalid(name, "after a wildcard, expected only names of directories and of a file");
  return path;
}

Result<RecordOptions> read_file_record_options(Options& options, std::string_view format) {
  RecordOptions chosen;
  WEIR_TRY(const std::string invalid_utf8, options.choice("invalid_utf8", {"replace", "keep"}));
  WEIR_TRY(const std::string delimiter, options.text("delimiter", ","));
  WEIR_TRY(const std::string start, options.text("multiline_start"));
  WEIR_TRY(const bool is_multiline, options.boolean("multiline", !start.empty()));
  WEIR_TRY(const Duration timeout, options.duration("multiline_timeout", 2s, 100ms, 60min));
  chosen.keeps_invalid_utf8 = invalid_utf8 == "keep";
  if (options.has("multiline_start")) {
    if (start.empty()) return options.invalid("multiline_start", "expected a regular expression");
    if (!is_multiline) return options.invalid("multiline", "remove it or multiline_start");
    Result<RecordSplitter> splitter = RecordSplitter::starting_at(start);
    if (!splitter) return options.invalid("multiline_start", splitter.error().message());
    chosen.splitter = std::move(*splitter);
    chosen.timeout_ns = timeout / 1ns;
  } else if (options.has("multiline_timeout")) {
    return options.invalid("multiline_timeout", "it applies only with multiline_start");
  } else if (is_multiline) {
    if (format == "text")
      return options.invalid("multiline", "for text, set multiline_start to the pattern of a record's first line");
    chosen.splitter = RecordSplitter(format == "csv" ? RecordSplitter::Mode::kCsv : RecordSplitter::Mode::kJson,
                                     delimiter.size() == 1 ? delimiter.front() : '\t');
  }
  return chosen;
}

}  // namespace

Result<std::unique_ptr<SourceConnector>> make_file_source(Context& context, const SourceIdentity&, Options& options) {
  FileSourceOptions chosen;
  WEIR_CHECK(options.required("path"));
  WEIR_TRY(chosen.path, read_file_pattern(options, "path"));
  WEIR_TRY(chosen.rotated_path, read_file_pattern(options, "rotated_path"));
  WEIR_TRY(const std::string start, options.choice("start", {"earliest", "latest"}));
  WEIR_TRY(const std::string format, options.text("format"));
  WEIR_TRY(chosen.records, read_file_record_options(options, format));
  chosen.starts_at_end = start == "latest";
  chosen.keeps_empty_lines = format == "text";
  return std::make_unique<FileSource>(context, std::move(chosen));
}

}  // namespace weir::connect
