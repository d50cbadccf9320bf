// weir demo check.
#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/command/command.h"
#include "weir/command/progress.h"
#include "weir/demo/demo_session.h"
#include "weir/demo/runner.h"

namespace weir::demo {

using command::Command;
using command::OptionList;
using command::Progress;

namespace {

struct DemoCheckArgs {
  uint64_t events = 1'000'000;
  uint64_t kills = 0;
  uint64_t seed = 1;
  std::optional<std::string> bootstrap;  // nullopt: start a temporary broker
  bool keep = false;
};

constexpr double kScenarioRate = 1000;  // events per second of event time
constexpr uint64_t kChunkEvents = 5000;
constexpr Duration kSendAllMax = std::chrono::minutes(10);
constexpr Duration kCompareMax = std::chrono::minutes(5);

Task<Result<void>> kill_process(DemoSession* session, bool is_sql_process, runtime::StopToken stop) {
  if (is_sql_process) co_return co_await session->node().kill_sql_process(stop);
  WEIR_CO_CHECK(co_await session->kill_and_restart(stop));
  co_return Result<void>();
}

Task<Result<bool>> check(runtime::Environment& env, DemoSession& session, const DemoCheckArgs& args, runtime::StopToken stop) {
  runtime::Executor& executor = env.executor;
  WEIR_CO_CHECK(co_await session.open(stop));
  const int64_t length_us = static_cast<int64_t>(static_cast<double>(args.events) / kScenarioRate * 1e6);
  EventProducer producer(session.cluster(), session.topic(),
                         Scenario(args.seed, env.clock.wall_ms() * 1000 - length_us, kScenarioRate));
  Progress progress;
  const MonoTime began = executor.now();
  Result<void> sent;
  uint64_t kills = 0;
  uint64_t sql_kills = 0;
  while (sent && producer.sent() < args.events) {
    sent = co_await producer.send(std::min(kChunkEvents, args.events - producer.sent()),
                                  {Deadline::at(executor.now() + kSendAllMax), stop});
    progress.show({.what = "events", .done = producer.sent(), .total = args.events, .elapsed = executor.now() - began},
                  executor.now());
    if (kills < args.kills && producer.sent() * (args.kills + 1) >= args.events * (kills + 1)) {
      ++kills;
      const bool kills_sql = !args.bootstrap && kills % 2 == 0;
      sql_kills += kills_sql ? 1 : 0;
      if (sent) sent = co_await kill_process(&session, kills_sql, stop);
    }
  }
  Result<Verification> verification =
      sent ? co_await session.compare(producer, kCompareMax, stop) : Result<Verification>(fail(sent.error()));
  co_await producer.close();
  progress.finish();
  if (!verification) co_return fail(verification.error());
  const double seconds = std::chrono::duration<double>(executor.now() - began).count();
  print_verification(*verification);
  if (sql_kills > 0) fmt::print("kills: {} of the broker, {} of the SQL process\n", kills - sql_kills, sql_kills);
  if (verification->is_exact()) {
    fmt::print("exact: {} events, {} kills, {} events per second from the first event to verified results\n",
               count_text(producer.sent()), kills,
               count_text(static_cast<uint64_t>(static_cast<double>(producer.sent()) / seconds)));
  }
  co_return verification->is_exact();
}

constexpr std::string_view kCheckPage =
    R"(weir demo check: run the shop demo at full speed with crashes, and verify the results

usage: weir demo check [options]

  --events N                  number of events (default 1000000)
  --kills N                   number of SIGKILLs (default 0), alternating between the broker and its SQL process;
                              the process restarts after each
  -b, --bootstrap-server LIST run weir sql run against this Kafka cluster (default: start a temporary broker)
  --seed N                    random seed for the events (default 1)
  --keep                      keep the temporary directory with the data and the log

Compares each shopper's page views and cart, the hourly conversion and the emails sent with the results expected
from the generated events. On success, the last line starts with "exact" and gives the event rate. If anything
differs, the exit code is 1.
)";

int run_check(const DemoCheckArgs& args) {
  return run_in_session(
      {.bootstrap = args.bootstrap, .keep = args.keep},
      [&](runtime::Environment& env, DemoSession& session, runtime::StopToken stop) { return check(env, session, args, stop); });
}

void declare_check(OptionList& options, DemoCheckArgs& args) {
  options.number("--events", args.events, 1, INT64_MAX);
  options.number("--kills", args.kills, 0, 10'000);
  options.bootstrap(args.bootstrap);
  options.number("--seed", args.seed, 0, INT64_MAX);
  options.flag("--keep", args.keep);
}

}  // namespace

extern constinit const Command kDemoCheckCommand{"demo check", kCheckPage, &command::action<declare_check, run_check>};

}  // namespace weir::demo
