#include "weir/streams/ops/join/join_waiting.h"

#include <algorithm>
#include <array>
#include <utility>

#include "weir/streams/batch_bytes.h"
#include "weir/streams/late/origin.h"
#include "weir/streams/ops/join/join_rows.h"

namespace weir::streams {
namespace {

// Beyond this size, the oldest batches of an epoch go to the table, which can spill.
constexpr size_t kHeldBatchBytesMax = size_t{32} << 20;

}  // namespace

WaitingRows::WaitingRows(SchemaPtr schema, ExpressionPtr time, std::string name)
    : schema_(std::move(schema)), time_(std::move(time)), queue_(std::move(name)) {}

void WaitingRows::add(const Batch& batch) {
  held_bytes_ += memory_bytes(held_.emplace_back(batch));
  while (held_bytes_ > kHeldBatchBytesMax) store_first();
}

Step WaitingRows::store_first() {
  if (held_.empty()) return Step::kDone;
  store_from(kNoTime, held_.front());
  held_bytes_ -= memory_bytes(held_.front());
  held_.pop_front();
  return Step::kMoreOutput;
}

std::vector<uint32_t> WaitingRows::store_from(TimestampUs from, const Batch& batch) {
  columnar::RowErrors errors;  // the join reports them when it evaluates the time again
  const columnar::ColumnPtr times = time_ == nullptr ? nullptr : time_->evaluate(batch, nullptr, errors);
  std::vector<uint32_t> ready;
  std::optional<PackedRows> packed;
  std::string item;
  for (uint32_t row = 0; row < batch.rows; ++row) {
    const bool has_time = times != nullptr && !times->is_null(row);
    const TimestampUs time = has_time ? std::min(times->get<TimestampUs>(row), kEndOfTime - 1) : kNoTime;
    if (time < from) {
      ready.push_back(row);
      continue;
    }
    if (!packed) packed.emplace().assign(batch, all_column_indexes(*schema_));
    std::array<char, kVarlongBytesMax> weight{};
    char* end = weight.data();
    put_packed_number(end, zigzag(batch.weight(row)));
    item.assign(weight.data(), end);
    item += (*packed)[row];
    if (const RowOrigin origin = batch.origin(row)) append_sized(item, *origin);
    queue_.add(time, item);
  }
  queue_.flush();
  return ready;
}

std::optional<Batch> WaitingRows::take_stored(TimestampUs before) {
  std::string bytes;
  std::vector<size_t> begins;
  const auto add_item = [&](TimestampUs time, std::string_view item) {
    if (begins.size() == columnar::kBatchRowsMax) return queue_.add(time, item);
    begins.push_back(bytes.size());
    bytes += item;
  };
  while (begins.size() < columnar::kBatchRowsMax / 2 && bytes.size() < kStepBytesMax) {
    if (before == kNoTime || queue_.take(before - 1, 1, add_item)) break;
  }
  if (begins.empty()) return std::nullopt;
  std::vector<const char*> cursors;
  std::vector<int64_t> weights;
  for (const size_t begin : begins) weights.push_back(unzigzag(take_packed_number(cursors.emplace_back(bytes.data() + begin))));
  Batch rows = unpack_batch(schema_, cursors, std::move(weights));
  begins.push_back(bytes.size());
  for (uint32_t row = 0; row < rows.rows; ++row) {
    std::string_view rest(cursors[row], bytes.c_str() + begins[row + 1]);
    if (rest.empty()) continue;
    rows.origins.resize(rows.rows);
    rows.origins[row] = take_sized_origin(rest);
  }
  return rows;
}

std::optional<Batch> WaitingRows::take(TimestampUs before) {
  if (std::optional<Batch> stored = take_stored(before)) return stored;
  while (!held_.empty()) {
    held_bytes_ -= memory_bytes(held_.front());
    Batch batch = std::move(held_.front());
    held_.pop_front();
    if (before == kEndOfTime) return batch;
    const std::vector<uint32_t> ready = store_from(before, batch);
    if (!ready.empty()) return ready.size() == batch.rows ? std::move(batch) : pick(batch, ready);
  }
  return std::nullopt;
}

}  // namespace weir::streams
