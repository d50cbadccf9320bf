// weir bench e2e.
#include "weir/bench/bench_command.h"
#include "weir/bench/loads.h"

namespace weir::bench {
namespace {

constexpr std::string_view kBenchE2ePage = R"(weir bench e2e: measure end-to-end latency from producer to consumer

usage: weir bench e2e [TOPIC] [options]

Combines weir bench produce and weir bench consume; see their help for details of the options. By default it sends
10,000 records of 100 bytes per second without lingering. The command fails unless every acknowledged record
arrives exactly once.

  --rate N                    records per second (default 10000)
  --record-size BYTES         (default 100)      --batch-size BYTES   (default 16k)
  --linger-ms MS              (default 0)        --keys N             (default 0)
  --partitions N              (default 1)        --replicas N         (default 1)
  --config KEY=VALUE          option for the temporary topic; --keep keeps the topic after the run
  --compression CODEC         (default none)     --acks all|1|0       (default all)
  --in-flight N               (default 5)        --connections N      (default 1)
  --duration TIME             (default 10s)      --count N            --warm-up TIME (default 2s)
  --fan-out N                 number of consumers, each reading the whole topic (default 1); the first is verified
  --fetch-size BYTES          (default 1m)       --wait TIME          (default 500ms)   --min-bytes BYTES (default 1)

  --pid PID                   broker process to measure (default: the local process on that port)
  {connection options}
  --json                      print one JSON object

examples
  weir bench e2e --rate 100000 --partitions 4 --linger-ms 1 --duration 30s
)";

Task<Result<void>> bench_e2e(ClientContext& context, LoadArgs args) {
  co_return co_await run_load(context, std::move(args), {.name = "e2e", .writes = true, .reads = true});
}

void declare_bench_e2e(OptionList& options, LoadArgs& args) {
  args.rate = 10'000;
  args.record_bytes = 100;
  args.linger_ms = 0;
  declare_target_options(options, args);
  declare_producer_options(options, args);
  declare_consumer_options(options, args);
}

}  // namespace

extern constinit const Command kBenchE2eCommand{"bench e2e", kBenchE2ePage,
                                                &with_cluster<declare_bench_e2e, bench_e2e, OnInterrupt::kStop>};

}  // namespace weir::bench
