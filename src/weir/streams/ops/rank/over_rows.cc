#include "weir/streams/ops/rank/over_rows.h"

#include <algorithm>

#include "weir/base/assert.h"
#include "weir/base/endian.h"
#include "weir/base/memory_charge.h"
#include "weir/streams/ops/position_sort.h"
#include "weir/streams/ops/rank/rank_row.h"

namespace weir::streams {
namespace {

constexpr uint64_t kCopyNumberBit = uint64_t{1} << 63;  // is set in every stored number

}  // namespace

OverReach::OverReach(std::span<const RankFunction> functions) {
  const auto add_rows = [&](std::optional<int64_t> offset, bool loads = true) {
    if (offset && *offset < 0) rows_before = std::max(rows_before, static_cast<uint64_t>(-*offset));
    if (offset && *offset < 0 && loads) loaded_rows_before = std::max(loaded_rows_before, static_cast<uint64_t>(-*offset));
    if (offset && *offset > 0) rows_after = std::max(rows_after, static_cast<uint64_t>(*offset));
  };
  const auto add_offset = [&](const ExpressionPtr& offset, bool loads = true) {
    if (offset == nullptr) return;
    const auto at =
        static_cast<size_t>(std::ranges::find(offsets, offset->text(), &columnar::Expression::text) - offsets.begin());
    if (at == offsets.size()) offsets.push_back(offset);
    is_loaded.resize(offsets.size());
    if (loads) is_loaded[at] = true;
  };
  for (const RankFunction& function : functions) {
    if (function.kind == RankFunction::Kind::kLagLead) add_rows(function.offset);
    if (function.kind != RankFunction::Kind::kNthValue && function.kind != RankFunction::Kind::kAggregate) continue;
    add_rows(function.frame.begin, !has_blocks(function));
    add_rows(function.frame.end);
    add_offset(function.frame.begin_offset, !has_blocks(function));
    add_offset(function.frame.end_offset);
    has_range = has_range || !function.frame.counts_rows;
  }
}

bool OverReach::reaches_back(const OverRow& row, std::string_view order, uint64_t distance) const {
  if (distance <= rows_before || (has_range && compare_positions(row.key.order(), order) <= 0)) return true;
  for (std::string_view bounds = row.bounds; !bounds.empty();) {
    if (take_sized(bounds) <= order) return true;
  }
  return false;
}

bool OverReach::reaches_ahead(const OverRow& row, std::string_view order, uint64_t distance) const {
  if (distance <= rows_after || (has_range && compare_positions(row.key.order(), order) >= 0)) return true;
  for (std::string_view bounds = row.bounds; !bounds.empty();) {
    if (take_sized(bounds) >= order) return true;
  }
  return false;
}

bool OverReach::must_load(const OverRow& row, std::string_view order, uint64_t distance) const {
  if (distance <= loaded_rows_before || (has_range && row.key.order() <= order)) return true;
  std::string_view bounds = row.bounds;
  return std::ranges::any_of(is_loaded, [&](bool loads) { return take_sized(bounds) <= order && loads; });
}

uint64_t OverRows::copy_number_of(const OverRow& row) {
  return load_be<uint64_t>(std::as_bytes(std::span(row.key.bytes)).last<kCopyNumberBytes>().data()) & ~kCopyNumberBit;
}

RankKey OverRows::key_of_copy(const RankKey& key, uint64_t number) {
  copy_key_.resize_and_overwrite(key.bytes.size() + kCopyNumberBytes, [&](char* data, size_t) {
    char* const end = data + key.bytes.copy(data, key.bytes.size());
    store_be(reinterpret_cast<std::byte*>(end), number | kCopyNumberBit);
    return key.bytes.size() + kCopyNumberBytes;
  });
  return {copy_key_, key.partition_size, key.order_size};
}

bool OverRows::is_in_open_chunk(const RankKey& position) {
  if (opened_at_.empty() || !opened_at_.starts_with(position.partition())) return false;
  if (!next_chunk_) {
    const Table::Found next = table_.first_from(opened_at_).value_or(Table::Found());
    read_bytes_ += next.key.size() + next.row.size();
    next_chunk_ = next.key;
  }
  return next_chunk_->empty() || compare_positions(position.bytes, *next_chunk_) < 0;
}

void OverRows::move_before(const RankKey& position) {
  if (!is_in_open_chunk(position)) {
    flush();
    if (const auto chunk = table_.last_before(position.bytes)) {
      read_bytes_ += chunk->key.size() + chunk->row.size();
      if (chunk->key.starts_with(position.partition())) editor_.open({chunk->key, chunk->row});
    }
    opened_at_ = position.bytes;
  }
  editor_.seek(position.bytes);
}

uint64_t OverRows::seek(const RankKey& key) {
  move_before(key_of_copy(key, INT64_MAX));
  const std::optional<OverRow> last = editor_.previous();
  return last && last->key.bytes.starts_with(key.bytes) ? copy_number_of(*last) + 1 : 0;
}

RankKey OverRows::insert_copy(const RankKey& key, uint64_t number, std::string_view bounds) {
  const RankKey copy = key_of_copy(key, number);
  editor_.insert({.key = copy, .bounds = bounds, .result = {}});
  return copy;
}

RankKey OverRows::erase_copy(const RankKey& key, uint64_t number, FunctionRef<void(const OverRow&)> before_erasing) {
  if (!editor_.previous()) {  // the copies continue in the chunk before
    flush();
    move_before(key_of_copy(key, number + 1));
  }
  const RankKey copy = key_of_copy(key, number);
  const std::optional<OverRow> row = editor_.previous();
  WEIR_ASSERT(row && row->key.bytes == copy.bytes, table_.name(), number);
  before_erasing(*row);
  editor_.erase_previous();
  return copy;
}

void OverRows::set_result(const OverRow& row, std::string_view result) {
  if (!editor_.has_open(row.chunk)) editor_.open(row.chunk);
  editor_.set_result(row, result);
}

void OverRows::trim_chunk(const OverRow& row) {
  editor_.open(row.chunk);
  editor_.seek(row.key.bytes);
  while (editor_.previous()) editor_.erase_previous();
}

void OverRows::flush() {
  editor_.close();
  opened_at_.clear();
  next_chunk_.reset();
}

void OverRows::scan_back(std::string_view partition, std::string_view before, FunctionRef<bool(const OverRow&)> visit) const {
  table_.scan_back(before, [&](std::string_view key, std::string_view value) {
    if (!key.starts_with(partition)) return false;
    OverRow row = first_row_of({key, value});
    chunk_rows_.assign(1, row);
    while (advance_in_chunk(row) && compare_positions(row.key.bytes, before) < 0) chunk_rows_.push_back(row);
    return std::all_of(chunk_rows_.rbegin(), chunk_rows_.rend(), visit);
  });
}

size_t OverRows::load_before(const RankKey& position, bool is_change, std::vector<OverRow>& rows, bool* is_cut) {
  const size_t begin = rows.size();
  size_t reaching = 0;
  scan_back(position.partition(), position.bytes, [&](const OverRow& row) {
    const size_t loaded = rows.size() - begin;
    if (loaded == reaching) {
      if (is_change && reach_.reaches_ahead(row, position.order(), loaded + 1)) ++reaching;
    } else if (!reach_.reaches_back(rows[begin + reaching], row.key.order(), loaded - reaching + 1)) {
      return false;  // the distance is from the first target, because only its ROWS frames are needed
    } else if (is_cut != nullptr && loaded - reaching >= kOverBlockRows &&
               !reach_.must_load(rows[begin + reaching], row.key.order(), loaded - reaching + 1)) {
      *is_cut = true;
      return false;
    }
    rows.push_back(row);
    return charge_memory(sizeof row + row.key.bytes.size());
  });
  std::reverse(rows.begin() + static_cast<ptrdiff_t>(begin), rows.end());
  return reaching;
}

}  // namespace weir::streams
