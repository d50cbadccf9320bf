// weir demo run: streams shop events into a live dashboard, reports the alert emails, and kills the node once to show recovery.
// The story with sensors is in sensors_demo.h.
#include <unistd.h>

#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/command/client_command.h"
#include "weir/command/command.h"
#include "weir/command/progress.h"
#include "weir/demo/demo_session.h"
#include "weir/demo/orders_database.h"
#include "weir/demo/runner.h"
#include "weir/demo/sensors_demo.h"

namespace weir::demo {

using command::Command;
using command::OptionList;
using command::Progress;

namespace {

constexpr uint64_t kDefaultEventRate = 200;

struct DemoRunArgs {
  std::string story = "shop";
  std::optional<int64_t> length_ms;  // nullopt: until Ctrl-C on a terminal, otherwise one minute
  uint16_t port = 9092;
  uint64_t rate = 0;  // events per second; 0 until the default is applied
  uint64_t seed = 1;
  std::optional<std::string> postgres_url;
  bool no_kill = false;
  bool keep = false;
};

constexpr Duration kHistory = std::chrono::minutes(30);  // backfilled, so that the charts are not empty
constexpr Duration kTick = 20ms;
constexpr Duration kKillAfter = 30s;
constexpr Duration kMailPollInterval = 1s;
constexpr Duration kSendMax = std::chrono::minutes(2);
constexpr Duration kCatchUpMax = std::chrono::minutes(1);
constexpr int64_t kSecondsWithoutTerminal = 60;

std::optional<int64_t> demo_length_ms(const DemoRunArgs& args) {
  if (args.length_ms) return args.length_ms;
  return ::isatty(STDOUT_FILENO) != 0 ? std::nullopt : std::optional(kSecondsWithoutTerminal * 1000);
}

class LiveDemo {
 public:
  LiveDemo(runtime::Environment& env, DemoSession& session, const DemoRunArgs& args, runtime::StopToken stop)
      : env_(env), executor_(env.executor), session_(session), args_(args), stop_(std::move(stop)) {}

  Task<Result<bool>> run() {
    WEIR_CO_TRY(const Duration took, co_await session_.open(stop_));
    fmt::print("weir started in {} ms with an empty data directory\n\n", took.count() / 1'000'000);
    if (!args_.postgres_url) co_return co_await run_shop();
    OrdersDatabase& database = database_.emplace(env_, *args_.postgres_url);
    const Result<void> opened = co_await database.open(session_.node());
    Result<bool> outcome = false;
    if (opened)
      outcome = co_await run_shop();
    else
      outcome = fail(opened.error());
    const Result<void> closed = co_await database.close(session_.node(), args_.keep && opened);
    if (closed) co_return outcome;
    command::report(closed.error());
    co_return outcome ? Result<bool>(false) : outcome;
  }

 private:
  Task<Result<bool>> run_shop() {
    fmt::print("  Dashboard   {}\n", session_.node().url("/dashboards/shop"));
    fmt::print("  Shop        {}\n", session_.storefront().url());
    fmt::print("  Inbox       {}\n", session_.node().url("/inbox"));
    fmt::print("  Kafka       {}, topic {}\n", session_.bootstrap(), session_.topic());
    if (database_) fmt::print("  PostgreSQL  table weir_demo.orders, through the view revenue, to the table weir_demo.revenue\n");
    fmt::print("\n");
    (void)std::fflush(stdout);

    const int64_t history_us = kHistory.count() / 1000;
    start_us_ = env_.clock.wall_ms() * 1000 - history_us;
    EventProducer producer(session_.cluster(), session_.topic(),
                           Scenario(args_.seed, start_us_, static_cast<double>(args_.rate)));
    if (database_) producer.collect_purchases();
    Result<bool> outcome = co_await run_live(producer);
    co_await producer.close();
    co_return outcome;
  }

  void print_status(std::string_view message) {
    progress_.finish();
    demo::print_status(executor_.now() - began_, message);
  }

  // Sends the events that are due. The first call sends the whole backfill.
  Task<Result<void>> send_due(EventProducer& producer) {
    const double elapsed = static_cast<double>(env_.clock.wall_ms() * 1000 - start_us_) * 1e-6;
    const auto due = static_cast<uint64_t>(elapsed * static_cast<double>(args_.rate));
    const client::Patience patience{Deadline::at(executor_.now() + kSendMax), stop_};
    if (due > producer.sent()) WEIR_CO_CHECK(co_await producer.send(due - producer.sent(), patience));
    if (database_) WEIR_CO_CHECK(co_await database_->store(producer.take_purchases()));
    co_return Result<void>();
  }

  Task<Result<bool>> verify_warehouse() {
    if (!database_) co_return true;
    WEIR_CO_TRY(const uint64_t different, co_await database_->compare(kCatchUpMax, stop_));
    fmt::print("compared: the warehouse table with {} orders in PostgreSQL\n", count_text(database_->orders()));
    if (different > 0) fmt::print("different: {} rows of weir_demo.revenue\n", different);
    co_return different == 0;
  }

