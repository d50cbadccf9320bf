// weir bench connections: what an idle connection costs a broker.
#include <cstdio>

#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/bench/bench_command.h"
#include "weir/bench/broker_watch.h"
#include "weir/bench/own_connection.h"
#include "weir/command/json_text.h"

namespace weir::bench {

namespace {

constexpr std::string_view kConnectionsPage = R"(weir bench connections: measure the broker's cost per idle connection

usage: weir bench connections [N] [options]

  N                           number of connections to one broker (default 1000); each sends one ApiVersions request
  --hold TIME                 how long to keep them open (default 2s)

  --pid PID                   broker process to measure (default: the local process on that port)
  {connection options}
  --json                      print one JSON object

example
  weir bench connections 10000
)";

struct ConnectionsArgs {
  ClusterArgs cluster;
  std::optional<int32_t> pid;  // of the broker; found by its port when it runs here
  uint32_t count = 1000;
  int64_t hold_ms = 2000;
};

constexpr uint32_t kOpeningMax = 64;
constexpr Duration kSettle = 500ms;

struct Opening {
  std::vector<client::ConnectionPtr> open;
  std::optional<Error> error;
  uint32_t begun = 0;
};

Task<void> open_some(ClientContext* context, runtime::TaskGroup* loops, Opening* opening, uint32_t wanted) {
  const runtime::Endpoint to = context->cluster.brokers().front().endpoint;
  while (!opening->error && !context->stop.stop_requested() && opening->begun < wanted) {
    ++opening->begun;
    auto connection = co_await open_own_connection(*context, *loops, to, context->patience());
    if (connection) opening->open.push_back(std::move(*connection));
    else if (!opening->error) opening->error = connection.error();
  }
}

Task<Result<void>> hold_connections(ClientContext& context, ConnectionsArgs args) {
  WEIR_CO_CHECK(co_await context.cluster.all_topics(context.patience()));
  WEIR_CO_TRY(BrokerWatch watch, BrokerWatch::find(args.pid, {context.cluster.brokers().front().endpoint}));
  runtime::Executor& executor = context.env.executor;
  Progress progress;
  Opening opening;
  runtime::TaskGroup loops(executor);
  runtime::TaskGroup openers(executor);
  watch.begin();
  const uint64_t before = watch.resident();
  const MonoTime began = executor.now();
  for (uint32_t i = 0; i < kOpeningMax; ++i) openers.spawn(&open_some, &context, &loops, &opening, args.count);
  while (!openers.empty()) {
    progress.show({.what = "connections", .done = opening.open.size(), .total = args.count, .elapsed = executor.now() - began}, executor.now());
    (void)co_await openers.join(Deadline::at(executor.now() + 100ms));
  }
  const Duration opened_in = executor.now() - began;
  const auto opened = opening.open.size();
  (void)co_await sleep_until(executor, executor.now() + kSettle, context.stop);
  const auto to_open = watch.end();
  // What they cost while nothing happens on them.
  watch.begin();
  const MonoTime idle_began = executor.now();
  (void)co_await sleep_until(executor, idle_began + Duration(args.hold_ms * 1'000'000), context.stop);
  const double held = static_cast<double>((executor.now() - idle_began).count()) * 1e-9;
  const auto idle = watch.end();
  progress.finish();
  size_t alive = 0;
  for (const client::ConnectionPtr& connection : opening.open) {
    alive += connection->is_open() ? 1 : 0;
    connection->close();
  }
  (void)co_await loops.join();
  const double grown = to_open ? static_cast<double>(to_open->resident_bytes) - static_cast<double>(before) : 0;
  const double each = opened > 0 ? grown / static_cast<double>(opened) : 0;
  if (args.cluster.json) {
    std::string text = fmt::format("{{\"command\":\"connections\",\"asked\":{},\"opened\":{},\"alive_at_end\":{},\"seconds\":{:.4f}", args.count, opened, alive,
                                   static_cast<double>(opened_in.count()) * 1e-9);
    if (to_open && idle) {
      text += fmt::format(",\"broker\":{{\"process\":{},\"resident_before_bytes\":{},\"resident_bytes\":{},\"bytes_per_connection\":{:.0f},\"descriptors\":{},"
                          "\"cpu_seconds_to_open\":{:.2f},\"idle_seconds\":{:.2f},\"idle_cpu_seconds\":{:.2f}}}",
                          json_string(to_open->name), before, to_open->resident_bytes, each, to_open->descriptors, to_open->cpu_seconds, held, idle->cpu_seconds);
    }
    fmt::print("{}}}\n", text);
  } else {
    fmt::print("connections: {} of {} opened on {} in {}, {} alive after {:.1f} s\n", count_text(opened), count_text(args.count), context.bootstrap,
               duration_text(opened_in), count_text(alive), held);
    if (to_open && idle) {
      fmt::print("{:<13} {}: {} before, {} after: {} per connection\n", "broker", to_open->name, bytes_text(static_cast<double>(before)),
                 bytes_text(static_cast<double>(to_open->resident_bytes)), bytes_text(each));
      fmt::print("{:<13} {:.2f} s CPU to open them, {:.2f} s CPU while idle for {:.1f} s, {} file descriptors\n", "", to_open->cpu_seconds, idle->cpu_seconds, held,
                 count_text(to_open->descriptors));
    } else {
      fmt::print("{:<13} {}\n", "broker", watch.why());
    }
  }
  if (opening.error && !context.stop.stop_requested()) co_return fail(opening.error->within(fmt::format("connection {}", opened + 1)));
  co_return Result<void>();
}

int bench_connections(const ConnectionsArgs& args) { return run_with_connections(args.count, args, &hold_connections); }

void declare_connections(OptionList& options, ConnectionsArgs& args) {
  options.cluster(args.cluster);
  options.number("count", args.count, 1, 1'000'000);
  options.number("--pid", args.pid, 1, INT32_MAX);
  options.duration("--hold", args.hold_ms);
}

}  // namespace

extern constinit const Command kBenchConnectionsCommand{"bench connections", kConnectionsPage,
                                                        &command::action<declare_connections, bench_connections>};

}  // namespace weir::bench
