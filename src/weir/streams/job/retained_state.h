// The tables of a job that has stopped, which equal the last epoch of its log. They outlive the job, so that it can be reopened
// with other dataflows, and new jobs can start from it, without reading the log. Rows are shared, not copied.
//
// Owner: shared by those who open such jobs, on the job's shard. Its memory is not charged to the budget, so it is short-lived.
//
// Invariants: it must not be used once a job that has adopted its tables has applied another epoch.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "weir/streams/job/dataflow.h"
#include "weir/streams/state/copy_log.h"
#include "weir/streams/state/spill.h"
#include "weir/streams/state/topic_epoch_store.h"

namespace weir::streams {

class RetainedState {
 public:
  struct RetainedTable {
    std::shared_ptr<Table> table;
    DataflowKind owner = DataflowKind::kOther;
    std::shared_ptr<SpillSpace> space;  // null if its dataflow does not spill
  };

  // Null if the job had no such table.
  const RetainedTable* find(const std::string& dataflow, const std::string& table) const;
  // Whether the log has this table, but the job had not loaded it.
  bool lacks(const std::string& dataflow, const std::string& table) const;
  // The same tables, for a copy of the log with these renames.
  std::shared_ptr<const RetainedState> renamed(const LogRenames& renames) const;

  LogProgress progress;
  chain::LogTopic topic;  // JobOptions::state_topic
  std::optional<TopicEpochStore::Bookmark> bookmark;
  std::map<std::pair<std::string, std::string>, RetainedTable> tables;  // by the names of the dataflow and the table
};

}  // namespace weir::streams
