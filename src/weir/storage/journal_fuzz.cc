// The journal's parser. Properties: any bytes are parsed without a crash; a damaged journal yields only entries that were
// written, in their order; and a loss is reported, unless the damage is in the last entry.
//
// Byte 0 selects the damage, and bytes 1 and 2 its position. The remaining bytes are the batches of the entries.
#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

#include "weir/base/assert.h"
#include "weir/base/endian.h"
#include "weir/storage/journal_file.h"

namespace {

using namespace weir;
using namespace weir::storage;

constexpr uint64_t kFuzzedGeneration = 7;
constexpr size_t kFuzzedBatchBytes = 256;
constexpr size_t kControlBytes = 3;

struct WrittenJournal {
  Bytes file = journal_header(kFuzzedGeneration);
  std::vector<ByteView> batches;
  size_t last_entry = kJournalHeaderBytes;  // its position in `file`
};

WrittenJournal write_journal(ByteView input) {
  WrittenJournal journal;
  for (size_t at = 0; at < input.size(); at += kFuzzedBatchBytes) {
    const std::array batch{input.subspan(at, std::min(kFuzzedBatchBytes, input.size() - at))};
    journal.last_entry = journal.file.size();
    append_journal_entry(journal.file, kFuzzedGeneration, {"topic-0", Offset(0), static_cast<int64_t>(at)}, batch);
    append_commit_record(journal.file, kFuzzedGeneration, journal.last_entry);
    journal.batches.push_back(batch[0]);
  }
  journal.file.resize(journal.file.size() + kJournalEndBytes);
  return journal;
}

JournalContents parse_as_prefix(const WrittenJournal& journal) {
  Result<JournalContents> parsed = parse_journal(journal.file);
  WEIR_ASSERT(parsed && parsed->entries.size() <= journal.batches.size());
  for (size_t i = 0; i < parsed->entries.size(); ++i) WEIR_ASSERT(equal(parsed->entries[i].batches, journal.batches[i]), i);
  return std::move(*parsed);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < kControlBytes) return 0;
  const ByteView all(reinterpret_cast<const std::byte*>(data), size);
  const ByteView input = all.subspan(kControlBytes);
  WrittenJournal journal = write_journal(input);
  const size_t position = kJournalHeaderBytes + (load_be<uint16_t>(&all[1]) % (journal.file.size() - kJournalHeaderBytes));
  switch (data[0] % 4) {
    case 0: {
      const JournalContents contents = parse_as_prefix(journal);
      WEIR_ASSERT(contents.entries.size() == journal.batches.size() && !contents.has_gap && !contents.is_truncated);
      break;
    }
    case 1: {
      journal.file.resize(position);
      WEIR_ASSERT(parse_as_prefix(journal).is_truncated, position);
      break;
    }
    case 2: {
      journal.file[position] ^= std::byte{0x55};
      const JournalContents contents = parse_as_prefix(journal);
      if (position < journal.last_entry) WEIR_ASSERT(contents.has_gap, position);
      break;
    }
    default: {
      journal.file.resize(kJournalHeaderBytes);
      journal.file.insert(journal.file.end(), input.begin(), input.end());
      WEIR_ASSERT(parse_journal(journal.file).has_value());
      const Result<JournalContents> headless = parse_journal(input);
      WEIR_ASSERT(headless || !headless.error().message().empty());
    }
  }
  return 0;
}
