#include "weir/storage/clean/key_scan.h"

#include "weir/storage/clean/raw_records.h"

namespace weir::storage {

bool KeyScan::add_key(const KeyHash& key, Offset offset) {
  if (offset < from_ || keys_.put(key, offset)) return true;
  end_ = offset;
  return false;
}

Result<bool> KeyScan::add_records(const record::BatchView& batch) {
  WEIR_TRY(RawRecords records, RawRecords::open(batch, codecs_, scratch_));
  found_.clear();
  for (;;) {
    WEIR_TRY(const std::optional<RawRecord> record, records.next());
    if (!record) break;
    if (record->key) found_.emplace_back(keys_.hash(*record->key), batch.base_offset() + record->offset_delta);
  }
  for (const auto& [key, offset] : found_) {
    if (!add_key(key, offset)) return false;
  }
  end_ = batch.next_offset();
  return true;
}

Result<bool> KeyScan::add(const record::AnyBatch& batch) {
  if (batch.next_offset() <= from_) return true;
  if (const record::BatchView* v2 = batch.v2()) {
    if (v2->is_control()) {
      const auto producer = producers_.find(v2->producer_id());
      const bool counts = producer != producers_.end() && producer->second.epoch == v2->producer_epoch();
      if (counts) producer->second.marker = v2->base_offset();
    }
    const bool is_aborted = !v2->is_control() && transactions_.on_data_batch(*v2) && !planted_aborted_key_wins;
    if (!v2->is_control() && !is_aborted) return add_records(*v2);
    end_ = v2->next_offset();
    return true;
  }
  WEIR_TRY(const std::vector<record::Record> records, record::read_records(batch, codecs_, kDecompressedBatchBytesMax, scratch_));
  for (const record::Record& record : records) {
    if (record.key && !add_key(keys_.hash(*record.key), record.offset)) return false;
  }
  end_ = batch.next_offset();
  return true;
}

}  // namespace weir::storage
