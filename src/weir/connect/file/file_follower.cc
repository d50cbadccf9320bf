#include "weir/connect/file/file_follower.h"

#include <algorithm>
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

constexpr size_t kFinishedFilesMax = 8;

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
    if (is_wide ? !name.starts_with(live.substr(0, live.rfind('.'))) : !is_rotated_name(name, live)) continue;
    Result<Candidate> one = open_candidate(directory + name);
    if (!one && one.error().code() == ErrorCode::kUnavailable) return fail(one.error());
    if (one && one->info.size > 0) found.push_back(std::move(*one));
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
    WEIR_TRY(const std::optional<FileCursor> end, cursor_at(*one.file, one.info.size));
    position_.cursor = end.value_or(FileCursor());
    position_.modified_ns = one.info.modified_ns;
    finish_file();
  }
  WEIR_TRY(Candidate live, open_candidate(path));
  if (!is_at_end || live.file == nullptr) return {};
  const uint64_t begin = live.info.size - std::min<uint64_t>(live.info.size, kLineBytesMax);
  WEIR_TRY(const std::string text, live.file->read(begin, live.info.size - begin));
  file_ = std::move(live.file);
  return advance(begin + (text.rfind('\n') + 1));
}

Result<FileFollower::Candidate> FileFollower::next_file(const std::string& path) const {
  // Opened first, so that a file that is renamed meanwhile is found under one of its names.
  WEIR_TRY(Candidate live, open_candidate(path));
  WEIR_TRY(std::vector<Candidate> rotated, neighbors(path, false));
  for (Candidate& one : rotated) {
    bool is_read = one.info.modified_ns < position_.modified_ns;
    for (const FileCursor& end : position_.finished) {
      if (is_read || end.inode != one.info.inode) continue;
      WEIR_TRY(is_read, has_content_of(*one.file, end));
    }
    if (!is_read) return std::move(one);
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
    const bool is_copy = found == nullptr && one.info.modified_ns >= position_.modified_ns;
    if (matches && (one.info.inode == cursor.inode || is_copy)) found = &one;
  }
  if (found != nullptr) {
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

Result<void> FileFollower::advance(uint64_t bytes) {
  WEIR_TRY(const LocalFileInfo info, file_->info());
  WEIR_TRY(const std::optional<FileCursor> next, cursor_at(*file_, position_.cursor.offset + bytes));
  WEIR_TRY(const bool is_same_file, has_content_of(*file_, position_.cursor));
  if (!next || !is_same_file)
    return fail(ErrorCode::kUnavailable, fmt::format("\"{}\" was truncated while it was being read", position_.path));
  position_.cursor = *next;
  if (next->offset > 0) position_.modified_ns = std::max(position_.modified_ns, info.modified_ns);
  return {};
}

void FileFollower::finish_file() {
  if (position_.finished.size() >= kFinishedFilesMax) position_.finished.erase(position_.finished.begin());
  position_.finished.push_back(std::exchange(position_.cursor, {}));
  position_.is_in_long_line = false;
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
  bool is_finished = !is_live && is_at_end && (now_ns - info.modified_ns >= kQuietNs || now_ns + kQuietNs < info.modified_ns);
  // Until another file has content, the writer may still have this one open.
  if (is_finished && live.info.size == 0) {
    WEIR_TRY(const std::vector<Candidate> rotated, neighbors(path, false));
    is_finished =
        !rotated.empty() && rotated.back().info.inode != info.inode && rotated.back().info.modified_ns >= info.modified_ns;
  }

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
    }
    position_.is_in_long_line = newline == std::string::npos;
    skipped = position_.is_in_long_line ? lines.text.size() : newline + 1;
  }
  consumed = std::max(consumed, skipped);
  lines.lag_bytes = (is_at_end ? 0 : available - consumed) + (is_live ? 0 : live.info.size);
  if (consumed > 0) WEIR_CHECK(advance(consumed));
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
