#include "weir/streams/sink/txn_outbox.h"

#include <utility>

#include "weir/base/assert.h"
#include "weir/streams/sink/outbox_notes.h"
#include "weir/streams/sink/output_notes.h"

namespace weir::streams {
namespace {

constexpr size_t kTxnRecordsPerStep = 1000;
constexpr std::string_view kTransactionKey = "load";

}  // namespace

void TxnOutbox::add(std::string_view key, std::optional<std::string_view> value) {
  waiting_.put(waiting_key(key), pending_row(now_, value));
}

void TxnOutbox::open(Writer writer) {
  next_writer_ = writer;
  has_writer_update_ = true;
}

std::optional<TxnOutbox::Writer> TxnOutbox::writer() const {
  const auto note = metadata_.find(kSinkWriterNote);
  if (!note) return std::nullopt;
  return Writer{uuid_from_bytes(*note), uuid_from_bytes(note->substr(sizeof(Uuid)))};
}

void TxnOutbox::begin(uint64_t epoch, TimestampMs now) {
  epoch_ = epoch;
  now_ = now;
  has_writer_update_ = false;
  is_erasing_ = std::exchange(is_committed_, false);
  for (const auto& [partition, end] : std::exchange(committed_ends_, {})) OutputNotes(metadata_).set_safe_offset(partition, end);
  if (next_writer_) {
    const Writer writer = *std::exchange(next_writer_, std::nullopt);
    metadata_.put(kSinkWriterNote, uuid_bytes(writer.id) + uuid_bytes(writer.topic));
    wakeups_.notify_all();
  }
  is_building_transaction_ = writer() && (is_erasing_ || transaction_.size() == 0);
}

bool TxnOutbox::prepare_step() {
  for (size_t erased = 0; is_erasing_ && transaction_.size() > 0; ++erased) {
    if (erased == kTxnRecordsPerStep) return true;
    const bool is_erased = transaction_.erase(big_endian(uint64_t{transaction_.size() - 1}));
    WEIR_ASSERT(is_erased, transaction_.size());
  }
  is_erasing_ = false;
  if (is_building_transaction_) drain_waiting();
  waiting_records_ = waiting_.size();
  if (!is_building_transaction_) return false;
  if (waiting_.size() > 0) return true;
  is_building_transaction_ = false;
  if (transaction_.size() == 0) return false;
  metadata_.put(kTransactionKey, big_endian(++number_));
  unsynced_epoch_ = epoch_;
  return false;
}

void TxnOutbox::drain_waiting() {
  std::vector<std::pair<std::string, std::string>> taken;
  waiting_.scan({}, [&](std::string_view key, std::string_view row) {
    taken.emplace_back(key, row);
    return taken.size() < kTxnRecordsPerStep;
  });
  for (const auto& [key, row] : taken) {
    waiting_.erase(key);
    const std::string_view name = record_key_of(key);
    transaction_.put(big_endian(uint64_t{transaction_.size()}),
                     big_endian(static_cast<uint32_t>(name.size())) + std::string(name) + row);
  }
}

void TxnOutbox::on_durable(uint64_t epoch) {
  if (!unsynced_epoch_ || *unsynced_epoch_ > epoch) return;
  unsynced_epoch_.reset();
  is_ready_ = true;
  wakeups_.notify_all();
}

void TxnOutbox::on_restored() {
  if (const auto note = metadata_.find(kTransactionKey)) number_ = from_big_endian<uint64_t>(*note);
  is_ready_ = transaction_.size() > 0;
  restore_waiting(waiting_);
}

std::vector<TxnOutbox::Record> TxnOutbox::records(uint64_t from) const {
  WEIR_ASSERT(is_ready_, number_);
  std::vector<Record> found;
  std::string buffer;
  while (found.size() < kTxnRecordsPerStep) {
    std::string_view row = transaction_.peek(big_endian(from++), buffer).value_or("");
    if (row.empty()) break;
    const auto key_bytes = from_big_endian<uint32_t>(row);
    row.remove_prefix(sizeof key_bytes);
    PendingRow decoded = read_pending_row(row.substr(key_bytes));
    found.push_back({std::string(row.substr(0, key_bytes)), std::move(decoded.value), decoded.time});
    schema_ids_.apply(found.back().key, found.back().value);
  }
  return found;
}

void TxnOutbox::for_each_unsent_key(FunctionRef<void(std::string_view key)> visit) const {
  waiting_.scan_all([&](std::string_view key, std::string_view) {
    visit(record_key_of(key));
    return true;
  });
  transaction_.scan_all([&](std::string_view, std::string_view row) {
    visit(row.substr(sizeof(uint32_t), from_big_endian<uint32_t>(row)));
    return true;
  });
}

void TxnOutbox::acknowledge(Ends ends) {
  WEIR_ASSERT(is_ready_ && !is_committed_, number_);
  committed_ends_ = std::move(ends);
  ++acknowledgements_;
  is_ready_ = false;
  is_committed_ = has_writer_update_ = true;
}

}  // namespace weir::streams
