#include "weir/connect/file/file_follower.h"

#include <algorithm>
#include <cstdlib>
#include <string_view>
#include <tuple>
#include <utility>

#include <fmt/core.h>

#include "weir/base/bytes.h"
#include "weir/base/crc32c.h"
#include "weir/base/text_file.h"

namespace weir::connect {
namespace {

using runtime::LocalFile;
using runtime::LocalFileInfo;

constexpr size_t kFinishedFilesKept = 8;  // and all those whose times do not show that they have been read
constexpr std::string_view kCarriageReturnCause = "lines that end with CR alone are not supported, so convert them to LF or CRLF";

// Returns nullopt if the file is shorter than `offset`.
Result<std::optional<FileCursor>> cursor_at(const LocalFile& file, uint64_t offset) {
  const uint64_t bytes = std::min(offset, FileCursor::kCheckedBytes);
  WEIR_TRY(const LocalFileInfo info, file.info());
  WEIR_TRY(const std::string head, file.read(0, bytes));
  WEIR_TRY(const std::string tail, file.read(offset - bytes, bytes));
  if (tail.size() < bytes) return std::nullopt;
  return FileCursor{info.inode, offset, crc32c(as_bytes(head)), crc32c(as_bytes(tail))};
}

Result<bool> has_content_of(const LocalFile& file, const FileCursor& cursor) {
  WEIR_TRY(const std::optional<FileCursor> found, cursor_at(file, cursor.offset));
  return found && found->head == cursor.head && found->tail == cursor.tail;
}

// `line` has no newline. A CR at its end may be the start of a CRLF.
bool has_lone_carriage_return(std::string_view line) { return !line.empty() && line.find('\r') < line.size() - 1; }

// Reads on while there is no newline, up to the limit for a line.
Result<std::string> read_through_newline(const LocalFile& file, uint64_t offset, uint64_t available, size_t bytes) {
  for (;; bytes = std::min(2 * bytes, FileFollower::kLineBytesMax + 1)) {
    WEIR_TRY(std::string text, file.read(offset, std::min<uint64_t>(bytes, available)));
    if (text.size() < bytes || bytes > FileFollower::kLineBytesMax || text.contains('\n')) return text;
  }
}

}  // namespace

Result<FileFollower::Candidate> FileFollower::open_candidate(const std::string& path) {
  Result<std::unique_ptr<LocalFile>> file = LocalFile::open(path);
  if (!file && file.error().code() == ErrorCode::kNotFound) return Candidate();
  if (!file) return fail(file.error());
  WEIR_TRY(const LocalFileInfo info, (*file)->info());
  return Candidate{std::move(*file), info, path};
}

Result<std::vector<FileFollower::Candidate>> FileFollower::neighbors(const std::string& path, bool is_wide) {
  const std::string directory = path.substr(0, path.rfind('/') + 1);
  const std::string live = path.substr(directory.size());
  std::vector<Candidate> found;
  const Result<std::vector<std::string>> names = runtime::names_in_directory(directory);
  if (!names && names.error().code() == ErrorCode::kNotFound) return found;
  if (!names) return fail(names.error());
  for (const std::string& name : *names) {
    const std::string_view plain = without_compression_suffix(name);
    if (is_wide ? !name.starts_with(live.substr(0, live.rfind('.'))) : !is_rotated_name(plain, live)) continue;
    Result<Candidate> one = open_candidate(directory + name);
    if (!one && one.error().code() == ErrorCode::kUnavailable) return fail(one.error());
    if (!one || one->info.size == 0) continue;
    one->is_compressed = plain.size() < name.size();
    found.push_back(std::move(*one));
  }
  // Times are coarse. Among equal ones, the higher number or the earlier date is the older file.
  constexpr size_t kNumberBytesMax = 4;
  std::ranges::sort(found, [&](const Candidate& a, const Candidate& b) {
    if (a.info.modified_ns != b.info.modified_ns) return a.info.modified_ns < b.info.modified_ns;
    if (a.name.size() != b.name.size()) return a.name.size() > b.name.size();
    return a.name.size() <= path.size() + kNumberBytesMax ? a.name > b.name : a.name < b.name;
  });
  return found;
}

Result<void> FileFollower::start(const std::string& path, bool is_at_end) {
  WEIR_TRY(const std::vector<Candidate> rotated, neighbors(path, false));
  for (const Candidate& one : rotated) {
    WEIR_CHECK(skip_file(one));
    position_.modified_ns = one.info.modified_ns;
  }
  WEIR_TRY(Candidate live, open_candidate(path));
  if (!is_at_end || live.file == nullptr) return {};
  const uint64_t begin = live.info.size - std::min<uint64_t>(live.info.size, kLineBytesMax);
  WEIR_TRY(const std::string text, live.file->read(begin, live.info.size - begin));
  file_ = std::move(live.file);
  return advance(begin + (text.rfind('\n') + 1), live.info.modified_ns);
}

Result<std::optional<size_t>> FileFollower::find_finished(const Candidate& one) const {
  for (size_t i = position_.finished.size(); i-- > 0;) {
    if (position_.finished[i].inode != one.info.inode) continue;
    WEIR_TRY(const bool matches, has_content_of(*one.file, position_.finished[i]));
    if (matches) return i;
  }
  return std::nullopt;
}

Result<FileFollower::Candidate> FileFollower::next_file(const std::string& path) const {
  // Opened first, so that a file that is renamed meanwhile is found under one of its names.
  WEIR_TRY(Candidate live, open_candidate(path));
  WEIR_TRY(std::vector<Candidate> rotated, neighbors(path, false));
  for (Candidate& one : rotated) {
    if (one.is_compressed || one.info.modified_ns < position_.modified_ns) continue;
    WEIR_TRY(const std::optional<size_t> finished, find_finished(one));
    if (!finished) return std::move(one);
  }
  return live;
}

Result<void> FileFollower::find_current(const std::string& path) {
  FileCursor& cursor = position_.cursor;
  WEIR_TRY(std::vector<Candidate> files, neighbors(path, true));
  Candidate* found = nullptr;
  for (Candidate& one : files) {
    WEIR_TRY(const bool matches, has_content_of(*one.file, cursor));
    // Of several copies, the oldest one follows the cursor: later files may start with the same lines.
    WEIR_TRY(const std::optional<size_t> finished, find_finished(one));
    const bool is_copy = found == nullptr && !finished && one.info.modified_ns >= position_.modified_ns;
    if (matches && (one.info.inode == cursor.inode || is_copy)) found = &one;
  }
  if (found != nullptr) {
    if (found->name == path && found->info.inode != cursor.inode && cursor.offset < FileCursor::kCheckedBytes) {
      position_.loss = fmt::format(
          "\"{}\" was replaced by a file that starts with the {} bytes that had been read; any later lines of the old file are "
          "missing",
          position_.path, cursor.offset);
    }
    cursor.inode = found->info.inode;
    file_ = std::move(found->file);
    return {};
  }
  // A copy is shorter than the cursor if lines were appended, and read, between copying and truncating.
  for (Candidate& one : files) {
    if (one.info.size >= cursor.offset || one.info.size < FileCursor::kCheckedBytes || one.name == path) continue;
    WEIR_TRY(const std::optional<FileCursor> end, cursor_at(*one.file, one.info.size));
    if (!end || end->head != cursor.head) continue;
    cursor = *end;
    finish_file();
    return {};
  }
  position_.loss = fmt::format(
      "\"{}\" was truncated, compressed or deleted after {} bytes had been read, and no copy was found; any later lines of that "
      "file are missing",
      position_.path, cursor.offset);
  finish_file();
  return {};
}

Result<std::vector<FileFollower::Candidate>> FileFollower::check_rotated(const std::string& path, const LocalFileInfo& info,
                                                                         bool is_live) {
  WEIR_TRY(std::vector<Candidate> rotated, neighbors(path, false));
  WEIR_CHECK(check_compressed(rotated, info, is_live));
  std::vector<FileCursor>& finished = position_.finished;
  std::vector<bool> is_needed(finished.size());
  std::vector<Candidate> unread;
  for (Candidate& one : rotated) {
    if (one.info.inode == info.inode) continue;
    const bool is_recent = one.info.modified_ns >= position_.modified_ns;
    WEIR_TRY(const std::optional<size_t> index, find_finished(one));
    if (!index) {
      if (is_recent && !one.is_compressed) unread.push_back(std::move(one));
      continue;
    }
    is_needed[*index] = is_recent;
    FileCursor& end = finished[*index];
    if (one.is_compressed || one.info.size <= end.offset) continue;
    position_.loss = fmt::format("\"{}\" was written to after the source had finished it; its lines after byte {} are missing",
                                 one.name, end.offset);
    WEIR_TRY(const std::optional<FileCursor> later, cursor_at(*one.file, one.info.size));
    end = later.value_or(end);
  }
  for (size_t i = finished.size() - std::min(finished.size(), kFinishedFilesKept); i-- > 0;)
    if (!is_needed[i]) finished.erase(finished.begin() + static_cast<ptrdiff_t>(i));
  return unread;
}

Result<void> FileFollower::check_compressed(const std::vector<Candidate>& rotated, const LocalFileInfo& info, bool is_live) {
  const bool is_deleted =
      !is_live && std::ranges::none_of(rotated, [&](const Candidate& one) { return one.info.inode == info.inode; });
  for (const Candidate& one : rotated) {
    if (!one.is_compressed || one.info.modified_ns < position_.modified_ns) continue;
    WEIR_TRY(const std::optional<size_t> finished, find_finished(one));
    if (finished) continue;
    // Most programs give it the time of the original. Otherwise it is known by the original, which is deleted last.
    bool is_read = one.info.modified_ns == position_.modified_ns;
    bool is_open_file = is_deleted && !has_compressed_copy_ && one.info.modified_ns >= info.modified_ns;
    for (const Candidate& original : rotated) {
      if (original.name != without_compression_suffix(one.name)) continue;
      WEIR_TRY(const std::optional<size_t> index, find_finished(original));
      is_read = is_read || index.has_value();
      is_open_file = original.info.inode == info.inode;
    }
    has_compressed_copy_ = has_compressed_copy_ || is_open_file;
    // So many equal bytes show that the live file has not been rotated.
    const bool is_unrotated = is_live && position_.cursor.offset >= FileCursor::kCheckedBytes;
    if (!is_read && !is_open_file && !is_unrotated)
      position_.loss = fmt::format("\"{}\" is compressed and was not read; its lines may be missing", one.name);
    WEIR_CHECK(skip_file(one));
  }
  return {};
}

Result<bool> FileFollower::move_to_copy(std::vector<Candidate>& unread, const LocalFileInfo& info, int64_t now_ns) {
  Candidate* oldest_copy = nullptr;
  const Candidate* unrelated = nullptr;
  for (Candidate& one : unread) {
    WEIR_TRY(const bool is_copy, has_content_of(*one.file, position_.cursor));
    if (is_copy && oldest_copy == nullptr) oldest_copy = &one;
    WEIR_TRY(const std::optional<FileCursor> end, cursor_at(*one.file, one.info.size));
    WEIR_TRY(const bool is_prefix, has_content_of(*file_, end.value_or(FileCursor())));
    if (is_prefix) continue;
    if (oldest_copy != nullptr) {
      position_.cursor.inode = oldest_copy->info.inode;
      file_ = std::move(oldest_copy->file);
      return true;
    }
    unrelated = &one;
  }
  WEIR_TRY(const bool is_intact, has_content_of(*file_, position_.cursor));
  if (!is_intact) return true;  // truncated just now; the next read finds the copy
  if (unrelated != nullptr) {
    position_.loss = fmt::format("\"{}\" was written while the source was reading \"{}\"; its lines may be missing",
                                 unrelated->name, position_.path);
    WEIR_CHECK(skip_file(*unrelated));
  } else if (oldest_copy != nullptr && oldest_copy->info.modified_ns <= std::min(info.modified_ns, now_ns - kQuietNs)) {
    position_.loss = fmt::format(
        "\"{}\" starts with all of its copy \"{}\"; if it was truncated and these lines were written again, they are missing "
        "once",
        position_.path, oldest_copy->name);
  }
  return false;
}

void FileFollower::hold_back(std::string_view rest, int64_t modified_ns, int64_t now_ns, FileLines& lines) {
  lines.unterminated_bytes = rest.size();
  if (rest.empty()) return;
  const int64_t since_ns = unterminated_since_ns_.value_or(std::min(modified_ns, now_ns));
  unterminated_since_ns_ = since_ns;
  const bool has_cr = has_lone_carriage_return(rest);
  if (!has_cr && now_ns - since_ns < kUnterminatedNs) return;
  lines.warning =
      fmt::format("the last {} bytes of \"{}\" have not been read, because no newline follows them", rest.size(), position_.path);
  if (has_cr || rest.ends_with('\r')) lines.warning += fmt::format("; {}", kCarriageReturnCause);
}

Result<void> FileFollower::advance(uint64_t bytes, int64_t modified_ns) {
  WEIR_TRY(const std::optional<FileCursor> next, cursor_at(*file_, position_.cursor.offset + bytes));
  WEIR_TRY(const bool is_same_file, has_content_of(*file_, position_.cursor));
  if (!next || !is_same_file)
    return fail(ErrorCode::kUnavailable, fmt::format("\"{}\" was truncated while it was being read", position_.path));
  position_.cursor = *next;
  if (next->offset > 0) position_.modified_ns = std::max(position_.modified_ns, modified_ns);
  unterminated_since_ns_.reset();
  return {};
}

Result<void> FileFollower::skip_file(const Candidate& one) {
  WEIR_TRY(const std::optional<FileCursor> end, cursor_at(*one.file, one.info.size));
  if (end) position_.finished.push_back(*end);
  return {};
}

void FileFollower::finish_file() {
  position_.finished.push_back(std::exchange(position_.cursor, {}));
  position_.is_in_long_line = false;
  has_compressed_copy_ = false;
  unterminated_since_ns_.reset();
  file_.reset();
}

Result<FileLines> FileFollower::read(const std::string& path, size_t bytes_max, int64_t now_ns) {
  const FileCursor& cursor = position_.cursor;
  if (file_ != nullptr) {
    WEIR_TRY(const bool is_intact, has_content_of(*file_, cursor));
    if (!is_intact) file_.reset();
  }
  if (file_ == nullptr && cursor.offset > 0) WEIR_CHECK(find_current(path));
  if (cursor.offset == 0) {
    WEIR_TRY(Candidate next, next_file(path));
    file_ = std::move(next.file);
    if (file_ == nullptr) return FileLines{.text = {}, .is_missing = true};
  }
  WEIR_TRY(const Candidate live, open_candidate(path));
  WEIR_TRY(const LocalFileInfo info, file_->info());
  const uint64_t available = info.size - std::min(info.size, cursor.offset);
  FileLines lines{.text = {}, .is_missing = live.file == nullptr};
  WEIR_TRY(lines.text, read_through_newline(*file_, cursor.offset, available, bytes_max));
  const bool is_live = live.file != nullptr && live.info.inode == info.inode;
  const bool is_at_end = lines.text.size() == available;
  // After the text was read, so that a rotation before that is noticed.
  std::vector<Candidate> unread;
  const LocalFileInfo& before = checked_.info;
  const bool is_changed = info.inode != before.inode || info.size != before.size || info.modified_ns != before.modified_ns;
  if (!is_live || is_changed || std::abs(now_ns - checked_.at_ns) >= kQuietNs) {
    WEIR_TRY(unread, check_rotated(path, info, is_live));
    checked_ = {info, now_ns};
  }
  if (is_live && !unread.empty()) {
    WEIR_TRY(const bool has_moved, move_to_copy(unread, info, now_ns));
    if (has_moved) {
      checked_ = {};
      return FileLines{.text = {}, .lag_bytes = std::max<uint64_t>(info.size, 1)};
    }
    unread.clear();
  }
  const bool is_quiet = now_ns - info.modified_ns >= kQuietNs || now_ns + kQuietNs < info.modified_ns;
  // Until another file has content, the writer may still have this one open.
  const bool is_finished = !is_live && is_at_end && is_quiet && (live.info.size > 0 || !unread.empty());

  const bool is_first = cursor.offset == 0;
  const size_t newline = lines.text.find('\n');
  size_t consumed = is_finished ? lines.text.size() : lines.text.rfind('\n') + 1;
  // A writer that does not append continues at its old offset after a truncation, and leaves zeros before it.
  size_t skipped = std::min(lines.text.find_first_not_of('\0'), lines.text.size());
  if (position_.is_in_long_line || (skipped == 0 && std::min(newline, lines.text.size()) > kLineBytesMax)) {
    lines.long_lines = position_.is_in_long_line ? 0 : 1;
    if (lines.long_lines > 0) {
      position_.loss = fmt::format("the line at byte {} of \"{}\" was skipped, because it is longer than {} MiB", cursor.offset,
                                   position_.path, kLineBytesMax >> 20);
      if (has_lone_carriage_return(std::string_view(lines.text).substr(0, newline)))
        position_.loss += fmt::format("; {}", kCarriageReturnCause);
    }
    position_.is_in_long_line = newline == std::string::npos;
    skipped = position_.is_in_long_line ? lines.text.size() : newline + 1;
  }
  consumed = std::max(consumed, skipped);
  lines.lag_bytes = available - consumed + (is_live ? 0 : live.info.size);
  for (const Candidate& one : unread) lines.lag_bytes += one.info.size;
  // A late write can make this file newer than files that follow it.
  const int64_t read_until_ns = unread.empty() ? info.modified_ns : std::min(info.modified_ns, unread.front().info.modified_ns);
  if (consumed > 0 || is_finished) WEIR_CHECK(advance(consumed, read_until_ns));
  const std::string_view text = lines.text;
  if (is_at_end) hold_back(text.substr(consumed), info.modified_ns, now_ns, lines);
  if (is_finished && has_lone_carriage_return(text.substr(std::max(skipped, text.rfind('\n') + 1))))
    position_.loss = fmt::format("the last lines of a rotated file of \"{}\" were stored as one record; {}", position_.path,
                                 kCarriageReturnCause);
  if (is_finished) finish_file();
  lines.text.resize(consumed);
  if (is_first && skipped == 0) {
    const Result<std::string_view> without_mark = text_of_first_piece(lines.text);
    if (!without_mark) return fail(without_mark.error().within(fmt::format("\"{}\"", position_.path)));
    skipped = lines.text.size() - without_mark->size();
  }
  lines.text.erase(0, skipped);
  if (!lines.text.empty() && !lines.text.ends_with('\n')) lines.text += '\n';
  return lines;
}

}  // namespace weir::connect
