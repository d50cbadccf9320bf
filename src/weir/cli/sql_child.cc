#include "weir/cli/sql_child.h"

#include <malloc.h>

#include <algorithm>
#include <cstdlib>
#include <new>

#include "weir/cli/serving.h"
#include "weir/command/report.h"
#include "weir/node/sql/codec.h"
#include "weir/node/sql/sql_child.h"
#include "weir/runtime/peer_account.h"
#include "weir/runtime/real/child_launcher.h"
#include "weir/runtime/real/crash_handler.h"
#include "weir/runtime/real/heap.h"
#include "weir/runtime/real/memory_limits.h"
#include "weir/runtime/worker_pool.h"
#include "weir/streams/memory_budget.h"

namespace weir::cli {
namespace {

// Headroom for memory outside the budget: thread stacks, network buffers and the allocator's free lists.
constexpr uint64_t kSqlHeadroomBytesMin = 416 << 20;
constexpr size_t kLargeAllocationBytes = 16 << 20;

// Midway between the budget and the available memory, because an OOM kill may take the whole container. 0: no limit.
uint64_t sql_heap_limit(uint64_t budget_bytes, uint64_t memory_bytes) {
  if (memory_bytes == 0) return 0;
  return std::max(((budget_bytes == 0 ? memory_bytes / 2 : budget_bytes) + memory_bytes) / 2,
                  budget_bytes + kSqlHeadroomBytesMin);
}

// The allocator of glibc reserves 64 MiB of address space for each arena, and by default gives each thread its own.
void limit_allocator_arenas() {
#ifdef M_ARENA_MAX
  constexpr int kArenasMax = 2;
  if (runtime::read_memory_limits().address_space) ::mallopt(M_ARENA_MAX, kArenasMax);
#endif
}

// If memory is left, one allocation was too large and its caller is at fault. Otherwise the largest user is.
[[noreturn]] void on_sql_allocation_failure() {
  void* volatile const probe = std::malloc(kLargeAllocationBytes);
  const bool is_exhausted = probe == nullptr;
  std::free(probe);
  const Activity current = current_activity();
  Activity largest;
  runtime::call_on_owning_shard([&] { largest = streams::largest_memory_account(); });
  const bool blames_largest = is_exhausted && current.kind != Activity::Kind::kStatement && largest.kind != Activity::Kind::kNone;
  runtime::abort_out_of_memory(blames_largest ? largest : current);
}

runtime::Task<int> run_sql_process(runtime::Environment& environment, const node::SqlChildOptions* options, uint64_t heap_limit) {
  co_await runtime::call(*options->shards.here, *options->shards.there, [] { runtime::register_thread_for_crash_reports(); });
  runtime::purge_heap_in_background();
  runtime::HeapLimit heap(environment.executor, heap_limit);
  const Result<void> outcome = co_await node::run_sql_child(environment, *options);
  // A broker that stops at once closes the link before it has sent anything.
  const bool is_stopped = outcome || outcome.error().code() == ErrorCode::kConnectionClosed;
  if (!is_stopped) environment.log.error("the SQL process cannot start: {}", outcome.error().describe());
  co_return is_stopped ? command::kDone : command::kFailed;
}

}  // namespace

std::unique_ptr<runtime::ChildLauncher> make_sql_launcher(runtime::RealProcess& process, const SqlChildInput& input) {
  return std::make_unique<runtime::RealChildLauncher>(process.loop(), process.environment().offload,
                                                      std::vector<std::string>{"weir", std::string(kSqlChildArgument)},
                                                      node::encode_message(input));
}

int sql_child_main(int64_t started_ns) {
  const std::optional<Bytes> bytes = runtime::attach_to_parent("weir-sql");
  const auto input = node::decode_message<SqlChildInput>(bytes.value_or(Bytes()));
  if (!input) {
    command::report("the SQL process can be started only by weir serve");
    return command::kUsage;
  }
  const auto configuration = node::configure(input->config);
  if (!configuration) {
    command::report(configuration.error().front());
    return command::kUsage;
  }
  limit_allocator_arenas();
  runtime::marks_connections = true;
  std::set_new_handler(&on_sql_allocation_failure);
  runtime::RealProcess process({.shards = 2, .log_level = input->log_level, .log_format = input->log_format});
  const ServedProcess around(process, started_ns);
  const std::unique_ptr<runtime::ProcessLink> link = runtime::link_to_parent(process.loop(0));
  const std::unique_ptr<runtime::ProcessLink> engine_link = runtime::link_to_parent(process.loop(1));
  const node::SqlChildOptions options{.engine = configuration->options.engine,
                                      .identity = configuration->options.to_brokers.identity,
                                      .disk_reserve_bytes = configuration->options.logs.disk_reserve_bytes,
                                      .shards = {&process.shard(0), &process.shard(1), &process.environment(1)},
                                      .link = link.get(),
                                      .engine_link = engine_link.get(),
                                      .process = &around,
                                      .endpoints = configuration->options.endpoints};
  return process.run(&run_sql_process, &options, sql_heap_limit(options.engine.budget_bytes, input->config.memory_bytes));
}

}  // namespace weir::cli
