// Metrics of the SQL engine for /metrics: memory usage, the placement of jobs, and one series for each view, alert and sink
// that runs in this process.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/job_summary.h"
#include "weir/engine/object_status.h"
#include "weir/runtime/task.h"
#include "weir/streams/memory_budget.h"

namespace weir::node {

struct EngineMetrics {
  std::vector<engine::ObjectStatus> objects;
  streams::MemoryUsage memory;
  engine::JobSummaries jobs = {};
  std::string endpoints = {};  // their metrics, as text
};

class EngineHost;

// Returns empty metrics while the engine is recovering, because a scrape does not wait for it.
runtime::Task<EngineMetrics> read_engine_metrics(EngineHost* host);

void add_engine_metrics(std::string& text, EngineMetrics metrics);

}  // namespace weir::node
