#include "weir/connect/file/log_file.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/bytes.h"
#include "weir/base/crc32c.h"
#include "weir/connect/file/file_names.h"

namespace weir::connect {

void LogFile::update(const std::string& path, const runtime::LocalFileInfo& info) {
  if (info.size != info_.size || info.modified_ns != info_.modified_ns) {
    inflater_.reset();
    inflated_head_.clear();
    inflated_end_.reset();
    is_changed_ = true;
  }
  if (info.size != info_.size) content_bytes_ = 0;
  path_ = path;
  info_ = info;
}

Result<void> LogFile::refresh() {
  WEIR_ASSERT(is_open(), path_);
  WEIR_TRY(const runtime::LocalFileInfo info, file_->info());
  update(path_, info);
  return {};
}

Result<std::unique_ptr<runtime::LocalFile>> LogFile::open() const {
  WEIR_TRY(std::unique_ptr<runtime::LocalFile> file, runtime::LocalFile::open(path_));
  WEIR_TRY(const runtime::LocalFileInfo info, file->info());
  if (info.inode == info_.inode && info.created_ns == info_.created_ns) return file;
  return fail(ErrorCode::kNotFound, fmt::format("\"{}\" was replaced while it was being read", path_));
}

Result<void> LogFile::keep_open() {
  if (is_open()) return {};
  WEIR_TRY(file_, open());
  return {};
}

void LogFile::close() {
  file_.reset();
  inflater_.reset();
}

Result<std::string> LogFile::read_stored(uint64_t offset, size_t bytes) const {
  if (is_open()) return file_->read(offset, bytes);
  WEIR_TRY(const std::unique_ptr<runtime::LocalFile> file, open());
  return file->read(offset, bytes);
}

Result<void> LogFile::inflate_range(uint64_t begin, uint64_t end) {
  constexpr size_t kPieceBytes = 64 << 10;
  if (inflater_ == nullptr || begin < inflater_->window_offset) inflater_ = std::make_unique<Inflater>();
  Inflater& state = *inflater_;
  while (state.window_offset + state.window.size() < end) {
    // A cursor needs the bytes before it.
    const uint64_t passed = std::min<uint64_t>(begin - state.window_offset, state.window.size());
    const uint64_t dropped = passed - std::min(passed, FileCursor::kCheckedBytes);
    state.window.erase(0, dropped);
    state.window_offset += dropped;
    WEIR_TRY(const std::string output, state.stream.read(kPieceBytes));
    if (const size_t bytes = output.find_last_not_of('\0') + 1)
      state.content_bytes = state.window_offset + state.window.size() + bytes;
    state.window += output;
    if (state.window_offset == 0) inflated_head_ = state.window.substr(0, FileCursor::kCheckedBytes);
    if (!output.empty()) continue;
    WEIR_TRY(std::string input, read_stored(state.input_offset, kPieceBytes));
    if (input.empty()) return state.stream.finish();
    state.input_offset += input.size();
    state.stream.add(std::move(input));
  }
  return {};
}

Result<std::string> LogFile::read(uint64_t offset, size_t bytes) {
  if (bytes == 0) return std::string();
  if (!is_gzip_) return read_stored(offset, bytes);
  if (offset + bytes <= inflated_head_.size()) return inflated_head_.substr(offset, bytes);
  WEIR_CHECK(inflate_range(offset, offset + bytes));
  WEIR_ASSERT(inflater_->window_offset <= offset, inflater_->window_offset, offset);
  return inflater_->window.substr(std::min<uint64_t>(offset - inflater_->window_offset, inflater_->window.size()), bytes);
}

Result<uint64_t> LogFile::scan_forward() const {
  constexpr uint64_t kPieceBytes = 16 << 10;
  for (uint64_t end = content_bytes_;;) {
    const uint64_t begin = end - std::min<uint64_t>(end, 1);
    WEIR_TRY(const std::string text, read_stored(begin, std::min(kPieceBytes, info_.size - begin)));
    const size_t bytes = text.find_last_not_of('\0') + 1;
    if (bytes == 0) return 0;
    if (begin + bytes == end) return end;
    end = begin + bytes;
  }
}

Result<uint64_t> LogFile::scan_backward() const {
  constexpr uint64_t kPieceBytes = 256 << 10;
  for (uint64_t end = info_.size; end > 0;) {
    const uint64_t begin = end - (end == info_.size ? 1 : std::min(end, kPieceBytes));
    WEIR_TRY(const std::string text, read_stored(begin, end - begin));
    if (const size_t bytes = text.find_last_not_of('\0') + 1) return begin + bytes;
    end = begin;
  }
  return 0;
}

Result<uint64_t> LogFile::size() {
  if (is_gzip_) {
    WEIR_TRY(const FileCursor cursor, inflate_to_end());
    return cursor.offset;
  }
  if ((!is_changed_ && content_bytes_ == info_.size) || without_compression_suffix(path_) != path_) return info_.size;
  // A write through a memory mapping need not change the modification time.
  Result<uint64_t> bytes = 0;
  if (content_bytes_ > 0 || !is_changed_) bytes = scan_forward();
  if (bytes && (*bytes < content_bytes_ || (is_changed_ && *bytes == content_bytes_))) bytes = scan_backward();
  if (!bytes && bytes.error().code() == ErrorCode::kPermissionDenied) return info_.size;
  WEIR_TRY(content_bytes_, std::move(bytes));
  is_changed_ = false;
  return content_bytes_;
}

Result<FileCursor> LogFile::end() {
  if (!is_gzip_) {
    WEIR_TRY(const uint64_t bytes, size());
    return cursor_at(bytes);
  }
  return inflate_to_end();
}

Result<FileCursor> LogFile::inflate_to_end() {
  if (!inflated_end_) {
    WEIR_CHECK(inflate_range(UINT64_MAX, UINT64_MAX));
    WEIR_TRY(inflated_end_, cursor_at(inflater_->content_bytes));
    inflater_.reset();
  }
  return *inflated_end_;
}

Result<std::optional<FileCursor>> LogFile::find_cursor(uint64_t offset) {
  if (inflated_end_ && offset >= inflated_end_->offset) return offset == inflated_end_->offset ? inflated_end_ : std::nullopt;
  const uint64_t bytes = std::min(offset, FileCursor::kCheckedBytes);
  WEIR_TRY(const std::string head, read(0, bytes));
  WEIR_TRY(const std::string tail, read(offset - bytes, bytes));
  if (tail.size() < bytes) return std::nullopt;
  return FileCursor{info_.inode, offset, crc32c(as_bytes(head)), crc32c(as_bytes(tail))};
}

Result<FileCursor> LogFile::cursor_at(uint64_t offset) {
  WEIR_TRY(const std::optional<FileCursor> found, find_cursor(offset));
  if (found) return *found;
  return fail(ErrorCode::kUnavailable, fmt::format("\"{}\" was truncated while it was being read", path_));
}

Result<bool> LogFile::has_content_of(const FileCursor& cursor) {
  WEIR_TRY(const std::optional<FileCursor> found, find_cursor(cursor.offset));
  return found && found->head == cursor.head && found->tail == cursor.tail;
}

}  // namespace weir::connect
