#include "weir/storage/clean/record_filter.h"

#include <algorithm>
#include <limits>

#include "weir/base/assert.h"
#include "weir/base/varint.h"
#include "weir/record/builder.h"
#include "weir/record/control.h"

namespace weir::storage {
namespace {

void append(Bytes& out, ByteView bytes) { out.insert(out.end(), bytes.begin(), bytes.end()); }

// Appends the record with a new timestamp delta.
void append_with_delta(Bytes& out, const RawRecord& record, int64_t timestamp_delta) {
  const size_t length = 1 + varint_size(timestamp_delta) + record.after_timestamp.size();
  std::byte front[kVarintBytesMax + 1 + kVarlongBytesMax];
  std::byte* to = put_unsigned_varint(front, zigzag(static_cast<int64_t>(length)));
  *to++ = std::byte{0};  // attributes
  to = put_unsigned_varint(to, zigzag(timestamp_delta));
  append(out, {front, to});
  append(out, record.after_timestamp);
}

int64_t add_wrapping(int64_t a, int64_t b) { return static_cast<int64_t>(static_cast<uint64_t>(a) + static_cast<uint64_t>(b)); }
int64_t subtract_wrapping(int64_t a, int64_t b) {
  return static_cast<int64_t>(static_cast<uint64_t>(a) - static_cast<uint64_t>(b));
}

TimestampMs horizon_of(const FilterRules& rules) {
  return rules.now > std::numeric_limits<int64_t>::max() - rules.delete_retention_ms ? std::numeric_limits<int64_t>::max()
                                                                                     : rules.now + rules.delete_retention_ms;
}

}  // namespace

struct RecordFilter::Header {
  int16_t attributes = 0;
  TimestampMs base_timestamp = kNoTimestamp;
  TimestampMs max_timestamp = kNoTimestamp;
  int32_t records = 0;
};

RetainedBatch RecordFilter::write_header(const record::BatchView& batch, const Header& header, size_t at, Bytes& out) {
  const MutableBytes bytes = MutableBytes(out).subspan(at);
  std::copy_n(batch.bytes().begin(), record::kHeaderBytes, bytes.begin());
  store_be(bytes.data() + 8, static_cast<int32_t>(bytes.size() - record::kPrefixBytes));
  store_be(bytes.data() + 21, header.attributes);
  store_be(bytes.data() + 27, header.base_timestamp);
  store_be(bytes.data() + 35, header.max_timestamp);
  store_be(bytes.data() + 57, header.records);
  store_be(bytes.data() + record::kCrcAt, record::compute_crc(bytes));
  return {batch.last_offset(), header.max_timestamp, bytes.size()};
}

RetainedBatch RecordFilter::write_unchanged(const record::BatchView& batch, Bytes& out) {
  append(out, batch.bytes());
  return {batch.last_offset(), batch.max_timestamp(), batch.size_bytes()};
}

RetainedBatch RecordFilter::write_empty(const record::BatchView& batch, TimestampMs max_timestamp, Bytes& out) {
  constexpr int kClearedBits = record::kCompressionMask | record::kDeleteHorizonBit;
  const size_t at = out.size();
  out.resize(at + record::kHeaderBytes);
  return write_header(
      batch, {.attributes = static_cast<int16_t>(batch.attributes() & ~kClearedBits), .max_timestamp = max_timestamp}, at, out);
}

// Writes a batch of the records in retained_.
Result<RetainedBatch> RecordFilter::write_retained(const record::BatchView& batch, bool sets_horizon, Bytes& out) {
  WEIR_ASSERT(!retained_.empty(), batch.base_offset());
  Header header{.attributes = batch.attributes(),
                .base_timestamp = batch.base_timestamp(),
                .records = static_cast<int32_t>(retained_.size())};
  for (const RawRecord& record : retained_) {
    const TimestampMs timestamp = add_wrapping(batch.base_timestamp(), record.timestamp_delta);
    header.max_timestamp = &record == retained_.data() ? timestamp : std::max(header.max_timestamp, timestamp);
  }
  if (batch.timestamp_type() == record::TimestampType::kLogAppendTime) header.max_timestamp = batch.max_timestamp();
  if (sets_horizon) {
    header.base_timestamp = horizon_of(rules_);
    header.attributes |= record::kDeleteHorizonBit;
  }
  const size_t at = out.size();
  out.resize(at + record::kHeaderBytes);
  const bool is_compressed = batch.compression() != codec::Compression::kNone;
  body_.clear();
  Bytes& body = is_compressed ? body_ : out;
  for (const RawRecord& record : retained_) {
    if (!sets_horizon)
      append(body, record.whole);
    else
      append_with_delta(body, record,
                        subtract_wrapping(add_wrapping(batch.base_timestamp(), record.timestamp_delta), header.base_timestamp));
  }
  if (is_compressed) {
    const codec::Compression codec = batch.compression();
    WEIR_TRY(const Bytes compressed, codecs_.compress(codec, codec::default_level(codec), body_));
    append(out, compressed);
  }
  return write_header(batch, header, at, out);
}

bool RecordFilter::is_last_of_producer(const record::BatchHeader& batch) const {
  if (!batch.has_producer_id()) return false;
  const auto found = producers_.find(batch.producer_id());
  if (found == producers_.end()) return false;
  const ProducerLastBatch& last = found->second;
  if (last.data != kNoOffset) return !batch.is_control() && batch.last_offset() == last.data;
  return batch.is_control() && batch.producer_epoch() == last.epoch && batch.base_offset() >= last.marker;
}

bool RecordFilter::should_retain(const record::BatchView& batch, const RawRecord& record, const KeyHash& key) {
  const Offset offset = batch.base_offset() + record.offset_delta;
  if (offset >= rules_.end) return true;
  if (!record.key) {
    ++counts_.without_key;
    return false;
  }
  if (offset < keys_.last(key)) return false;
  if (record.has_value || !rules_.replicas_in_sync || offset >= rules_.cleaned_end) return true;
  return !batch.has_delete_horizon() || rules_.now < batch.base_timestamp();
}

Result<bool> RecordFilter::select_retained(const record::BatchView& batch) {
  hashes_.clear();
  WEIR_TRY(RawRecords records, RawRecords::open(batch, codecs_, scratch_));
  for (;;) {
    WEIR_TRY(const std::optional<RawRecord> record, records.next());
    if (!record) break;
    retained_.push_back(*record);
    hashes_.push_back(record->key ? keys_.hash(*record->key) : KeyHash{});
  }
  size_t wanted = 0;
  for (size_t i = 0; i < retained_.size(); ++i) {
    if (should_retain(batch, retained_[i], hashes_[i])) retained_[wanted++] = retained_[i];
  }
  retained_.resize(wanted);
  return static_cast<int32_t>(retained_.size()) == batch.record_count();
}

Result<std::optional<RetainedBatch>> RecordFilter::add_data(const record::BatchView& batch, Bytes& out) {
  const bool is_aborted = transactions_.on_data_batch(batch);
  counts_.records += batch.record_count();
  retained_.clear();
  bool is_whole = false;
  if (!is_aborted) {
    WEIR_TRY(is_whole, select_retained(batch));
  }
  counts_.retained += static_cast<int64_t>(retained_.size());
  if (retained_.empty()) {
    if (!is_last_of_producer(batch)) return std::nullopt;
    return write_empty(batch, batch.max_timestamp(), out);
  }
  // A batch that extends beyond the end gets its horizon in the next pass, because older records of its keys may remain until
  // then.
  const bool has_tombstones = std::ranges::any_of(retained_, [](const RawRecord& record) { return !record.has_value; });
  const bool sets_horizon =
      has_tombstones && rules_.replicas_in_sync && !batch.has_delete_horizon() && batch.next_offset() <= rules_.end;
  if (is_whole && !sets_horizon) return write_unchanged(batch, out);
  return write_retained(batch, sets_horizon, out);
}

Result<std::optional<RetainedBatch>> RecordFilter::add_control(const record::BatchView& batch, Bytes& out) {
  const bool must_retain = is_last_of_producer(batch);
  WEIR_TRY(const std::optional<record::Marker> marker, record::parse_marker(batch));
  if (!marker) {
    if (batch.record_count() > 0 || must_retain) return write_unchanged(batch, out);
    return std::nullopt;
  }
  counts_.records += batch.record_count();
  const bool has_data = transactions_.on_marker(batch) && !rules_.planted_marker_before_data;
  const bool is_needed = has_data || !rules_.replicas_in_sync;
  const bool is_expired = !is_needed && batch.has_delete_horizon() && rules_.now >= batch.base_timestamp();
  if (is_expired && !must_retain) return std::nullopt;
  counts_.retained += batch.record_count();
  if (has_data) {
    const AbortedTransaction* ended = transactions_.find_by_marker(batch.producer_id(), batch.base_offset());
    if (ended != nullptr) aborted_.push_back(*ended);
  }
  if (is_needed || batch.has_delete_horizon()) return write_unchanged(batch, out);
  WEIR_TRY(RawRecords records, RawRecords::open(batch, codecs_, scratch_));
  WEIR_TRY(const std::optional<RawRecord> only, records.next());
  retained_.assign(1, *only);
  return write_retained(batch, true, out);
}

Result<Bytes> RecordFilter::convert_to_v2(const record::AnyBatch& batch) {
  const record::LegacyView& message = *batch.legacy();
  Bytes scratch;
  WEIR_TRY(const std::vector<record::Record> records, record::read_records(batch, codecs_, kDecompressedBatchBytesMax, scratch));
  if (records.empty()) return fail(ErrorCode::kCorruptMessage, "empty message set");
  record::BatchBuilder builder({.base_offset = records.front().offset,
                                .compression = message.compression(),
                                .timestamp_type = message.timestamp_type(),
                                .log_append_time = message.timestamp()});
  for (const record::Record& record : records) {
    builder.add_record(static_cast<int32_t>(record.offset - records.front().offset), record);
  }
  return std::move(builder).build(codecs_);
}

std::optional<RetainedBatch> RecordFilter::end_file(Bytes& out) {
  if (dropped_) append(out, dropped_header_);
  return std::exchange(dropped_, std::nullopt);
}

Result<std::optional<RetainedBatch>> RecordFilter::add(const record::AnyBatch& batch, Bytes& out) {
  if (batch.legacy() != nullptr) {
    WEIR_TRY(const Bytes bytes, convert_to_v2(batch));
    WEIR_TRY(const record::BatchView view, record::BatchView::parse(bytes));
    return add(view, out);
  }
  dropped_.reset();
  const record::BatchView& view = *batch.v2();
  if (view.base_offset() < rules_.end) {
    WEIR_TRY(const std::optional<RetainedBatch> retained, view.is_control() ? add_control(view, out) : add_data(view, out));
    if (retained) return retained;
    dropped_header_.clear();
    dropped_ = write_empty(view, kNoTimestamp, dropped_header_);  // no timestamp: the time index refers only to records
    return std::nullopt;
  }
  if (view.is_control()) {
    const AbortedTransaction* ended = transactions_.find_by_marker(view.producer_id(), view.base_offset());
    if (ended != nullptr) aborted_.push_back(*ended);
  }
  return write_unchanged(view, out);
}

}  // namespace weir::storage
