// Gives sessions the snapshots and warnings of the views that they read directly (direct_read.h).
//
// Owner: QueryService, on the engine's shard. Only DirectRead::try_pin() and run() are called from other threads.
//
// Invariants:
// - Rows and warnings are replaced together, in the step in which their job publishes, and for all of its views at once.
// - Any other change that the notifier reports withdraws all rows. The remaining causes of warnings, such as the state of a
//   connector, are seen after at most kLeaseTime.
#pragma once

#include <memory>
#include <string>

#include "weir/engine/direct_read.h"
#include "weir/engine/job/deployment_reads.h"
#include "weir/engine/prepared_queries.h"
#include "weir/engine/status/object_warnings.h"
#include "weir/engine/table/table_caches.h"

namespace weir::engine {

struct ServedRows {
  std::shared_ptr<const streams::ViewSnapshot> snapshot;
  Warnings warnings;
};

class ServedViews final : private ChangeListener {
 public:
  static constexpr Duration kLeaseTime = 200ms;

  ServedViews(EngineContext& context, const ObjectStore& store, Privileges& privileges, CurrentReads deployment,
              TableCaches& caches);
  ServedViews(const ServedViews&) = delete;
  ServedViews& operator=(const ServedViews&) = delete;
  ~ServedViews();

  // Null unless `queries` is one query that only filters, projects and sorts a materialized view or a keyed table.
  std::shared_ptr<const DirectRead> direct_read(const PreparedQueries& queries);

 private:
  class Read;
  struct Leases;

  void on_change(const RunningJob* published) override;
  // With the details of the warnings.
  DirectRead::Pin current_rows(const streams::View& view) const;

  EngineContext& context_;
  const ObjectStore& store_;
  Privileges& privileges_;
  const CurrentReads deployment_;
  TableCaches& caches_;
  const ObjectWarnings warnings_{context_, store_, privileges_, deployment_};
  const std::shared_ptr<Leases> leases_;
};

}  // namespace weir::engine
