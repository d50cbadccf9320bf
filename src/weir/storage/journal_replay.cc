#include "weir/storage/journal_replay.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include "weir/storage/journal_file.h"
#include "weir/storage/segment_files.h"
#include "weir/storage/segment_scan.h"
#include "weir/storage/sync_files.h"
#include "weir/storage/topic_partition.h"

namespace weir::storage {
namespace {

using runtime::Task;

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

// Writes the entries that the segment lacks, and returns how many.
Task<Result<size_t>> restore_segment(runtime::Environment& environment, std::string path, std::span<const JournalEntry> entries) {
  WEIR_CO_TRY(const std::shared_ptr<runtime::File> file, co_await environment.disk.open(path, runtime::OpenMode::kReadWrite));
  std::optional<int64_t> valid_bytes;
  size_t restored = 0;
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
    WEIR_CO_CHECK(co_await file->write_at(position, {&entry.batches, 1}));
    ++restored;
  }
  co_return restored;
}

Task<Result<void>> apply_journal_entries(runtime::Environment& environment, runtime::Volume& volume, const std::string& directory,
                                         const std::vector<JournalEntry>& entries) {
  std::map<std::string_view, std::vector<JournalEntry>> by_log;
  for (const JournalEntry& entry : entries) {
    const std::optional<DirectoryName> name = parse_directory_name(entry.at.log);
    if (name && name->kind == DirectoryKind::kLog && !entry.at.log.contains('/')) by_log[entry.at.log].push_back(entry);
  }
  std::vector<std::string> segments;
  size_t restored = 0;
  for (auto& [name, of_log] : by_log) {
    const std::string log = fmt::format("{}/{}", directory, name);
    WEIR_CO_TRY(const Offset newest, co_await newest_segment_in(environment.disk, log));
    std::erase_if(of_log, [newest](const JournalEntry& entry) { return entry.at.base_offset != newest; });
    if (of_log.empty()) continue;
    // The segment is fsynced even if it lacks nothing: if only the process has crashed, its records may be in the page cache.
    segments.push_back(fmt::format("{}/{}", log, segment_file_name(newest, kLogSuffix)));
    WEIR_CO_TRY(const size_t count, co_await restore_segment(environment, segments.back(), of_log));
    restored += count;
  }
  if (restored > 0) environment.log.info("restored {} writes from the journal of {}", restored, directory);
  co_return co_await sync_files_at(environment, volume, std::move(segments));
}

}  // namespace

Task<Result<void>> replay_journal(runtime::Environment& environment, runtime::Volume& volume, std::string directory,
                                  bool was_clean) {
  const std::string path = fmt::format("{}/{}", directory, kJournalFile);
  const Result<Bytes> content = co_await runtime::read_file(environment.disk, path, kJournalBytesMax);
  if (!content && content.error().code() == ErrorCode::kNotFound) co_return Result<void>();
  if (!content) co_return fail(content.error());
  const Result<JournalContents> journal = parse_journal(*content);
  std::string damage;
  if (was_clean) {
    environment.log.info("removing {}: the directory has been shut down cleanly since it was written", path);
  } else if (journal) {
    const Result<void> applied = co_await apply_journal_entries(environment, volume, directory, journal->entries);
    if (!applied) co_return fail(applied.error().within(fmt::format("cannot replay {}", path)));
    if (journal->has_gap)
      damage = fmt::format("entry {} is corrupt, and later ones cannot be applied", journal->entries.size() + 1);
    if (journal->is_truncated) damage = fmt::format("the file is truncated after {} entries", journal->entries.size());
  } else if (journal.error().code() == ErrorCode::kCorruptMessage) {
    damage = journal.error().message();
  } else {
    co_return fail(journal.error().within(fmt::format("cannot replay {}", path)));
  }
  if (damage.empty()) {
    WEIR_CO_CHECK(co_await environment.disk.remove(path));
  } else {
    const std::string kept = fmt::format("{}/{}", directory, kCorruptJournalFile);
    environment.log.warning("{}: {}; after a power failure, acknowledged records may be missing. The file is kept as {}", path,
                            damage, kept);
    WEIR_CO_CHECK(co_await environment.disk.rename(path, kept));
  }
  co_return co_await environment.disk.sync_directory(std::move(directory));
}

}  // namespace weir::storage
