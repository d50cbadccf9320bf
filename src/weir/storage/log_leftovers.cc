#include "weir/storage/log_leftovers.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "weir/storage/segment_files.h"
#include "weir/storage/segment_scan.h"

namespace weir::storage {
namespace {

constexpr size_t kSwapChunkBytes = 1 << 20;

bool is_swap(std::string_view file) {
  const auto name = parse_segment_file_name(file);
  return name && name->mark == kSwapSuffix;
}
bool is_swapped_log(std::string_view file) { return is_swap(file) && parse_segment_file_name(file)->suffix == kLogSuffix; }

std::string without_mark(std::string_view file) { return std::string(file.substr(0, file.size() - kSwapSuffix.size())); }

// Returns the offset after the last batch of a .log file, or nullopt if the file is empty, truncated or corrupt.
Task<Result<std::optional<Offset>>> end_offset_if_complete(runtime::Disk& disk, std::string path, uint64_t bytes) {
  WEIR_CO_TRY(std::shared_ptr<runtime::File> file, co_await disk.open(std::move(path), runtime::OpenMode::kRead));
  SegmentScan scan(std::move(file), 0, static_cast<int64_t>(bytes), kSwapChunkBytes);
  std::optional<Offset> end;
  for (;;) {
    const Result<std::optional<record::AnyBatch>> batch = co_await scan.next();
    if (!batch && batch.error().code() != ErrorCode::kCorruptMessage) co_return fail(batch.error());
    if (!batch || (*batch && !(*batch)->crc_matches())) co_return std::nullopt;
    if (!*batch) break;
    end = (*batch)->next_offset();
  }
  if (scan.next_position() != static_cast<int64_t>(bytes)) co_return std::nullopt;
  co_return end;
}

// Deletes the matching `files`, and fsyncs the directory if there were any.
template <typename Predicate>
Task<Result<void>> remove_files_if(const LogContext& context, std::vector<runtime::DirEntry>& files, Predicate matches) {
  std::vector<runtime::DirEntry> remaining;
  for (runtime::DirEntry& file : files) {
    if (matches(file))
      WEIR_CO_CHECK(co_await context.files.disk().remove(context.files.path_of(file.name)));
    else
      remaining.push_back(std::move(file));
  }
  std::swap(files, remaining);
  if (files.size() == remaining.size()) co_return Result<void>();
  co_return co_await context.files.disk().sync_directory(context.path());
}

// Removes the .swap suffix from the matching `files`.
Task<Result<void>> rename_swapped(const LogContext& context, std::vector<runtime::DirEntry>& files,
                                  bool (*matches)(std::string_view)) {
  std::vector<runtime::DirEntry> remaining;
  std::vector<runtime::DirEntry> renamed;
  for (runtime::DirEntry& file : files) (matches(file.name) ? renamed : remaining).push_back(std::move(file));
  for (runtime::DirEntry& file : renamed) {
    const std::string name = without_mark(file.name);
    WEIR_CO_CHECK(co_await context.files.disk().rename(context.files.path_of(file.name), context.files.path_of(name)));
    std::erase_if(remaining, [&](const runtime::DirEntry& other) { return other.name == name; });
    file.name = name;
  }
  files = std::move(remaining);
  files.insert(files.end(), std::make_move_iterator(renamed.begin()), std::make_move_iterator(renamed.end()));
  if (renamed.empty()) co_return Result<void>();
  co_return co_await context.files.disk().sync_directory(context.path());
}

// The .swap segments replace all segments whose base offsets are in their offset range, because the cleaner merges several
// segments into one. A remaining old segment would be read instead of the new one.
Task<Result<void>> finish_swap(const LogContext& context, std::vector<runtime::DirEntry>& files) {
  Offset first(INT64_MAX);
  Offset end = kNoOffset;
  bool is_complete = true;
  for (const runtime::DirEntry& file : files) {
    if (!is_swapped_log(file.name)) continue;
    const Offset base = parse_segment_file_name(file.name)->base;
    WEIR_CO_TRY(const std::optional<Offset> next,
                co_await end_offset_if_complete(context.files.disk(), context.files.path_of(file.name), file.size));
    is_complete = is_complete && next;
    first = std::min(first, base);
    end = std::max(end, next.value_or(base));
  }
  // The oldest replaced segment is deleted first. While it exists, the .swap files can be discarded without losing data.
  const bool has_old = std::ranges::find(files, segment_file_name(first, kLogSuffix), &runtime::DirEntry::name) != files.end();
  if (!is_complete && has_old) {
    context.logger().warning("log {}: deleting incomplete .swap segments from offset {}", context.path(), first);
    co_return co_await remove_files_if(context, files, [](const runtime::DirEntry& file) { return is_swap(file.name); });
  }
  const auto is_replaced = [&](const runtime::DirEntry& file) {
    const auto name = parse_segment_file_name(file.name);
    return name && name->mark.empty() && name->suffix != kSnapshotSuffix && name->base >= first && name->base < end;
  };
  WEIR_CO_CHECK(co_await remove_files_if(context, files, is_replaced));
  // Rename the .log files first: while a .log.swap file exists, unsuffixed files with its base offset count as replaced.
  WEIR_CO_CHECK(co_await rename_swapped(context, files, is_swapped_log));
  co_return co_await rename_swapped(context, files, is_swap);
}

}  // namespace

Task<Result<std::vector<runtime::DirEntry>>> clear_leftovers(const LogContext& context, std::vector<runtime::DirEntry> files) {
  std::optional<Offset> least_cleaned;
  for (const runtime::DirEntry& file : files) {
    const auto name = parse_segment_file_name(file.name);
    if (name && name->mark == kCleanedSuffix) least_cleaned = std::min(least_cleaned.value_or(name->base), name->base);
  }
  // Roll back a swap that began before all of its files were ready. Complete any other.
  const auto is_obsolete = [&](const runtime::DirEntry& file) {
    const auto name = parse_segment_file_name(file.name);
    if (!name || name->mark.empty()) return false;
    return name->mark != kSwapSuffix || (least_cleaned && name->base >= *least_cleaned);
  };
  WEIR_CO_CHECK(co_await remove_files_if(context, files, is_obsolete));
  if (std::ranges::any_of(files, is_swap, &runtime::DirEntry::name)) WEIR_CO_CHECK(co_await finish_swap(context, files));
  co_return files;
}

}  // namespace weir::storage
