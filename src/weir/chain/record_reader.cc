#include "weir/chain/record_reader.h"

#include <utility>

#include <fmt/core.h>

#include "weir/record/batches.h"
#include "weir/record/record.h"

namespace weir::chain {
namespace {

constexpr size_t kDecompressedBatchBytesMax = 16 << 20;

}  // namespace

const LogRecord* RecordReader::find(Offset offset) {
  if (offset >= first_ && offset - first_ < std::ssize(records_)) return &records_[static_cast<size_t>(offset - first_)];
  clear();
  return nullptr;
}

void RecordReader::clear() {
  records_ = std::vector<LogRecord>();
  decompressed_.clear();
  bytes_ = {};
}

void RecordReader::note_end(Offset end, MonoTime when) {
  if (end < end_) return;  // the high watermark of a new leader can lag
  end_ = end;
  end_reported_at_ = when;
}

void RecordReader::submit(Offset offset, PendingFetch::Mode mode) {
  pending_ = std::make_shared<PendingFetch>();
  pending_->mode = mode;
  pending_->offset = offset;
  if (offset == next_) pending_->last_epoch = last_epoch_;
  const runtime::Endpoint& to = partition_.address(*pending_, partition_.route().leader(), FetchScheduler::kPollInterval);
  partition_.shared().fetches.submit(to, pending_);
}

Result<void> RecordReader::parse(const PendingFetch& fetched) {
  clear();
  first_ = fetched.offset;
  if (fetched.response.records.empty()) return {};
  bytes_ = fetched.response.records.joined();
  record::Batches batches(bytes_.view());
  for (;;) {
    WEIR_TRY(const std::optional<record::AnyBatch> batch, batches.next());
    if (!batch) return {};
    if (!batch->crc_matches()) return fail(ErrorCode::kCorruptMessage, "a record batch has an invalid checksum");
    Bytes scratch;
    WEIR_TRY(const std::vector<record::Record> records,
             record::read_records(*batch, partition_.shared().codec.codecs, kDecompressedBatchBytesMax, scratch));
    if (!scratch.empty()) decompressed_.push_back(std::move(scratch));
    for (const record::Record& one : records) {
      if (one.offset == first_ + std::ssize(records_)) {
        records_.push_back({Link::decode(one.key.value_or(ByteView())), one.value.value_or(ByteView())});
      }
    }
    next_ = first_ + std::ssize(records_);
    last_epoch_ = batch->leader_epoch();
    if (next_ < batch->next_offset()) {
      return fail(ErrorCode::kCorruptMessage,
                  fmt::format("offset {} is missing; the topic must not be compacted", next_.value()));
    }
  }
}

Task<Result<void>> RecordReader::fetch(Offset offset, client::Patience patience) {
  using Mode = PendingFetch::Mode;
  for (;;) {
    if (pending_ == nullptr || pending_->offset != offset) {
      WEIR_CO_CHECK(co_await partition_.find_leader(patience));
      const Mode waiting = was_empty_ && offset >= end_ ? Mode::kIdle : Mode::kActive;
      submit(offset, partition_.is_retrying() ? Mode::kNoWait : waiting);
    }
    WEIR_CO_CHECK(co_await partition_.wait(pending_.get(), patience));
    const std::shared_ptr<PendingFetch> fetched = std::exchange(pending_, nullptr);
    const auto& response = fetched->response;
    Result<void> outcome = *fetched->outcome;
    if (outcome && response.error_code != ErrorCode::kNone) outcome = fail(response.error_code);
    // The request names the leader epoch, so only a broker that has all committed records responds like this.
    if (outcome ? response.diverging_epoch.epoch >= LeaderEpoch(0) : outcome.error().code() == ErrorCode::kOffsetOutOfRange) {
      co_return fail(
          partition_.named({ErrorCode::kOffsetOutOfRange, fmt::format("offset {} is no longer in the log", offset.value())}));
    }
    if (!outcome) {
      WEIR_CO_CHECK(co_await partition_.back_off(fetched->leader, outcome.error(), patience));
      continue;
    }
    partition_.recovered();
    if (const Result<void> parsed = parse(*fetched); !parsed) {
      clear();
      co_return fail(partition_.named(parsed.error()));
    }
    note_end(response.high_watermark, fetched->responded_at);
    was_empty_ = records_.empty();
    if (was_empty_) partition_.refresh_periodically();
    if (!was_empty_ && next_ < response.high_watermark && partition_.route().leader().broker != kNoBroker)
      submit(next_, Mode::kActive);
    co_return Result<void>();
  }
}

}  // namespace weir::chain
