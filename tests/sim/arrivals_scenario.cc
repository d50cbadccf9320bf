#include "arrivals_scenario.h"

#include <fmt/core.h>

#include "arrivals_families.h"
#include "weir/base/cpu_time.h"

namespace weir::sim {
namespace {

struct QueryFamily {
  std::string_view name;
  void (*run)(arrivals::Trial& trial);
};

constexpr QueryFamily kQueryFamilies[] = {
    {"final windows", &arrivals::run_final_windows},
    {"updating windows", &arrivals::run_updating_windows},
    {"sessions", &arrivals::run_sessions},
    {"ttl", &arrivals::run_ttl},
    {"threshold alert", &arrivals::run_threshold_alert},
    {"silence alert", &arrivals::run_silence_alert},
    {"lookups", &arrivals::run_lookups},
    {"temporal join", &arrivals::run_temporal_join},
    {"windows over joins", &arrivals::run_windows_over_joins},
    {"captured tables", &arrivals::run_captured_tables},
    {"captured views", &arrivals::run_captured_views},
    {"missed deletes", &arrivals::run_missed_deletes},
};

}  // namespace

RunReport run_arrivals(const RunRequest& request) {
  disable_thread_cpu_time();  // job reports contain it
  Prng schedule = runtime::sim_stream(request.seed, "arrivals", "schedule");
  runtime::SimOptions options;
  options.drift_ppm_max = 0;  // the checks compare the times of different machines
  // Each topic is fetched on its own connection, so the latency also decides the order in which a job sees them.
  options.network.latency_mean = arrivals::pick(schedule, {200, 2'000, 10'000}) * 1us;
  runtime::SimWorld world(request.seed, options);
  world.trace_to(request.sink);
  arrivals::Trial trial{world, request.planted, world.stream("arrivals", "content"), schedule};
  const QueryFamily& family = kQueryFamilies[request.seed % std::size(kQueryFamilies)];
  std::optional<Violation> violation;
  try {
    family.run(trial);
  } catch (const Violation& found) {
    violation = Violation{found.checker, fmt::format("{}: {}", family.name, found.message)};
  }
  return report_on(world, std::move(violation), trial.acknowledged);
}

}  // namespace weir::sim
