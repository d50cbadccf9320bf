#include "weir/alert/view_rows.h"

#include <utility>

#include "weir/alert/metadata_table.h"
#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/streams/batch_bytes.h"

namespace weir::alert {

ViewRows::ViewRows(const std::vector<streams::SourceDefinition>& inputs)
    : inputs_(inputs), buffered_("view changes", streams::Table::Order::kSorted) {}

void ViewRows::add(size_t input, const columnar::Batch& delta) {
  batches_.push_back({input, delta});
  added_bytes_ += streams::value_bytes(delta) + size_t{2} * streams::kMapEntryBytes * delta.rows;
  if (added_bytes_ > bytes_max_) end();
}

std::optional<TickRows::Chunk> ViewRows::take() {
  if (buffered_.size() > 0) return take_buffered();
  if (batches_.empty()) return std::nullopt;
  TickRows::Chunk chunk = std::move(batches_.front());
  batches_.pop_front();
  return chunk;
}

std::optional<TickRows::Chunk> ViewRows::take_buffered() {
  std::vector<std::string> keys;
  std::optional<columnar::BatchBuilder> builder;
  size_t input = 0;
  buffered_.scan({}, [&](std::string_view key, std::string_view weight) {
    const auto from = static_cast<size_t>(time_of(key));
    if (builder && (builder->is_full() || from != input)) return false;
    input = from;
    if (!builder) builder.emplace(inputs_[input].schema);
    const Result<void> read = read_row(key.substr(kTimeBytes), *builder, time_of(weight));
    WEIR_ASSERT(read, read.error().message());  // the epoch log verifies what it stores
    keys.emplace_back(key);
    return true;
  });
  if (!builder) return std::nullopt;
  for (const std::string& key : keys) buffered_.erase(key);
  return TickRows::Chunk{input, builder->finish()};
}

void ViewRows::end() {
  added_bytes_ = 0;
  std::string key;
  for (const TickRows::Chunk& chunk : std::exchange(batches_, {})) {
    for (uint32_t row = 0; row < chunk.rows.rows; ++row) {
      key.clear();
      append_time(key, static_cast<int64_t>(chunk.input));
      append_row(key, chunk.rows, row);
      add_to_sum(buffered_, key, chunk.rows.weight(row));
    }
  }
}

}  // namespace weir::alert
