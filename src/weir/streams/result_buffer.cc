#include "weir/streams/result_buffer.h"

#include <algorithm>
#include <utility>

#include "weir/streams/batch_bytes.h"
#include "weir/streams/sink/outbox_rows.h"
#include "weir/streams/state/key_hash.h"
#include "weir/streams/stored_value.h"
#include "weir/streams/weighted_rows.h"

namespace weir::streams {
namespace {

// Only the keys of netted rows have this size.
constexpr size_t kNettedKeyBytes = sizeof(uint64_t);
constexpr std::string_view kHeldChunksKey = "chunks";
constexpr std::string_view kHeldFailuresKey = "failed";
constexpr size_t kHeldBytesPerStep = kStepBytesMax / 8;

std::string held_chunk_key(int64_t number) { return 'c' + big_endian(number); }

// Sets `sum` to `list` plus `change`, with the retractions first.
void add_to_netted_rows(std::string_view list, WeightedRow change, std::string& sum) {
  sum.clear();
  while (!list.empty()) {
    const WeightedRow known = WeightedRow::take(list);
    if (known.row == change.row)
      change.weight = static_cast<int64_t>(static_cast<uint64_t>(change.weight) + static_cast<uint64_t>(known.weight));
    else
      known.append_to(sum);
  }
  const ptrdiff_t others = std::ssize(sum);
  if (change.weight != 0) change.append_to(sum);
  if (change.weight < 0) std::ranges::rotate(sum, sum.begin() + others);
}

}  // namespace

ResultBuffer::ResultBuffer(columnar::SchemaPtr schema, bool is_append_only, ResultOptions options)
    : schema_(std::move(schema)), keeps_order_(is_append_only && !options.key), options_(std::move(options)) {}

void ResultBuffer::add(Batch batch) {
  WEIR_ASSERT(!is_releasing_);
  const size_t bytes = memory_bytes(batch) + (bytes_max_ == SIZE_MAX ? 0 : value_bytes(batch) + batch.rows * options_.row_bytes);
  bytes_ += bytes;
  batches_.push_back({std::move(batch), bytes});
}

void ResultBuffer::store_some() {
  for (size_t bytes = 0; !batches_.empty() && bytes < kHeldBytesPerStep; batches_.pop_front()) {
    const Buffered& first = batches_.front();
    keeps_order_ ? append_chunk(first.batch) : net_rows(first.batch);
    bytes += first.bytes;
    bytes_ -= first.bytes;
  }
}

void ResultBuffer::append_chunk(const Batch& batch) {
  std::string list;
  append_weighted_rows(list, batch);
  char* const chunks = table_.edit(kHeldChunksKey, sizeof(int64_t)).row.data();
  table_.put(held_chunk_key(read_count(chunks)), list);
  add_to_count(chunks, 1);
}

void ResultBuffer::net_rows(const Batch& batch) {
  std::string bytes;
  std::string sum;
  for (uint32_t row = 0; row < batch.rows; ++row) {
    bytes.clear();
    options_.key ? append_key(bytes, batch, row, *options_.key) : append_key(bytes, batch, row);
    const std::string key = big_endian(hash_of_key(bytes));
    bytes.clear();
    append_row(bytes, batch, row);
    add_to_netted_rows(table_.find(key).value_or(""), {batch.weight(row), bytes}, sum);
    if (sum.empty())
      table_.erase(key);
    else
      table_.put(key, sum);
  }
}

Step ResultBuffer::finish(bool is_held, Output& out) {
  if (is_full() || (is_held && !batches_.empty())) {
    store_some();
    return Step::kMoreOutput;
  }
  is_releasing_ = !is_held && table_.size() > 0 && release_some(out);
  if (is_releasing_) return Step::kMoreOutput;
  for (Buffered& buffered : batches_) out.batches.push_back(std::move(buffered.batch));
  batches_.clear();
  bytes_ = next_range_ = 0;
  next_chunk_ = 0;
  return Step::kDone;
}

std::optional<std::string> ResultBuffer::next_released_key() {
  if (next_range_ == 0) {
    const std::optional<std::string_view> chunks = table_.find(kHeldChunksKey);
    if (chunks && next_chunk_ < read_count(chunks->data())) return held_chunk_key(next_chunk_++);
    table_.erase(kHeldChunksKey);
  }
  while (range_keys_.empty()) {
    if (next_range_ == kRanges || table_.size() == 0) return std::nullopt;
    table_.scan_range(next_range_++, [&](std::string_view key, std::string_view) {
      if (key.size() == kNettedKeyBytes) range_keys_ += key;
      return true;
    });
  }
  std::string key = range_keys_.substr(range_keys_.size() - kNettedKeyBytes);
  range_keys_.resize(range_keys_.size() - kNettedKeyBytes);
  return key;
}

bool ResultBuffer::release_some(Output& out) {
  columnar::BatchBuilder rows(schema_);
  size_t bytes = 0;
  while (bytes <= std::min(kHeldBytesPerStep, bytes_max_)) {
    const std::optional<std::string> key = next_released_key();
    if (!key) break;
    for (std::string_view list = table_.find(*key).value_or(""); !list.empty();) {
      const WeightedRow change = WeightedRow::take(list);
      change.add_to(rows);
      bytes += change.row.size() + std::max(options_.row_bytes, kMapEntryBytes);
      if (rows.is_full()) out.batches.push_back(rows.finish());
    }
    table_.erase(*key);
  }
  if (rows.rows() > 0) out.batches.push_back(rows.finish());
  return bytes > 0;
}

size_t ResultBuffer::stored_parts() const {
  if (!keeps_order_) return table_.size() == 0 ? 0 : kRanges;
  const std::optional<std::string_view> chunks = table_.find(kHeldChunksKey);
  return chunks ? static_cast<size_t>(read_count(chunks->data())) : 0;
}

std::vector<Batch> ResultBuffer::stored_part(size_t part) const {
  std::vector<Batch> batches;
  columnar::BatchBuilder rows(schema_);
  const auto add_list = [&](std::string_view list) {
    while (!list.empty()) {
      WeightedRow::take(list).add_to(rows);
      if (rows.is_full()) batches.push_back(rows.finish());
    }
  };
  if (std::string buffer; keeps_order_) {
    add_list(table_.peek(held_chunk_key(static_cast<int64_t>(part)), buffer).value_or(""));
  } else {
    table_.scan_range(part, [&](std::string_view key, std::string_view list) {
      if (key.size() == kNettedKeyBytes) add_list(list);
      return true;
    });
  }
  if (rows.rows() > 0) batches.push_back(rows.finish());
  return batches;
}

FailedRow ResultBuffer::stored_failures() const {
  std::optional<std::string_view> stored = table_.find(kHeldFailuresKey);
  const WeightedRow held = stored ? WeightedRow::take(*stored) : WeightedRow();
  return {std::string(held.row), held.weight};
}

// Only the number of failed rows and the last reason are ever shown.
std::vector<FailedRow> ResultBuffer::finish_failures(bool is_held, std::vector<FailedRow> failures) {
  if (is_held ? failures.empty() : table_.size() == 0) return failures;
  FailedRow sum = stored_failures();
  table_.erase(kHeldFailuresKey);
  WEIR_ASSERT(is_held || table_.size() == 0, table_.size());
  for (FailedRow& failure : failures) {
    sum.weight += failure.weight;
    if (failure.weight > 0) sum.reason = std::move(failure.reason);
  }
  if (sum.weight == 0) return {};
  if (!is_held) return {sum};
  std::string row;
  WeightedRow{sum.weight, sum.reason}.append_to(row);
  table_.put(kHeldFailuresKey, row);
  return {};
}

}  // namespace weir::streams
