// Runs one alert over some rows and delivers its messages, as the engine does:  weir_alert_deliver NAME=VALUE...
//
// Waits until each firing is settled or has had `tries` attempts, or until `patience_ms` has passed. Then prints one line per
// firing: STATE ATTEMPTS ID LAST_ERROR.
#include <cstdlib>
#include <map>

#include <fmt/core.h>

#include "weir/alert/delivery/dispatcher.h"
#include "weir/runtime/real/process.h"
#include "weir/streams/job/durable_epoch_tracker.h"
#include "weir/streams/job/job.h"

namespace {

using namespace weir;
using alert::Firing;
using alert::Notification;
using Settings = std::map<std::string, std::string>;

streams::SourceDefinition source() {
  using columnar::TypeKind;
  return {.name = "events",
          .topic = "events",
          .schema = streams::source_schema(
              {{"id", {TypeKind::kBigint}}, {"name", {TypeKind::kText}}, {"at", {TypeKind::kTimestamptz}}}),
          .declared = 3,
          .time_column = 2};
}

columnar::Batch rows(int64_t count, const std::string& name, columnar::TimestampUs time) {
  columnar::BatchBuilder builder(source().schema);
  for (int64_t i = 0; i < count; ++i) {
    builder.column(0).add(i);
    builder.column(1).add_text(name);
    builder.column(2).add(time);
    builder.column(3).add_null();
    builder.column(4).add(int32_t{0});
    builder.column(5).add(i);
    builder.column(6).add(time);
    builder.column(7).add_null();
    builder.end_row();
  }
  return builder.finish();
}

alert::Definition definition(const Settings& settings) {
  alert::Definition made{.name = "test", .key = {0}};
  made.plan = std::make_shared<const streams::PlanNode>(
      streams::PlanNode{.kind = streams::PlanNode::Kind::kSource, .schema = source().schema, .name = "events"});
  for (const auto kind : {Notification::Kind::kEmail, Notification::Kind::kWebhook}) {
    const std::string prefix = kind == Notification::Kind::kEmail ? "email." : "webhook.";
    Notification notification{.kind = kind};
    for (const auto& [name, value] : settings) {
      if (name.starts_with(prefix)) notification.arguments.push_back({name.substr(prefix.size()), value});
    }
    if (!notification.arguments.empty()) made.notifications.push_back(std::move(notification));
  }
  return made;
}

std::string setting(const Settings& settings, const std::string& name, std::string otherwise) {
  const auto found = settings.find(name);
  return found == settings.end() ? otherwise : found->second;
}

void settle(alert::AlertDataflow& part, uint64_t epoch, columnar::TimestampUs now) {
  const streams::Frontier at{.epoch = epoch, .watermark = now, .now = now};
  while (part.finish_epoch(at) == streams::Step::kMoreOutput) {
  }
  part.publish(at);
  part.on_durable(epoch);
}

runtime::Task<int> deliver(runtime::Environment& env, Settings settings) {
  alert::SenderOptions options{.smtp_url = setting(settings, "smtp_url", ""),
                               .smtp_from = setting(settings, "smtp_from", "Weir <weir@shop.example>"),
                               .smtp_password_file = setting(settings, "smtp_password_file", ""),
                               .ca_file = setting(settings, "ca_file", ""),
                               .outbound = http::OutboundRules::parse(setting(settings, "outbound", "loopback")).value(),
                               .timeout = std::chrono::milliseconds(std::atoi(setting(settings, "timeout_ms", "5000").c_str()))};
  client::Cluster cluster(env, {.bootstrap = {{"127.0.0.1", 9092}}});  // never used
  streams::Job job(env, cluster, {}, {}, {});
  job.durable_epoch_tracker()->advance(INT64_MAX);  // the job does not run
  alert::AlertDataflow part(definition(settings), {source()});
  alert::Dispatcher dispatcher(env, std::move(options));
  dispatcher.add(part, job);

  const columnar::TimestampUs begin = env.clock.wall_ms() * 1000;
  part.change(0, rows(std::atoi(setting(settings, "rows", "1").c_str()), setting(settings, "name", ""), begin - 2'000'000));
  settle(part, 1, begin);
  const MonoTime until =
      env.executor.now() + std::chrono::milliseconds(std::atoi(setting(settings, "patience_ms", "50000").c_str()));
  const auto tries = static_cast<uint32_t>(std::atoi(setting(settings, "tries", "1000").c_str()));
  const auto is_pending = [&](const Firing& firing) {
    // A firing fails with its first failed message, while the others may still be in flight.
    const bool is_open = firing.state == Firing::State::kPending || (firing.state == Firing::State::kFailed && part.unsent() > 0);
    return is_open && firing.attempts < tries;
  };
  std::vector<Firing> firings = part.firings(SIZE_MAX);
  while (std::ranges::any_of(firings, is_pending) && env.executor.now() < until) {
    (void)co_await runtime::sleep_until(env.executor, env.executor.now() + 10ms);
    firings = part.firings(SIZE_MAX);
  }
  job.durable_epoch_tracker()->close();
  co_await dispatcher.remove(part);
  for (const Firing& firing : part.firings(SIZE_MAX)) {
    fmt::print("{} {} {:016x} {}\n", name_of(firing.state), firing.attempts, firing.id, firing.last_error);
  }
  co_return 0;
}

}  // namespace

int main(int count, char** arguments) {
  Settings settings;
  for (int i = 1; i < count; ++i) {
    const std::string_view argument = arguments[i];
    const size_t equals = std::min(argument.find('='), argument.size());
    settings[std::string(argument.substr(0, equals))] = argument.substr(std::min(equals + 1, argument.size()));
  }
  runtime::RealProcess process({.log_level = LogLevel::kError});
  return process.run(deliver, std::move(settings));
}
