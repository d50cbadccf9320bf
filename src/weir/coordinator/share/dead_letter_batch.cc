#include "weir/coordinator/share/dead_letter_batch.h"

#include <algorithm>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "weir/record/builder.h"

namespace weir::coordinator::share {
namespace {

constexpr size_t kDeadLetterBatchBytes = 512 << 10;  // exceeded only by a single record

struct RecordCopy {
  std::optional<ByteView> key = {};
  std::optional<ByteView> value = {};
  std::string_view error = {};  // why the key and value are omitted
};

// Looks up ascending offsets, and decompresses only the batches that contain one.
class SourceCursor {
 public:
  SourceCursor(const SourceRecords& source, codec::Codecs& codecs) : source_(source), codecs_(codecs) {}

  // Returns nullopt after the last batch. The result is valid until the next call.
  Result<std::optional<RecordCopy>> find(Offset offset) {
    constexpr RecordCopy kDeleted{.error = "deleted"};
    constexpr RecordCopy kUnreadable{.error = "unreadable"};
    if (offset < source_.log_start) return kDeleted;
    while (!batch_ || batch_->last_offset() < offset) {
      while (rest_.empty() && next_slice_ < source_.slices.size()) rest_ = source_.slices[next_slice_++].view();
      if (rest_.empty()) return std::nullopt;
      WEIR_TRY(batch_, record::BatchView::parse(rest_));
      rest_ = rest_.subspan(batch_->size_bytes());
      records_.reset();
    }
    if (offset < batch_->base_offset() || batch_->is_control()) return kDeleted;
    if (!records_) records_.emplace(open_batch());
    if (!*records_) return kUnreadable;
    while (!record_ || record_->offset < offset) {
      const Result<std::optional<record::Record>> next = (*records_)->next();
      if (!next) return kUnreadable;
      if (!*next) return kDeleted;
      record_ = *next;
    }
    return record_->offset == offset ? RecordCopy{record_->key, record_->value} : kDeleted;
  }

 private:
  Result<record::Records> open_batch() {
    if (!batch_->crc_matches()) return fail(ErrorCode::kCorruptMessage);
    return record::Records::open(*batch_, codecs_, source_.decompressed_bytes_max, scratch_);
  }

  const SourceRecords source_;
  codec::Codecs& codecs_;
  size_t next_slice_ = 0;
  ByteView rest_;
  Bytes scratch_;
  std::optional<record::BatchView> batch_;
  std::optional<Result<record::Records>> records_;
  std::optional<record::Record> record_;
};

// Returns false if the batch is full.
bool add_dead_letter(const DeadLetterParams& params, const Archiving& range, Offset offset, RecordCopy copy,
                     record::BatchBuilder& builder, DeadLetterBatch& batch) {
  const std::string partition = fmt::to_string(params.partition);
  const std::string offset_text = fmt::to_string(offset);
  const std::string deliveries = fmt::to_string(range.deliveries);
  // Consumers compare these values with Kafka's.
  const std::string_view message =
      range.cause == FailureCause::kRejected ? "Offset rejected by client." : "Offset delivery count exceeded the threshold.";
  std::vector<record::Header> headers{
      {"__dlq.errors.topic", as_bytes(params.topic)},        {"__dlq.errors.partition", as_bytes(partition)},
      {"__dlq.errors.offset", as_bytes(offset_text)},        {"__dlq.errors.group", as_bytes(params.group)},
      {"__dlq.errors.delivery.count", as_bytes(deliveries)}, {"__dlq.errors.message", as_bytes(message)}};
  const auto size = [&] { return record::BatchBuilder::record_bytes_max(copy.key, copy.value, headers); };
  if ((copy.key || copy.value) && record::kHeaderBytes + size() > params.bytes_max) copy = {.error = "too large"};
  if (!copy.error.empty()) headers.push_back({"__weir.dlq.copy.error", as_bytes(copy.error)});
  // Half of the limit leaves room for the topic's compression.type, which can enlarge a batch.
  if (!builder.empty() && builder.size_bytes() + size() > std::min(kDeadLetterBatchBytes, params.bytes_max / 2)) return false;
  builder.add(params.now, copy.key, copy.value, headers);
  batch.last = offset;
  ++batch.records;
  if (!copy.error.empty()) ++batch.omitted_copies;
  return true;
}

}  // namespace

Result<DeadLetterBatch> build_dead_letters(const DeadLetterParams& params, std::span<const Archiving> ranges,
                                           codec::Codecs& codecs) {
  DeadLetterBatch batch;
  record::BatchBuilder builder(record::BatchOptions{});
  SourceCursor cursor(params.source.value_or(SourceRecords()), codecs);
  for (const Archiving& range : ranges) {
    for (Offset offset = range.first; offset <= range.last; offset = offset.next()) {
      std::optional<RecordCopy> copy = RecordCopy();
      if (params.source) {
        WEIR_TRY(copy, cursor.find(offset));
      }
      if (!copy || !add_dead_letter(params, range, offset, *copy, builder, batch)) break;
    }
    if (batch.last != range.last) break;
  }
  if (builder.empty()) return fail(ErrorCode::kOffsetNotAvailable, "the records to copy are not available yet");
  WEIR_TRY(batch.bytes, std::move(builder).build(codecs));
  return batch;
}

}  // namespace weir::coordinator::share
