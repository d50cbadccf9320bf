#include "weir/streams/sink/batch_outbox.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/client/partitioner.h"
#include "weir/record/record.h"
#include "weir/record/sequence.h"
#include "weir/streams/dead_letter.h"
#include "weir/streams/sink/outbox_notes.h"
#include "weir/streams/sink/output_notes.h"

namespace weir::streams {
namespace {

constexpr size_t kRecordsPerStep = 1000;

PartitionIndex partition_of(std::string_view row) { return PartitionIndex(from_big_endian<int32_t>(row)); }
ByteView batch_of(std::string_view row) { return as_bytes(row.substr(sizeof(int32_t))); }
size_t records_of(std::string_view row) {
  return static_cast<size_t>(record::BatchHeader::unchecked(batch_of(row)).record_count());
}

record::Records records_in(ByteView bytes) {
  const Result<record::BatchView> batch = record::BatchView::parse(bytes);
  WEIR_ASSERT(batch, batch.error().message());  // BatchOutbox::finish() built it
  Result<record::Records> records = record::Records::in_place(*batch);
  WEIR_ASSERT(records, records.error().message());  // without compression
  return *records;
}

}  // namespace

BatchOutbox::BatchOutbox(OutboxRecords records, const std::string& table_prefix)
    : Outbox(records),
      waiting_(table_prefix + "waiting", Table::Order::kSorted),
      batches_(table_prefix + "batches", Table::Order::kSorted),
      metadata_(table_prefix + "notes", Table::Order::kHashed) {}

void BatchOutbox::forget_topic() {
  metadata_.clear();
  ready_.clear();
}

void BatchOutbox::limit_in_flight(size_t bytes) { in_flight_bytes_max_ = std::clamp<size_t>(bytes, 1, kInFlightBytesMax); }

size_t BatchOutbox::backlog_bytes() const {
  return (waiting_.size() == 0 ? 0 : waiting_.bytes() + waiting_.spilled_bytes()) + bytes_in_flight_ -
         std::min(bytes_in_flight_, kBacklogBytes);
}

// Waiting records are older, so a new record must not overtake them.
void BatchOutbox::add(std::string_view key, std::optional<std::string_view> value) {
  if (writer_ && waiting_.size() == 0 && has_room()) return append_record(key, value, now_);
  waiting_.put(waiting_key(key), pending_row(now_, value));
}

void BatchOutbox::open(Writer writer) {
  WEIR_ASSERT(!writer.ends.empty() && writer.batch_bytes > 0, writer.ends.size(), writer.batch_bytes);
  next_writer_ = std::move(writer);
  has_writer_update_ = true;
}

void BatchOutbox::begin(uint64_t epoch, TimestampMs now) {
  epoch_ = epoch;
  now_ = now;
  has_writer_update_ = false;
  OutputNotes output_notes(metadata_);
  for (const Acknowledgement& one : std::exchange(acknowledged_, {})) {
    erase_batch(one.number);
    if (one.next_offset >= Offset(0)) output_notes.set_safe_offset(one.partition, one.next_offset);
  }
  const bool has_small_batches = writer_ && bytes_in_flight_ < batches_.size() * writer_->batch_bytes / 4;
  is_writer_behind_ =
      has_small_batches && std::ranges::any_of(ready_, [](const auto& one) { return one.second.size() >= kReadyBatchesMax; });
  if (!next_writer_) return;
  writer_ = std::exchange(next_writer_, std::nullopt);
  sequences_.assign(writer_->ends.size(), 0);
  const bool is_other_topic = topic() != writer_->topic;
  metadata_.put(kSinkTopicNote, uuid_bytes(writer_->topic));
  if (metadata_.find(kForeignProducerNote)) metadata_.erase(kForeignProducerNote);
  for (size_t i = 0; i < writer_->ends.size(); ++i)
    output_notes.set_safe_offset(PartitionIndex(static_cast<int32_t>(i)), writer_->ends[i]);
  reassign_sequences(is_other_topic);
}

// Assigns the batches in flight to the new producer. They get new numbers, so they wait for the next durable epoch.
void BatchOutbox::reassign_sequences(bool repartitions) {
  std::vector<std::pair<PartitionIndex, Bytes>> batches;
  std::vector<uint64_t> numbers;
  batches_.scan({}, [&](std::string_view key, std::string_view row) {
    const ByteView batch = batch_of(row);
    numbers.push_back(from_big_endian<uint64_t>(key));
    batches.emplace_back(partition_of(row), Bytes(batch.begin(), batch.end()));
    return true;
  });
  for (const uint64_t number : numbers) erase_batch(number);
  unsynced_.clear();
  ready_.clear();
  for (auto& [partition, batch] : batches) {
    if (repartitions || static_cast<size_t>(partition.value()) >= sequences_.size())
      append_records_of(batch);
    else
      add_new_batch(partition, std::move(batch));
  }
  store_new_batches();
}

void BatchOutbox::append_records_of(ByteView batch) {
  record::Records records = records_in(batch);
  for (auto next = records.next(); next && *next; next = records.next()) {
    const record::Record& one = **next;
    append_to_batch(one.key, one.value, one.headers.list(), one.timestamp);
  }
}

void BatchOutbox::erase_batch(uint64_t number) {
  const std::string key = big_endian(number);
  const auto row = batches_.find(key);
  if (!row) return;
  bytes_in_flight_ -= row->size();
  records_in_flight_ -= records_of(*row);
  batches_.erase(key);
}

void BatchOutbox::add_new_batch(PartitionIndex partition, Bytes batch) {
  int32_t& sequence = sequences_[static_cast<size_t>(partition.value())];
  record::set_producer(batch, writer_->identity.id, writer_->identity.epoch, sequence);
  sequence = record::sequence_after(sequence, record::BatchHeader::unchecked(batch).last_offset_delta() + 1);
  new_batch_bytes_ += batch.size();
  new_batches_.emplace_back(partition, std::move(batch));
}

void BatchOutbox::store_new_batches() {
  while (!builders_.empty()) finish(builders_.begin()->first);
  for (const auto& [partition, batch] : std::exchange(new_batches_, {})) {
    const std::span<char> row = batches_.edit(big_endian(next_number_), sizeof(int32_t) + batch.size()).row;
    std::ranges::copy(as_text(batch), std::ranges::copy(big_endian(partition.value()), row.begin()).out);
    bytes_in_flight_ += row.size();
    records_in_flight_ += records_of({row.data(), row.size()});
    unsynced_.push_back({epoch_, next_number_++, partition});
  }
  new_batch_bytes_ = 0;
}

void BatchOutbox::append_record(std::string_view key, std::optional<std::string_view> value, TimestampMs when) {
  const auto bytes = [](const auto& text) { return text ? std::optional(as_bytes(*text)) : std::nullopt; };
  if (records_ == OutboxRecords::kDeadLetters) {
    const DeadLetter letter = unpack_dead_letter(value.value_or(""));
    return append_to_batch(bytes(letter.key), bytes(letter.value), letter.header_views(), when);
  }
  std::string key_with_id;
  std::optional<std::string> value_with_id;
  if (schema_ids_.key || schema_ids_.value) {
    schema_ids_.apply(key_with_id = key, value_with_id = value);
    key = key_with_id;
    value = value_with_id;
  }
  append_to_batch(has_keys() ? std::optional(as_bytes(key)) : std::nullopt, bytes(value), {}, when);
}

void BatchOutbox::append_to_batch(std::optional<ByteView> key, std::optional<ByteView> value,
                                  std::span<const record::Header> headers, TimestampMs when) {
  const size_t partitions = writer_->ends.size();
  const PartitionIndex partition =
      key ? client::partition_of_key(*key, partitions) : PartitionIndex(static_cast<int32_t>(round_robin_ % partitions));
  const size_t bytes = record::BatchBuilder::record_bytes_max(key, value, headers);
  if (const auto open = builders_.find(partition);
      open != builders_.end() && open->second.size_bytes() + bytes > writer_->batch_bytes) {
    finish(partition);
    if (!key) return append_to_batch(key, value, headers, when);  // round_robin_ has moved to the next partition
  }
  auto& builder = builders_.try_emplace(partition, record::BatchOptions{}).first->second;
  const size_t before = builder.empty() ? 0 : builder.size_bytes();
  builder.add(when, key, value, headers);
  new_batch_bytes_ += builder.size_bytes() - before;
}

void BatchOutbox::finish(PartitionIndex partition) {
  auto node = builders_.extract(partition);
  record::BatchBuilder& builder = node.mapped();
  new_batch_bytes_ -= builder.size_bytes();
  Result<Bytes> batch = std::move(builder).build(codecs_);
  WEIR_ASSERT(batch, batch.error().message());  // it is not compressed, and far below 2 GiB
  add_new_batch(partition, std::move(*batch));
  if (!has_keys()) ++round_robin_;
}

bool BatchOutbox::drain_step() {
  if (!writer_ || waiting_.size() == 0 || !has_room()) return false;
  std::vector<std::pair<std::string, std::string>> taken;
  size_t bytes = 0;
  waiting_.scan(cursor_, [&](std::string_view key, std::string_view row) {
    taken.emplace_back(key, row);
    bytes += row.size();
    return taken.size() < kRecordsPerStep && bytes < in_flight_bytes_max_;
  });
  cursor_.clear();
  for (auto& [key, row] : taken) {
    if (!has_room()) {
      cursor_ = key;
      return true;
    }
    const PendingRow decoded = read_pending_row(row);
    waiting_.erase(key);
    append_record(record_key_of(key), decoded.value, decoded.time);
  }
  if (!taken.empty()) cursor_ = taken.back().first;
  return true;
}

bool BatchOutbox::prepare_step() {
  if (drain_step()) return true;
  store_new_batches();
  waiting_records_ = waiting_.size();
  return false;
}

void BatchOutbox::on_durable(uint64_t epoch) {
  bool is_new = false;
  while (!unsynced_.empty() && unsynced_.front().epoch <= epoch) {
    ready_[unsynced_.front().partition].push_back(unsynced_.front().number);
    unsynced_.pop_front();
    is_new = true;
  }
  if (is_new) wakeups_.notify_all();
}

void BatchOutbox::on_restored() {
  batches_.scan({}, [&](std::string_view key, std::string_view row) {
    const auto number = from_big_endian<uint64_t>(key);
    ready_[partition_of(row)].push_back(number);
    bytes_in_flight_ += row.size();
    records_in_flight_ += records_of(row);
    next_number_ = number + 1;
    return true;
  });
  restore_waiting(waiting_);
}

void BatchOutbox::for_each_unsent_key(FunctionRef<void(std::string_view key)> visit) const {
  waiting_.scan_all([&](std::string_view key, std::string_view) {
    visit(record_key_of(key));
    return true;
  });
  batches_.scan_all([&](std::string_view, std::string_view row) {
    record::Records records = records_in(batch_of(row));
    for (auto next = records.next(); next && *next; next = records.next()) {
      if ((*next)->key) visit(as_text(*(*next)->key));
    }
    return true;
  });
}

std::vector<BatchOutbox::PendingBatch> BatchOutbox::next() const {
  std::vector<PendingBatch> pending_batches;
  if (next_writer_) return pending_batches;  // the batches are about to be reassigned to a new producer
  for (const auto& [partition, numbers] : ready_) {
    if (numbers.empty()) continue;
    const auto row = batches_.find(big_endian(numbers.front()));
    WEIR_ASSERT(row, numbers.front());
    pending_batches.push_back({numbers.front(), partition, SharedBytes::copy_of(batch_of(*row))});
  }
  return pending_batches;
}

void BatchOutbox::acknowledge(const PendingBatch& pending, Offset next_offset) {
  std::deque<uint64_t>& numbers = ready_[pending.partition];
  WEIR_ASSERT(!numbers.empty() && numbers.front() == pending.number, pending.number);
  numbers.pop_front();
  acknowledged_.push_back({pending.number, pending.partition, next_offset});
  ++acknowledgements_;
  has_writer_update_ = true;
}

std::optional<Uuid> BatchOutbox::topic() const {
  const auto note = metadata_.find(kSinkTopicNote);
  if (!note) return std::nullopt;
  return uuid_from_bytes(*note);
}

Offset BatchOutbox::safe_offset(PartitionIndex partition) const {
  const auto note = metadata_.find(safe_offset_note(partition));
  return note ? Offset(from_big_endian<int64_t>(*note)) : Offset(0);
}

}  // namespace weir::streams
