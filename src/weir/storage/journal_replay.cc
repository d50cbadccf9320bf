#include "weir/storage/journal_replay.h"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/storage/journal_file.h"
#include "weir/storage/segment_files.h"
#include "weir/storage/segment_scan.h"
#include "weir/storage/sync_files.h"
#include "weir/storage/topic_partition.h"

namespace weir::storage {
namespace {

// A segment can need a block more than the bytes that are written to it, and one for its extents.
constexpr uint64_t kSegmentGrowthOverheadBytes = 8 << 10;

// Returns kNoOffset if the log has no segment or does not exist.
Task<Result<Offset>> newest_segment_in(runtime::Disk& disk, std::string log) {
  const Result<std::vector<runtime::DirEntry>> files = co_await disk.list(std::move(log));
  if (!files && files.error().code() == ErrorCode::kNotFound) co_return kNoOffset;
  if (!files) co_return fail(files.error());
  Offset newest = kNoOffset;
  for (const runtime::DirEntry& file : *files) {
    const std::optional<SegmentFileName> name = parse_segment_file_name(file.name);
    if (name && name->suffix == kLogSuffix && name->mark.empty()) newest = std::max(newest, name->base);
  }
  co_return newest;
}

// The length of the file's prefix that consists of valid batches. The offsets must be consecutive, because the CRC does not
// cover the base offset, which a power failure can tear off.
Task<Result<int64_t>> valid_prefix_of(std::shared_ptr<runtime::File> file, Offset base) {
  WEIR_CO_TRY(const uint64_t size, file->size());
  SegmentScan scan(std::move(file), 0, static_cast<int64_t>(size));
  int64_t valid = 0;
  for (Offset expected = base;;) {
    const Result<std::optional<record::AnyBatch>> batch = co_await scan.next();
    if (!batch && batch.error().code() != ErrorCode::kCorruptMessage) co_return fail(batch.error());
    if (!batch || !*batch || !(*batch)->crc_matches() || (*batch)->first_offset() != expected) co_return valid;
    expected = (*batch)->next_offset();
    valid += static_cast<int64_t>((*batch)->size_bytes());
  }
}

std::string segment_path_of(const std::string& directory, const SegmentPosition& at) {
  return fmt::format("{}/{}/{}", directory, at.log, segment_file_name(at.base_offset, kLogSuffix));
}

std::map<std::string_view, std::vector<JournalEntry>> entries_by_log(std::span<const JournalEntry> entries) {
  std::map<std::string_view, std::vector<JournalEntry>> by_log;
  for (const JournalEntry& entry : entries) by_log[entry.at.log].push_back(entry);
  return by_log;
}

// Adds the entries that the segment lacks to `missing`.
Task<Result<void>> find_missing_entries(runtime::Environment& environment, std::string path,
                                        std::span<const JournalEntry> entries, std::vector<JournalEntry>& missing) {
  WEIR_CO_TRY(const std::shared_ptr<runtime::File> file, co_await environment.disk.open(path, runtime::OpenMode::kRead));
  std::optional<int64_t> valid_bytes;
  Bytes found;
  for (const JournalEntry& entry : entries) {
    const auto position = static_cast<uint64_t>(entry.at.position);
    found.resize(entry.batches.size());
    WEIR_CO_TRY(const size_t count, co_await file->read_at(position, found));
    if (equal(ByteView(found).first(count), entry.batches)) continue;
    if (!valid_bytes) {
      WEIR_CO_TRY(valid_bytes, co_await valid_prefix_of(file, entry.at.base_offset));
    }
    const size_t overlap = std::min(count, static_cast<size_t>(std::max<int64_t>(0, *valid_bytes - entry.at.position)));
    if (!equal(ByteView(found).first(overlap), entry.batches.first(overlap))) {
      environment.log.error(
          "{} has other records at position {} than the journal, because another program wrote to it after the "
          "crash; the journal's records are lost",
          path, position);
      break;
    }
    missing.push_back(entry);
  }
  co_return Result<void>();
}

// Returns how many entries from the end of `entries` can be written with half of the free space.
Task<size_t> count_fitting_entries(runtime::Disk& disk, std::string directory, std::span<const JournalEntry> entries) {
  const Result<runtime::DiskSpace> space = co_await disk.space(std::move(directory));
  if (!space) co_return entries.size();
  std::set<std::string_view> logs;
  uint64_t bytes = 0;
  for (size_t count = 0; count < entries.size(); ++count) {
    const JournalEntry& entry = entries[entries.size() - 1 - count];
    bytes += entry.batches.size() + (logs.insert(entry.at.log).second ? kSegmentGrowthOverheadBytes : 0);
    if (bytes > space->usable_bytes / 2) co_return count;
  }
  co_return entries.size();
}

// Returns the paths of the segments that it wrote to.
Task<Result<std::vector<std::string>>> write_journal_entries(runtime::Disk& disk, const std::string& directory,
                                                             std::span<const JournalEntry> entries) {
  std::vector<std::string> segments;
  for (const auto& [name, of_log] : entries_by_log(entries)) {
    segments.push_back(segment_path_of(directory, of_log.front().at));
    WEIR_CO_TRY(const auto file, co_await disk.open(segments.back(), runtime::OpenMode::kReadWrite));
    for (const JournalEntry& entry : of_log)
      WEIR_CO_CHECK(co_await file->write_at(static_cast<uint64_t>(entry.at.position), {&entry.batches, 1}));
  }
  co_return segments;
}

// Removes the entries after position `end`. A damaged journal gets no zeros there, so that it still counts as damaged after a
// crash.
Task<Result<void>> shorten_journal(runtime::Disk& disk, std::string path, uint64_t end, bool is_damaged) {
  WEIR_CO_TRY(const auto file, co_await disk.open(std::move(path), runtime::OpenMode::kReadWrite));
  WEIR_CO_CHECK(co_await file->truncate(is_damaged ? end : end + kJournalEndBytes));
  static constexpr std::array<std::byte, kJournalEndBytes> kZeros{};
  const ByteView part(kZeros);
  if (!is_damaged) WEIR_CO_CHECK(co_await file->write_at(end, {&part, 1}));
  co_return co_await file->sync_data();
}

// If the disk has no space for all missing entries, the last ones are written first, and the journal is shortened to free space
// for those before them. The segments have holes meanwhile.
Task<Result<void>> apply_journal(runtime::Environment& environment, runtime::Volume& volume, const std::string& directory,
                                 ByteView file, const JournalContents& journal) {
  runtime::Disk& disk = environment.disk;
  // A segment is fsynced even if it lacks nothing: if only the process has crashed, its records may be in the page cache.
  std::set<std::string> unsynced;
  std::vector<JournalEntry> missing;
  for (auto& [log, of_log] : entries_by_log(journal.entries)) {
    const std::optional<DirectoryName> name = parse_directory_name(log);
    if (!name || name->kind != DirectoryKind::kLog || log.contains('/')) continue;
    WEIR_CO_TRY(const Offset newest, co_await newest_segment_in(disk, fmt::format("{}/{}", directory, log)));
    std::erase_if(of_log, [newest](const JournalEntry& entry) { return entry.at.base_offset != newest; });
    if (of_log.empty()) continue;
    const std::string segment = segment_path_of(directory, of_log.front().at);
    unsynced.insert(segment);
    WEIR_CO_CHECK(co_await find_missing_entries(environment, segment, of_log, missing));
  }
  const auto end_of = [file](const JournalEntry& entry) {
    return static_cast<uint64_t>(entry.batches.data() - file.data()) + entry.batches.size();
  };
  std::ranges::sort(missing, {}, end_of);
  for (std::span<const JournalEntry> left = missing; !left.empty();) {
    size_t count = co_await count_fitting_entries(disk, directory, left);
    if (count < left.size()) {
      WEIR_CO_CHECK(co_await sync_files_at(environment, volume, std::vector<std::string>(unsynced.begin(), unsynced.end())));
      unsynced.clear();
      WEIR_CO_CHECK(co_await shorten_journal(disk, fmt::format("{}/{}", directory, kJournalFile), end_of(left.back()),
                                             journal.has_gap || journal.is_truncated));
      count = co_await count_fitting_entries(disk, directory, left);
      count = std::max<size_t>(count, 1);
    }
    WEIR_CO_TRY(const std::vector<std::string> written, co_await write_journal_entries(disk, directory, left.last(count)));
    unsynced.insert(written.begin(), written.end());
    left = left.first(left.size() - count);
  }
  if (!missing.empty()) environment.log.info("restored {} writes from the journal of {}", missing.size(), directory);
  co_return co_await sync_files_at(environment, volume, std::vector<std::string>(unsynced.begin(), unsynced.end()));
}

Task<Result<bool>> journal_file_exists(runtime::Disk& disk, std::string path) {
  const Result<runtime::DirEntry> found = co_await disk.stat(std::move(path));
  if (!found && found.error().code() != ErrorCode::kNotFound) co_return fail(found.error());
  co_return found.has_value();
}

// Returns a description of the damage, or an empty string if the journal is intact.
Task<Result<std::string>> read_and_apply_journal(runtime::Environment& environment, runtime::Volume& volume,
                                                 const std::string& directory, bool is_marked) {
  WEIR_CO_TRY(const Bytes content, co_await runtime::read_file(environment.disk, fmt::format("{}/{}", directory, kJournalFile),
                                                               kJournalBytesMax + kJournalSlackBytes));
  if (is_marked && is_blank_journal(content)) co_return std::string("the file is empty");
  const Result<JournalContents> journal = parse_journal(content);
  if (!journal && journal.error().code() == ErrorCode::kCorruptMessage) co_return std::string(journal.error().message());
  if (!journal) co_return fail(journal.error());
  WEIR_CO_CHECK(co_await apply_journal(environment, volume, directory, content, *journal));
  const size_t count = journal->entries.size();
  if (journal->is_truncated) co_return fmt::format("the file is truncated after {} entries", count);
  if (journal->has_gap) co_return fmt::format("entry {} is corrupt, and later ones cannot be applied", count + 1);
  co_return std::string();
}

}  // namespace

Task<Result<void>> replay_journal(runtime::Environment& environment, runtime::Volume& volume, std::string directory,
                                  bool was_clean) {
  runtime::Disk& disk = environment.disk;
  const std::string path = fmt::format("{}/{}", directory, kJournalFile);
  const std::string marker = fmt::format("{}/{}", directory, kJournalMarkerFile);
  const std::string kept = fmt::format("{}/{}", directory, kCorruptJournalFile);
  WEIR_CO_TRY(const bool is_marked, co_await journal_file_exists(disk, marker));
  WEIR_CO_TRY(const bool exists, co_await journal_file_exists(disk, path));
  if (!is_marked && !exists) co_return Result<void>();
  if (was_clean) {
    if (exists) environment.log.info("removing {}: the directory has been shut down cleanly since it was written", path);
  } else if (!exists) {
    environment.log.warning("{}: the file is missing; after a power failure, acknowledged records may be missing. Creating {}",
                            path, kept);
    WEIR_CO_CHECK(co_await disk.open(kept, runtime::OpenMode::kCreate));
    WEIR_CO_CHECK(co_await disk.sync_directory(directory));
  } else {
    const Result<std::string> damage = co_await read_and_apply_journal(environment, volume, directory, is_marked);
    if (!damage) co_return fail(damage.error().within(fmt::format("cannot replay {}", path)));
    if (!damage->empty()) {
      environment.log.warning("{}: {}; after a power failure, acknowledged records may be missing. The file is kept as {}", path,
                              *damage, kept);
      WEIR_CO_CHECK(co_await disk.rename(path, kept));
      WEIR_CO_CHECK(co_await disk.sync_directory(directory));
    }
  }
  WEIR_CO_CHECK(co_await disk.remove(marker));
  WEIR_CO_CHECK(co_await disk.sync_directory(directory));
  WEIR_CO_CHECK(co_await disk.remove(path));
  co_return co_await disk.sync_directory(std::move(directory));
}

Task<Result<bool>> has_corrupt_journal(runtime::Disk& disk, std::string directory) {
  return journal_file_exists(disk, fmt::format("{}/{}", directory, kCorruptJournalFile));
}

}  // namespace weir::storage
