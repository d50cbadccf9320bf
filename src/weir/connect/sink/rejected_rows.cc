#include "weir/connect/sink/rejected_rows.h"

#include <algorithm>
#include <cstdlib>
#include <utility>
#include <vector>

#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/streams/sink/outbox_rows.h"

namespace weir::connect {

RejectedRows::RejectedRows(std::string table_name, const SinkRows& rows)
    : rows_(rows), table_(std::move(table_name), streams::Table::Order::kSorted) {}

std::string RejectedRows::identity(const columnar::Batch& batch, uint32_t row) const {
  std::string bytes;
  rows_.key ? columnar::append_key(bytes, batch, row, *rows_.key) : columnar::append_row(bytes, batch, row);
  return bytes;
}

int64_t RejectedRows::weight_of(const std::string& identity) const {
  std::string buffer;
  const std::optional<std::string_view> stored = table_.peek(identity, buffer);
  return stored ? streams::from_big_endian<int64_t>(*stored) : 0;
}

void RejectedRows::store(const std::string& identity, const columnar::Batch& batch, uint32_t row, int64_t weight) {
  if (weight == 0) return (void)table_.erase(identity);
  std::string value = streams::big_endian(static_cast<uint64_t>(weight));
  columnar::append_row(value, batch, row);
  table_.put(identity, value);
}

void RejectedRows::add(const columnar::Batch& batch, uint32_t row, int64_t weight, uint64_t sequence) {
  const std::string key = rows_.is_append_only ? streams::big_endian(sequence) : identity(batch, row);
  store(key, batch, row, weight + (rows_.key ? 0 : weight_of(key)));
}

int64_t RejectedRows::net(const columnar::Batch& batch, uint32_t row, int64_t weight) {
  if (size() == 0 || rows_.is_append_only) return weight;
  const std::string key = identity(batch, row);
  if (rows_.key) {
    table_.erase(key);
    return weight;
  }
  const int64_t kept = weight_of(key);
  if (kept == 0 || (kept < 0) == (weight < 0)) return weight;
  const int64_t canceled = std::min(std::abs(kept), std::abs(weight)) * (weight < 0 ? -1 : 1);
  store(key, batch, row, kept + canceled);
  return weight - canceled;
}

columnar::Batch RejectedRows::net(const columnar::Batch& changes) {
  if (size() == 0) return changes;
  columnar::BatchBuilder left(rows_.schema);
  for (uint32_t row = 0; row < changes.rows; ++row) {
    if (const int64_t weight = net(changes, row, changes.weight(row)); weight != 0) left.add_row(changes, row, weight);
  }
  return left.finish();
}

columnar::Batch RejectedRows::take(size_t bytes_max) {
  columnar::BatchBuilder builder(rows_.schema);
  std::vector<std::string> taken;
  size_t bytes = 0;
  table_.scan({}, [&](std::string_view key, std::string_view value) {
    const Result<void> read =
        columnar::read_row(value.substr(sizeof(int64_t)), builder, streams::from_big_endian<int64_t>(value));
    WEIR_ASSERT(read.has_value(), rows_.name);
    taken.emplace_back(key);
    bytes += value.size();
    return bytes < bytes_max && taken.size() < columnar::kBatchRowsMax;
  });
  for (const std::string& key : taken) table_.erase(key);
  return builder.finish();
}

}  // namespace weir::connect
