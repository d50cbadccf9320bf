// Runs `weir bench produce`, `consume` and `e2e`: writers, readers or both, over one measured interval.
#pragma once

#include <string_view>

#include "weir/bench/bench_command.h"
#include "weir/bench/load_args.h"

namespace weir::bench {

struct LoadKind {
  std::string_view name;  // command name
  bool writes = false;
  bool reads = false;
};

// Runs the benchmark and prints its summary. Errors: kInternal if records were lost or duplicated; the error of the first
// rejected record; any error from client::Cluster.
Task<Result<void>> run_load(ClientContext& context, LoadArgs args, LoadKind kind);

}  // namespace weir::bench
