#include "weir/streams/view/top_rows_cursor.h"

#include <algorithm>
#include <bit>

#include "weir/base/memory_charge.h"
#include "weir/streams/json_key_scope.h"
#include "weir/streams/operator.h"

namespace weir::streams {
namespace {

constexpr size_t kTopRowsMin = 32;
constexpr size_t kTopRowBytesMax = size_t{2} << 20;

}  // namespace

TopRowsCursor::TopRowsCursor(ViewSnapshotPtr snapshot, TopRowsRequest request, std::vector<size_t> columns)
    : snapshot_(std::move(snapshot)), view_(snapshot_->readers()), columns_(std::move(columns)), draft_{std::move(request)} {
  view_.note_read();
  draft_.request.count = std::bit_ceil(std::max(draft_.request.count, kTopRowsMin));  // similar limits share a result
  const std::shared_ptr<const SnapshotTables> tables = snapshot_->lock();
  if (tables == nullptr || !tables->position) return;
  is_cacheable_ = true;
  draft_.position = *tables->position;
  found_ = view_.top_rows.find(draft_.request, draft_.position);
  if (found_.writes.empty()) {
    result_ = found_.rows;
    return;
  }
  draft_.bound = found_.rows->bound;
  draft_.bytes = found_.rows->bytes;
  for (const auto& row : found_.rows->rows) by_key_.emplace(row->key, row);
}

Result<Batch> TopRowsCursor::next(uint32_t rows_max) {
  const std::shared_ptr<const SnapshotTables> tables = snapshot_->lock();
  if (tables == nullptr) return fail(snapshot_too_old(snapshot_->layout().name));
  Batch batch;
  WEIR_CHECK(catch_spill_failure([&] {
    if (result_ == nullptr) build_step(*tables->rows);
    batch = result_ != nullptr ? read_step(*tables->rows, rows_max) : decode({}, columns_);
  }));
  return batch;
}

void TopRowsCursor::build_step(const TableVersion& table) {
  const bool is_replay = !found_.writes.empty();
  EntryChunk entries = is_replay ? EntryChunk() : scan_step(table, columnar::kBatchRowsMax);
  while (replayed_ < found_.writes.size() && !entries.is_full()) {
    const EntryChunk& writes = *found_.writes[replayed_++];
    for (size_t i = 0; i < writes.keys.size(); ++i) entries.add(writes.keys[i], writes.values[i]);
  }
  apply(entries);
  if (is_memory_denied()) is_cacheable_ = false;  // values may be missing, and the query fails
  if (scan_ != nullptr || replayed_ < found_.writes.size()) return;
  sort_and_trim();
  by_key_.clear();
  found_ = {};
  if (is_replay && draft_.bound && draft_.rows.size() < draft_.request.count && draft_.bytes < kTopRowBytesMax / 2) {
    draft_ = {draft_.request, draft_.position};  // the spare rows are used up, so the next step begins a scan
    return;
  }
  result_ = std::make_shared<const TopRows>(std::move(draft_));
  if (is_cacheable_) view_.top_rows.store(result_);
}

EntryChunk TopRowsCursor::scan_step(const TableVersion& table, size_t rows_max) {
  if (scan_ == nullptr) scan_ = std::make_unique<VersionCursor>(table, "", std::nullopt, ScanDirection::kAscending);
  EntryChunk entries;
  for (size_t i = 0; i < rows_max && scan_ != nullptr && !entries.is_full(); ++i) {
    if (!scan_->next())
      scan_.reset();
    else if (const auto& row = scan_->row(); row && (is_ordered_ || !by_key_.contains(scan_->key())))
      entries.add(scan_->key(), *row);
  }
  return entries;
}

void TopRowsCursor::apply(const EntryChunk& entries) {
  const TopRowsRequest& request = draft_.request;
  std::vector<size_t> columns = request.equal_columns;
  for (const auto& [column, order] : request.order) columns.push_back(column);
  std::ranges::sort(columns);
  columns.erase(std::ranges::unique(columns).begin(), columns.end());
  const Batch batch = decode(entries, columns);
  const JsonKeyScope scope(true);
  std::string bytes;
  for (uint32_t i = 0, decoded = 0; i < entries.keys.size(); ++i) {
    const std::string_view key = entries.keys[i];
    const std::string_view value = entries.values[i];
    if (!found_.writes.empty()) by_key_.erase(key);
    if (value.empty() || view_.format.row_of(key, value).count <= 0) continue;
    const uint32_t row = decoded++;
    bytes.clear();
    append_key(bytes, batch, row, request.equal_columns);
    if (bytes != request.equal_key) continue;
    bytes.clear();
    for (const auto& [column, order] : request.order) append_ordered_key(bytes, *batch.columns[column], row, order);
    bytes += key;
    if (draft_.bound && bytes >= *draft_.bound) continue;
    const auto kept = std::make_shared<const TopRows::Row>(bytes, std::string(key), std::string(value));
    by_key_.emplace(kept->key, kept);
    draft_.bytes += kept->bytes();
    if (by_key_.size() > 4 * request.count || draft_.bytes > 2 * kTopRowBytesMax) sort_and_trim();
  }
}

// Keeps as many spare rows as wanted ones, so that deletions rarely cause a scan.
void TopRowsCursor::sort_and_trim() {
  draft_.rows.clear();
  draft_.bytes = 0;
  for (const auto& [key, row] : by_key_) draft_.bytes += draft_.rows.emplace_back(row)->bytes();
  std::ranges::sort(draft_.rows, {}, &TopRows::Row::sort_key);
  for (; draft_.rows.size() > 2 * draft_.request.count || draft_.bytes > kTopRowBytesMax; draft_.rows.pop_back()) {
    const TopRows::Row& last = *draft_.rows.back();
    draft_.bound = last.sort_key;
    draft_.bytes -= last.bytes();
    by_key_.erase(last.key);
  }
  draft_.bytes += draft_.request.equal_key.size() + (draft_.bound ? draft_.bound->size() : 0);
}

Batch TopRowsCursor::read_step(const TableVersion& table, uint32_t rows_max) {
  const auto& rows = result_->rows;
  if (returned_ == rows.size() && result_->bound && std::exchange(is_ordered_, false)) {
    for (const auto& row : rows) by_key_.emplace(row->key, nullptr);
  }
  EntryChunk entries = is_ordered_ ? EntryChunk() : scan_step(table, rows_max);
  for (; returned_ < rows.size() && entries.keys.size() < rows_max && !entries.is_full(); ++returned_)
    entries.add(rows[returned_]->key, rows[returned_]->value);
  is_done_ = is_ordered_ ? returned_ == rows.size() && !result_->bound : scan_ == nullptr;
  return decode(entries, columns_);
}

Batch TopRowsCursor::decode(const EntryChunk& entries, const std::vector<size_t>& columns) const {
  std::vector<std::string_view> values;
  std::vector<int64_t> weights;
  for (size_t i = 0; i < entries.keys.size(); ++i) {
    const StoredRow row = entries.values[i].empty() ? StoredRow() : view_.format.row_of(entries.keys[i], entries.values[i]);
    if (row.count <= 0) continue;
    values.push_back(row.values);
    weights.push_back(row.count);
  }
  Batch batch = view_.decoder.decode(values, columns);
  if (std::ranges::any_of(weights, [](int64_t weight) { return weight != 1; })) batch.weights = std::move(weights);
  return batch;
}

}  // namespace weir::streams
