// The parts of FileMatcher that find out whether lines may have been lost or repeated.
#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/core.h>

#include "weir/connect/file/file_matcher.h"

namespace weir::connect {
namespace {

// Whether `file` is named as in `scheme`, in a directory for another date.
bool is_in_later_directory(const ListedFile& file, const RotationScheme& scheme) {
  const auto pattern_of = [](const std::string& directory) {
    const std::string_view path = std::string_view(directory).substr(0, directory.size() - 1);
    return file_directory_of(path) + rotation_shape_of(file_name_of(path), "");
  };
  return pattern_of(file_directory_of(file.path)) == pattern_of(scheme.directory) &&
         is_in_scheme(scheme.directory + std::string(file_name_of(file.path)), scheme);
}

// Whether the last lines that were read of `earlier` are near the end of `file`.
Result<bool> has_last_lines_of(LogFile& file, const TrackedFile& earlier) {
  constexpr uint64_t kLinesBytesMin = 128;
  constexpr uint64_t kLinesBytesMax = 16 << 10;
  constexpr uint64_t kSearchedBytes = 256 << 10;
  const uint64_t bytes = std::min(earlier.cursor.offset, kLinesBytesMax);
  std::string lines = earlier.seen.file->read(earlier.cursor.offset - bytes, bytes).value_or("");
  const size_t newline = lines.size() < kLinesBytesMin ? std::string::npos : lines.rfind('\n', lines.size() - kLinesBytesMin);
  if (newline == std::string::npos) return false;
  lines.erase(0, newline + 1);
  WEIR_TRY(const uint64_t size, file.size());
  WEIR_TRY(const std::string text, file.read(size - std::min(size, kSearchedBytes), kSearchedBytes));
  return text.contains(lines);
}

}  // namespace

// Rotation deletes the oldest files first, so none that follows such a file is missing.
bool FileMatcher::has_listed_predecessor(const TrackedFile& tracked) const {
  return std::ranges::any_of(tracked_, [&](const TrackedFile& other) {
    return other.log == tracked.log && other.seen.is_listed && !other.seen.is_live && other.cursor.offset > 0 &&
           other.stage != Stage::kCopy;
  });
}

bool FileMatcher::is_certain(const TrackedFile& tracked, const FileCursor& content, const Candidate& one,
                             size_t alternatives) const {
  const ListedFile& file = *one.listed;
  if (file.info.modified_ns == tracked.modified_ns && !file.is_live) return true;
  if (!is_being_read(tracked)) return false;
  if (file.is_live) return content.is_distinctive() && file.log == tracked.log;
  if (is_held_open(tracked)) return true;
  // If every file starts alike, the right one may have been deleted.
  if (alternatives > 0 && !has_listed_predecessor(tracked)) return false;
  // Truncation and compression explain a copy. Any other needs more equal bytes than a header has.
  return truncated_.contains(&tracked) || file.is_gzip() || (content.is_distinctive() && one.is_new);
}

void FileMatcher::report_unread(const ListedFile* file, const std::string& log) {
  if (file == nullptr || !scope_.rotated_path().empty()) return;
  report_.losses.push_back(
      fmt::format("\"{}\" was not read; if it is a rotated file of \"{}\", its lines are missing, and the option rotated_path "
                  "should match it",
                  file->path, log));
}

// Reports the rotations that no tracked file would reveal.
void FileMatcher::check_downtime(const Candidate& live) {
  const ListedFile& file = *live.listed;
  const TrackedFile* before = nullptr;
  for (const TrackedFile& tracked : position_.files)
    if (tracked.log == file.log && is_being_read(tracked)) before = &tracked;
  // In these cases, the cursor fits the live file whether or not that was rotated meanwhile.
  if (before == nullptr || before->cursor.offset == 0 || (live.owner != nullptr && !before->cursor.is_distinctive())) {
    const int64_t since_ns = before == nullptr ? position_.started_ns : std::max(position_.started_ns, before->modified_ns);
    if (live.is_changed) report_unread(search_.find_numbered(file, since_ns), file.log);
  }
  if (before == nullptr || before->link_ns == 0 || before->link_ns == file.link_ns || !scope_.rotated_path().empty()) return;
  const RotationScheme series{file.log, file_directory_of(before->path), rotation_shape_of(file_name_of(before->path), file.log)};
  if (before->path != file.path && is_in_scheme(file.path, series)) return;
  report_.losses.push_back(
      fmt::format("a symbolic link in \"{}\" changed while the source was not running; if it led to other files meanwhile, their "
                  "lines are missing, and the option rotated_path should match them",
                  file.log));
}

Result<void> FileMatcher::check_repetition(Candidate& one) {
  const ListedFile& file = *one.listed;
  bool may_repeat = one.owner == nullptr && file.created_ns() < position_.forgotten_ns;
  bool is_latest = true;
  for (const TrackedFile& other : std::views::reverse(tracked_)) {
    if (may_repeat || other.cursor.offset == 0 || other.stage == Stage::kSkipped || !file.may_belong_to(other.log)) continue;
    const bool is_predecessor = other.log == file.log && std::exchange(is_latest, false);
    // Whether equal first bytes are unlikely to be only a header.
    const bool is_strong = other.cursor.is_distinctive() || (other.log == file.log && !file.is_live) ||
                           (other.cursor.inode == file.info.inode && other.created_ns == 0);
    if (!is_strong && !is_predecessor) continue;
    WEIR_TRY(may_repeat, starts_with(one, other.cursor));
    if (may_repeat && other.seen.file != nullptr && !other.cursor.is_distinctive()) {
      WEIR_TRY(const FileCursor end, other.seen.file->end());
      WEIR_TRY(may_repeat, starts_with(one, end));
    }
    // One equal line is more likely a header.
    may_repeat = may_repeat && (is_strong || one.head->find('\n') + 1 < other.cursor.offset);
  }
  if (may_repeat) {
    report_.losses.push_back(fmt::format(
        "\"{}\" is read from its start, but may be a file that was read before, or its copy; lines may be repeated", file.path));
  }
  return {};
}

// A descriptor preserves a deleted file, but not those that were created and deleted between two polls.
void FileMatcher::check_gap(const TrackedFile& tracked) {
  if (!is_being_read(tracked)) return;
  if (is_held_open(tracked) && vanished_.contains(&tracked))
    report_unread(search_.find_numbered({.path = tracked.path}, tracked.modified_ns), tracked.log);
  const auto next = std::ranges::find_if(available_, [&](const Candidate* one) {
    return one->is_new && one->owner == nullptr && !one->listed->is_live && one->listed->log == tracked.log;
  });
  if (next == available_.end() || has_listed_predecessor(tracked)) return;
  report_.losses.push_back(fmt::format(
      "\"{}\" was rotated several times before the source noticed, and the files before \"{}\" are gone; lines may be missing",
      tracked.log, (*next)->listed->path));
}

// `before` is not the live file now. If it was, further rotations may have used names or directories that are not known yet.
void FileMatcher::search_successors(const TrackedFile& before) {
  if (!is_being_read(before) || (before.seen.file != nullptr && !before.seen.is_live)) return;
  const int64_t since_ns = before.modified_ns;
  for (const ListedFile* file : search_.find_successors(before, std::max(since_ns, position_.started_ns))) {
    const auto covers = [&](const RotationScheme& scheme) { return is_in_scheme(file->path, scheme); };
    if (std::ranges::any_of(position_.schemes, covers) || std::ranges::any_of(report_.new_schemes, covers)) continue;
    const auto known = std::ranges::find_if(position_.schemes, [&](const RotationScheme& scheme) {
      return scheme.log == before.log && is_in_later_directory(*file, scheme);
    });
    if (known != position_.schemes.end()) {
      report_.new_schemes.push_back({before.log, file_directory_of(file->path), known->shape, since_ns});
    } else if (resembles_rotated_name(file_name_of(file->path), file_name_of(before.log))) {
      const bool is_copy = before.cursor.is_distinctive() &&
                           LogFile(file->path, file->info, file->is_gzip()).has_content_of(before.cursor).value_or(false);
      if (!is_copy) report_unread(file, before.log);
    }
  }
}

// An editor puts a changed copy in the place of the file, which it deletes or keeps as a backup.
Result<void> FileMatcher::check_replacement(const Candidate& live) {
  for (const TrackedFile& earlier : tracked_) {
    if (earlier.log != live.listed->log || !is_being_read(earlier) || earlier.cursor.offset == 0 ||
        earlier.seen.file == nullptr || earlier.seen.file->is_gzip() || compressed_.contains(&earlier))
      continue;
    WEIR_TRY(const bool has_lines, has_last_lines_of(*live.file, earlier));
    if (!has_lines && (!vanished_.contains(&earlier) || !earlier.seen.file->info().is_deleted)) continue;
    report_.losses.push_back(fmt::format(
        "\"{}\" was replaced by another file, which is read from its start; lines are repeated if that is an edited copy",
        earlier.log));
    break;
  }
  return {};
}

}  // namespace weir::connect
