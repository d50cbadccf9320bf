// The format of a log directory's journal. No I/O.
//
// Format: docs/formats/journal.md.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/base/ids.h"

namespace weir::storage {

inline constexpr std::string_view kJournalFile = "weir-journal";
inline constexpr std::string_view kCorruptJournalFile = "weir-journal.corrupt";
// An empty file that exists only while the journal does, so that a deleted or emptied journal can be recognized.
inline constexpr std::string_view kJournalMarkerFile = ".weir_journal_in_use";
// The header has a block of its own, so that rewriting it cannot damage an entry.
inline constexpr size_t kJournalHeaderBytes = 4096;
inline constexpr uint64_t kJournalBytesMax = 256 << 20;
// An upper bound of an entry's size, with all its fields.
inline constexpr size_t kJournalEntryBytesMax = (64 << 10) + 512;
// At least this many zeros follow the last entry, so that a truncated file can be recognized.
inline constexpr size_t kJournalEndBytes = 8;
// The file durably extends this far beyond a commit before the commit is written. Whatever length a torn commit leaves after the
// last entry, the file then does not look truncated.
inline constexpr size_t kJournalSlackBytes = kJournalEntryBytesMax + kJournalEndBytes;

// Where the batches of an entry belong.
struct SegmentPosition {
  std::string_view log;  // the name of the log's directory
  Offset base_offset;    // of the segment
  int64_t position = 0;  // in its .log file
};

struct JournalEntry {
  SegmentPosition at;
  ByteView batches;
};

struct JournalContents {
  std::vector<JournalEntry> entries;
  // There is a valid entry after the end of `entries`, and a power failure during the last commit does not explain it. In a file
  // without commit records, that cannot be determined, and any such entry counts.
  bool has_gap = false;
  // The file ends in an entry or directly after one.
  bool is_truncated = false;
};

Bytes journal_header(uint64_t generation);
void append_journal_entry(Bytes& out, uint64_t generation, const SegmentPosition& at, std::span<const ByteView> batches);
// Ends the commit whose first entry is at position `start` of the file.
void append_commit_record(Bytes& out, uint64_t generation, uint64_t start);

// Whether the file is empty or has only zeros. Release 0.3.0 leaves that if it crashes while it creates the journal.
bool is_blank_journal(ByteView file);

// Returns the entries of the header's generation, up to the first one that is incomplete or corrupt. They point into `file`.
//
// Errors: kCorruptMessage (the header is damaged), kMalformedFile (a later release wrote the file).
Result<JournalContents> parse_journal(ByteView file);

}  // namespace weir::storage
