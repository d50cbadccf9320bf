// weir bench consume.
#include "weir/bench/bench_command.h"
#include "weir/bench/loads.h"

namespace weir::bench {
namespace {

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

}  // namespace

extern constinit const Command kBenchConsumeCommand{"bench consume", kBenchConsumePage,
                                                    &with_cluster<declare_bench_consume, bench_consume, OnInterrupt::kStop>};

}  // namespace weir::bench
