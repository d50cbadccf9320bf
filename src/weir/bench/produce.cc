// weir bench produce.
#include "weir/bench/bench_command.h"
#include "weir/bench/loads.h"

namespace weir::bench {
namespace {

constexpr std::string_view kBenchProducePage = R"(weir bench produce: measure produce throughput and latency

usage: weir bench produce [TOPIC] [options]

  TOPIC                       an existing topic (default: create a temporary topic)
  --partitions N              partitions of the temporary topic (default 1)
  --replicas N                replication factor of the temporary topic (default 1)
  --config KEY=VALUE          option for the temporary topic; repeatable
  --keep                      keep the temporary topic after the run

load
  --rate N                    records per second over all connections (default 0: as fast as they are acknowledged)
  --record-size BYTES         value size (default 1k); values are letters that compress to about half
  --batch-size BYTES          maximum batch size (default 16k)
  --linger-ms MS              with --rate, how long to wait for a batch to fill (default 5)
  --keys N                    number of distinct keys, hashed to partitions (default 0: no keys)
  --compression CODEC         none (default), gzip, snappy, lz4 or zstd
  --acks ACKS                 all (default), 1 or 0
  --in-flight N               maximum in-flight requests per connection (default 5)
  --connections N             number of connections (default 1)

length of the run
  --duration TIME             measured time (default 10s)
  --count N                   send N records instead
  --warm-up TIME              unmeasured time before the run (default 2s)
  --verify                    afterwards, check that each acknowledged record is stored exactly once

  --pid PID                   broker process to measure (default: the local process on that port)
  {connection options}
  --json                      print one JSON object

examples
  weir bench produce --partitions 12 --batch-size 128k
  weir bench produce clicks --rate 20000 --record-size 100 --linger-ms 0 --keys 1000 --duration 1m
  weir bench produce --count 1000000 --verify --json
)";

Task<Result<void>> bench_produce(ClientContext& context, LoadArgs args) {
  co_return co_await run_load(context, std::move(args), {.name = "produce", .writes = true});
}

void declare_bench_produce(OptionList& options, LoadArgs& args) {
  declare_target_options(options, args);
  declare_producer_options(options, args);
  options.flag("--verify", args.verify);
}

}  // namespace

extern constinit const Command kBenchProduceCommand{"bench produce", kBenchProducePage,
                                                    &with_cluster<declare_bench_produce, bench_produce, OnInterrupt::kStop>};

}  // namespace weir::bench
