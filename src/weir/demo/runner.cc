#include "weir/demo/runner.h"

#include <fmt/format.h>

#include "weir/command/client_command.h"

namespace weir::demo {

using command::kDone;
using command::kFailed;
using command::kInterrupted;
using command::report;
using command::watch_interrupts;

std::string with_commas(uint64_t number) {
  std::string text = fmt::format("{}", number);
  for (size_t at = text.size(); at > 3; at -= 3) text.insert(at - 3, ",");
  return text;
}

void print_verification(const Verification& verification) {
  fmt::print(
      "compared: page views of {} shoppers, {} carts, {} hours, {} recommendations, {} emails sent and {} listed as missed\n",
      with_commas(verification.users), with_commas(verification.carts), verification.hours, verification.recommendations,
      with_commas(verification.emails), with_commas(verification.missed));
  for (const std::string& difference : verification.differences) fmt::print("different: {}\n", difference);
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
