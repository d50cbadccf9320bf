#include "weir/record/validate.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/codec/frame.h"
#include "weir/record/builder.h"
#include "weir/record/record.h"

namespace weir::record {
namespace {

template <typename... T>
std::unexpected<Error> invalid(fmt::format_string<T...> format, T&&... arguments) {
  return fail(ErrorCode::kInvalidRecord, fmt::format(format, std::forward<T>(arguments)...));
}

// The size of the one batch in `records`.
Result<size_t> size_of_only_batch(ByteView records) {
  WEIR_TRY(const std::optional<size_t> first, peek_size(records));
  if (!first || *first > records.size()) return invalid("no complete record batch in {} bytes", records.size());
  const auto magic = load_be<int8_t>(records.data() + kMagicAt);
  if (magic < 0 || magic > kMagicV2)
    return fail(ErrorCode::kCorruptMessage, fmt::format("record batch has unknown magic {}", magic));
  if (magic < kMagicV2) return invalid("messages with magic {} are no longer supported; the producer must use magic 2", magic);
  if (*first < kHeaderBytes) return fail(ErrorCode::kCorruptMessage, fmt::format("record batch of {} bytes is shorter than its header", *first));

  const ByteView tail = records.subspan(*first);
  WEIR_TRY(const std::optional<size_t> second, peek_size(tail));
  if (second && *second <= tail.size()) return invalid("more than one record batch for one partition");
  return *first;
}

// Everything that the 61 bytes of the header and the CRC tell.
Result<BatchView> check_batch(ByteView bytes, const ValidationRules& rules) {
  const BatchHeader header = BatchHeader::unchecked(bytes);
  if (header.compression_id() >= codec::kCompressionCount) {
    return fail(ErrorCode::kUnsupportedCompressionType, fmt::format("unknown compression type {}", header.compression_id()));
  }
  if (header.compression() == Compression::kZstd && !rules.allows_zstd) {
    return fail(ErrorCode::kUnsupportedCompressionType, "zstd compression requires Produce version 7 or later");
  }
  if (header.base_offset() != Offset(0)) return invalid("invalid base offset {}; producers must send 0", header.base_offset());
  if (bytes.size() > rules.batch_bytes_max) {
    return fail(ErrorCode::kMessageTooLarge,
                fmt::format("batch of {} bytes exceeds max.message.bytes = {}", bytes.size(), rules.batch_bytes_max));
  }
  if (compute_crc(bytes) != header.crc()) {
    return fail(ErrorCode::kCorruptMessage,
                fmt::format("batch is corrupt (stored CRC {:08x}, computed CRC {:08x})", header.crc(), compute_crc(bytes)));
  }
  if (header.record_count() < 1 || header.record_count() - 1 != header.last_offset_delta()) {
    return invalid("batch has record count {} but last offset delta {}", header.record_count(), header.last_offset_delta());
  }
  if ((header.attributes() & ~kKnownAttributes) != 0) return invalid("batch has unknown attributes {:#x}", header.attributes());
  if (header.is_control()) return invalid("clients are not allowed to write control records");
  if (header.has_delete_horizon()) return invalid("clients are not allowed to set a delete horizon");
  if (header.has_producer_id()) {
    if (header.producer_epoch() < ProducerEpoch(0)) return invalid("batch has producer id {} but no producer epoch", header.producer_id());
    if (header.base_sequence() < 0) return invalid("batch has producer id {} but no sequence number", header.producer_id());
  } else if (header.is_transactional()) {
    return invalid("transactional batch has no producer id");
  }
  if (header.timestamp_type() == TimestampType::kLogAppendTime && rules.timestamp_type == TimestampType::kLogAppendTime) {
    return fail(ErrorCode::kInvalidTimestamp, "clients are not allowed to set the timestamp type LogAppendTime");
  }
  return BatchView::parse(bytes);
}

// That an uncompressed body is exactly the records the header counts, by their lengths alone.
Result<void> check_lengths(const BatchView& batch) {
  Reader reader(batch.body());
  for (int32_t i = 0; i < batch.record_count(); ++i) {
    const int32_t length = reader.varint();
    if (length < 0) reader.fail();
    reader.skip(static_cast<size_t>(length));
    if (reader.failed()) return invalid("record {} extends beyond the end of the batch", i);
  }
  if (reader.remaining() != 0) return invalid("{} trailing bytes after the last record", reader.remaining());
  return {};
}

bool in_range(TimestampMs timestamp, const ValidationRules& rules, TimestampMs now) {
  if (timestamp == kNoTimestamp) return true;
  // In 128 bits: both ends may be anything.
  const __int128 age = static_cast<__int128>(now) - timestamp;
  return age <= rules.timestamp_before_max_ms && -age <= rules.timestamp_after_max_ms;
}

// Whether the header's timestamps leave nothing to ask the records about.
bool timestamps_are_plain(const BatchView& batch, const ValidationRules& rules, TimestampMs now) {
  if (rules.timestamp_type == TimestampType::kLogAppendTime) return true;
  if (rules.timestamp_before_max_ms != std::numeric_limits<int64_t>::max()) return false;  // the header has no least one
  if (batch.timestamp_type() == TimestampType::kLogAppendTime) return false;
  return batch.max_timestamp() >= batch.base_timestamp() && in_range(batch.max_timestamp(), rules, now);
}

struct Findings {
  TimestampMs max_timestamp = kNoTimestamp;
  bool has_bad_timestamp = false;
  std::vector<RecordError> errors;

