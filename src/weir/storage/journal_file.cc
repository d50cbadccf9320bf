#include "weir/storage/journal_file.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "weir/base/crc32c.h"
#include "weir/base/reader.h"
#include "weir/base/writer.h"

namespace weir::storage {
namespace {

constexpr std::string_view kJournalMagic = "WEIRJRNL";
constexpr int16_t kJournalVersion = 1;
constexpr size_t kLogNameBytesMax = 255;
constexpr uint32_t kHasCommitRecords = 1;  // a flag of the header
// Not the name of a log, so release 0.3.0 skips these entries.
constexpr std::string_view kCommitRecordName = "commit-end";

// The generation is part of the checksum, so the entries of earlier generations need not be erased.
uint32_t journal_entry_crc(uint64_t generation, ByteView body) {
  std::array<std::byte, sizeof generation> seed{};
  store_be(seed.data(), generation);
  return crc32c(body, crc32c(seed));
}

template <typename T>
void append_be(Bytes& out, T value) {
  out.resize(out.size() + sizeof value);
  store_be(out.data() + out.size() - sizeof value, value);
}

std::optional<JournalEntry> read_journal_entry(Reader& reader, uint64_t generation) {
  const uint32_t length = reader.u32();
  const uint32_t crc = reader.u32();
  const ByteView bytes = reader.bytes(length);
  if (reader.failed() || crc != journal_entry_crc(generation, bytes)) return std::nullopt;
  Reader body(bytes);
  JournalEntry entry;
  entry.at.log = as_text(body.bytes(body.u16()));
  entry.at.base_offset = Offset(body.i64());
  entry.at.position = body.i32();
  entry.batches = body.rest();
  if (body.failed() || entry.at.position < 0) return std::nullopt;
  return entry;
}

// A cheap test that few positions other than the start of an entry pass. Returns the length of the entry.
std::optional<uint32_t> plausible_entry_length(ByteView bytes) {
  Reader reader(bytes);
  const uint32_t length = reader.u32();
  if (length == 0 || length > std::min(kJournalEntryBytesMax, bytes.size())) return std::nullopt;
  reader.u32();
  const std::string_view log = as_text(reader.bytes(reader.u16()));
  const auto is_visible = [](char c) { return c > ' ' && c <= '~'; };
  if (reader.failed() || log.size() > kLogNameBytesMax || !log.contains('-') || !std::ranges::all_of(log, is_visible))
    return std::nullopt;
  return length;
}

// Whether a valid entry after position `end` shows that the bytes there had been fsynced. A commit begins only after the fsync of
// the previous one, so an entry of a later commit does. Tries every position, because the length of a corrupt entry cannot be
// trusted.
bool has_journal_gap(ByteView file, size_t end, uint64_t generation, bool has_commit_records) {
  const ByteView bytes = file.subspan(end);
  bool is_in_later_commit = !has_commit_records;
  // Records can resemble entries, so the bytes to checksum are limited.
  const size_t checked_max = 16 * bytes.size();
  size_t checked = 0;
  const std::string_view text = as_text(bytes);
  // The first byte of a length is zero.
  for (size_t at = text.find('\0'); at != std::string_view::npos; at = text.find('\0', at + 1)) {
    const std::optional<uint32_t> length = plausible_entry_length(bytes.subspan(at));
    if (!length) continue;
    checked += *length;
    if (checked > checked_max) return true;  // a loss cannot be ruled out
    Reader reader(bytes.subspan(at));
    const std::optional<JournalEntry> entry = read_journal_entry(reader, generation);
    if (!entry) continue;
    const bool is_commit_record = entry->at.log == kCommitRecordName;
    if (is_in_later_commit || (is_commit_record && std::cmp_greater(entry->at.position, end))) return true;
    is_in_later_commit = is_commit_record;
  }
  return false;
}

// `rest` is the file from the end of the last valid entry on.
bool is_truncated_entry(ByteView rest) {
  if (rest.size() < kJournalEndBytes) return true;
  const auto length = load_be<uint32_t>(rest.data());
  return length <= kJournalEntryBytesMax && length > rest.size() - 2 * sizeof(uint32_t);
}

}  // namespace

Bytes journal_header(uint64_t generation) {
  Writer writer(kJournalHeaderBytes);
  writer.bytes(as_bytes(kJournalMagic));
  writer.i16(kJournalVersion);
  writer.integer(generation);
  writer.u32(crc32c(writer.view()));
  writer.u32(kHasCommitRecords);
  writer.u32(crc32c(writer.view()));
  Bytes header = std::move(writer).take();
  header.resize(kJournalHeaderBytes);
  return header;
}

void append_journal_entry(Bytes& out, uint64_t generation, const SegmentPosition& at, std::span<const ByteView> batches) {
  const size_t head = out.size();
  const size_t body = head + 2 * sizeof(uint32_t);
  out.resize(body);
  append_be(out, static_cast<uint16_t>(at.log.size()));
  out.insert(out.end(), as_bytes(at.log).begin(), as_bytes(at.log).end());
  append_be(out, at.base_offset.value());
  append_be(out, static_cast<int32_t>(at.position));
  for (const ByteView batch : batches) out.insert(out.end(), batch.begin(), batch.end());
  store_be(out.data() + head, static_cast<uint32_t>(out.size() - body));
  store_be(out.data() + head + sizeof(uint32_t), journal_entry_crc(generation, ByteView(out).subspan(body)));
}

void append_commit_record(Bytes& out, uint64_t generation, uint64_t start) {
  append_journal_entry(out, generation, {kCommitRecordName, Offset(0), static_cast<int64_t>(start)}, {});
}

bool is_blank_journal(ByteView file) {
  return std::ranges::all_of(file, [](std::byte byte) { return byte == std::byte{0}; });
}

Result<JournalContents> parse_journal(ByteView file) {
  JournalContents contents;
  const ByteView head = file.first(std::min(file.size(), kJournalHeaderBytes));
  if (is_blank_journal(file)) return contents;
  Reader header(head);
  const std::string_view magic = as_text(header.bytes(kJournalMagic.size()));
  const int16_t version = header.i16();
  const auto generation = header.integer<uint64_t>();
  const uint32_t crc = crc32c(head.first(header.position()));
  if (header.u32() != crc || header.failed() || magic != kJournalMagic)
    return fail(ErrorCode::kCorruptMessage, "its header is corrupt");
  if (version != kJournalVersion) {
    return fail(ErrorCode::kMalformedFile,
                fmt::format("it has format version {}; start the release that wrote it, and stop that cleanly", version));
  }
  const uint32_t flags = header.u32();
  const uint32_t flags_crc = crc32c(head.first(header.position()));
  const bool has_commit_records = header.u32() == flags_crc && (flags & kHasCommitRecords) != 0;
  Reader reader(file.subspan(head.size()));
  size_t end = head.size();
  while (const std::optional<JournalEntry> entry = read_journal_entry(reader, generation)) {
    if (entry->at.log != kCommitRecordName) contents.entries.push_back(*entry);
    end = head.size() + reader.position();
  }
  contents.has_gap = has_journal_gap(file, end, generation, has_commit_records);
  contents.is_truncated = is_truncated_entry(file.subspan(end));
  return contents;
}

}  // namespace weir::storage
