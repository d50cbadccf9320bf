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

void print_audit(const Audit& audit) {
  fmt::print("compared: the views of {} shoppers, {} carts, {} hours, {} e-mails sent and {} listed as missed\n",
             with_commas(audit.users), with_commas(audit.carts), audit.hours, with_commas(audit.mails),
             with_commas(audit.missed));
  for (const std::string& difference : audit.differences) fmt::print("different: {}\n", difference);
}

int run_play(PlayOptions options, const Act& act) {
  runtime::RealProcess process({.log_level = LogLevel::kError, .holds_signals = true});
  return process.run(
      [](runtime::Environment& env, PlayOptions options, runtime::RealLoop* loop, const Act* act) -> Task<int> {
        runtime::Signals signals(*loop);
        runtime::StopSource stop;
        runtime::TaskGroup watching(env.executor);
        watching.spawn(&watch_interrupts, &signals, &stop);
        Play play(env, std::move(options));
        const Result<bool> outcome = co_await (*act)(env, play, stop.token());
        co_await play.close();
        signals.close();
        (void)co_await watching.join();
        if (outcome) co_return *outcome ? kDone : kFailed;
        if (stop.stop_requested()) co_return kInterrupted;
        report(outcome.error());
        co_return kFailed;
      },
      std::move(options), &process.loop(), &act);
}

}  // namespace weir::demo
