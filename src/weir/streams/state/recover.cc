#include "weir/streams/state/recover.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/streams/job/time_slice.h"
#include "weir/streams/state/frame_reader.h"
#include "weir/streams/state/order_builder.h"
#include "weir/streams/state/replay.h"
#include "weir/streams/state/table_rows.h"

namespace weir::streams {

using runtime::File;
using runtime::OpenMode;

namespace {

constexpr std::string_view kSuffix = ".epochs";

std::optional<uint64_t> number_of(std::string_view name) {
  if (!name.ends_with(kSuffix)) return std::nullopt;
  name.remove_suffix(kSuffix.size());
  return parse_integer<uint64_t>(name);
}

Task<Result<std::vector<uint64_t>>> epoch_files(runtime::Disk* disk, std::string dir) {
  WEIR_CO_TRY(const std::vector<runtime::DirEntry> entries, co_await disk->list(dir));
  std::vector<uint64_t> numbers;
  for (const runtime::DirEntry& entry : entries) {
    const std::optional<uint64_t> number = number_of(entry.name);
    if (number) numbers.push_back(*number);
  }
  std::ranges::sort(numbers);
  co_return numbers;
}

// The number of leading files that an interrupted deletion left behind. A gap in the numbers follows them.
size_t count_leftovers(const std::vector<uint64_t>& numbers) {
  for (size_t i = numbers.size(); i > 1; --i) {
    if (numbers[i - 2] + 1 != numbers[i - 1]) return i - 1;
  }
  return 0;
}

class Recovery {
 public:
  Recovery(runtime::Environment& env, std::string dir, const LogCatalog& expected, const std::vector<Table*>& tables,
           RecoverySpill spill, OpenMode mode)
      : env_(env),
        dir_(std::move(dir)),
        tables_(tables),
        spill_(spill),
        mode_(mode),
        replay_(expected, tables),
        time_slice_(env) {}

  Task<Result<Recovered>> run() {
    WEIR_CO_TRY(files_, co_await epoch_files(&env_.disk, dir_));
    const auto first = files_.begin() + static_cast<std::ptrdiff_t>(count_leftovers(files_));
    const std::vector<uint64_t> leftovers(files_.begin(), first);
    files_.erase(files_.begin(), first);
    WEIR_CO_CHECK(co_await read_files());
    Result<void> fits = replay_.check();
    if (!fits) co_return fail(fits.error().within(dir_));
    for (const Table* const table : tables_) co_await build_order(&table->rows(), &time_slice_);
    WEIR_CO_CHECK(co_await spill());
    for (const uint64_t number : leftovers) {
      if (mode_ != OpenMode::kRead) WEIR_CO_CHECK(co_await env_.disk.remove(path_of(number)));
    }
    Recovered recovered = replay_.recovered();
    recovered.files = files_;
    recovered.size_bytes = size_bytes_;
    co_return recovered;
  }

  LogProgress progress() const { return replay_.progress(); }

 private:
  std::string path_of(uint64_t number) const { return dir_ + "/" + epoch_file_name(number); }

  Task<Result<void>> spill() {
    for (bool has_more = static_cast<bool>(spill_); has_more;) {
      WEIR_CO_TRY(has_more, spill_());
      if (time_slice_.is_expired()) co_await time_slice_.yield_turn();
    }
    co_return Result<void>();
  }

  // Replays up to the first unreadable frame, and truncates the log there.
  Task<Result<void>> read_files() {
    for (size_t i = 0; i < files_.size(); ++i) {
      // A file begins only when the previous one has all images, so the previous file has lost its tail.
      if (i > 0 && replay_.images() < kRanges) co_return co_await truncate_tail(i - 1);
      const std::string path = path_of(files_[i]);
      WEIR_CO_TRY(const std::unique_ptr<File> file, co_await env_.disk.open(path, mode_));
      FrameReader frames(*file);
      const Result<void> read = co_await read_file(&frames, i == 0);
      if (!read) co_return fail(read.error().within(path));
      size_bytes_ = frames.position();
      WEIR_CO_TRY(const uint64_t size, file->size());
      if (size_bytes_ < size) co_return co_await truncate_tail(i);
    }
    co_return Result<void>();
  }

