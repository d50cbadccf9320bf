// Runs the statements of endpoints, and watches their inputs. Described in endpoint_access.h.
//
// Owner: Engine, on its shard.
#pragma once

#include <map>
#include <memory>

#include "weir/engine/endpoint/endpoint_watch.h"
#include "weir/engine/endpoint_access.h"
#include "weir/engine/query/query_service.h"

namespace weir::engine {

class EndpointService final : public EndpointAccess {
 public:
  EndpointService(Engine& engine, EngineContext& context, const ObjectStore& store, Privileges& privileges,
                  CurrentReads deployment, QueryService& queries)
      : engine_(engine), context_(context), store_(store), privileges_(privileges), deployment_(deployment), queries_(queries) {}

  Task<Result<ServedEndpointPtr>> find(std::string name, bool is_copy) override;
  Task<Result<void>> authorize(auth::Caller user, std::string name, bool is_insert) override;
  bool is_current(const ServedEndpoint& endpoint) const override;
  std::vector<ServedEndpoint> list() const override;
  Task<GenericPlanPtr> plan(ServedEndpointPtr endpoint, std::string text) override;
  Task<Result<DirectRead::Pin>> pin(ServedEndpointPtr endpoint, GenericPlanPtr plan) override;
  Task<Result<ViewRows>> execute(ServedEndpointPtr endpoint, std::vector<columnar::Value> values) override;
  void watch(uint64_t id, ServedEndpointPtr endpoint, std::vector<columnar::Value> values) override;
  void unwatch(uint64_t id) override;
  Task<std::vector<uint64_t>> changed(Duration within) override;

 private:
  // Returns after a read of the shared catalog that began after the call. Concurrent callers share one.
  Task<void> refresh_catalog();
  Task<Result<void>> check_owner(const auth::Caller* owner, Uuid user, sql::ObjectPtr object);
  Task<Result<std::vector<StatementResult>>> select(const ServedEndpoint* endpoint, std::string text, RequestPtr request);
  void observe_inputs(EndpointWatch& watch);

  Engine& engine_;
  EngineContext& context_;
  const ObjectStore& store_;
  Privileges& privileges_;
  const CurrentReads deployment_;
  QueryService& queries_;
  const ObjectWarnings warnings_{context_, store_, privileges_, deployment_};
  runtime::Semaphore refresh_turn_{1};
  MonoTime refreshed_at_ = {};  // when the last refresh began
  MarkedSubscribers marked_;
  std::map<const sql::Endpoint*, EndpointWatch> watches_;
  std::map<uint64_t, const sql::Endpoint*> subscribers_;
};

}  // namespace weir::engine
