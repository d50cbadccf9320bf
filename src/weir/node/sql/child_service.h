// Serves the broker's requests in the SQL process: PostgreSQL sessions, the HTTP routes of SQL, and the console's reads.
//
// Owner: SqlChild.
//
// Shard: runs on the session shard, not on the engine shard.
#pragma once

#include "weir/node/sql/caller_engine.h"
#include "weir/node/sql/local_sessions.h"
#include "weir/node/sql/messages.h"

namespace weir::node {

class EndpointListener;

class ChildService {
 public:
  // A larger HTTP body is streamed, so that the broker never buffers all of it.
  static constexpr size_t kWholeBodyBytesMax = 1 << 20;

  // All arguments outlive the service. `engine_started` is set when engine startup has succeeded or failed.
  ChildService(runtime::Environment& environment, EngineHost& host, StatementGuard& guard, runtime::Event& engine_started,
               EndpointListener& endpoints)
      : environment_(environment),
        host_(host),
        guard_(guard),
        engine_started_(engine_started),
        endpoints_(endpoints),
        sessions_(environment, host, &guard) {}

  // Serves requests until the stream ends or `stop` is requested, and returns when the last one has finished.
  static Task<void> serve_stream(ChildService* self, std::unique_ptr<runtime::Stream> stream, runtime::StopToken stop);

 private:
  // A request in progress. A stop is requested on `gone` when the broker closes the stream.
  struct Exchange {
    runtime::Stream* stream;
    runtime::StopToken gone;
  };
  Task<std::optional<OpenSession>> serve_calls(runtime::Stream* stream, runtime::StopToken stop);
  static Task<void> respond(ChildService* self, Exchange exchange, ChildRequest request);
  Task<Result<void>> respond_to(Exchange exchange, RelayHttp call);
  Task<Result<void>> respond_to(Exchange exchange, ReadDashboard call);
  template <typename Call>
  Task<Result<void>> respond_to(Exchange exchange, Call call);

  Task<Result<void>> handle(WaitForEngine call);
  Task<Result<ListObjects::Response>> handle(ListObjects call);
  Task<Result<ListJobs::Response>> handle(ListJobs call);
  Task<Result<GetMetrics::Response>> handle(GetMetrics call);
  Task<Result<ReadViews::Response>> handle(ReadViews call);
  Task<Result<WaitForChange::Response>> handle(WaitForChange call);
  Task<Result<ListFirings::Response>> handle(ListFirings call);
  Task<Result<GetFiring::Response>> handle(GetFiring call);
  Task<Result<ListPeriods::Response>> handle(ListPeriods call);
  Task<Result<void>> handle(CancelSession call);
  CallerEngine engine_for(auth::Caller caller) { return {host_, &guard_, std::move(caller)}; }

  runtime::Environment& environment_;
  EngineHost& host_;
  StatementGuard& guard_;
  runtime::Event& engine_started_;
  EndpointListener& endpoints_;
  LocalSessions sessions_;
};

}  // namespace weir::node