  void add(int32_t index, std::string message) {
    if (errors.size() < kRecordErrorsMax) errors.push_back({index, std::move(message)});
  }
};

// Errors of a codec or of the record layout. The CRC was right, so sending the same bytes again is no use.
Error as_invalid(const Error& error) {
  if (error.code() == ErrorCode::kOutputTooLarge) return Error(ErrorCode::kMessageTooLarge, fmt::format("batch decompresses to {} (weir.batch.unpacked.bytes.max)", error.message()));
  return Error(ErrorCode::kInvalidRecord, error.message());
}

Result<Findings> look_at(Records& records, const ValidationRules& rules, TimestampMs now) {
  Findings findings;
  for (;;) {
    Result<std::optional<Record>> next = records.next();
    if (!next) return fail(as_invalid(next.error()));
    if (!*next) break;
    const Record& record = **next;
    const int32_t index = records.index();
    if (record.offset != Offset(index)) return invalid("record {} has unexpected offset delta {}", index, record.offset);
    if (rules.keys_required && !record.key) findings.add(index, "compacted topic cannot accept a record without a key");
    if (rules.timestamp_type == TimestampType::kCreateTime && !in_range(record.timestamp, rules, now)) {
      findings.has_bad_timestamp = true;
      findings.add(index, fmt::format("timestamp {} is out of range: expected at most {} ms before and {} ms after the broker time {}",
                                      record.timestamp, rules.timestamp_before_max_ms, rules.timestamp_after_max_ms, now));
    }
    findings.max_timestamp = std::max(findings.max_timestamp, record.timestamp);
  }
  return findings;
}

Refusal refusal_of(Findings findings) {
  const ErrorCode code = findings.has_bad_timestamp ? ErrorCode::kInvalidTimestamp : ErrorCode::kInvalidRecord;
  const RecordError& first = findings.errors.front();
  std::string message =
      fmt::format("batch rejected because {} of its records failed validation; record {}: {}", findings.errors.size(), first.batch_index, first.message);
  return Refusal(Error(code, std::move(message)), std::move(findings.errors));
}

}  // namespace

std::expected<CheckedBatch, Refusal> check(const SharedBytes& records, const ValidationRules& rules, TimestampMs now,
                                           codec::Codecs& codecs, Bytes& scratch) {
  WEIR_TRY(const size_t size, size_of_only_batch(records));
  CheckedBatch validated{.bytes = records.slice(0, size)};
  WEIR_TRY(const BatchView batch, check_batch(validated.bytes, rules));
  if (batch.compression() == Compression::kNone) WEIR_CHECK(check_lengths(batch));
  const Result<void> readable = codec::check_frame(batch.compression(), batch.body());
  if (!readable) return fail(as_invalid(readable.error()));

  const bool wants_recompression = rules.compression && *rules.compression != batch.compression();
  const bool plain_timestamps = timestamps_are_plain(batch, rules, now);
  if (wants_recompression || rules.keys_required || rules.check_records || !plain_timestamps) {
    Result<Records> opened = Records::open(batch, codecs, rules.decompressed_bytes_max, scratch);
    if (!opened) return fail(as_invalid(opened.error()));
    WEIR_TRY(Findings findings, look_at(*opened, rules, now));
    if (!findings.errors.empty()) return std::unexpected(refusal_of(std::move(findings)));

    if (wants_recompression) {
      WEIR_TRY(validated.bytes, recompressed(batch, opened->body(), *rules.compression, rules.compression_level, codecs));
      validated.is_recompressed = true;
      if (validated.bytes.size() > rules.batch_bytes_max) {
        return fail(ErrorCode::kMessageTooLarge,
                    fmt::format("batch recompressed as {} is {} bytes, which exceeds max.message.bytes = {}",
                                codec::name_of(*rules.compression), validated.bytes.size(), rules.batch_bytes_max));
      }
    }
    validated.max_timestamp = findings.max_timestamp;
  }
  return validated;
}

ValidatedBatch set_timestamps(CheckedBatch checked, const ValidationRules& rules, TimestampMs now) {
  ValidatedBatch validated{.bytes = std::move(checked.bytes), .is_recompressed = checked.is_recompressed};
  if (rules.timestamp_type == TimestampType::kLogAppendTime) {
    set_log_append_time(validated.bytes.mutable_view(), now);
    validated.log_append_time = now;
  } else if (checked.max_timestamp) {
    set_create_time(validated.bytes.mutable_view(), *checked.max_timestamp);
  }
  return validated;
}

std::expected<ValidatedBatch, Refusal> validate(const SharedBytes& records, const ValidationRules& rules, TimestampMs now,
                                                codec::Codecs& codecs, Bytes& scratch) {
  std::expected<CheckedBatch, Refusal> checked = check(records, rules, now, codecs, scratch);
  if (!checked) return std::unexpected(std::move(checked.error()));
  return set_timestamps(std::move(*checked), rules, now);
}

}  // namespace weir::record