  Task<Result<bool>> run_live(EventProducer& producer) {
    began_ = executor_.now();
    WEIR_CO_CHECK(co_await send_due(producer));
    print_status(fmt::format("loaded {} events for the last 30 minutes; now sending {} per second", count_text(producer.sent()),
                             args_.rate));
    const std::optional<int64_t> length = demo_length_ms(args_);
    const Duration kill_after = length ? std::min<Duration>(kKillAfter, Duration(*length * 500'000)) : kKillAfter;
    MonoTime next_mail_poll = executor_.now();
    bool has_killed = args_.no_kill;
    while (!stop_.stop_requested() && (!length || !has_killed || executor_.now() - began_ < Duration(*length * 1'000'000))) {
      WEIR_CO_CHECK(co_await send_due(producer));
      if (!has_killed && executor_.now() - began_ >= kill_after) {
        has_killed = true;
        WEIR_CO_TRY(const Duration took, co_await session_.kill_and_restart(stop_));
        print_status(fmt::format("the node was killed with SIGKILL and recovered in {} ms; the dashboard continues",
                                 took.count() / 1'000'000));
      }
      if (executor_.now() >= next_mail_poll) {
        next_mail_poll = executor_.now() + kMailPollInterval;
        if (const auto mail = co_await newest_mail(env_, session_.node(), last_mail_)) print_status("email to " + *mail);
      }
      progress_.show_text(
          fmt::format("{} events   {}   Ctrl-C to stop", count_text(producer.sent()), session_.node().url("/dashboards/shop")),
          executor_.now());
      (void)co_await runtime::sleep_until(executor_, executor_.now() + kTick, stop_);
    }
    progress_.finish();
    if (stop_.stop_requested()) {
      fmt::print("\nstopped after {} events\n", count_text(producer.sent()));
      co_return true;
    }
    print_status("verifying the views against the events sent");
    WEIR_CO_TRY(const Verification verification, co_await session_.compare(producer, kCatchUpMax, stop_));
    print_verification(verification);
    WEIR_CO_TRY(const bool is_warehouse_exact, co_await verify_warehouse());
    const bool is_exact = verification.is_exact() && is_warehouse_exact;
    if (is_exact) fmt::print("exact: {} events\n", count_text(producer.sent()));
    co_return is_exact;
  }

  runtime::Environment& env_;
  runtime::Executor& executor_;
  DemoSession& session_;
  const DemoRunArgs& args_;
  runtime::StopToken stop_;
  std::optional<OrdersDatabase> database_;
  Progress progress_;
  int64_t start_us_ = 0;
  MonoTime began_;
  std::string last_mail_;
};

Task<Result<bool>> run_live_demo(runtime::Environment& env, DemoSession& session, const DemoRunArgs& args,
                                 runtime::StopToken stop) {
  LiveDemo show(env, session, args, std::move(stop));
  co_return co_await show.run();
}

int run_sensors_demo(const DemoRunArgs& args) {
  if (args.rate != 0 || args.postgres_url) {
    command::report(fmt::format("{} applies only to --story shop", args.rate != 0 ? "--rate" : "--postgres"));
    return command::kUsage;
  }
  // With one partition, the alert does not depend on the order in which the backfill is read.
  return run_in_session({.port = args.port, .partitions = 1, .keep = args.keep, .story = Story::kSensors},
                        [&](runtime::Environment& env, DemoSession& session, runtime::StopToken stop) {
                          return run_sensors(env, session, args.seed, demo_length_ms(args), std::move(stop));
                        });
}

int run_demo(DemoRunArgs args) {
  if (args.story == "sensors") return run_sensors_demo(args);
  if (args.rate == 0) args.rate = kDefaultEventRate;
  return run_in_session({.port = args.port, .keep = args.keep, .has_storefront = true},
                        [&](runtime::Environment& env, DemoSession& session, runtime::StopToken stop) {
                          return run_live_demo(env, session, args, std::move(stop));
                        });
}

constexpr std::string_view kPage = R"(weir demo run: run a shop or sensor demo with a live dashboard and email alerts

usage: weir demo run [options]

  --story NAME     shop (default): an online shop that produces to Kafka; sensors: temperature sensors that publish over MQTT
  --seconds TIME   stop after this time; the shop then verifies its results (default: until Ctrl-C; 1m without a terminal)
  --port N         broker port (default 9092, or the next free port)
  --seed N         random seed for the events (default 1)
  --keep           keep the temporary directory with the data and the log, and the tables in PostgreSQL

options of the shop:
  --rate N         events per second (default 200)
  --no-kill        do not kill the node; by default it gets SIGKILL after 30 seconds and is restarted
  --postgres URL   also store the orders in this database, and maintain a warehouse table there from their changes

The demo runs in a temporary directory that is deleted at the end. Its SQL is in demo/shop.sql or demo/sensors.sql.
The shop also serves a page for shoppers, which calls the endpoints of demo/storefront.sql.

With --postgres, it creates the schema weir_demo and a replication slot, and drops both at the end. The server needs
wal_level = logical, and the user the REPLICATION attribute. The password is read from $PGPASSWORD.
)";

void declare_run(OptionList& options, DemoRunArgs& args) {
  options.one_of("--story", args.story, {"shop", "sensors"});
  options.duration("--seconds", args.length_ms);
  options.number("--rate", args.rate, 50, 100'000);
  options.number("--port", args.port, 1, 65'533);
  options.flag("--no-kill", args.no_kill);
  options.number("--seed", args.seed, 0, INT64_MAX);
  options.text("--postgres", args.postgres_url);
  options.flag("--keep", args.keep);
}

}  // namespace

extern constinit const Command kDemoRunCommand{"demo run", kPage, &command::action<declare_run, run_demo>};

}  // namespace weir::demo
