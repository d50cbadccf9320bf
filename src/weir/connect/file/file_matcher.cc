#include "weir/connect/file/file_matcher.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/bytes.h"
#include "weir/base/crc32c.h"

namespace weir::connect {
namespace {

// Most compressors keep the time of the original, some only in seconds. The others keep its name.
bool has_time_or_name_of(const ListedFile& file, const TrackedFile& original) {
  constexpr int64_t kSecondNs = 1'000'000'000;
  return file.info.modified_ns == original.modified_ns || file.info.modified_ns == original.modified_ns / kSecondNs * kSecondNs ||
         (original.seen.file != nullptr && file.is_compressed() && without_compression_suffix(file.path) == original.path);
}

Result<FileCursor> cursor_after_last_line(LogFile& file) {
  constexpr uint64_t kPieceBytes = 64 << 10;
  for (uint64_t end = file.info().size; end > 0;) {
    const uint64_t begin = end - std::min(end, kPieceBytes);
    WEIR_TRY(const std::string text, file.read(begin, end - begin));
    if (text.contains('\n')) return file.cursor_at(begin + text.rfind('\n') + 1);
    end = begin;
  }
  return FileCursor();
}

}  // namespace

FileMatcher::FileMatcher(const FileScope& scope, const FileListing& listing, FilePosition& position, int64_t now_ns)
    : scope_(scope),
      position_(position),
      now_ns_(now_ns),
      search_(scope, listing),
      tracked_(position.files.begin(), position.files.end()) {
  for (const ListedFile& file : listing.files)
    candidates_.push_back({.listed = &file, .file = std::make_shared<LogFile>(file.path, file.info, file.is_gzip())});
}

Result<void> FileMatcher::start(bool is_at_end) {
  WEIR_CHECK(match_inodes());
  for (TrackedFile* tracked : unmatched()) tracked->gone_ns = now_ns_;
  std::map<std::string_view, TrackedFile*> newest;
  for (Candidate& one : candidates_) {
    const ListedFile& file = *one.listed;
    if (one.owner != nullptr) one.owner->log = file.log;
    if (one.owner != nullptr) continue;
    if (!file.is_matched && file.info.modified_ns <= now_ns_) position_.modified_ns = file.info.modified_ns;
    if (file.is_matched && !is_at_end) {
      if (file.is_live) track(one, Stage::kReading, {});
      continue;
    }
    LogFile stored(file.path, file.info, false);
    const Result<FileCursor> end = file.is_live ? cursor_after_last_line(stored) : stored.end();
    if (!end && end.error().code() == ErrorCode::kPermissionDenied) continue;
    if (!end) return fail(end.error());
    track(one, file.is_compressed() ? Stage::kSkipped : Stage::kReading, *end);
    if (file.is_compressed() || file.is_live) continue;
    if (TrackedFile* const older = std::exchange(newest[file.log], one.owner)) older->stage = Stage::kFinished;
  }
  position_.started_ns = now_ns_;
  store_files();
  return {};
}

Result<MatchReport> FileMatcher::match(bool was_stopped) {
  WEIR_CHECK(match_inodes());
  WEIR_CHECK(find_new_files());
  for (TrackedFile* tracked : unmatched()) WEIR_CHECK(match_recompressed(*tracked));
  for (TrackedFile* tracked : unmatched()) WEIR_CHECK(match_content(*tracked, false));
  for (TrackedFile* tracked : unmatched()) WEIR_CHECK(search(*tracked));
  if (!report_.new_schemes.empty()) return std::move(report_);
  for (TrackedFile* tracked : unmatched()) WEIR_CHECK(match_content(*tracked, true));
  for (Candidate& one : candidates_) {
    if (one.listed->is_live) WEIR_CHECK(match_truncated(one));
    if (one.listed->is_live && was_stopped) check_downtime(one);
    if (one.is_opaque) WEIR_CHECK(skip_opaque(one));
  }
  for (size_t i = 0; i < position_.files.size(); ++i)
    if (!tracked_[i].seen.is_live) search_successors(position_.files[i]);
  if (!report_.new_schemes.empty())
    return MatchReport{.losses = {}, .warnings = {}, .new_schemes = std::move(report_.new_schemes), .has_changes = true};
  for (TrackedFile* tracked : unmatched()) WEIR_CHECK(give_up(*tracked));
  for (Candidate& one : candidates_) {
    WEIR_CHECK(admit(one));
    WEIR_ASSERT(one.owner != nullptr || (!one.is_new && !one.listed->is_live), one.listed->path);
  }
  store_files();
  return std::move(report_);
}

Result<void> FileMatcher::match_inodes() {
  std::multimap<uint64_t, Candidate*> by_inode;
  for (Candidate& one : candidates_) by_inode.emplace(one.listed->info.inode, &one);
  // The newest first, because an inode that has been reused belongs to the later file.
  for (TrackedFile& tracked : std::views::reverse(tracked_)) {
    // After a restart, every stored file that was not gone counts as listed.
    const bool was_listed =
        std::exchange(tracked.seen.is_listed, false) || (tracked.seen.file == nullptr && tracked.gone_ns == 0);
    tracked.seen.is_live = tracked.seen.is_matched = false;
    for (auto [place, end] = by_inode.equal_range(tracked.cursor.inode); place != end && !tracked.seen.is_listed; ++place) {
      Candidate& one = *place->second;
      if (one.owner != nullptr || !has_inode_of(one.listed->info, tracked)) continue;
      if (tracked.seen.file != nullptr && tracked.seen.file->info().device != one.listed->info.device) continue;
      WEIR_TRY(const bool is_same, is_same_file(tracked, one));
      if (is_same) assign(tracked, one);
      if (!is_same) truncated_.insert(&tracked);
    }
    if (was_listed && !tracked.seen.is_listed) vanished_.insert(&tracked);
  }
  report_.has_changes = report_.has_changes || !vanished_.empty();
  return {};
}

Result<bool> FileMatcher::is_same_file(TrackedFile& tracked, Candidate& one) const {
  const ListedFile& file = *one.listed;
  const std::shared_ptr<LogFile>& known = tracked.seen.file;
  one.is_changed = file.info.modified_ns != tracked.modified_ns || (known != nullptr && known->info().size != file.info.size);
  if (known != nullptr && known->is_gzip() == file.is_gzip()) {
    known->update(file.path, file.info);
    one.file = known;
  }
  if (tracked.is_incomplete && (one.is_changed || file.info.size != tracked.cursor.offset)) return false;
  // A copy that has become live or has changed its size is matched again.
  if (tracked.stage == Stage::kCopy &&
      (file.is_live || (!file.is_compressed() && one.file->size().value_or(file.info.size) != tracked.cursor.offset)))
    return false;
  // Times are coarse, so a recent one does not exclude a change.
  const bool is_idle = known != nullptr && !known->is_open() && file.info.modified_ns < now_ns_ - 2 * kFileQuietNs;
  if (!one.is_changed && (is_idle || (file.is_compressed() && tracked.created_ns != 0))) return true;
  // Without a creation time, a reused inode with the same header would pass for the old file.
  if (file.is_live && !is_being_read(tracked) && tracked.created_ns == 0 && !tracked.cursor.is_distinctive()) return false;
  Result<bool> is_same = false;
  // Version 0.3.0 stored no times, and did not tell skipped files from finished ones.
  if (file.is_compressed() && (tracked.stage == Stage::kSkipped || tracked.modified_ns == 0))
    is_same = LogFile(file.path, file.info, false).has_content_of(tracked.cursor);
  if (is_same.value_or(false)) tracked.stage = Stage::kSkipped;
  if (tracked.stage != Stage::kSkipped) is_same = one.file->has_content_of(tracked.cursor);
  // The size of a finished gzip file is not checked at each poll.
  if (is_same.value_or(false) && file.is_gzip() && tracked.stage == Stage::kFinished) tracked.stage = Stage::kReading;
  if (!is_same && is_same.error().code() == ErrorCode::kPermissionDenied) return true;
  if (!is_same && is_same.error().code() == ErrorCode::kCorruptMessage) return false;
  return is_same;
}

void FileMatcher::assign(TrackedFile& tracked, Candidate& one) {
  const ListedFile& file = *one.listed;
  if (one.owner != nullptr) dropped_.insert(one.owner);
  one.owner = &tracked;
  one.is_new = false;
  report_.has_changes = report_.has_changes || tracked.path != file.path || tracked.seen.file != one.file;
  if (one.is_changed) tracked.seen.changed_ns.reset();
  if (file.is_matched) tracked.log = file.log;
  if (file.is_live) {
    tracked.stage = Stage::kReading;
    tracked.seen.superseded_ns.reset();
  }
  tracked.cursor.inode = file.info.inode;
  tracked.path = file.path;
  tracked.created_ns = file.info.created_ns;
  tracked.modified_ns = file.info.modified_ns;
  tracked.link_ns = file.link_ns;
  tracked.gone_ns = 0;
  tracked.seen.file = one.file;
  tracked.seen.is_listed = true;
  tracked.seen.is_live = file.is_live;
  tracked.seen.is_matched = file.is_matched;
}

void FileMatcher::track(Candidate& one, Stage stage, const FileCursor& cursor) {
  tracked_.push_back({.cursor = cursor, .stage = stage, .log = one.listed->log});
  assign(tracked_.back(), one);
}

const FileMatcher::Candidate* FileMatcher::original_of(const Candidate& compressed) const {
  if (!compressed.listed->is_compressed()) return nullptr;
  const std::string_view path = without_compression_suffix(compressed.listed->path);
  const auto found = std::ranges::find_if(candidates_, [&](const Candidate& one) { return one.listed->path == path; });
  return found == candidates_.end() || found->listed->is_live ? nullptr : &*found;
}

Result<void> FileMatcher::find_new_files() {
  for (Candidate& one : candidates_) {
    const ListedFile& file = *one.listed;
    if (one.owner != nullptr && one.owner->stage == Stage::kCopy) available_.push_back(&one);
    // A tracked file of which nothing was read is new again if it has changed, because it may have become a copy.
    if (file.info.size == 0 || (one.owner != nullptr && (one.owner->cursor.offset > 0 || !one.is_changed))) continue;
    // Older rotated files have been read and forgotten, or precede the source.
    if (!file.is_matched && file.info.modified_ns < std::max(position_.modified_ns, file.since_ns)) continue;
    // A compressor deletes the original last.
    const bool is_recent = file.info.modified_ns > now_ns_ - kFileQuietNs && file.info.modified_ns < now_ns_ + kFileQuietNs;
    const bool has_original = original_of(one) != nullptr;
    if (has_original && (is_recent || !file.is_gzip())) continue;
    const Result<FileCursor> end = one.file->end();
    if (end) {
      one.is_opaque = file.is_compressed() && !file.is_gzip();
      one.is_new = !one.is_opaque;
    } else if (end.error().code() == ErrorCode::kCorruptMessage) {
      one.is_opaque = !is_recent && !has_original;
    } else if (end.error().code() == ErrorCode::kPermissionDenied) {
      report_.warnings.push_back(end.error().message());
    } else {
      return fail(end.error());
    }
    if (one.is_new) available_.push_back(&one);
  }
  return {};
}

Result<bool> FileMatcher::starts_with(Candidate& one, const FileCursor& content) {
  if (!one.head) {
    const Result<std::string> head = one.file->read(0, FileCursor::kCheckedBytes);
    if (!head && head.error().code() != ErrorCode::kPermissionDenied) return fail(head.error());
    one.head = head.value_or("");
  }
  if (content.offset == 0 || crc32c(as_bytes(std::string_view(*one.head).substr(0, content.offset))) != content.head)
    return false;
  return one.file->has_content_of(content);
}

std::vector<TrackedFile*> FileMatcher::unmatched() {
  std::vector<TrackedFile*> files;
  for (const bool is_current : {true, false})
    for (TrackedFile& tracked : tracked_)
      if (!tracked.seen.is_listed && is_being_read(tracked) == is_current) files.push_back(&tracked);
  return files;
}

Result<FileCursor> FileMatcher::known_content(TrackedFile& tracked) {
  if (!is_held_open(tracked)) return tracked.cursor;
  LogFile& file = *tracked.seen.file;
  WEIR_CHECK(file.refresh());
  WEIR_TRY(const bool is_intact, file.has_content_of(tracked.cursor));
  if (!is_intact) {
    tracked.seen.file.reset();
    return tracked.cursor;
  }
  if (std::exchange(tracked.modified_ns, file.info().modified_ns) != file.info().modified_ns) tracked.seen.changed_ns.reset();
  return file.end();
}

Result<void> FileMatcher::match_recompressed(TrackedFile& tracked) {
  WEIR_ASSERT(!tracked.seen.is_listed, tracked.path);
  if (is_being_read(tracked)) return {};
  for (Candidate* one : available_) {
    const ListedFile& file = *one->listed;
    // A compressor writes its output before it deletes the original, so an earlier poll may have taken that for a copy.
    if (file.is_live || (!one->is_new && (one->owner->stage != Stage::kCopy || !vanished_.contains(&tracked)))) continue;
    if (!file.may_belong_to(tracked.log) || (tracked.modified_ns != 0 && !has_time_or_name_of(file, tracked))) continue;
    WEIR_TRY(const FileCursor end,
             tracked.stage == Stage::kSkipped ? LogFile(file.path, file.info, false).end() : one->file->end());
    if (end.offset != tracked.cursor.offset || end.head != tracked.cursor.head || end.tail != tracked.cursor.tail) continue;
    assign(tracked, *one);
    break;
  }
  return {};
}

bool FileMatcher::may_continue(const TrackedFile& tracked, const FileCursor& content, const Candidate& one) {
  const ListedFile& file = *one.listed;
  WEIR_ASSERT(one.is_new || one.owner != nullptr, file.path);
  // A known copy takes over only from a file that still had lines to read.
  if (!one.is_new && (one.owner->stage != Stage::kCopy || !is_being_read(tracked))) return false;
  // A file that was only moved away has not been replaced.
  if (file.is_live && is_held_open(tracked) && !tracked.seen.file->info().is_deleted) return false;
  if (!file.may_belong_to(tracked.log)) return false;
  // Logs can have equal content, so only a file that has just disappeared can have moved to another one.
  if (file.log != tracked.log && (tracked.gone_ns != 0 || (file.is_live && !is_being_read(tracked)))) return false;
  if (content.is_distinctive()) return true;
  // A few equal bytes may be a header, so the name and the time must fit too.
  return is_being_read(tracked) && (file.log == tracked.log || has_time_or_name_of(file, tracked)) &&
         (file.is_live || file.info.modified_ns >= tracked.modified_ns - kFileQuietNs);
}

Result<void> FileMatcher::match_content(TrackedFile& tracked, bool admits_live) {
  WEIR_ASSERT(!tracked.seen.is_listed, tracked.path);
  if (tracked.stage == Stage::kCopy || tracked.stage == Stage::kSkipped) return {};
  WEIR_TRY(const FileCursor content, known_content(tracked));
  Candidate* found = nullptr;
  size_t alternatives = 0;
  for (Candidate* one : available_) {
    if ((one->listed->is_live && !admits_live) || !may_continue(tracked, content, *one)) continue;
    WEIR_TRY(bool is_better, starts_with(*one, content));
    if (is_better && found != nullptr) {
      // The oldest file follows the cursor, unless it is an earlier copy of this one.
      WEIR_TRY(const FileCursor end, found->file->end());
      WEIR_TRY(const bool is_extension, starts_with(*one, end));
      is_better = is_extension && (end.is_distinctive() || !found->is_new);
      alternatives += is_better ? 0 : 1;
    }
    if (is_better) found = one;
  }
  if (found == nullptr) return {};
  WEIR_ASSERT(content.offset > 0, tracked.path);
  if (!is_certain(tracked, content, *found, alternatives)) {
    report_.losses.push_back(
        fmt::format("a file of \"{}\" was replaced by \"{}\", which starts with the {} bytes that had been read; the source "
                    "continues after them, so lines are missing unless it is a complete copy",
                    tracked.log, found->listed->path, tracked.cursor.offset));
  }
  tracked.stage = Stage::kReading;
  assign(tracked, *found);
  return {};
}

// The live file may have been truncated although it has the bytes of the cursor, such as a header. A rotated file that has them
// too, and then differs, shows that.
Result<void> FileMatcher::match_truncated(Candidate& live) {
  if (live.owner == nullptr || live.owner->cursor.offset == 0) return {};
  Candidate* oldest = nullptr;
  for (Candidate* one : available_) {
    if (one->listed->is_live || one->listed->log != live.listed->log) continue;
    // A known copy counts only if it has unread bytes and is recent, as between the two steps of copytruncate.
    if (!one->is_new && (one->owner->stage != Stage::kCopy || one->owner->cursor.offset <= live.owner->cursor.offset ||
                         one->listed->info.modified_ns < now_ns_ - kFileQuietNs))
      continue;
    WEIR_TRY(const bool has_cursor, starts_with(*one, live.owner->cursor));
    if (!has_cursor) continue;
    if (oldest == nullptr) oldest = one;
    WEIR_TRY(const FileCursor end, one->file->end());
    WEIR_TRY(const bool is_prefix, starts_with(live, end));
    if (is_prefix) continue;
    assign(*std::exchange(live.owner, nullptr), *oldest);
    break;
  }
  return {};
}

Result<void> FileMatcher::search(TrackedFile& tracked) {
  if (!is_being_read(tracked) || !vanished_.contains(&tracked)) return {};
  WEIR_TRY(const FileCursor content, known_content(tracked));
  std::optional<RotationScheme> scheme = search_.find_scheme(tracked, content);
  const auto is_known = [&](const RotationScheme& known) {
    return known.log == scheme->log && known.directory == scheme->directory && known.shape == scheme->shape;
  };
  if (!scheme || std::ranges::any_of(position_.schemes, is_known)) return {};
  if (report_.new_schemes.empty()) report_.losses.clear();  // the next match finds them again
  const bool is_named_by_words = !scheme->shape.contains('#') && !scheme->shape.starts_with(file_name_of(tracked.log));
  // The scheme cannot be trusted to match the other rotated files in that directory.
  if (!is_held_open(tracked) || is_named_by_words) report_unread(search_.find_beside(*scheme), tracked.log);
  report_.new_schemes.push_back(std::move(*scheme));
  return {};
}

Result<void> FileMatcher::skip_opaque(Candidate& one) {
  WEIR_ASSERT(one.is_opaque && !one.is_new, one.listed->path);
  const ListedFile& file = *one.listed;
  const auto original = std::ranges::find_if(tracked_, [&](const TrackedFile& tracked) {
    if (tracked.seen.is_listed || tracked.log != file.log || !vanished_.contains(&tracked) || compressed_.contains(&tracked))
      return false;
    if (is_held_open(tracked)) return tracked.seen.file->info().is_deleted;
    if (tracked.modified_ns == 0) return file.info.modified_ns == position_.modified_ns;
    return !is_being_read(tracked) && has_time_or_name_of(file, tracked);
  });
  if (original != tracked_.end()) {
    compressed_.insert(&*original);
  } else if (!file.is_gzip()) {
    report_.losses.push_back(
        fmt::format("\"{}\" is compressed, but is not a valid gzip file, and was not read; its lines may be missing", file.path));
  }
  WEIR_TRY(const FileCursor end, LogFile(file.path, file.info, false).end());
  const bool is_incomplete = file.is_gzip() && original == tracked_.end();
  track(one, Stage::kSkipped, end);
  one.owner->is_incomplete = is_incomplete;
  return {};
}

Result<void> FileMatcher::give_up(TrackedFile& tracked) {
  WEIR_ASSERT(!tracked.seen.is_listed, tracked.path);
  if (tracked.gone_ns != 0) return {};
  if (tracked.is_incomplete) {
    if (!truncated_.contains(&tracked))
      report_.losses.push_back(fmt::format(
          "an incomplete or damaged gzip file of \"{}\" is gone, and was not read; its lines may be missing", tracked.log));
    dropped_.insert(&tracked);
  }
  check_gap(tracked);
  const bool is_rotated = !has_wildcard(position_.path) ||
                          std::ranges::any_of(candidates_, [&](const Candidate& one) { return one.listed->log == tracked.log; });
  if (is_being_read(tracked) && is_held_open(tracked)) {
    if (!vanished_.contains(&tracked) || tracked.seen.file->info().is_deleted || !is_rotated) return {};
    report_.losses.push_back(
        fmt::format("\"{}\" was moved to an unknown directory; the source finishes that file, but the lines of others that are "
                    "moved there may be missing, so set the option rotated_path",
                    tracked.log));
    return {};
  }
  const LogFile* const file = tracked.seen.file.get();
  const bool was_idle = file != nullptr && !truncated_.contains(&tracked) && file->info().size == tracked.cursor.offset;
  // Nothing is lost if the file was read to its end, or if nothing was read and its content must be in a listed file.
  if (is_being_read(tracked) && !was_idle && (tracked.cursor.offset > 0 || !has_listed_predecessor(tracked))) {
    report_.losses.push_back(fmt::format(
        "\"{}\" was truncated, moved or deleted after {} bytes had been read, and no copy was found that has them all; "
        "lines may be missing or repeated. If rotated files are in another directory, set the option rotated_path",
        tracked.log, tracked.cursor.offset));
    // A copy is shorter than the cursor if lines were appended, and read, between copying and truncating.
    for (Candidate* one : available_) {
      if (!one->is_new || one->listed->is_live || one->listed->log != tracked.log ||
          one->listed->info.modified_ns > tracked.modified_ns + kFileQuietNs)
        continue;
      WEIR_TRY(const FileCursor end, one->file->end());
      if (end.head == tracked.cursor.head && end.offset < tracked.cursor.offset) track(*one, Stage::kCopy, end);
    }
  }
  // Neither could be recognized if it returned.
  if (tracked.cursor.offset == 0 || (tracked.stage == Stage::kCopy && truncated_.contains(&tracked))) dropped_.insert(&tracked);
  if (truncated_.contains(&tracked)) tracked.cursor.inode = 0;
  tracked.gone_ns = now_ns_;
  tracked.seen = {};
  return {};
}

Result<void> FileMatcher::admit(Candidate& one) {
  const ListedFile& file = *one.listed;
  if (one.is_new && one.owner == nullptr && !file.is_live) {
    WEIR_TRY(const FileCursor end, one.file->end());
    const Candidate* const original = original_of(one);
    for (Candidate& other : candidates_) {
      const bool is_read = other.owner != nullptr ? other.owner->stage <= Stage::kFinished : other.is_new;
      if (&other == &one || !is_read || other.listed->log != file.log) continue;
      WEIR_TRY(const bool is_prefix, starts_with(other, end));
      if (!is_prefix) continue;
      // A short prefix may be a header. It is a copy only as the compressed form, or if the live file existed before it.
      if (end.is_distinctive() || &other == original ||
          (other.listed->is_live && other.listed->info.created_ns <= file.info.created_ns)) {
        // Only a cursor above 0 would find this copy if the other file were truncated.
        if (other.owner != nullptr && other.owner->cursor.offset > 0) track(one, Stage::kCopy, end);
        one.is_new = false;
        return {};
      }
      report_.losses.push_back(
          fmt::format("\"{}\" starts with all of \"{}\"; both are read, so lines are repeated if one is a copy",
                      other.listed->path, file.path));
      break;
    }
  }
  if (one.is_new && file.is_live) WEIR_CHECK(check_replacement(one));
  if (one.is_new) WEIR_CHECK(check_repetition(one));
  if (one.owner == nullptr && (one.is_new || file.is_live)) track(one, Stage::kReading, {});
  return {};
}

// Files that have been begun keep their order, the others follow by age, and the live files are last.
void FileMatcher::store_files() {
  std::vector<TrackedFile>& files = position_.files;
  files.clear();
  const auto keeps_place = [](const TrackedFile& file) {
    return !file.seen.is_live && (file.cursor.offset > 0 || !file.seen.is_listed);
  };
  for (const TrackedFile& tracked : tracked_)
    if (keeps_place(tracked) && !dropped_.contains(&tracked)) files.push_back(tracked);
  for (const Candidate& one : candidates_) {
    if (one.owner == nullptr) continue;
    WEIR_ASSERT(one.owner->seen.is_listed && one.owner->gone_ns == 0 && !dropped_.contains(one.owner), one.listed->path);
    if (!keeps_place(*one.owner)) files.push_back(*one.owner);
  }
}

}  // namespace weir::connect
