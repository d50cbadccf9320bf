#include "weir/cli/mirror/log_comparison.h"

#include <algorithm>

#include "weir/record/control.h"

namespace weir::cli {
namespace {

constexpr size_t kComparedBatchBytesMax = 1 << 30;  // decompressed

bool is_same_field(std::optional<ByteView> a, std::optional<ByteView> b) {
  return a && b ? as_text(*a) == as_text(*b) : !a && !b;
}

bool is_same_record(const record::Record& a, const record::Record& b) {
  return a.timestamp == b.timestamp && is_same_field(a.key, b.key) && is_same_field(a.value, b.value) &&
         is_same_field(a.headers.bytes(), b.headers.bytes());
}

bool is_same_producer(const record::BatchView& a, const record::BatchView& b) {
  return a.producer_id() == b.producer_id() && a.producer_epoch() == b.producer_epoch() &&
         a.base_sequence() == b.base_sequence() && a.is_transactional() == b.is_transactional() &&
         a.is_control() == b.is_control();
}

bool is_abort_record(const record::Record& marker) {
  return marker.key &&
         record::parse_control_key(*marker.key).value_or(record::ControlType::kUnknown) == record::ControlType::kAbort;
}

}  // namespace

LogDifference LogComparison::missing(Offset offset, Presence presence) {
  return {offset,
          presence == Presence::kSource ? "the record is missing from the copy" : "the record is missing from the source"};
}

Result<void> LogComparison::add(const record::BatchView* source, const record::BatchView* copy) {
  const record::BatchView& batch = source != nullptr ? *source : *copy;
  const bool has_both = source != nullptr && copy != nullptr;
  const bool is_equal =
      has_both && is_same_field(source->bytes().subspan(record::kMagicAt), copy->bytes().subspan(record::kMagicAt));
  ++counts_.batches;
  if (is_compacted_ && (!has_both || is_same_producer(*source, *copy))) return compare_records(source, copy);
  if (!has_both) {
    difference_ = missing(batch.base_offset(), source != nullptr ? Presence::kSource : Presence::kCopy);
  } else if (!is_equal) {
    difference_ = LogDifference{batch.base_offset(), "the batches differ"};
  } else if (!batch.is_control()) {
    counts_.records += static_cast<uint64_t>(batch.record_count());
  }
  return {};
}

Result<void> LogComparison::add_later(const record::BatchView& source) {
  WEIR_TRY(const auto records, records_of(&source, source_scratch_));
  for (const record::Record& record : records) note(source, record, Presence::kLater);
  return {};
}

std::optional<LogDifference> LogComparison::difference() const {
  if (difference_ || unmatched_.empty()) return difference_;
  const auto first = std::ranges::min_element(unmatched_, {}, [](const auto& entry) { return entry.second.offset; });
  return missing(first->second.offset, first->second.presence);
}

Result<std::vector<record::Record>> LogComparison::records_of(const record::BatchView* batch, Bytes& scratch) {
  if (batch == nullptr) return {};
  return record::read_records(*batch, codecs_, kComparedBatchBytesMax, scratch);
}

Result<void> LogComparison::compare_records(const record::BatchView* source, const record::BatchView* copy) {
  WEIR_TRY(const auto originals, records_of(source, source_scratch_));
  WEIR_TRY(const auto copies, records_of(copy, copy_scratch_));
  auto original = originals.begin();
  auto copied = copies.begin();
  while (!difference_ && (original != originals.end() || copied != copies.end())) {
    if (copied == copies.end() || (original != originals.end() && original->offset < copied->offset)) {
      note(*source, *original++, Presence::kSource);
    } else if (original == originals.end() || copied->offset < original->offset) {
      note(*copy, *copied++, Presence::kCopy);
    } else {
      if (!is_same_record(*original, *copied++)) difference_ = LogDifference{original->offset, "the records differ"};
      note(*source, *original++, Presence::kBoth);
    }
  }
  if (unmatched_.size() <= kUnmatchedKeysMax) return {};
  return fail(ErrorCode::kOutputTooLarge, "too many keys are compacted on one side only; try again after the next compaction");
}

void LogComparison::note(const record::BatchView& batch, const record::Record& record, Presence presence) {
  const bool is_one_sided = presence == Presence::kSource || presence == Presence::kCopy;
  if (batch.is_control()) {
    const auto ended = transactions_.extract(batch.producer_id());
    if (ended.empty()) return;
    if (is_one_sided && ended.mapped().has_common_records) difference_ = missing(record.offset, presence);
    if (!is_abort_record(record)) return;
    for (const auto& [key, offset] : ended.mapped().unmatched) {
      if (const auto found = unmatched_.find(key); found != unmatched_.end() && found->second.offset == offset)
        unmatched_.erase(found);
    }
    return;
  }
  if (is_one_sided) ++counts_.compacted_records;
  if (presence == Presence::kBoth) ++counts_.records;
  if (presence == Presence::kBoth && batch.is_transactional()) transactions_[batch.producer_id()].has_common_records = true;
  if (!record.key) return;
  const size_t key = std::hash<std::string_view>()(as_text(*record.key));
  unmatched_.erase(key);
  if (!is_one_sided || !record.value) return;
  unmatched_.emplace(key, Unmatched{record.offset, presence});
  if (batch.is_transactional()) transactions_[batch.producer_id()].unmatched.emplace_back(key, record.offset);
}

}  // namespace weir::cli
