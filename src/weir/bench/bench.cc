// weir bench: the parent of the benchmark commands.
#include "weir/command/command.h"

namespace weir::bench {

using command::Command;

namespace {

constexpr std::string_view kBenchPage = R"(weir bench: benchmark any Kafka-compatible broker

usage: weir bench COMMAND [options]

  produce [TOPIC]             measure produce throughput and latency, at a fixed rate or at full speed
  consume TOPIC               measure consume throughput
  e2e [TOPIC]                 measure end-to-end latency from producer to consumer
  connections [N]             measure the broker's cost per idle connection
  groups                      measure consumer group rebalance times

Latency is measured from each record's scheduled send time, so a stall counts against every record that it delays
(no coordinated omission). For a local broker, its CPU time and memory are also reported. The load generator uses
one thread.

examples
  weir bench produce --partitions 12 --batch-size 128k --duration 20s
  weir bench e2e --rate 10000 --duration 30s --bootstrap-server kafka1:9092
)";

}  // namespace

extern constinit const Command kBenchCommand{"bench", kBenchPage, nullptr};

}  // namespace weir::bench
