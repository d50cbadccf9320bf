#include "weir/backup/stored_outbox.h"

#include <utility>

#include "weir/record/record.h"
#include "weir/record/sequence.h"
#include "weir/streams/encode/schema_ids.h"
#include "weir/streams/sink/outbox_notes.h"

namespace weir::backup {

using streams::big_endian;
using streams::from_big_endian;

namespace {

constexpr size_t kSinkBatchBytesMax = size_t{512} << 20;

MutableBytes batch_in_row(std::string& row) { return std::as_writable_bytes(std::span(row)).subspan(sizeof(int32_t)); }

// Schema IDs are written into a record only when it leaves the outbox.
std::string without_schema_id(std::string_view data) {
  std::string text(data);
  if (text.starts_with('\0')) streams::set_schema_id(text, 0);
  return text;
}

// Equal for a row of `load` and the record that it became. The timestamp is last, because a broker may replace it.
std::string record_content(std::string_view key, std::optional<std::string_view> value) {
  return big_endian(key.size()) + without_schema_id(key) + (value ? big_endian(value->size()) + without_schema_id(*value) : "-");
}

std::string content_of_pending(std::string_view row) {
  const auto key_bytes = from_big_endian<uint32_t>(row);
  row.remove_prefix(sizeof key_bytes);
  const streams::PendingRow record = streams::read_pending_row(row.substr(key_bytes));
  return record_content(row.substr(0, key_bytes), record.value) + big_endian(record.time);
}

}  // namespace

Uuid StoredOutbox::topic() const {
  const auto note = notes.find(is_transactional ? streams::kSinkWriterNote : streams::kSinkTopicNote);
  if (note == notes.end()) return {};
  return streams::uuid_from_bytes(std::string_view(note->second).substr(is_transactional ? sizeof(Uuid) : 0));
}

std::map<int32_t, int64_t> StoredOutbox::safe_offsets() const {
  std::map<int32_t, int64_t> offsets;
  for (const auto& [key, row] : notes) {
    if (key.starts_with(streams::kSafeOffsetNotePrefix))
      offsets[from_big_endian<int32_t>(key.substr(1))] = from_big_endian<int64_t>(row);
  }
  return offsets;
}

Result<void> StoredOutbox::remove_written(int32_t partition, const record::BatchView& batch, codec::Codecs& codecs) {
  const auto safe = notes.find(streams::safe_offset_note(PartitionIndex(partition)));
  if (safe != notes.end() && batch.last_offset().value() < from_big_endian<int64_t>(safe->second)) return {};
  if (pending.empty() || batch.is_transactional() != is_transactional) return {};
  if (!is_transactional) {
    for (auto& [key, row] : pending) {
      const auto sent = record::BatchHeader::unchecked(batch_in_row(row));
      if (from_big_endian<int32_t>(row) != partition || sent.producer_id() != batch.producer_id() ||
          sent.producer_epoch() != batch.producer_epoch() || sent.base_sequence() != batch.base_sequence())
        continue;
      pending.erase(pending.find(key));
      break;
    }
    return {};
  }
  // The producer of a transaction forms its batches, so only their records identify them.
  if (by_content.empty()) {
    for (const auto& [key, row] : pending) by_content.emplace(content_of_pending(row), key);
  }
  Bytes scratch;
  WEIR_TRY(record::Records records, record::Records::open(batch, codecs, kSinkBatchBytesMax, scratch));
  for (;;) {
    WEIR_TRY(const std::optional<record::Record> one, records.next());
    if (!one) return {};
    std::string content =
        record_content(one->key ? as_text(*one->key) : "", one->value ? std::optional(as_text(*one->value)) : std::nullopt);
    if (batch.timestamp_type() == record::TimestampType::kCreateTime) content += big_endian(one->timestamp);
    const auto found = by_content.lower_bound(content);
    if (found == by_content.end() || !found->first.starts_with(content)) continue;
    pending.erase(found->second);
    by_content.erase(found);
  }
}

void StoredOutbox::retarget(Uuid topic, client::ProducerIdentity producer, Uuid writer,
                            FunctionRef<int64_t(int32_t, int64_t)> translate) {
  for (const auto& [partition, offset] : safe_offsets())
    notes[streams::safe_offset_note(PartitionIndex(partition))] = big_endian(translate(partition, offset));
  if (is_transactional) {
    // The restored group of the old writer may claim that the pending transaction is committed.
    notes[std::string(streams::kSinkWriterNote)] = streams::uuid_bytes(writer) + streams::uuid_bytes(topic);
    for (auto& [key, row] : std::exchange(pending, {})) pending.emplace(big_endian(uint64_t{pending.size()}), std::move(row));
    return;
  }
  // In the new cluster the old producer ID may belong to another producer.
  notes[std::string(streams::kSinkTopicNote)] = streams::uuid_bytes(topic);
  std::map<int32_t, int32_t> sequences;
  for (auto& [key, row] : pending) {
    int32_t& sequence = sequences[from_big_endian<int32_t>(row)];
    record::set_producer(batch_in_row(row), producer.id, producer.epoch, sequence);
    sequence = record::sequence_after(sequence, record::BatchHeader::unchecked(batch_in_row(row)).record_count());
  }
}

}  // namespace weir::backup
