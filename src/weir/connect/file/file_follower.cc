#include "weir/connect/file/file_follower.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/connect/file/file_matcher.h"

namespace weir::connect {
namespace {

using FileStage = TrackedFile::Stage;

Result<uint64_t> unread_bytes_of(const TrackedFile& file) {
  if (file.stage == FileStage::kFinished && file.seen.file->is_gzip()) return 0;
  WEIR_TRY(const uint64_t size, file.seen.file->size());
  return size - std::min(size, file.cursor.offset);
}

// The files that are being read stay open, so that they can be finished after a deletion. Those that only a descriptor reaches
// come first, then those that were begun and have more, then the most recent.
void choose_open_files(FilePosition& position) {
  std::vector<TrackedFile*> reading;
  for (TrackedFile& file : position.files) {
    if (file.seen.file == nullptr) continue;
    if (file.stage == FileStage::kReading) reading.push_back(&file);
    if (file.stage != FileStage::kReading) file.seen.file->close();
  }
  std::ranges::sort(reading, std::greater(), [](const TrackedFile* file) {
    return std::tuple(!file->seen.is_listed, file->cursor.offset > 0 && unread_bytes_of(*file).value_or(0) > 0,
                      file->modified_ns);
  });
  for (size_t i = 0; i < reading.size(); ++i) {
    if (i < FileFollower::kOpenFilesMax) (void)reading[i]->seen.file->keep_open();
    if (i >= FileFollower::kOpenFilesMax) reading[i]->seen.file->close();
  }
}

// Bounds the size of the position. Rotated files are forgotten only if all are `readable`, because older ones count as read
// afterwards.
void forget_old_files(FilePosition& position, int64_t now_ns, bool readable) {
  constexpr size_t kGoneFilesKept = 16;
  constexpr int64_t kRecentlyGoneNs = 3600 * kFileQuietNs;  // such files are kept too, in case a volume returns
  std::vector<const TrackedFile*> newest_first;
  for (const TrackedFile& file : position.files)
    if (file.gone_ns != 0 || (file.stage != FileStage::kReading && !file.seen.is_matched)) newest_first.push_back(&file);
  std::ranges::sort(newest_first, std::greater(), &TrackedFile::modified_ns);
  std::set<const TrackedFile*> forgotten;
  size_t gone = 0;
  size_t rotated = 0;
  for (const TrackedFile* file : newest_first) {
    if (file->gone_ns != 0) {
      if (++gone <= (file->gone_ns > now_ns - kRecentlyGoneNs ? FileListing::kMatchesMax : kGoneFilesKept)) continue;
    } else {
      if (!readable || ++rotated <= FileFollower::kRotatedFilesKept || file->modified_ns > now_ns - FileFollower::kSupersededNs)
        continue;
      position.modified_ns = std::max(position.modified_ns, file->modified_ns + 1);
    }
    position.forgotten_ns = std::max(position.forgotten_ns, std::min(file->modified_ns + 1, now_ns));
    forgotten.insert(file);
  }
  if (forgotten.empty()) return;
  std::erase_if(position.files, [&](const TrackedFile& file) { return forgotten.contains(&file); });
  std::erase_if(position.schemes, [&](const RotationScheme& scheme) {
    return std::ranges::none_of(position.files, [&](const TrackedFile& file) { return is_in_scheme(file.path, scheme); });
  });
}

void add_position_warnings(const FilePosition& position, int64_t now_ns, std::vector<std::string>& warnings) {
  constexpr size_t kFileWarningsMax = 5;
  for (const TrackedFile& file : position.files) {
    if (file.is_incomplete && file.seen.is_listed)
      warnings.push_back(
          fmt::format("\"{}\" is compressed, but is incomplete or damaged; it is read once it is a valid gzip file", file.path));
    // A recent copy is probably part of a rotation.
    if (file.stage != FileStage::kCopy || !file.seen.is_listed || file.modified_ns > now_ns - kFileQuietNs) continue;
    warnings.push_back(
        fmt::format("\"{}\" is not read, because another file of \"{}\" started with the same {} bytes; unless it "
                    "is a copy, its lines are missing",
                    file.path, file.log, file.cursor.offset));
  }
  std::set<std::string> seen;
  std::erase_if(warnings, [&](const std::string& warning) { return !seen.insert(warning).second; });
  if (warnings.size() > kFileWarningsMax + 1) {
    warnings.resize(kFileWarningsMax);
    warnings.push_back(fmt::format("{} more files have warnings", seen.size() - kFileWarningsMax));
  }
  if (position.repaired_records > 0) {
    warnings.push_back(fmt::format("invalid UTF-8 was replaced with U+FFFD in {} record{}, most recently at {}",
                                   position.repaired_records, position.repaired_records == 1 ? "" : "s", position.last_repair));
  }
}

// Rotation can leave a file unreadable for a moment, and an administrator can repair it.
Error as_transient_file_error(const Error& error) {
  return {error.code() == ErrorCode::kMalformedFile ? error.code() : ErrorCode::kUnavailable, with_valid_utf8(error.message())};
}

}  // namespace

Result<void> FileFollower::start(bool is_at_end, int64_t now_ns) {
  WEIR_TRY(const FileListing listing, list_log_files(scope_, position_));
  const Result<void> started = FileMatcher(scope_, listing, position_, now_ns).start(is_at_end);
  if (!started) return fail(as_transient_file_error(started.error()));
  was_stopped_ = false;
  return {};
}

Result<FileRecords> FileFollower::read(size_t bytes_max, int64_t now_ns) {
  constexpr int kAttemptsMax = 8;
  std::vector<std::string> earlier_losses;
  for (int attempt = 1; attempt <= kAttemptsMax; ++attempt) {
    Poll poll{.position = position_, .bytes_max = bytes_max, .now_ns = now_ns};
    WEIR_TRY(poll.listing, list_log_files(scope_, position_));
    Result<void> done = match_files(poll);
    if (done) done = read_logs(poll);
    if (done && !poll.has_changes) return commit(std::move(poll));
    WEIR_TRY(const FileListing later, list_log_files(scope_, poll.position));
    const bool is_stable = poll.listing.has_same_files_as(later);
    if (!done && is_stable && attempt == kAttemptsMax) return fail(as_transient_file_error(done.error()));
    if (!done) continue;
    // Files may change all the time. A wrong match would show as a loss that the next attempt does not repeat.
    if (is_stable || (attempt > kAttemptsMax / 2 && poll.records.losses == earlier_losses)) return commit(std::move(poll));
    earlier_losses = std::move(poll.records.losses);
  }
  FileRecords none;
  none.lag_bytes = 1;  // unknown, but the source has not caught up
  none.warnings.push_back(fmt::format("waiting for the rotation of \"{}\" to end", position_.path));
  return none;
}

Result<void> FileFollower::match_files(Poll& poll) const {
  constexpr int kRoundsMax = 8;
  for (int round = 0; round < kRoundsMax; ++round) {
    WEIR_TRY(MatchReport report, FileMatcher(scope_, poll.listing, poll.position, poll.now_ns).match(was_stopped_));
    poll.records.losses.insert(poll.records.losses.end(), report.losses.begin(), report.losses.end());
    poll.is_all_readable = report.warnings.empty() && poll.listing.warnings.empty();
    poll.records.warnings = std::move(report.warnings);
    poll.has_changes = poll.has_changes || report.has_changes;
    if (report.new_schemes.empty()) return {};
    poll.position.schemes.insert(poll.position.schemes.end(), report.new_schemes.begin(), report.new_schemes.end());
    WEIR_TRY(poll.listing, list_log_files(scope_, poll.position));
  }
  return fail(ErrorCode::kUnavailable, fmt::format("the files of \"{}\" are being renamed", position_.path));
}

Result<void> FileFollower::read_logs(Poll& poll) {
  std::map<std::pair<bool, std::string_view>, std::vector<TrackedFile*>> logs;
  for (TrackedFile& file : poll.position.files) {
    if (file.gone_ns == 0 && file.stage <= FileStage::kFinished) logs[{file.log <= last_log_, file.log}].push_back(&file);
  }
  for (const auto& [key, files] : logs) {
    const bool had_room = poll.records.read_bytes < poll.bytes_max;
    WEIR_CHECK(read_log(poll, files));
    if (had_room && poll.records.read_bytes >= poll.bytes_max) last_log_ = key.second;
  }
  return {};
}

Result<void> FileFollower::read_log(Poll& poll, const std::vector<TrackedFile*>& files) const {
  FileRecords& records = poll.records;
  RecordReader reader(options_, poll.position, records, poll.now_ns);
  const bool has_many_logs = has_wildcard(position_.path);
  bool is_waiting = false;
  for (auto place = files.begin(); place != files.end(); ++place) {
    TrackedFile& file = **place;
    TrackedFile::Observed& seen = file.seen;
    WEIR_ASSERT(seen.file != nullptr, file.path);
    if (!seen.changed_ns) seen.changed_ns = std::min(file.modified_ns, poll.now_ns);
    const Result<uint64_t> unread = unread_bytes_of(file);
    if (file.stage == FileStage::kFinished && unread.value_or(1) == 0) continue;
    // Until another file has content, the writer may still have this one open.
    const bool is_superseded =
        !seen.is_live &&
        ((has_many_logs && !files.back()->seen.is_live) ||
         std::any_of(place + 1, files.end(), [](const TrackedFile* next) { return next->seen.file->size().value_or(1) > 0; }));
    if (is_superseded && !seen.superseded_ns) seen.superseded_ns = poll.now_ns;
    const bool is_final = seen.file->is_gzip() || (is_superseded && *seen.changed_ns <= poll.now_ns - kFileQuietNs);
    seen.may_be_copy = files.back()->seen.is_live && (file.created_ns == 0 || files.back()->created_ns < file.created_ns);
    const uint64_t begin = file.cursor.offset;
    Result<bool> is_at_end = false;
    if (!is_waiting && records.read_bytes < poll.bytes_max) is_at_end = reader.read(file, poll.bytes_max, is_final);
    if (!is_at_end) {
      // One unreadable file does not stop the others.
      const ErrorCode code = is_at_end.error().code();
      const bool is_lasting =
          code == ErrorCode::kPermissionDenied || code == ErrorCode::kMalformedFile || code == ErrorCode::kCorruptMessage;
      if (!is_lasting || file.cursor.offset != begin || (seen.is_live && !has_many_logs)) return fail(is_at_end.error());
      records.warnings.push_back(is_at_end.error().message());
      continue;
    }
    // A short cursor would not notice a truncation since the listing.
    poll.has_changes = poll.has_changes || (file.cursor.offset > begin && begin < FileCursor::kCheckedBytes);
    const uint64_t left = unread_bytes_of(file).value_or(0);
    records.lag_bytes += left;
    if (*is_at_end && is_final && left == 0 && (is_superseded || seen.is_matched)) {
      file.stage = FileStage::kFinished;
    } else {
      is_waiting = is_waiting || !*is_at_end || (is_superseded && *seen.superseded_ns > poll.now_ns - kSupersededNs);
    }
  }
  return {};
}

FileRecords FileFollower::commit(Poll poll) {
  FileRecords& records = poll.records;
  position_ = std::move(poll.position);
  was_stopped_ = false;
  choose_open_files(position_);
  forget_old_files(position_, poll.now_ns, poll.is_all_readable);
  std::vector<std::string>& warnings = records.warnings;
  if (std::ranges::none_of(poll.listing.files, &ListedFile::is_matched)) {
    warnings.push_back(has_wildcard(position_.path) ? fmt::format("waiting for a file that matches \"{}\"", position_.path)
                                                    : fmt::format("waiting for \"{}\", which does not exist", position_.path));
  }
  warnings.insert(warnings.end(), poll.listing.warnings.begin(), poll.listing.warnings.end());
  add_position_warnings(position_, poll.now_ns, warnings);
  for (std::string& warning : warnings) warning = with_valid_utf8(warning);
  if (!records.losses.empty()) position_.loss = with_valid_utf8(records.losses.back());
  return std::move(records);
}

}  // namespace weir::connect
