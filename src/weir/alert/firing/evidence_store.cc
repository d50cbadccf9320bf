#include "weir/alert/firing/evidence_store.h"

#include <algorithm>
#include <numeric>
#include <tuple>

#include "weir/base/assert.h"
#include "weir/base/reader.h"
#include "weir/base/varint.h"
#include "weir/columnar/row.h"
#include "weir/streams/ops/map.h"
#include "weir/streams/stored_value.h"

namespace weir::alert {
namespace {

auto order_of(const Evidence& record) { return std::tuple(record.time, record.topic, record.partition, record.offset); }

std::vector<uint32_t> rows_meeting(const std::vector<columnar::ExpressionPtr>& conditions, const columnar::Batch& batch) {
  std::vector<uint32_t> rows(batch.rows);
  std::iota(rows.begin(), rows.end(), 0);
  columnar::RowErrors errors;
  // The condition closest to the source is the last, and may guard the others.
  for (size_t i = conditions.size(); i-- > 0 && !rows.empty();) {
    const std::vector<uint32_t> before = rows;
    streams::select_true(*conditions[i]->evaluate(batch, &before, errors), &before, rows);
  }
  return rows;
}

void keep_window(std::vector<Evidence>& records, const Lineage::Window& window, const columnar::Batch& row) {
  const columnar::Column& bound = *row.columns[window.column];
  if (bound.is_null(0) || !window.grid.accepts(bound.get<TimestampUs>(0))) return;
  const auto time = bound.get<TimestampUs>(0);
  streams::WindowGrid grid = window.grid;
  const int64_t number = window.is_end ? grid.slice_of(time - 1) : grid.last_window(grid.slice_of(time));
  const TimestampUs start = grid.start_of(number);
  const TimestampUs end = grid.end_of(number);
  std::erase_if(records, [&](const Evidence& record) { return record.time < start || record.time >= end; });
}

}  // namespace

// Offsets and times are delta-encoded.
std::string bytes_of(const std::vector<Evidence>& records) {
  std::string bytes(records.size() * (kVarintBytesMax + 2 * kVarlongBytesMax), '\0');
  auto* const begin = reinterpret_cast<std::byte*>(bytes.data());
  std::byte* end = begin;
  Evidence last{};
  for (const Evidence& record : records) {
    end = put_unsigned_varint(end, zigzag(record.partition.value()));
    end = put_unsigned_varint(end, zigzag(record.offset.value() - last.offset.value()));
    end = put_unsigned_varint(end, zigzag(record.time - last.time));
    last = record;
  }
  bytes.resize(static_cast<size_t>(end - begin));
  return bytes;
}

std::vector<Evidence> parse_evidence(std::string_view bytes) {
  std::vector<Evidence> records;
  records.reserve(std::min(bytes.size() / 3, kEvidenceMax) + 1);  // a record takes at least three bytes, and one is often added
  Reader reader(as_bytes(bytes));
  Evidence last{};
  while (reader.remaining() > 0) {
    last.partition = PartitionIndex(reader.varint());
    last.offset = Offset(last.offset.value() + reader.varlong());
    last.time += reader.varlong();
    records.push_back(last);
  }
  WEIR_ASSERT(!reader.failed());  // the epoch log verifies what it stores
  return records;
}

EvidenceStore::EvidenceStore(const Definition& definition, const std::vector<streams::SourceDefinition>& inputs,
                             streams::Table& metadata)
    : definition_(definition), inputs_(inputs), records_("evidence", streams::Table::Order::kHashed, kBounds, metadata) {
  std::vector<size_t> columns = definition.key;
  if (definition.row_key) columns.insert(columns.end(), definition.row_key->begin(), definition.row_key->end());
  std::vector<Lineage> lineages = lineage_of(*definition.plan, columns);
  for (Lineage& lineage : lineages) {
    const auto input = std::ranges::find(inputs, lineage.source, &streams::SourceDefinition::name);
    WEIR_ASSERT(input != inputs.end(), lineage.source);
    const auto topic = static_cast<uint32_t>(std::ranges::find(topics_, input->topic) - topics_.begin());
    if (topic == topics_.size()) topics_.push_back(input->topic);
    std::string prefix;
    if (lineages.size() > 1) append_time(prefix, static_cast<int64_t>(origins_.size()));
    origins_.push_back({std::move(lineage), static_cast<size_t>(input - inputs.begin()), topic, std::move(prefix)});
  }
}

void EvidenceStore::add(const TickRows::Chunk& chunk, TimestampUs tick) {
  for (Origin& origin : origins_) {
    if (origin.input == chunk.input) add(origin, chunk.rows, tick);
  }
}

void EvidenceStore::add(Origin& origin, const columnar::Batch& rows, TimestampUs tick) {
  std::vector<uint32_t> wanted = rows_meeting(origin.lineage.conditions, rows);
  if (wanted.empty()) return;
  // Without key values, all rows have the same key.
  if (origin.lineage.values.empty() && wanted.size() > kEvidenceMax) wanted.erase(wanted.begin(), wanted.end() - kEvidenceMax);
  columnar::RowErrors errors;
  std::vector<columnar::ColumnPtr> values;
  values.reserve(origin.lineage.values.size());
  for (const columnar::ExpressionPtr& value : origin.lineage.values) values.push_back(value->evaluate(rows, &wanted, errors));
  const streams::SourceDefinition& source = inputs_[origin.input];
  const columnar::Column& partitions = *rows.columns[TickRows::hidden_column(source, streams::HiddenColumn::kPartition)];
  const columnar::Column& offsets = *rows.columns[TickRows::hidden_column(source, streams::HiddenColumn::kOffset)];
  const columnar::Column& times = *rows.columns[TickRows::time_column(source)];
  if (!chains_) chains_.emplace("noted evidence", streams::Table::Order::kHashed);
  origin.numbers.assign(values, wanted);
  for (const std::string_view key : origin.numbers.new_keys()) {
    origin.chains.push_back(chains_->edit(origin.prefix + std::string(key), sizeof(Chain)));
    streams::store_at(origin.chains.back().row.data(), Chain());
  }
  for (size_t i = 0; i < wanted.size(); ++i) {
    const uint32_t row = wanted[i];
    char* const place = origin.chains[origin.numbers.row_groups()[i]].row.data();
    auto chain = streams::load_stored<Chain>(place);
    (chain.first == SIZE_MAX ? chain.first : noted_[chain.last].next) = noted_.size();
    chain.last = noted_.size();
    streams::store_at(place, chain);
    noted_.push_back({{PartitionIndex(partitions.get<int32_t>(row)), Offset(offsets.get<int64_t>(row)),
                       times.is_null(row) ? tick : times.get<TimestampUs>(row)},
                      tick});
  }
}

std::vector<Evidence> EvidenceStore::store(std::string_view key, size_t& next, TimestampUs tick) {
  std::vector<Evidence> records = parse_evidence(records_.find(key).value_or(""));
  const size_t known = records.size();
  for (; next != SIZE_MAX && noted_[next].tick <= tick; next = noted_[next].next) records.push_back(noted_[next].record);
  if (records.size() == known) return records;
  if (!std::ranges::is_sorted(records, {}, order_of)) std::ranges::sort(records, {}, order_of);
  if (records.size() > kEvidenceMax) records.erase(records.begin(), records.end() - kEvidenceMax);
  records_.put(key, bytes_of(records));
  return records;
}

void EvidenceStore::store() {
  if (!chains_) return;
  for (Origin& origin : origins_) {
    // In the order of their first records, so that consecutive chains are close in noted_.
    for (const streams::Table::RowRef& place : std::exchange(origin.chains, {})) {
      auto chain = streams::load_stored<Chain>(place.row.data());
      if (chain.first != SIZE_MAX) store(place.key, chain.first, INT64_MAX);
    }
    origin.numbers = {};
  }
  chains_.reset();
  noted_ = std::vector<Noted>();
}

std::vector<Evidence> EvidenceStore::find(std::string_view key, std::string_view row, TimestampUs tick) {
  if (origins_.empty()) return {};
  if (const Lineage& first = origins_.front().lineage; origins_.size() == 1 && first.columns == definition_.key)
    return stored(key, tick);
  columnar::BatchBuilder builder(definition_.plan->schema);
  const Result<void> read = read_row(row, builder);
  WEIR_ASSERT(read, read.error().message());
  const columnar::Batch values = builder.finish();
  std::vector<Evidence> found;
  for (const Origin& origin : origins_) {
    std::string place = origin.prefix;
    append_key(place, values, 0, origin.lineage.columns);
    std::vector<Evidence> records = stored(place, tick);
    if (origin.lineage.window) keep_window(records, *origin.lineage.window, values);
    for (Evidence& record : records) record.topic = origin.topic;
    found.insert(found.end(), records.begin(), records.end());
  }
  std::ranges::sort(found, {}, order_of);
  found.erase(std::ranges::unique(found, {}, order_of).begin(), found.end());
  if (found.size() > kEvidenceMax) found.erase(found.begin(), found.end() - kEvidenceMax);
  return found;
}

std::vector<Evidence> EvidenceStore::stored(std::string_view key, TimestampUs tick) {
  char* const place = chains_ && chains_->find(key) ? chains_->edit(key, sizeof(Chain)).row.data() : nullptr;
  Chain chain = place != nullptr ? streams::load_stored<Chain>(place) : Chain();
  std::vector<Evidence> records = store(key, chain.first, tick);
  if (place != nullptr) streams::store_at(place, chain);
  return records;
}

}  // namespace weir::alert
