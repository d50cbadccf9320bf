// Forwards the web console's reads to the SQL process. A read never starts the process, because no objects exist until SQL is
// used.
//
// Owner: a user's UserContext.
//
// Shard: runs on the broker shard.
//
// Errors: any error from the engine; kUnavailable if the process exits during the call.
#pragma once

#include "weir/console/engine_reader.h"

namespace weir::node {

class SqlSupervisor;

class RemoteEngine final : public console::EngineReader {
 public:
  // `supervisor` must outlive this object.
  RemoteEngine(SqlSupervisor& supervisor, auth::Caller caller) : supervisor_(supervisor), caller_(std::move(caller)) {}

  Task<Result<std::vector<engine::ObjectStatus>>> objects() override;
  Task<Result<engine::JobSummaries>> jobs() override;
  Task<std::vector<Result<engine::ViewRows>>> read(std::vector<engine::Engine::ReadQuery> queries) override;
  Task<Result<engine::DashboardRows>> read_dashboard(engine::DashboardQuery query, runtime::StopToken stop) override;
  // Change numbers increase monotonically across restarts of the process.
  Task<Result<uint64_t>> changed(uint64_t change, Duration within) override;
  std::shared_ptr<const void> watcher_token() const override;
  Task<Result<std::vector<alert::Firing>>> firings(std::string alert, size_t limit, alert::FiringFilter filter) override;
  Task<Result<alert::Firing>> firing(uint64_t id) override;
  Task<Result<std::vector<engine::AlertPeriods>>> periods(engine::PeriodQuery query) override;

 private:
  template <typename Call>
  Task<Result<typename Call::Response>> call(Call call, runtime::StopToken stop = {});

  SqlSupervisor& supervisor_;
  const auth::Caller caller_;
};

}  // namespace weir::node
