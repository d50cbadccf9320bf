#include "weir/streams/ops/rank/rank.h"

#include <algorithm>
#include <limits>
#include <numeric>

#include "weir/base/assert.h"
#include "weir/base/memory_charge.h"
#include "weir/columnar/row.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {

using columnar::BatchBuilder;
using columnar::ColumnPtr;
using columnar::RowErrors;

namespace {

constexpr size_t kRankedRowsPerStep = size_t{8} * columnar::kBatchRowsMax;

struct [[gnu::packed]] RowHead {
  int64_t copies;
  uint32_t order_bytes;
};
static_assert(sizeof(RowHead) == 12, "stored format");

size_t partition_result_bytes(const std::string& partition, const std::vector<Batch>& results) {
  size_t bytes = kMapEntryBytes + sizeof(std::string) + sizeof(std::vector<Batch>) + partition.size();
  for (const Batch& batch : results) bytes += memory_bytes(batch);
  return bytes;
}

}  // namespace

Rank::Rank(const PlanNode& plan, const std::string& name, RankClosing closing)
    : input_schema_(plan.inputs.at(0)->schema),
      schema_(plan.schema),
      input_(plan, name, closing),
      order_(plan.order),
      functions_(plan.ranks),
      only_numbers_rows_(only_numbers_rows(plan)),
      offset_(plan.skipped),
      limit_(plan.first),
      rows_(name + ".rows", Table::Order::kSorted),
      pruning_(rows_) {
  WEIR_ASSERT(closing.kind != RankClosing::Kind::kOrder && !input_.has_ttl(), name);
  WEIR_ASSERT(plan.kind == PlanNode::Kind::kRank && schema_->fields.size() == input_schema_->fields.size() + functions_.size(),
              schema_->fields.size());
}

Step Rank::change(size_t, const Batch& delta, Output& out) {
  std::string key;
  std::string value;
  for (const uint32_t row : input_.read(delta, out)) {
    key.clear();
    input_.append_partition(key, row);
    if (!touched_.contains(key))
      touched_bytes_ += partition_result_bytes(key, touched_.emplace(key, compute(key, -1, out)).first->second);
    const size_t partition_bytes = key.size();
    input_.append_order(key, row);
    const auto order_bytes = static_cast<uint32_t>(key.size() - partition_bytes);
    append_key(key, delta, row);
    const size_t row_begin = key.size();
    append_row(key, delta, row);  // equal values may print differently
    value.assign(reinterpret_cast<const char*>(&order_bytes), sizeof order_bytes).append(key, row_begin);
    add_to_counted_row(rows_, key, delta.weight(row), value);
  }
  return Step::kDone;
}

RankedPartition Rank::read(const std::string& partition) const {
  RankedPartition found;
  BatchBuilder builder(input_schema_);
  std::string order;
  // If no function depends on later rows, the rows after the limit need not be read.
  const uint64_t wanted = only_numbers_rows_ && limit_ ? offset_ + *limit_ : std::numeric_limits<uint64_t>::max();
  rows_.scan(partition, [&](std::string_view key, std::string_view row) {
    if (!key.starts_with(partition) || found.rows() >= wanted) return false;
    const auto head = load_stored<RowHead>(row);
    const std::string_view place = key.substr(partition.size(), head.order_bytes);
    // Equal rows are stored once, and expanded here.
    const uint64_t copies = std::min(static_cast<uint64_t>(std::max(int64_t{head.copies}, int64_t{0})), wanted - found.rows());
    if (!charge_memory(row.size() + sizeof(size_t), copies)) return false;
    for (uint64_t copy = 0; copy < copies; ++copy) {
      const bool is_peer = found.rows() > 0 && place == order;
      found.peers_begin.push_back(is_peer ? found.peers_begin.back() : found.rows());
      read_stored_row(row.substr(sizeof head), builder);
      if (builder.is_full()) found.batches.push_back(builder.finish());
      order = place;
    }
    return true;
  });
  if (builder.rows() > 0) found.batches.push_back(builder.finish());
  found.peers_end.resize(found.rows());
  for (size_t i = found.rows(); i-- > 0;) {
    const bool is_last = i + 1 == found.rows() || found.peers_begin[i + 1] != found.peers_begin[i];
    found.peers_end[i] = is_last ? i + 1 : found.peers_end[i + 1];
  }
  return found;
}

