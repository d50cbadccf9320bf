#include "weir/engine/query/query_rows.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/memory_charge.h"
#include "weir/columnar/row.h"
#include "weir/engine/query/query_results.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/json_key_scope.h"

namespace weir::engine {

using columnar::Batch;
using streams::kStepBytesMax;
using streams::memory_bytes;
using streams::Step;

namespace {

// The number of surplus rows that are collected before pruning.
constexpr size_t kSpareRows = 10'000;
// The number of rows that one step sorts. The sorted runs are merged afterwards.
constexpr size_t kSortedRunRows = 32'768;

uint64_t add_row_counts(uint64_t a, uint64_t b) { return a + std::min(b, UINT64_MAX - a); }

size_t heap_bytes_of_key(const std::string& key) { return key.capacity() > std::string().capacity() ? key.capacity() : 0; }

}  // namespace

QueryRows::QueryRows(const sql::SelectRows& statement, size_t log_order_bytes_max)
    : output_schema_(std::make_shared<const columnar::Schema>(select_columns(statement))),
      order_(statement.is_ordered || log_order_bytes_max > 0 ? statement.order : std::vector<sql::SelectRows::Order>()),
      is_ordered_(statement.is_ordered),
      log_order_bytes_max_(log_order_bytes_max),
      remaining_limit_(statement.limit),
      remaining_offset_(statement.offset) {}

bool QueryRows::is_limit_reached() const {
  if (!remaining_limit_) return false;
  if (order_.empty()) return *remaining_limit_ == 0;
  return !is_ordered_ && collected_rows_ >= add_row_counts(remaining_offset_, *remaining_limit_);
}

void QueryRows::add(const Batch& input) {
  if (input.rows == 0 || (remaining_limit_ && *remaining_limit_ == 0)) return;
  if (order_.empty()) return emit(input);
  collect(input);
  const uint64_t wanted = add_row_counts(remaining_limit_.value_or(0), remaining_offset_);
  if (!is_ordered_ && (collected_rows_ > std::max<uint64_t>(kLogOrderRowsMax, wanted) || bytes() > log_order_bytes_max_)) {
    order_.clear();
    for (const Batch& batch : batches_) emit(batch);
    drop_collected();
    return;
  }
  if (!remaining_limit_ || entries_.size() / 2 <= wanted) return;
  if (entries_.size() > 2 * wanted + kSpareRows || collected_bytes_ > 2 * pruned_bytes_ + kStepBytesMax) prune(wanted);
}

void QueryRows::collect(const Batch& input) {
  const auto batch = static_cast<uint32_t>(batches_.size());
  const size_t before = entries_.size();
  const streams::JsonKeyScope scope(true);
  std::string key;
  for (uint32_t row = 0; row < input.rows; ++row) {
    const int64_t weight = input.weight(row);
    WEIR_ASSERT(weight > 0, weight);
    key.clear();
    for (const sql::SelectRows::Order& by : order_) append_ordered_key(key, *input.columns[by.column], row, by.order);
    if (last_key_ && key >= *last_key_) continue;
    collected_rows_ = add_row_counts(collected_rows_, static_cast<uint64_t>(weight));
    const bool is_allowed = charge_memory(key.size());  // a wide column may appear in ORDER BY many times
    entries_.push_back({key, batch, row});
    collected_bytes_ += heap_bytes_of_key(entries_.back().key);
    if (!is_allowed) break;
  }
  if (entries_.size() == before) return;
  collected_bytes_ += memory_bytes(input);
  batches_.push_back(input);
}

// Each entry stands for at least one row, so the first `keep_count` entries contain all wanted rows.
void QueryRows::prune(size_t keep_count) {
  std::ranges::nth_element(entries_, entries_.begin() + static_cast<ptrdiff_t>(keep_count));
  last_key_ = std::move(entries_[keep_count].key);
  entries_.resize(keep_count);
  std::ranges::sort(entries_, {}, [](const SortEntry& entry) { return std::pair(entry.batch, entry.row); });
  std::vector<Batch> kept;
  collected_bytes_ = 0;
  for (size_t next = 0; next < entries_.size();) {
    const uint32_t batch = entries_[next].batch;
    std::vector<uint32_t> rows;
    for (; next < entries_.size() && entries_[next].batch == batch; ++next) {
      rows.push_back(entries_[next].row);
      entries_[next].batch = static_cast<uint32_t>(kept.size());
      entries_[next].row = static_cast<uint32_t>(rows.size() - 1);
      collected_bytes_ += heap_bytes_of_key(entries_[next].key);
    }
    kept.push_back(pick(std::exchange(batches_[batch], {}), rows));
    collected_bytes_ += memory_bytes(kept.back());
  }
  batches_ = std::move(kept);
  pruned_bytes_ = collected_bytes_;
}

void QueryRows::drop_collected() {
  batches_ = std::vector<Batch>();
  entries_ = std::vector<SortEntry>();
  runs_.clear();
  collected_bytes_ = 0;
  sorted_ = 0;
}

void QueryRows::discard() {
  drop_collected();
  ready_ = {};
}

// Makes the rows ready in their given order, applying OFFSET and LIMIT.
void QueryRows::emit(const Batch& rows) {
  std::vector<uint32_t> wanted;
  std::vector<int64_t> weights;
  bool has_copies = false;
  for (uint32_t row = 0; row < rows.rows; ++row) {
    auto copies = static_cast<uint64_t>(std::max<int64_t>(rows.weight(row), 0));
    const uint64_t skipped = std::min(copies, remaining_offset_);
    remaining_offset_ -= skipped;
    copies = std::min(copies - skipped, remaining_limit_.value_or(UINT64_MAX));
    if (copies == 0) continue;
    if (remaining_limit_) *remaining_limit_ -= copies;
    wanted.push_back(row);
    weights.push_back(static_cast<int64_t>(copies));
    has_copies = has_copies || copies > 1;
  }
  if (wanted.empty()) return;
  Batch emitted{.schema = output_schema_, .columns = rows.columns, .weights = {}, .rows = rows.rows};
  emitted.columns.resize(output_schema_->fields.size());
  if (wanted.size() < rows.rows) emitted = pick(emitted, wanted);
  if (has_copies) emitted.weights = std::move(weights);
  ready_.add(std::move(emitted));
}

// Emits the next batch of the sorted rows.
void QueryRows::emit_merged() {
  const auto is_later = [&](const Run& a, const Run& b) { return entries_[a.next] > entries_[b.next]; };
  std::ranges::make_heap(runs_, is_later);
  columnar::BatchBuilder rows(output_schema_);
  for (size_t bytes = 0; !runs_.empty() && !rows.is_full() && bytes < kStepBytesMax &&
                         rows.rows() < add_row_counts(remaining_offset_, remaining_limit_.value_or(UINT64_MAX));) {
    std::ranges::pop_heap(runs_, is_later);
    const SortEntry& entry = entries_[runs_.back().next++];
    if (runs_.back().next == runs_.back().end)
      runs_.pop_back();
    else
      std::ranges::push_heap(runs_, is_later);
    const Batch& batch = batches_[entry.batch];
    bytes = 0;
    for (size_t column = 0; column < output_schema_->fields.size(); ++column) {
      rows.column(column).add_from(*batch.columns[column], entry.row);
      bytes += rows.column(column).heap_bytes();
    }
    rows.end_row(batch.weight(entry.row));
  }
  emit(rows.finish());
}

Step QueryRows::finish() {
  if (sorted_ < entries_.size()) {
    const Run run{sorted_, std::min(sorted_ + kSortedRunRows, entries_.size())};
    std::sort(entries_.begin() + static_cast<ptrdiff_t>(run.next), entries_.begin() + static_cast<ptrdiff_t>(run.end));
    runs_.push_back(run);
    sorted_ = run.end;
    if (sorted_ < entries_.size()) return Step::kMoreOutput;
  }
  if (!runs_.empty()) emit_merged();
  if (!runs_.empty() && remaining_limit_ != 0) return Step::kMoreOutput;
  drop_collected();
  return Step::kDone;
}

void ReadyRows::add(Batch rows) {
  ready_bytes_ += memory_bytes(rows);
  ready_.push_back(std::move(rows));
}

void ReadyRows::append(ReadyRows& other) {
  ready_bytes_ += std::exchange(other.ready_bytes_, 0);
  ready_.splice(ready_.end(), other.ready_);
}

Batch ReadyRows::take_copies() {
  const Batch& from = ready_.front();
  std::vector<uint32_t> rows;
  for (size_t bytes = 0; next_row_ < from.rows && rows.size() < columnar::kBatchRowsMax && bytes < kStepBytesMax;) {
    rows.push_back(next_row_);
    bytes += streams::value_bytes(from, next_row_);
    if (++taken_copies_ < from.weights[next_row_]) continue;
    taken_copies_ = 0;
    ++next_row_;
  }
  Batch copies = pick(from, rows);
  copies.weights = std::vector<int64_t>();
  return copies;
}

std::optional<Batch> ReadyRows::take() {
  if (ready_.empty()) return std::nullopt;
  const bool has_copies = !ready_.front().weights.empty();
  Batch next = has_copies ? take_copies() : ready_.front();
  if (has_copies && next_row_ < ready_.front().rows) return next;
  next_row_ = 0;
  ready_bytes_ -= memory_bytes(ready_.front());
  ready_.pop_front();
  return next;
}

}  // namespace weir::engine
