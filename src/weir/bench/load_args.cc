#include "weir/bench/load_args.h"

#include <limits>

namespace weir::bench {
namespace {

constexpr uint64_t kBenchBytesMax = 1 << 30;  // a batch must be smaller than 2 GiB

}  // namespace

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

}  // namespace weir::bench
