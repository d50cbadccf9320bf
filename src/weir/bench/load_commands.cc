// weir bench produce, consume and e2e.
#include <limits>

#include "weir/bench/bench_command.h"
#include "weir/bench/loads.h"

namespace weir::bench {
namespace {

constexpr uint64_t kBenchBytesMax = 1 << 30;  // a batch must be smaller than 2 GiB

// Declares the cluster options, the topic and --pid.
void declare_target_options(OptionList& options, LoadArgs& into) {
  options.cluster(into.cluster);
  options.number("--pid", into.pid, 1, INT32_MAX);
  options.text("topic", into.topic);
}

void declare_producer_options(OptionList& options, LoadArgs& into) {
  options.number("--partitions", into.partitions, 1, 1'000'000);
  options.number("--replicas", into.replicas, 1, 32'767);
  options.texts("--config", into.configs);
  options.flag("--keep", into.keep);
  options.number("--rate", into.rate, 0, std::numeric_limits<double>::max());
  options.bytes("--record-size", into.record_bytes, kBenchBytesMax);
  options.bytes("--batch-size", into.batch_bytes, kBenchBytesMax);
  options.number("--linger-ms", into.linger_ms, 0, 60'000);
  options.number("--keys", into.keys, 0, 1'000'000);
  options.compression(into.compression);
  options.one_of("--acks", into.acks, {"all", "1", "0"});
  options.number("--in-flight", into.in_flight, 1, 250);
  options.number("--connections", into.connections, 1, 10'000);
  options.number("--count", into.count);
  options.duration("--duration", into.duration_ms);
  options.duration("--warm-up", into.warm_up_ms);
}

void declare_consumer_options(OptionList& options, LoadArgs& into) {
  options.number("--fan-out", into.fan_out, 1, 1000);
  options.bytes("--fetch-size", into.fetch_bytes);
  options.duration("--wait", into.wait_ms, INT32_MAX);
  options.bytes("--min-bytes", into.bytes_min);
}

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

constexpr std::string_view kBenchConsumePage = R"(weir bench consume: measure consume throughput

usage: weir bench consume TOPIC [options]

  --from WHERE                beginning (default) or end
  --duration TIME             reread the topic from the beginning for this long (default: read it once)
  --warm-up TIME              unmeasured time before --duration (default 2s)
  --count N                   stop after N records
  --fan-out N                 number of consumers, each reading the whole topic (default 1)
  --connections N             connections per consumer (default 1)
  --fetch-size BYTES          maximum bytes per partition in a fetch response (default 1m)
  --wait TIME                 maximum time the broker waits for --min-bytes (default 500ms)
  --min-bytes BYTES           minimum size of a fetch response (default 1)

  --pid PID                   broker process to measure (default: the local process on that port)
  {connection options}
  --json                      print one JSON object

Records are counted from the batch headers and are not decoded.

examples
  weir bench consume clicks
  weir bench consume clicks --fan-out 10 --duration 20s
)";

Task<Result<void>> bench_consume(ClientContext& context, LoadArgs args) {
  if (args.topic.empty())
    co_return fail(ErrorCode::kInvalidArgument, "weir bench consume requires TOPIC; fill one with weir bench produce TOPIC");
  co_return co_await run_load(context, std::move(args), {.name = "consume", .reads = true});
}

void declare_bench_consume(OptionList& options, LoadArgs& args) {
  declare_target_options(options, args);
  declare_consumer_options(options, args);
  options.one_of("--from", args.from, {"beginning", "end"});
  options.number("--connections", args.connections, 1, 10'000);
  options.number("--count", args.count);
  options.duration("--duration", args.duration_ms);
  options.duration("--warm-up", args.warm_up_ms);
}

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

extern constinit const Command kBenchProduceCommand{"bench produce", kBenchProducePage,
                                                    &with_cluster<declare_bench_produce, bench_produce, OnInterrupt::kStop>};
extern constinit const Command kBenchConsumeCommand{"bench consume", kBenchConsumePage,
                                                    &with_cluster<declare_bench_consume, bench_consume, OnInterrupt::kStop>};
extern constinit const Command kBenchE2eCommand{"bench e2e", kBenchE2ePage,
                                                &with_cluster<declare_bench_e2e, bench_e2e, OnInterrupt::kStop>};

}  // namespace weir::bench
