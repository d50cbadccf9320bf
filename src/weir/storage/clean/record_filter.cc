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

// The record with another distance from the batch's timestamp.
void append_moved(Bytes& out, const RawRecord& record, int64_t timestamp_delta) {
  const size_t length = 1 + varint_size(timestamp_delta) + record.behind_time.size();
  std::byte front[kVarintBytesMax + 1 + kVarlongBytesMax];
  std::byte* to = put_unsigned_varint(front, zigzag(static_cast<int64_t>(length)));
  *to++ = std::byte{0};  // attributes
  to = put_unsigned_varint(to, zigzag(timestamp_delta));
  append(out, {front, to});
  append(out, record.behind_time);
}

int64_t sum_wrapping(int64_t a, int64_t b) { return static_cast<int64_t>(static_cast<uint64_t>(a) + static_cast<uint64_t>(b)); }
int64_t less_wrapping(int64_t a, int64_t b) { return static_cast<int64_t>(static_cast<uint64_t>(a) - static_cast<uint64_t>(b)); }

TimestampMs horizon_of(const KeepRules& rules) {
  return rules.now > std::numeric_limits<int64_t>::max() - rules.delete_retention_ms ? std::numeric_limits<int64_t>::max()
                                                                                     : rules.now + rules.delete_retention_ms;
}

}  // namespace

struct Keep::Header {
  int16_t attributes = 0;
  TimestampMs base_timestamp = kNoTimestamp;
  TimestampMs max_timestamp = kNoTimestamp;
  int32_t records = 0;
};