  Task<Result<void>> read_file(FrameReader* frames, bool is_first) {
    replay_.begin_file();
    std::optional<uint64_t> before;  // the last epoch before this file
    for (;;) {
      WEIR_CO_TRY(const std::optional<ByteView> body, co_await frames->next_committed());
      if (!body) break;
      if (!before) before = parse_catalog_epoch(*body);
      if (!before) co_return fail(ErrorCode::kMalformedFile, "file does not begin with a catalog frame");
      replay_.count_frame(*body);
      FrameCursor cursor(*body);
      for (bool has_more = true; has_more;) {
        WEIR_CO_TRY(has_more, replay_.apply_some(cursor, kReplayedRowsPerStep));
        WEIR_CO_CHECK(co_await spill());
        if (time_slice_.is_expired()) co_await time_slice_.yield_turn();
      }
    }
    if (is_first && before.value_or(0) > 0 && replay_.images() < kRanges) {
      co_return fail(ErrorCode::kMalformedFile, "earlier files of the epoch log are missing");
    }
    co_return Result<void>();
  }

  // Truncates the log at size_bytes_ of file `index`, unless a later frame shows that the lost data was durable.
  Task<Result<void>> truncate_tail(size_t index) {
    const std::string path = path_of(files_[index]);
    for (size_t i = index; i < files_.size(); ++i) {
      WEIR_CO_TRY(const std::unique_ptr<File> file, co_await env_.disk.open(path_of(files_[i]), OpenMode::kRead));
      FrameReader rest(*file, i == index ? size_bytes_ : 0);
      WEIR_CO_TRY(const bool is_corrupt, co_await rest.has_later_durable_epoch(replay_.epoch()));
      if (!is_corrupt) continue;
      co_return fail(ErrorCode::kMalformedFile, fmt::format("{} is corrupt at byte {}, and valid records follow; remove {} to "
                                                            "rebuild the state from the topics, or restore it from a backup",
                                                            path, size_bytes_, dir_));
    }
    if (mode_ == OpenMode::kRead) {
      files_.resize(index + 1);
      co_return Result<void>();
    }
    env_.log.info("{}: truncating an incomplete write at byte {}", path, size_bytes_);
    for (; files_.size() > index + 1; files_.pop_back()) WEIR_CO_CHECK(co_await env_.disk.remove(path_of(files_.back())));
    WEIR_CO_CHECK(co_await env_.disk.sync_directory(dir_));
    WEIR_CO_TRY(const std::unique_ptr<File> file, co_await env_.disk.open(path, OpenMode::kReadWrite));
    WEIR_CO_CHECK(co_await file->truncate(size_bytes_));
    co_return co_await file->sync_data();
  }

  runtime::Environment& env_;
  std::string dir_;
  const std::vector<Table*>& tables_;
  RecoverySpill spill_;
  OpenMode mode_;  // with kRead, a torn tail is only skipped
  Replay replay_;
  TimeSlice time_slice_;
  std::vector<uint64_t> files_;
  uint64_t size_bytes_ = 0;  // the valid length of the last file that was read
};

}  // namespace

std::string epoch_file_name(uint64_t number) { return fmt::format("{:08}{}", number, kSuffix); }

Task<Result<Recovered>> recover(runtime::Environment& env, std::string dir, const LogCatalog* expected,
                                const std::vector<Table*>* tables, RecoverySpill spill) {
  Recovery recovery(env, std::move(dir), *expected, *tables, spill, OpenMode::kReadWrite);
  co_return co_await recovery.run();
}

Task<Result<LogProgress>> read_epoch_files(runtime::Environment& env, std::string dir, const LogCatalog* expected,
                                           const std::vector<Table*>* tables, RecoverySpill spill) {
  Recovery recovery(env, std::move(dir), *expected, *tables, spill, OpenMode::kRead);
  WEIR_CO_CHECK(co_await recovery.run());
  co_return recovery.progress();
}

Task<Result<Recovered>> find_log_end(runtime::Disk* disk, std::string dir, Recovered recovered) {
  WEIR_CO_TRY(recovered.files, co_await epoch_files(disk, dir));
  if (recovered.files.empty()) co_return fail(ErrorCode::kMalformedFile, fmt::format("the epoch log in {} was deleted", dir));
  WEIR_CO_TRY(const std::unique_ptr<File> last,
              co_await disk->open(dir + "/" + epoch_file_name(recovered.files.back()), OpenMode::kRead));
  WEIR_CO_TRY(recovered.size_bytes, last->size());
  co_return recovered;
}

Task<Result<Recovered>> validate_epoch_files(runtime::Environment& env, std::string dir) {
  const LogCatalog nothing;
  const std::vector<Table*> no_tables;
  Recovery recovery(env, std::move(dir), nothing, no_tables, {}, OpenMode::kRead);
  co_return co_await recovery.run();
}

}  // namespace weir::streams
