#include "weir/streams/state/table.h"

#include <benchmark/benchmark.h>

#include <cstring>
#include <optional>
#include <string>
#include <string_view>

#include "weir/base/prng.h"
#include "weir/streams/state/spill.h"
#include "weir/streams/state/table_rows.h"

namespace weir::streams {
namespace {

constexpr size_t kGroups = 1'000'000;
constexpr size_t kUpdatesPerEpoch = 65'536;

std::string_view key_of(uint64_t group, char (&bytes)[9]) {
  bytes[0] = 1;
  for (int i = 0; i < 8; ++i) bytes[8 - i] = static_cast<char>(group >> (8 * i));
  return {bytes, sizeof bytes};
}

// Increments the counts of random groups, and takes the changes after each epoch.
void count_groups(benchmark::State& state, Table::Order order) {
  Table table("t", order);
  char key[9];
  for (uint64_t i = 0; i < kGroups; ++i) table.edit(key_of(i, key), 8);
  uint64_t bytes = 0;
  const auto take = [&](std::string_view changed, std::optional<std::string_view> row) { bytes += changed.size() + row->size(); };
  table.take_changes(take);
  Prng random(1);
  size_t updates = 0;
  for (auto _ : state) {
    const Table::RowRef place = table.edit(key_of(random.below(kGroups), key), 8);
    int64_t count;
    std::memcpy(&count, place.row.data(), 8);
    ++count;
    std::memcpy(place.row.data(), &count, 8);
    if (++updates % kUpdatesPerEpoch == 0) table.take_changes(take);
  }
  state.SetItemsProcessed(static_cast<int64_t>(updates));
  state.counters["bytes_per_row"] = static_cast<double>(table.bytes()) / kGroups;
}
BENCHMARK_CAPTURE(count_groups, hashed, Table::Order::kHashed);
BENCHMARK_CAPTURE(count_groups, sorted, Table::Order::kSorted);

// Inserts and erases rows, as min() does with its values.
void insert_and_erase(benchmark::State& state, Table::Order order) {
  Table table("t", order);
  char key[9];
  for (uint64_t i = 0; i < kGroups; ++i) table.put(key_of(i * 7919 % kGroups, key), {});
  const auto take = [](std::string_view, std::optional<std::string_view>) {};
  table.take_changes(take);
  Prng random(1);
  size_t updates = 0;
  for (auto _ : state) {
    const uint64_t group = random.below(kGroups);
    if (!table.erase(key_of(group, key))) table.put(key_of(group, key), {});
    if (++updates % kUpdatesPerEpoch == 0) table.take_changes(take);
  }
  state.SetItemsProcessed(static_cast<int64_t>(updates));
}
BENCHMARK_CAPTURE(insert_and_erase, hashed, Table::Order::kHashed);
BENCHMARK_CAPTURE(insert_and_erase, sorted, Table::Order::kSorted);

// Restores a sorted table whose keys are a partition key and a sort key, as recovery does.
void restore_sorted(benchmark::State& state) {
  char key[9];
  std::string both;
  for (auto _ : state) {
    Table table("t", Table::Order::kSorted);
    Prng random(1);
    for (uint64_t i = 0; i < kGroups; ++i) {
      both = key_of(random.below(1000), key);
      both += key_of(i, key);
      table.rows().restore(both, "a row");
    }
    table.rows().order();
    state.counters["bytes_per_row"] = static_cast<double>(table.bytes()) / kGroups;
  }
  state.SetItemsProcessed(state.iterations() * static_cast<int64_t>(kGroups));
}
BENCHMARK(restore_sorted)->Unit(benchmark::kMillisecond);

// Adds new groups, then updates random ones. The table is spilled whenever it exceeds state.range(0) MiB.
void count_spilled_groups(benchmark::State& state) {
  const auto limit = static_cast<size_t>(state.range(0)) << 20;
  const auto updates = static_cast<uint64_t>(state.range(1));
  char key[9];
  for (auto _ : state) {
    Table table("t", Table::Order::kHashed);
    Table* const tables[] = {&table};
    Prng random(1);
    for (uint64_t i = 0; i < kGroups + updates; ++i) {
      ++table.edit(key_of(i < kGroups ? i : random.below(kGroups), key), 8).row[0];
      if (i % kUpdatesPerEpoch != 0) continue;
      table.take_changes([](std::string_view, std::optional<std::string_view>) {});
      if (table.bytes() > limit) spill_to_memory(tables);
    }
  }
  state.SetItemsProcessed(state.iterations() * static_cast<int64_t>(kGroups + updates));
}
BENCHMARK(count_spilled_groups)->ArgsProduct({{4, 1024}, {0, kGroups}})->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace weir::streams
