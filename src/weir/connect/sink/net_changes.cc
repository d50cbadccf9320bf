#include "weir/connect/sink/net_changes.h"

#include <utility>
#include <vector>

#include "weir/base/assert.h"
#include "weir/base/endian.h"
#include "weir/columnar/row.h"
#include "weir/streams/sink/outbox_rows.h"

namespace weir::connect {
namespace {

struct NetChange {
  std::string entry;  // the key in the table
  size_t key_size = 0;
  int64_t weight = 0;

  std::string_view key() const { return std::string_view(entry).substr(0, key_size); }
  std::string_view row() const { return std::string_view(entry).substr(key_size); }
};

}  // namespace

NetChanges::NetChanges(std::string table_name, const SinkRows& rows)
    : rows_(rows), table_(std::move(table_name), streams::Table::Order::kSorted) {}

int64_t NetChanges::add(const columnar::Batch& delta, uint64_t state) {
  int64_t growth = 0;
  std::string entry;
  for (uint32_t row = 0; row < delta.rows; ++row) {
    entry.clear();
    if (rows_.has_states) entry += streams::big_endian(state);
    if (rows_.key) columnar::append_key(entry, delta, row, *rows_.key);
    const uint64_t key_size = entry.size();
    columnar::append_row(entry, delta, row);
    const streams::Table::RowRef stored = table_.edit(entry, 2 * sizeof(uint64_t));
    auto* const value = reinterpret_cast<std::byte*>(stored.row.data());
    const int64_t weight = load_be<int64_t>(value) + delta.weight(row);
    store_be(value, weight);
    store_be(value + sizeof weight, key_size);
    if (stored.is_new) growth += static_cast<int64_t>(entry.size());
    if (weight != 0) continue;
    growth -= static_cast<int64_t>(entry.size());
    table_.erase(entry);
  }
  return growth;
}

columnar::Batch NetChanges::take(size_t bytes_max) {
  std::vector<NetChange> taken;
  size_t bytes = 0;
  size_t keys = 0;
  table_.scan({}, [&](std::string_view entry, std::string_view value) {
    if (rows_.has_states && !taken.empty() && !taken.back().entry.starts_with(entry.substr(0, sizeof(uint64_t)))) return false;
    const auto key_size = streams::from_big_endian<uint64_t>(value.substr(sizeof(int64_t)));
    if (!rows_.key || taken.empty() || taken.back().key() != entry.substr(0, key_size)) {
      if (keys == columnar::kBatchRowsMax || (keys > 0 && bytes >= bytes_max)) return false;
      ++keys;
    }
    bytes += entry.size();
    taken.push_back({std::string(entry), key_size, streams::from_big_endian<int64_t>(value)});
    return true;
  });
  columnar::BatchBuilder builder(rows_.schema);
  for (size_t i = 0; i < taken.size();) {
    // An update is a retraction and an insertion with the same key. Only the insertion is written.
    const NetChange* chosen = &taken[i++];
    for (; rows_.key && i < taken.size() && taken[i].key() == chosen->key(); ++i) {
      if (taken[i].weight > 0) chosen = &taken[i];
    }
    const int64_t sign = chosen->weight > 0 ? 1 : -1;
    if (sign < 0 && rows_.keeps_deleted_rows) continue;
    const Result<void> read = columnar::read_row(chosen->row(), builder, rows_.key ? sign : chosen->weight);
    WEIR_ASSERT(read.has_value(), rows_.name);
  }
  for (const NetChange& change : taken) table_.erase(change.entry);
  return builder.finish();
}

}  // namespace weir::connect
