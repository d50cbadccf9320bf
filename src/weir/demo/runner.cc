#include "weir/demo/runner.h"

#include <cstdio>

#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/codec/json.h"
#include "weir/command/client_command.h"
#include "weir/http/fetch.h"

namespace weir::demo {

using command::kDone;
using command::kFailed;
using command::kInterrupted;
using command::report;
using command::watch_interrupts;

void print_verification(const Verification& verification) {
  fmt::print(
      "compared: page views of {} shoppers, {} carts, {} hours, {} recommendations, {} emails sent and {} listed as missed\n",
      count_text(verification.users), count_text(verification.carts), verification.hours, verification.recommendations,
      count_text(verification.emails), count_text(verification.missed));
  for (const std::string& difference : verification.differences) fmt::print("different: {}\n", difference);
}

void print_status(Duration elapsed, std::string_view message) {
  const int64_t seconds = elapsed / 1s;
  fmt::print("{:02}:{:02}  {}\n", seconds / 60, seconds % 60, message);
  (void)std::fflush(stdout);
}

Task<std::optional<std::string>> newest_mail(runtime::Environment& env, const DemoNode& node, std::string& last_id) {
  const Deadline soon = Deadline::at(env.executor.now() + 1s);
  const auto response = co_await http::fetch(
      env, node.http(), {.method = "GET", .target = "/api/firings?limit=20", .fields = {}, .body = ""}, soon);
  if (!response || response->status != 200) co_return std::nullopt;
  const Result<codec::JsonValue> parsed = codec::parse_json(response->body);
  const codec::JsonValue* const firings = parsed ? parsed->field("firings") : nullptr;
  if (firings == nullptr) co_return std::nullopt;
  for (const codec::JsonValue& firing : firings->items) {
    const codec::JsonValue* const state = firing.field("state");
    if (state == nullptr || state->text != "sent") continue;
    const codec::JsonValue* const id = firing.field("id");
    const codec::JsonValue* const to = firing.field("to");
    const codec::JsonValue* const subject = firing.field("subject");
    if (id == nullptr || to == nullptr || subject == nullptr || id->text == last_id) co_return std::nullopt;
    last_id = id->text;
    co_return fmt::format("{}: {}", to->text, subject->text);
  }
  co_return std::nullopt;
}

int run_in_session(DemoOptions options, const DemoAction& action) {
  runtime::RealProcess process({.log_level = LogLevel::kError, .holds_signals = true});
  return process.run(
      [](runtime::Environment& env, DemoOptions options, runtime::RealLoop* loop, const DemoAction* action) -> Task<int> {
        runtime::Signals signals(*loop);
        runtime::StopSource stop;
        runtime::TaskGroup watching(env.executor);
        watching.spawn(&watch_interrupts, &signals, &stop);
        DemoSession session(env, std::move(options));
        const Result<bool> outcome = co_await (*action)(env, session, stop.token());
        co_await session.close();
        signals.close();
        (void)co_await watching.join();
        if (outcome) co_return *outcome ? kDone : kFailed;
        if (stop.stop_requested()) co_return kInterrupted;
        report(outcome.error());
        co_return kFailed;
      },
      std::move(options), &process.loop(), &action);
}

}  // namespace weir::demo
