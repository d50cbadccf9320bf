// Recognizes the rows that an alert with notify_existing = false does not notify.
//
// Owner: AlertDataflow. Performs no I/O.
#pragma once

#include <optional>

#include "weir/alert/definition.h"
#include "weir/alert/tick.h"
#include "weir/streams/frontier.h"
#include "weir/streams/state/table.h"

namespace weir::alert {

class ExistingRows {
 public:
  // Both arguments must outlive this object.
  ExistingRows(const Definition& definition, streams::Table& metadata) : definition_(definition), metadata_(metadata) {}

  void inherit(const ExistingRows& predecessor);
  // Returns the wall clock time at which the alert was created, or nullopt without the option. The first call stores that time
  // even then, because an edit may add the option.
  std::optional<TimestampUs> start(TimestampUs now);
  // `tick` has the current rows of views, whose age is unknown.
  void on_snapshot(TimestampUs tick);
  // Once the sources have been read, the changes of views are new, even if event time is still before the start.
  void on_tick_without_records(TimestampUs tick, const streams::Frontier& at);
  // Whether a row that appeared in this tick is older than the alert. `is_live`: a view has changed with it.
  bool contains(TimestampUs appeared, bool is_live) const;

 private:
  const Definition& definition_;
  streams::Table& metadata_;
};

}  // namespace weir::alert
