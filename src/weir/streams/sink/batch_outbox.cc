#include "weir/streams/sink/batch_outbox.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/client/partitioner.h"
#include "weir/record/record.h"
#include "weir/record/sequence.h"
#include "weir/streams/dead_letter.h"
#include "weir/streams/sink/outbox_notes.h"

namespace weir::streams {
namespace {

constexpr size_t kRecordsPerStep = 1000;
constexpr size_t kRecordBytesPerStep = 4 << 20;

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

void BatchOutbox::add(std::string key, std::optional<std::string> value) {
  new_records_.push_back({std::move(key), std::move(value)});
  new_record_bytes_ += new_record_bytes(new_records_.back().key, new_records_.back().value);
}

void BatchOutbox::open(Writer writer) {
  WEIR_ASSERT(!writer.ends.empty() && writer.batch_bytes > 0, writer.ends.size(), writer.batch_bytes);
  next_writer_ = std::move(writer);
  has_writer_update_ = true;
}

void BatchOutbox::begin(uint64_t epoch) {
  epoch_ = epoch;
  has_writer_update_ = false;
  for (const Acknowledgement& one : std::exchange(acknowledged_, {})) {
    erase_batch(one.number);
    if (one.next_offset >= Offset(0)) update_safe_offset(one.partition, one.next_offset);
  }
  is_writer_behind_ = std::ranges::any_of(ready_, [](const auto& one) { return one.second.size() >= kReadyBatchesMax; });
  if (!next_writer_) return;
  writer_ = std::exchange(next_writer_, std::nullopt);
  sequences_.assign(writer_->ends.size(), 0);
  const bool is_other_topic = topic() != writer_->topic;
  metadata_.put(kSinkTopicNote, uuid_bytes(writer_->topic));
  if (metadata_.find(kForeignProducerNote)) metadata_.erase(kForeignProducerNote);
  for (size_t i = 0; i < writer_->ends.size(); ++i) update_safe_offset(PartitionIndex(static_cast<int32_t>(i)), writer_->ends[i]);
  reassign_sequences(is_other_topic);
}

void BatchOutbox::update_safe_offset(PartitionIndex partition, Offset offset) {
  const std::string note = safe_offset_note(partition);
  const std::string value = big_endian(offset.value());
  if (metadata_.find(note) != std::string_view(value)) metadata_.put(note, value);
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
    const auto at = static_cast<size_t>(partition.value());
    if (repartitions || at >= sequences_.size()) {
      append_records_of(batch);
      continue;
    }
    record::set_producer(batch, writer_->identity.id, writer_->identity.epoch, sequences_[at]);
    sequences_[at] = record::sequence_after(sequences_[at], record::BatchHeader::unchecked(batch).last_offset_delta() + 1);
    store(partition, std::move(batch));
  }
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

void BatchOutbox::store(PartitionIndex partition, Bytes batch) {
  std::string row = big_endian(partition.value());
  row += as_text(batch);
  bytes_in_flight_ += row.size();
  records_in_flight_ += records_of(row);
  batches_.put(big_endian(next_number_), row);
  unsynced_.push_back({epoch_, next_number_++, partition});
}

void BatchOutbox::add_to_waiting(const PendingRecord& record, TimestampMs now) {
  waiting_.put(waiting_key(record.key), pending_row(now, record.value));
}

void BatchOutbox::append_to_batch(PendingRecord record, TimestampMs when) {
  schema_ids_.apply(record.key, record.value);
  const auto bytes = [](const std::optional<std::string>& text) { return text ? std::optional(as_bytes(*text)) : std::nullopt; };
  if (records_ != OutboxRecords::kDeadLetters)
    return append_to_batch(has_keys() ? std::optional(as_bytes(record.key)) : std::nullopt, bytes(record.value), {}, when);
  const DeadLetter letter = unpack_dead_letter(*record.value);
  append_to_batch(bytes(letter.key), bytes(letter.value), letter.header_views(), when);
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
  bytes_in_builders_ += builder.size_bytes() - before;
}

void BatchOutbox::finish(PartitionIndex partition) {
  auto node = builders_.extract(partition);
  record::BatchBuilder& builder = node.mapped();
  const int32_t records = builder.record_count();
  bytes_in_builders_ -= builder.size_bytes();
  Result<Bytes> batch = std::move(builder).build(codecs_);
  WEIR_ASSERT(batch, batch.error().message());  // it is not compressed, and far below 2 GiB
  int32_t& sequence = sequences_[static_cast<size_t>(partition.value())];
  record::set_producer(*batch, writer_->identity.id, writer_->identity.epoch, sequence);
  sequence = record::sequence_after(sequence, records);
  store(partition, std::move(*batch));
  if (!has_keys()) ++round_robin_;
}

// Moves some waiting records into batches, continuing at cursor_.
void BatchOutbox::drain_waiting() {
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
      return;
    }
    PendingRow decoded = read_pending_row(row);
    waiting_.erase(key);
    append_to_batch({std::string(record_key_of(key)), std::move(decoded.value)}, decoded.time);
  }
  if (!taken.empty()) cursor_ = taken.back().first;
}

bool BatchOutbox::store_step(TimestampMs now) {
  const size_t bytes_before = new_record_bytes_;
  for (size_t i = 0; i < kRecordsPerStep && bytes_before - new_record_bytes_ < kRecordBytesPerStep && !new_records_.empty();
       ++i) {
    new_record_bytes_ -= new_record_bytes(new_records_.front().key, new_records_.front().value);
    // Waiting records are older, so a new record must not overtake them.
    if (writer_ && waiting_.size() == 0 && has_room())
      append_to_batch(std::move(new_records_.front()), now);
    else
      add_to_waiting(new_records_.front(), now);
    new_records_.pop_front();
  }
  return !new_records_.empty();
}

bool BatchOutbox::prepare_step(TimestampMs now) {
  if (store_step(now)) return true;
  if (writer_ && waiting_.size() > 0 && has_room()) {
    drain_waiting();
    return true;
  }
  while (!builders_.empty()) finish(builders_.begin()->first);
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
  restore_sequence(waiting_);
}

size_t BatchOutbox::unsent() const {
  size_t records = new_records_.size() + waiting_.size() + records_in_flight_;
  for (const auto& [partition, builder] : builders_) records += static_cast<size_t>(builder.record_count());
  return records;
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
