#include "weir/connect/file/record_reader.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/bytes.h"
#include "weir/base/crc32c.h"
#include "weir/base/text_file.h"
#include "weir/base/utf8.h"

namespace weir::connect {
namespace {

constexpr std::string_view kCarriageReturnCause =
    "; lines that end with CR alone are not supported, so convert them to LF or CRLF";

// `line` has no newline. A CR at its end may be the start of a CRLF.
bool has_lone_carriage_return(std::string_view line) { return !line.empty() && line.find('\r') < line.size() - 1; }

// Every line of UTF-16 and UTF-32 has a zero byte. Without one, their byte order marks are only invalid UTF-8.
Result<size_t> byte_order_mark_bytes(std::string_view text) {
  const Result<std::string_view> rest = text_of_first_piece(text);
  if (rest) return text.size() - rest->size();
  if (text.substr(0, FileCursor::kCheckedBytes).contains('\0')) return fail(rest.error());
  return 0;
}

// The cursor after `text`, which was read at `cursor`. Fails if the file no longer has either.
Result<FileCursor> cursor_after_text(const TrackedFile& tracked, std::string_view text) {
  LogFile& file = *tracked.seen.file;
  WEIR_TRY(const FileCursor next, file.cursor_at(tracked.cursor.offset + text.size()));
  if (file.is_gzip()) return next;
  WEIR_TRY(const bool is_intact, file.has_content_of(tracked.cursor));
  const std::string_view head = text.substr(0, FileCursor::kCheckedBytes);
  if (is_intact && (tracked.cursor.offset > 0 || next.head == crc32c(as_bytes(head)))) return next;
  return fail(ErrorCode::kUnavailable, fmt::format("\"{}\" was truncated while it was being read", tracked.path));
}

}  // namespace

Result<bool> RecordReader::read(TrackedFile& file, size_t bytes_max, bool is_final) {
  WEIR_ASSERT(file.stage <= TrackedFile::Stage::kFinished && file.gone_ns == 0 && file.seen.changed_ns, file.path);
  WEIR_TRY(const uint64_t size, file.seen.file->size());
  const uint64_t begin = file.cursor.offset;
  if (size <= begin) return true;
  WEIR_TRY(const std::string text, read_through_record(file, size - begin, bytes_max));
  const bool is_at_end = text.size() == size - begin;
  offset_ = begin;
  const auto rest = [&] { return std::string_view(text).substr(offset_ - begin); };
  if (begin == 0) {
    const Result<size_t> mark = byte_order_mark_bytes(text);
    if (!mark) return fail(mark.error().within(fmt::format("\"{}\"", file.path)));
    offset_ += *mark;
  }
  WEIR_CHECK(check_continuation(file, text));
  offset_ += skip_unreadable(file, rest());
  out_.runs.push_back({.log = file.log});
  while (const size_t bytes = options_.splitter.first_record_bytes(rest())) offset_ += add(file, rest().substr(0, bytes));
  if (rest().size() > kRecordBytesMax) {
    offset_ += add_oversized(file, rest());
  } else if (is_at_end && !rest().empty()) {
    offset_ += add_last(file, rest(), is_final);
  }
  if (offset_ > begin) {
    WEIR_TRY(file.cursor, cursor_after_text(file, std::string_view(text).substr(0, offset_ - begin)));
    WEIR_ASSERT(file.cursor.offset == offset_, file.cursor.offset, offset_);
    file.seen.incomplete_since_ns.reset();
    out_.read_bytes += offset_ - begin;
  }
  if (is_at_end && !rest().empty()) hold_back(file, rest());
  return is_at_end;
}

Result<std::string> RecordReader::read_through_record(const TrackedFile& file, uint64_t available, size_t bytes) const {
  for (;; bytes = std::min(2 * bytes, kRecordBytesMax + 1)) {
    WEIR_TRY(std::string text, file.seen.file->read(file.cursor.offset, std::min<uint64_t>(bytes, available)));
    if (text.size() < bytes || bytes > kRecordBytesMax || options_.splitter.first_record_bytes(text) > 0) return text;
  }
}

Result<void> RecordReader::check_continuation(TrackedFile& file, std::string_view text) {
  if (file.stage == TrackedFile::Stage::kFinished && file.cursor.offset > 0 && !file.is_in_long_line) {
    WEIR_TRY(const std::string last, file.seen.file->read(file.cursor.offset - 1, 1));
    if (last != "\n") {
      out_.losses.push_back(fmt::format("a line of \"{}\" was split at byte {}, because it was continued after the rotation",
                                        file.path, file.cursor.offset));
    }
  }
  file.stage = TrackedFile::Stage::kReading;
  if (text.contains('\n') && std::exchange(file.seen.has_timed_out, false) && !options_.splitter.starts_record(text)) {
    out_.losses.push_back(
        fmt::format("a record of \"{}\" was split at byte {}, because its writer paused; increase multiline_timeout", file.path,
                    file.cursor.offset));
  }
  return {};
}

size_t RecordReader::skip_unreadable(TrackedFile& file, std::string_view text) {
  // A writer that does not append continues at its old offset after a truncation, and leaves zeros before it.
  const size_t zeros = std::min(text.find_first_not_of('\0'), text.size());
  const std::string_view line = text.substr(0, text.find('\n'));
  if (!file.is_in_long_line) {
    if (zeros > 0 || line.size() <= kRecordBytesMax) return zeros;
    ++out_.long_lines;
    out_.losses.push_back(fmt::format("the line at byte {} of \"{}\" was skipped, because it is longer than {} MiB{}", offset_,
                                      file.path, kRecordBytesMax >> 20,
                                      has_lone_carriage_return(line) ? kCarriageReturnCause : ""));
  }
  file.is_in_long_line = line.size() == text.size();
  return std::min(line.size() + 1, text.size());
}

// After a quote or a bracket that is never closed, the next line probably starts a record.
size_t RecordReader::add_oversized(const TrackedFile& file, std::string_view text) {
  out_.losses.push_back(fmt::format("the record at byte {} of \"{}\" was split, because it does not end within {} MiB", offset_,
                                    file.path, kRecordBytesMax >> 20));
  const bool has_pattern = options_.splitter.mode() == RecordSplitter::Mode::kPattern;
  return add(file, text.substr(0, (has_pattern ? text.rfind('\n') : text.find('\n')) + 1));
}

size_t RecordReader::add_last(TrackedFile& file, std::string_view text, bool is_final) {
  const size_t whole = text.rfind('\n') + 1;
  const std::string_view partial = text.substr(whole);
  size_t added = 0;
  if (options_.splitter.mode() == RecordSplitter::Mode::kPattern && whole > 0 &&
      (is_final || *file.seen.changed_ns <= now_ns_ - options_.timeout_ns) &&
      (partial.empty() || options_.splitter.starts_record(partial))) {
    added = add(file, text.substr(0, whole));
    file.seen.has_timed_out = true;
  }
  if (!is_final || added == text.size()) return added;
  // The end of the file shows, as a further document would, that a document was cut off.
  if (options_.splitter.mode() == RecordSplitter::Mode::kJson) {
    const std::string followed = std::string(text) + "\n0\n{";
    for (;;) {
      const size_t bytes = options_.splitter.first_record_bytes(std::string_view(followed).substr(added));
      if (bytes == 0 || added + bytes >= text.size()) break;
      added += add(file, text.substr(added, bytes));
    }
  }
  if (!partial.empty() && file.seen.may_be_copy) {
    out_.losses.push_back(
        fmt::format("\"{}\" ends within a line; if \"{}\" continued that line after the rotation, it was split into two records",
                    file.path, file.log));
  }
  if (has_lone_carriage_return(partial))
    out_.losses.push_back(fmt::format("the last lines of \"{}\" were stored as one record{}", file.path, kCarriageReturnCause));
  return added + add(file, text.substr(added));
}

size_t RecordReader::add(const TrackedFile& file, std::string_view text) {
  std::string_view record = text;
  if (record.ends_with('\n')) record.remove_suffix(1);
  if (record.ends_with('\r')) record.remove_suffix(1);
  FileRecords::Run& run = out_.runs.back();
  const size_t before = run.text.size();
  if (options_.keeps_invalid_utf8 || is_utf8(record)) {
    run.text += record;
  } else {
    run.text += with_valid_utf8(record);
    ++position_.repaired_records;
    position_.last_repair = fmt::format("byte {} of \"{}\"", offset_, with_valid_utf8(file.path));
  }
  run.sizes.push_back(static_cast<uint32_t>(run.text.size() - before));
  return text.size();
}

void RecordReader::hold_back(TrackedFile& file, std::string_view text) {
  out_.incomplete_bytes += text.size();
  const int64_t since_ns = file.seen.incomplete_since_ns.value_or(*file.seen.changed_ns);
  file.seen.incomplete_since_ns = since_ns;
  const std::string_view partial = text.substr(text.rfind('\n') + 1);
  const bool has_cr = has_lone_carriage_return(partial);
  if (!has_cr && since_ns > now_ns_ - kIncompleteNs - options_.timeout_ns) return;
  std::string_view cause = "no newline follows them";
  if (partial.empty()) {
    cause = options_.splitter.mode() == RecordSplitter::Mode::kPattern ? "no later line matches multiline_start"
                                                                       : "a quote or a bracket is not closed";
  }
  out_.warnings.push_back(fmt::format("the last {} bytes of \"{}\" have not been read, because {}{}", text.size(), file.path,
                                      cause, has_cr || partial.ends_with('\r') ? kCarriageReturnCause : ""));
}

}  // namespace weir::connect
