#include "weir/node/sql/caller_engine.h"

#include <filesystem>

#include <gtest/gtest.h>

#include "weir/runtime/real/process.h"
#include "weir/runtime/task_group.h"

namespace weir::node {
namespace {

Task<void> ask(EngineHost* host, std::string* response) {
  const auto made = co_await CallerEngine(*host).execute("CREATE SOURCE events (id int) WITH (topic = 'events')", {});
  *response = made ? made->front().tag : made.error().describe();
}

Task<int> ask_early(runtime::Environment& env, runtime::RealProcess* process, std::string dir, std::string* response) {
  EngineHost host(process->shard(0), process->shard(1), process->environment(1));
  runtime::TaskGroup asking(env.executor);
  asking.spawn(&ask, &host, response);
  const Result<void> started = co_await host.start({.dir = std::move(dir)}, {.bootstrap = {{"127.0.0.1", 1}}});
  if (!started) *response = started.error().describe();
  (void)co_await asking.join();
  co_await host.stop();
  co_return 0;
}

// Property: a statement that arrives while the engine is starting runs once it has started. Fails if a script that starts Weir
// and loads its views gets an error.
TEST(EngineHost, early_callers_wait) {
  const std::filesystem::path dir = std::filesystem::temp_directory_path() / ("weir-engine-host-" + std::to_string(getpid()));
  std::string response;
  {
    runtime::RealProcess process({.shards = 2, .log_level = LogLevel::kError});
    EXPECT_EQ(process.run(&ask_early, &process, dir.string(), &response), 0);
  }
  std::filesystem::remove_all(dir);
  EXPECT_EQ(response, "CREATE SOURCE");
}

}  // namespace
}  // namespace weir::node
