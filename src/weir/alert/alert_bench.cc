// The cost of an alert per event: while it catches up on the log, and live, when rows wait for the watermark.
#include <benchmark/benchmark.h>

#include "weir/alert/alert_fixture_test.h"
#include "weir/base/prng.h"

namespace weir::alert {
namespace {

constexpr TimestampUs kBegin = 1'774'700'000 * kSecondUs;

// `rate` events per second, `count` events per epoch. The watermark lags by `behind_us`.
void run_alert(benchmark::State& state, int64_t rate, int64_t count, int64_t behind_us) {
  Prng random(1);
  AlertDataflow part(hesitant_shopper(), {shop_source()});
  TimestampUs time = kBegin;
  int64_t offset = 0;
  uint64_t epoch = 0;
  for (auto _ : state) {
    state.PauseTiming();
    std::vector<columnar::Batch> batches;
    for (int64_t left = count; left > 0; left -= std::min<int64_t>(left, columnar::kBatchRowsMax)) {
      std::vector<ShopEvent> events;
      for (int64_t i = std::min<int64_t>(left, columnar::kBatchRowsMax); i > 0; --i) {
        time += kSecondUs / rate;
        events.push_back({random.between(1, 2'000'000), random.chance(90) ? "look" : "buy", time, 0, offset++});
      }
      batches.push_back(shop_batch(events));
    }
    state.ResumeTiming();
    for (const columnar::Batch& batch : batches) part.change(0, batch);
    settle(part, time - behind_us, time, ++epoch);
    for (streams::Table* table : part.tables()) table->take_changes([](std::string_view, std::optional<std::string_view>) {});
    part.on_durable(epoch);
  }
  state.SetItemsProcessed(state.iterations() * count);
}

void catching_up(benchmark::State& state) { run_alert(state, 5'000, 65'536, 0); }
void live(benchmark::State& state) { run_alert(state, 5'000, 250, 5 * kSecondUs); }
void a_quiet_shop(benchmark::State& state) { run_alert(state, 1, 1'000, 0); }
BENCHMARK(catching_up);
BENCHMARK(live);
BENCHMARK(a_quiet_shop);

}  // namespace
}  // namespace weir::alert
