#include "weir/streams/ops/upsert.h"

#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/streams/batch_bytes.h"

namespace weir::streams {
namespace {

size_t former_row_bytes(const std::string& key, const std::optional<std::string>& row) {
  return kMapEntryBytes + 2 * sizeof(std::string) + key.size() + (row ? row->size() : 0);
}

}  // namespace

Upsert::Upsert(const PlanNode& plan, const std::string& name)
    : schema_(plan.schema), key_(plan.key), rows_(name + " rows", Table::Order::kHashed) {
  WEIR_ASSERT(plan.kind == PlanNode::Kind::kUpsert && !key_.empty(), key_.size());
}

Step Upsert::change(size_t, const Batch& delta, Output&) {
  std::string key;
  std::string bytes;
  for (uint32_t row = 0; row < delta.rows; ++row) {
    key.clear();
    append_key(key, delta, row, key_);
    const auto known = rows_.find(key);
    const auto [before, is_new] = before_.try_emplace(key, known ? std::optional<std::string>(*known) : std::nullopt);
    if (is_new) before_bytes_ += former_row_bytes(key, before->second);
    if (delta.weight(row) < 0) {
      rows_.erase(key);
      continue;
    }
    bytes.clear();
    append_row(bytes, delta, row);
    rows_.put(key, bytes);
  }
  return Step::kDone;
}

Step Upsert::settle(const Frontier&, Output& out) {
  columnar::BatchBuilder changes(schema_);
  const auto add = [&](std::string_view bytes, int64_t weight) {
    const Result<void> read = read_row(bytes, changes, weight);
    WEIR_ASSERT(read, read.error().message());  // the log checks what it stores
  };
  // Each key adds up to two rows.
  while (!before_.empty() && !changes.is_full() && changes.rows() + 1 < columnar::kBatchRowsMax) {
    const auto changed = before_.extract(before_.begin());
    const auto now = rows_.find(changed.key());
    const std::optional<std::string>& was = changed.mapped();
    before_bytes_ -= former_row_bytes(changed.key(), was);
    if (was && now && *was == *now) continue;
    if (was) add(*was, -1);
    if (now) add(*now, 1);
  }
  if (changes.rows() > 0) out.batches.push_back(changes.finish());
  return before_.empty() ? Step::kDone : Step::kFull;
}

}  // namespace weir::streams