KeptBatch Keep::put_header(const record::BatchView& batch, const Header& header, size_t at, Bytes& out) {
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

KeptBatch Keep::put_whole(const record::BatchView& batch, Bytes& out) {
  append(out, batch.bytes());
  return {batch.last_offset(), batch.max_timestamp(), batch.size_bytes()};
}

KeptBatch Keep::put_empty(const record::BatchView& batch, TimestampMs max_timestamp, Bytes& out) {
  constexpr int kLost = record::kCompressionMask | record::kDeleteHorizonBit;
  const size_t at = out.size();
  out.resize(at + record::kHeaderBytes);
  return put_header(batch, {.attributes = static_cast<int16_t>(batch.attributes() & ~kLost), .max_timestamp = max_timestamp}, at,
                    out);
}

// Those in kept_.
Result<KeptBatch> Keep::put_chosen(const record::BatchView& batch, bool sets_horizon, Bytes& out) {
  WEIR_ASSERT(!kept_.empty(), batch.base_offset());
  Header header{
      .attributes = batch.attributes(), .base_timestamp = batch.base_timestamp(), .records = static_cast<int32_t>(kept_.size())};
  for (const RawRecord& record : kept_) {
    const TimestampMs timestamp = sum_wrapping(batch.base_timestamp(), record.timestamp_delta);
    header.max_timestamp = &record == kept_.data() ? timestamp : std::max(header.max_timestamp, timestamp);
  }
  if (batch.timestamp_type() == record::TimestampType::kLogAppendTime) header.max_timestamp = batch.max_timestamp();
  if (sets_horizon) {
    header.base_timestamp = horizon_of(rules_);
    header.attributes |= record::kDeleteHorizonBit;
  }
  const size_t at = out.size();
  out.resize(at + record::kHeaderBytes);
  const bool is_packed = batch.compression() != codec::Compression::kNone;
  body_.clear();
  Bytes& body = is_packed ? body_ : out;
  for (const RawRecord& record : kept_) {
    if (!sets_horizon)
      append(body, record.whole);
    else
      append_moved(body, record,
                   less_wrapping(sum_wrapping(batch.base_timestamp(), record.timestamp_delta), header.base_timestamp));
  }
  if (is_packed) {
    const codec::Compression codec = batch.compression();
    WEIR_TRY(const Bytes packed, codecs_.compress(codec, codec::default_level(codec), body_));
    append(out, packed);
  }
  return put_header(batch, header, at, out);
}

bool Keep::is_last_of_producer(const record::BatchHeader& batch) const {
  if (!batch.has_producer_id()) return false;
  const auto found = producers_.find(batch.producer_id());
  if (found == producers_.end()) return false;
  const LastOfProducer& last = found->second;
  if (last.data != kNoOffset) return !batch.is_control() && batch.last_offset() == last.data;
  return batch.is_control() && batch.producer_epoch() == last.epoch && batch.base_offset() >= last.marker;
}

bool Keep::is_wanted(const record::BatchView& batch, const RawRecord& record, const KeyHash& key) {
  const Offset offset = batch.base_offset() + record.offset_delta;
  if (offset >= rules_.end) return true;
  if (!record.key) {
    ++counts_.without_key;
    return false;
  }
  if (offset < keys_.last(key)) return false;
  return record.has_value || !batch.has_delete_horizon() || rules_.now < batch.base_timestamp();
}

Result<bool> Keep::choose(const record::BatchView& batch) {
  hashes_.clear();
  WEIR_TRY(RawRecords records, RawRecords::open(batch, codecs_, scratch_));
  for (;;) {
    WEIR_TRY(const std::optional<RawRecord> record, records.next());
    if (!record) break;
    kept_.push_back(*record);
    hashes_.push_back(record->key ? keys_.hash(*record->key) : KeyHash{});
  }
  size_t wanted = 0;
  for (size_t i = 0; i < kept_.size(); ++i) {
    if (is_wanted(batch, kept_[i], hashes_[i])) kept_[wanted++] = kept_[i];
  }
  kept_.resize(wanted);
  return static_cast<int32_t>(kept_.size()) == batch.record_count();
}

Result<std::optional<KeptBatch>> Keep::add_data(const record::BatchView& batch, Bytes& out) {
  const bool is_aborted = outcomes_.meet_data(batch);
  counts_.records += batch.record_count();
  kept_.clear();
  bool is_whole = false;
  if (!is_aborted) {
    WEIR_TRY(is_whole, choose(batch));
  }
  counts_.kept += static_cast<int64_t>(kept_.size());
  if (kept_.empty()) {
    if (!is_last_of_producer(batch)) return std::nullopt;
    return put_empty(batch, batch.max_timestamp(), out);
  }
  // One that reaches beyond the end gets its horizon from the next pass: something older of a key may be left until then.
  const bool has_tombstones = std::ranges::any_of(kept_, [](const RawRecord& record) { return !record.has_value; });
  const bool sets_horizon = has_tombstones && !batch.has_delete_horizon() && batch.next_offset() <= rules_.end;
  if (is_whole && !sets_horizon) return put_whole(batch, out);
  return put_chosen(batch, sets_horizon, out);
}

Result<std::optional<KeptBatch>> Keep::add_control(const record::BatchView& batch, Bytes& out) {
  const bool must_stay = is_last_of_producer(batch);
  WEIR_TRY(const std::optional<record::Marker> marker, record::parse_marker(batch));
  if (!marker) {
    if (batch.record_count() > 0 || must_stay) return put_whole(batch, out);
    return std::nullopt;
  }
  counts_.records += batch.record_count();
  const bool has_data = outcomes_.meet_marker(batch) && !rules_.planted_marker_before_data;
  const bool is_over = !has_data && batch.has_delete_horizon() && rules_.now >= batch.base_timestamp();
  if (is_over && !must_stay) return std::nullopt;
  counts_.kept += batch.record_count();
  if (has_data) {
    const AbortedTransaction* ended = outcomes_.ended_at(batch.producer_id(), batch.base_offset());
    if (ended != nullptr) aborted_.push_back(*ended);
  }
  if (has_data || batch.has_delete_horizon()) return put_whole(batch, out);
  WEIR_TRY(RawRecords records, RawRecords::open(batch, codecs_, scratch_));
  WEIR_TRY(const std::optional<RawRecord> only, records.next());
  kept_.assign(1, *only);
  return put_chosen(batch, true, out);
}

Result<Bytes> Keep::converted(const record::AnyBatch& batch) {
  const record::LegacyView& message = *batch.legacy();
  Bytes scratch;
  WEIR_TRY(const std::vector<record::Record> records, record::read_records(batch, codecs_, kUnpackedBytesMax, scratch));
  if (records.empty()) return fail(ErrorCode::kCorruptMessage, "a message set is empty");
  record::BatchBuilder builder({.base_offset = records.front().offset,
                                .compression = message.compression(),
                                .timestamp_type = message.timestamp_type(),
                                .log_append_time = message.timestamp()});
  for (const record::Record& record : records) {
    builder.add_record(static_cast<int32_t>(record.offset - records.front().offset), record);
  }
  return std::move(builder).build(codecs_);
}

std::optional<KeptBatch> Keep::end_file(Bytes& out) {
  if (gone_) append(out, gone_header_);
  return std::exchange(gone_, std::nullopt);
}

Result<std::optional<KeptBatch>> Keep::add(const record::AnyBatch& batch, Bytes& out) {
  if (batch.legacy() != nullptr) {
    WEIR_TRY(const Bytes bytes, converted(batch));
    WEIR_TRY(const record::BatchView view, record::BatchView::parse(bytes));
    return add(view, out);
  }
  gone_.reset();
  const record::BatchView& view = *batch.v2();
  if (view.base_offset() < rules_.end) {
    WEIR_TRY(const std::optional<KeptBatch> kept, view.is_control() ? add_control(view, out) : add_data(view, out));
    if (kept) return kept;
    gone_header_.clear();
    gone_ = put_empty(view, kNoTimestamp, gone_header_);  // the time index names records
    return std::nullopt;
  }
  if (view.is_control()) {
    const AbortedTransaction* ended = outcomes_.ended_at(view.producer_id(), view.base_offset());
    if (ended != nullptr) aborted_.push_back(*ended);
  }
  return put_whole(view, out);
}

}  // namespace weir::storage
