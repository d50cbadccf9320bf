// The metrics of the journals, by log directory.
#pragma once

#include <cstdint>
#include <string>

#include "weir/runtime/disk.h"

namespace weir::storage {

class LogManager;

struct JournalCounts {
  uint64_t writes = 0;   // that a commit has made durable
  uint64_t commits = 0;  // one fsync each
  uint64_t checkpoints = 0;
};

// Appends the current values in the Prometheus text format.
runtime::Task<void> add_journal_metrics(std::string& text, runtime::Disk& disk, const LogManager& logs);

}  // namespace weir::storage