std::vector<Batch> Rank::compute(const std::string& partition, int64_t failure_weight, Output& out) const {
  RankedPartition rows = read(partition);
  RowErrors errors;
  std::vector<std::vector<ColumnPtr>> ranks;
  for (const RankFunction& function : functions_) ranks.push_back(values_of(function, rows, order_, errors));
  for (columnar::RowError& error : errors) out.failed_rows.push_back({std::move(error.reason), failure_weight, error.state});
  std::vector<Batch> batches;
  uint64_t begin = 0;
  for (size_t i = 0; i < rows.batches.size(); ++i) {
    Batch batch = std::move(rows.batches[i]);
    batch.schema = schema_;
    for (const std::vector<ColumnPtr>& rank : ranks) batch.columns.push_back(rank[i]);
    const uint64_t end = begin + batch.rows;
    const uint64_t from = std::clamp(offset_, begin, end);
    const uint64_t to = limit_ && *limit_ < end ? std::clamp(offset_ + *limit_, from, end) : end;
    std::vector<uint32_t> kept(to - from);
    std::iota(kept.begin(), kept.end(), static_cast<uint32_t>(from - begin));
    if (kept.size() == batch.rows)
      batches.push_back(std::move(batch));
    else if (!kept.empty())
      batches.push_back(pick(batch, kept));
    begin = end;
  }
  return batches;
}

void Rank::emit_difference(const Results& before, const Results& after, Output& out) const {
  if (before.empty()) {
    std::ranges::copy(after, std::back_inserter(out.batches));
    return;
  }
  std::unordered_map<std::string, int64_t> changes;
  std::string bytes;
  const auto add = [&](const Results& batches, int64_t weight) {
    for (const Batch& batch : batches) {
      for (uint32_t row = 0; row < batch.rows; ++row) {
        bytes.clear();
        append_row(bytes, batch, row);
        const auto [change, is_new] = changes.try_emplace(bytes);
        change->second += weight;
        if (is_new && !charge_memory(kMapEntryBytes + bytes.size())) return;
      }
    }
  };
  add(before, -1);
  add(after, 1);
  BatchBuilder changed(schema_);
  for (const auto& [row, weight] : changes) {
    if (weight == 0) continue;
    read_stored_row(row, changed, weight);
    if (changed.is_full()) out.batches.push_back(changed.finish());
  }
  if (changed.rows() > 0) out.batches.push_back(changed.finish());
}

Step Rank::finish_epoch(const Frontier& at, Output& out) {
  size_t rows = 0;
  size_t bytes = 0;
  while (!touched_.empty()) {
    if (rows >= kRankedRowsPerStep || bytes >= kStepBytesMax) return Step::kMoreOutput;
    const auto next = touched_.begin();
    const Results after = compute(next->first, 1, out);
    for (const Batch& batch : after) rows += batch.rows;
    emit_difference(next->second, after, out);
    bytes += partition_result_bytes(next->first, after);
    touched_bytes_ -= partition_result_bytes(next->first, next->second);
    touched_.erase(next);
  }
  return pruning_.erase_until(input_.advance(at.watermark, std::nullopt)) ? Step::kDone : Step::kMoreOutput;
}

// A few large partitions would only be computed again for the next batch.
Step Rank::flush(const Frontier& at, Output& out) {
  constexpr size_t kUnflushedPartitionsMax = 16;
  return touched_.size() <= kUnflushedPartitionsMax ? Step::kDone : finish_epoch(at, out);
}

std::vector<Table*> Rank::tables() {
  std::vector<Table*> all = {&rows_};
  input_.add_tables(all);
  return all;
}

bool only_numbers_rows(const PlanNode& rank) {
  return std::ranges::all_of(rank.ranks, [](const RankFunction& function) {
    using enum RankFunction::Kind;
    return function.kind == kRowNumber || function.kind == kRank || function.kind == kDenseRank;
  });
}

}  // namespace weir::streams
