// The cost of parsing a shop event into columns, and of encoding a bigint as a key and as a row. One item is one event or value.

#include <benchmark/benchmark.h>

#include <string>
#include <vector>

#include <fmt/core.h>

#include "weir/columnar/json/json_reader.h"
#include "weir/columnar/row.h"

namespace weir::columnar {
namespace {

SchemaPtr events_schema() {
  return std::make_shared<const Schema>(Schema{{{"event", {TypeKind::kText}},
                                                {"user_id", {TypeKind::kBigint}},
                                                {"product_id", {TypeKind::kBigint}},
                                                {"product", {TypeKind::kText}},
                                                {"price", {TypeKind::kNumeric, 10, 2}},
                                                {"quantity", {TypeKind::kInteger}},
                                                {"at", {TypeKind::kTimestamptz}}}});
}

// Records like those of the shop demo.
std::vector<std::string> shop_records() {
  constexpr std::string_view kEvents[] = {"view", "click", "view", "cart", "view", "purchase"};
  constexpr std::string_view kProducts[] = {"Heron rain jacket", "Kettle", "Reading lamp", "Merino socks, two pairs"};
  std::vector<std::string> records;
  for (int i = 0; i < 1000; ++i) {
    records.push_back(fmt::format(
        R"({{"event":"{}","user_id":{},"product_id":{},"product":"{}","price":{}.{}0,"quantity":{},"at":"2026-12-18T06:{:02}:{:02}.{:03}Z"}})",
        kEvents[i % 6], i * 7919 % 5000, i % 60, kProducts[i % 4], 5 + i * 31 % 300, i % 10, 1 + i % 3, i / 60 % 60, i % 60,
        i * 37 % 1000));
  }
  return records;
}

void read_events(benchmark::State& state, std::optional<std::vector<size_t>> wanted) {
  const std::vector<std::string> records = shop_records();
  const SchemaPtr schema = events_schema();
  JsonReader reader(schema, schema->fields.size(), EpochUnit::kNone, std::move(wanted));
  BatchBuilder builder(schema);
  size_t next = 0;
  for (auto _ : state) {
    if (!reader.read(records[next], builder)) state.SkipWithError("an event was rejected");
    builder.end_row();
    next = next + 1 == records.size() ? 0 : next + 1;
    if (builder.is_full()) benchmark::DoNotOptimize(builder.finish());
  }
  state.SetItemsProcessed(static_cast<int64_t>(state.iterations()));
}
BENCHMARK_CAPTURE(read_events, all_columns, std::nullopt);
BENCHMARK_CAPTURE(read_events, three_columns, std::vector<size_t>{0, 1, 6});
BENCHMARK_CAPTURE(read_events, no_columns, std::vector<size_t>{});

Batch bigints() {
  BatchBuilder builder(std::make_shared<const Schema>(Schema{{{"user_id", {TypeKind::kBigint}}}}));
  for (int64_t i = 0; i < kBatchRowsMax; ++i) {
    builder.column(0).add(i * 7919 % 100'000);
    builder.end_row();
  }
  return builder.finish();
}

void key_of_bigint(benchmark::State& state) {
  const Batch batch = bigints();
  std::string key;
  uint32_t row = 0;
  for (auto _ : state) {
    key.clear();
    append_key(key, *batch.columns[0], row);
    benchmark::DoNotOptimize(key.data());
    row = (row + 1) % kBatchRowsMax;
  }
  state.SetItemsProcessed(static_cast<int64_t>(state.iterations()));
}
BENCHMARK(key_of_bigint);

void row_of_bigint(benchmark::State& state) {
  const Batch batch = bigints();
  std::string bytes;
  uint32_t row = 0;
  for (auto _ : state) {
    bytes.clear();
    append_row(bytes, batch, row);
    benchmark::DoNotOptimize(bytes.data());
    row = (row + 1) % kBatchRowsMax;
  }
  state.SetItemsProcessed(static_cast<int64_t>(state.iterations()));
}
BENCHMARK(row_of_bigint);

void read_events_row(benchmark::State& state) {
  const SchemaPtr schema = events_schema();
  JsonReader reader(schema, schema->fields.size());
  BatchBuilder builder(schema);
  if (!reader.read(shop_records().front(), builder)) state.SkipWithError("an event was rejected");
  builder.end_row();
  std::string bytes;
  append_row(bytes, builder.finish(), 0);
  for (auto _ : state) {
    if (!read_row(bytes, builder)) state.SkipWithError("a row was rejected");
    if (builder.is_full()) benchmark::DoNotOptimize(builder.finish());
  }
  state.SetItemsProcessed(static_cast<int64_t>(state.iterations()));
}
BENCHMARK(read_events_row);

}  // namespace
}  // namespace weir::columnar
