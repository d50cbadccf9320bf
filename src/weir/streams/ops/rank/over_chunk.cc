#include "weir/streams/ops/rank/over_chunk.h"

#include <algorithm>

#include "weir/base/assert.h"
#include "weir/base/varint.h"
#include "weir/streams/ops/position_sort.h"
#include "weir/streams/ops/rank/rank_row.h"
#include "weir/streams/state/table_rows.h"

namespace weir::streams {
namespace {

constexpr std::string_view kSeveralOverRows("\x80\0", 2);
// A change logs its whole chunk. Only a single row may be larger.
constexpr size_t kOverChunkBytesMax = 2048;

void take_key_sizes(std::string_view& bytes, RankKey& key) {
  key.partition_size = static_cast<uint32_t>(take_count(bytes));
  key.order_size = static_cast<uint32_t>(take_count(bytes));
}

[[gnu::flatten]] void read_chunked_row(std::string_view bytes, OverRow& row) {
  take_key_sizes(bytes, row.key);
  row.key.bytes = take_sized(bytes);
  row.bounds = take_sized(bytes);
  row.result = take_sized(bytes);
}

char* write_chunk_count(char* to, uint64_t count) {
  return reinterpret_cast<char*>(put_unsigned_varint(reinterpret_cast<std::byte*>(to), count));
}

char* write_chunk_field(char* to, std::string_view field) {
  return std::copy_n(field.data(), field.size(), write_chunk_count(to, field.size()));
}

}  // namespace

OverRow first_row_of(const OverChunk& chunk) {
  OverRow row{.key = {.bytes = chunk.key}, .bounds = {}, .result = {}, .chunk = chunk};
  std::string_view value = chunk.value;
  if (value.starts_with(kSeveralOverRows)) {
    read_chunked_row(value.substr(kSeveralOverRows.size()), row);
    return row;
  }
  take_key_sizes(value, row.key);
  row.bounds = take_sized(value);
  row.result = value.substr(value.starts_with('\0') ? value.size() : 0);
  return row;
}

bool advance_in_chunk(OverRow& row) {
  // Even an empty result points to the end of its row.
  const std::string_view rest(row.result.end(), row.chunk.value.end());
  if (!rest.empty()) read_chunked_row(rest, row);
  return !rest.empty();
}

void OverChunkEditor::open(const OverChunk& chunk) {
  close();
  stored_ = chunk;
  next_ = first_row_of(chunk);
}

[[gnu::flatten]] void OverChunkEditor::add(const OverRow& row, std::string_view result) {
  constexpr size_t kCounts = 5;
  const size_t begin = offsets_.emplace_back(passed_.size());
  const size_t size_max = begin + kCounts * kVarlongBytesMax + row.key.bytes.size() + row.bounds.size() + result.size();
  passed_.resize_and_overwrite(size_max, [&](char* data, size_t) {
    char* to = write_chunk_count(data + begin, row.key.partition_size);
    to = write_chunk_count(to, row.key.order_size);
    to = write_chunk_field(to, row.key.bytes);
    to = write_chunk_field(to, row.bounds);
    return write_chunk_field(to, result) - data;
  });
}

void OverChunkEditor::pass_next(std::string_view result) {
  add(*next_, result);
  if (!advance_in_chunk(*next_)) next_.reset();
}

void OverChunkEditor::seek(std::string_view key) {
  while (next_ && compare_positions(next_->key.bytes, key) < 0) pass_next(next_->result);
}

std::optional<OverRow> OverChunkEditor::previous() const {
  std::optional<OverRow> row;
  if (!offsets_.empty()) read_chunked_row(std::string_view(passed_).substr(offsets_.back()), row.emplace());
  return row;
}

void OverChunkEditor::erase_previous() {
  passed_.resize(offsets_.back());
  offsets_.pop_back();
  change_ = Change::kRows;
}

void OverChunkEditor::insert(const OverRow& row) {
  if (change_ == Change::kNone && !next_) close();
  add(row, row.result);
  change_ = Change::kRows;
}

void OverChunkEditor::set_result(const OverRow& row, std::string_view result) {
  constexpr size_t kReservedBytesMax = 128;
  if (result.size() <= kReservedBytesMax) result_bytes_ = std::max(result_bytes_, result.size());
  while (next_ && next_->key.bytes.data() != row.key.bytes.data()) pass_next(next_->result);
  WEIR_ASSERT(next_.has_value(), table_.name());
  pass_next(result);
  change_ = Change::kResults;
}

void OverChunkEditor::close() {
  if (change_ != Change::kNone) write_chunks();
  stored_ = {};
  next_.reset();
  passed_.clear();
  offsets_.clear();
  change_ = Change::kNone;
}

void OverChunkEditor::write_chunks() {
  while (next_) pass_next(next_->result);
  const size_t rows = offsets_.size();
  if (rows == 0 && !stored_.key.empty()) table_.erase(stored_.key);
  offsets_.push_back(passed_.size());
  // Where rows keep changing, chunks shrink to single rows, which are the cheapest to log.
  const bool is_halved = change_ == Change::kRows && !stored_.key.empty();
  const size_t rows_max = std::min(rows_max_, is_halved ? (rows + 1) / 2 : rows);
  for (size_t begin = 0, end = 0; begin < rows; begin = end) {
    end = std::min(begin + rows_max, rows);
    while (end - begin > 1 && offsets_[end] - offsets_[begin] > kOverChunkBytesMax) end -= (end - begin) / 2;
    write_chunk(begin, end);
  }
}

void OverChunkEditor::write_chunk(size_t begin, size_t end) {
  const std::string_view rows = std::string_view(passed_).substr(offsets_[begin], offsets_[end] - offsets_[begin]);
  OverRow first;
  read_chunked_row(rows, first);
  value_.clear();
  if (end - begin > 1) {
    value_.append(kSeveralOverRows).append(rows);
  } else {
    append_count(value_, first.key.partition_size);
    append_count(value_, first.key.order_size);
    append_sized(value_, first.bounds);
    // With room for its result, a row rarely has to move.
    first.result.empty() ? value_.append(result_bytes_, '\0') : value_.append(first.result);
  }
  if (begin == 0 && first.key.bytes == stored_.key) return table_.rows().put_scanned(stored_.key, value_);
  if (begin == 0 && !stored_.key.empty()) table_.erase(stored_.key);
  table_.put(first.key.bytes, value_);
}

}  // namespace weir::streams
