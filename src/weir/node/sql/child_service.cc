#include "weir/node/sql/child_service.h"

#include <fmt/format.h>

#include "weir/base/activity.h"
#include "weir/console/json.h"
#include "weir/node/sql/endpoint_listener.h"
#include "weir/node/sql/frames.h"
#include "weir/node/sql/process_routes.h"

namespace weir::node {
namespace {

constexpr size_t kBodyFrameBytesMax = 256 << 10;
constexpr size_t kLivePanelBytesMax = 16 << 20;  // the broker formats these rows on its shard

Task<Result<void>> send_body_piece(runtime::Stream* stream, std::string piece) {
  for (size_t at = 0; at < piece.size(); at += kBodyFrameBytesMax)
    WEIR_CO_CHECK(co_await send_frame(stream, as_bytes(std::string_view(piece).substr(at, kBodyFrameBytesMax))));
  co_return Result<void>();
}

Task<Result<void>> send_http_response(runtime::Executor* executor, runtime::Stream* stream, http::Response response,
                                      runtime::StopToken gone) {
  const bool is_streamed = response.source != nullptr || response.body.size() > ChildService::kWholeBodyBytesMax;
  HttpResponseHead head{.status = response.status,
                        .content_type = std::move(response.content_type),
                        .fields = std::move(response.fields),
                        .body = is_streamed ? "" : std::exchange(response.body, {}),
                        .is_streamed = is_streamed};
  WEIR_CO_CHECK(co_await send_response<HttpResponseHead>(stream, std::move(head)));
  if (!is_streamed) co_return Result<void>();
  WEIR_CO_CHECK(co_await send_body_piece(stream, std::move(response.body)));
  while (response.source != nullptr) {
    std::string piece = co_await response.source->next(gone);
    if (piece.empty()) break;
    WEIR_CO_CHECK(co_await send_body_piece(stream, std::move(piece)));
    co_await runtime::yield(*executor);
  }
  co_return co_await send_frame(stream, {});
}

// The broker formats these values for the console. If formatting one crashes, it must crash here first.
void check_formatting(const std::string& object, const columnar::Value& value) {
  const ActivityScope scope(Activity::Kind::kObject, object);
  (void)columnar::json_of(value);
}

Result<void> check_live_panel(const std::string& view, const engine::ViewRows& found) {
  size_t bytes = 0;
  for (const std::vector<columnar::Value>& row : found.rows) {
    bytes += console::row_bytes(row);
    if (bytes > kLivePanelBytesMax)
      return fail(
          ErrorCode::kOutputTooLarge,
          fmt::format("the rows of a live panel exceed {} MiB; lower its limit, or use a query", kLivePanelBytesMax >> 20));
    for (const columnar::Value& value : row) check_formatting(view, value);
  }
  return {};
}

void check_formatting(const alert::Firing& firing) {
  for (const auto& [column, value] : firing.row) check_formatting(firing.alert, value);
}

}  // namespace

Task<void> ChildService::serve_stream(ChildService* self, std::unique_ptr<runtime::Stream> stream, runtime::StopToken stop) {
  std::optional<OpenSession> session = co_await self->serve_calls(stream.get(), stop);
  if (!session) co_return;
  pgwire::Connection connection(self->environment_.executor, std::move(stream));
  const CloseOnStop closer(connection, stop);
  co_await self->sessions_.serve_session(&connection, std::move(session->start));
}

// Keeps reading while a request runs, to notice that the broker closes the stream.
Task<std::optional<OpenSession>> ChildService::serve_calls(runtime::Stream* stream, runtime::StopToken stop) {
  const CloseOnStop closer(*stream, stop);
  runtime::StopSource gone;
  runtime::TaskGroup responding(environment_.executor);
  for (;;) {
    Result<ChildRequest> request = co_await receive_message<ChildRequest>(stream);
    if (!request) gone.request_stop();
    (void)co_await responding.join();
    if (!request) co_return std::nullopt;
    if (auto* const session = std::get_if<OpenSession>(&*request)) co_return std::move(*session);
    responding.spawn(&ChildService::respond, this, Exchange{stream, gone.token()}, std::move(*request));
  }
}

template <typename Call>
Task<Result<void>> ChildService::respond_to(Exchange exchange, Call call) {
  if constexpr (std::is_same_v<Call, OpenSession>) {
    co_return fail(ErrorCode::kInvalidRequest);  // handled by serve_calls
  } else {
    Result<typename Call::Response> response = co_await handle(std::move(call));
    co_return co_await send_response(exchange.stream, std::move(response));
  }
}

Task<void> ChildService::respond(ChildService* self, Exchange exchange, ChildRequest request) {
  const auto dispatch = [&](auto& call) { return self->respond_to(exchange, std::move(call)); };
  const Result<void> sent = co_await std::visit(dispatch, request);
  if (!sent) exchange.stream->close();
}

Task<Result<void>> ChildService::respond_to(Exchange exchange, RelayHttp call) {
  CallerEngine engine = engine_for(call.caller);
  SqlProcessRoutes routes(environment_, engine, endpoints_, std::move(call.caller));
  http::Router router{http::CsrfGuard({})};
  routes.add_routes(router);
  // The broker has checked the host and the origin, and has removed those fields.
  call.fields.push_back({"Host", "localhost"});
  http::Response response = co_await router.handle({.method = std::move(call.method),
                                                    .target = std::move(call.target),
                                                    .fields = std::move(call.fields),
                                                    .body = std::move(call.body),
                                                    .peer = std::move(call.peer),
                                                    .gone = exchange.gone});
  const Result<void> sent =
      co_await send_http_response(&environment_.executor, exchange.stream, std::move(response), exchange.gone);
  co_await routes.close();
  co_return sent;
}

Task<Result<void>> ChildService::handle(WaitForEngine /*call*/) {
  (void)co_await engine_started_.wait(environment_.executor);
  WEIR_CO_CHECK(host_.current_engine());
  co_return Result<void>();
}

Task<Result<ListObjects::Response>> ChildService::handle(ListObjects call) {
  CallerEngine engine = engine_for(std::move(call.caller));
  co_return co_await engine.objects();
}

Task<Result<ListJobs::Response>> ChildService::handle(ListJobs call) {
  CallerEngine engine = engine_for(std::move(call.caller));
  co_return co_await engine.jobs();
}

Task<Result<GetMetrics::Response>> ChildService::handle(GetMetrics /*call*/) {
  EngineMetrics metrics = co_await read_engine_metrics(&host_);
  metrics.endpoints = endpoints_.metrics();
  co_return metrics;
}

Task<Result<ReadViews::Response>> ChildService::handle(ReadViews call) {
  CallerEngine engine = engine_for(std::move(call.caller));
  ReadViews::Response views = co_await engine.read(call.queries);
  for (size_t i = 0; i < views.size(); ++i) {
    if (!views[i]) continue;
    if (const Result<void> checked = check_live_panel(call.queries[i].view, *views[i]); !checked)
      views[i] = fail(checked.error());
  }
  co_return views;
}

Task<Result<void>> ChildService::respond_to(Exchange exchange, ReadDashboard call) {
  CallerEngine engine = engine_for(std::move(call.caller));
  Result<ReadDashboard::Response> rows = co_await engine.read_dashboard(std::move(call.query), exchange.gone);
  co_return co_await send_response(exchange.stream, std::move(rows));
}

Task<Result<WaitForChange::Response>> ChildService::handle(WaitForChange call) {
  CallerEngine engine(host_);
  co_return co_await engine.changed(call.change, call.within);
}

Task<Result<ListFirings::Response>> ChildService::handle(ListFirings call) {
  CallerEngine engine = engine_for(std::move(call.caller));
  WEIR_CO_TRY(std::vector<alert::Firing> firings, co_await engine.firings(std::move(call.alert), call.limit, call.filter));
  for (alert::Firing& firing : firings) {
    for (alert::Message& message : firing.messages) message.body = message.html = "";
  }
  const auto check = [&] {
    for (const alert::Firing& firing : firings) check_formatting(firing);
  };
  WEIR_CO_CHECK(co_await engine.compute(console::row_bytes(firings), check, {}));
  co_return firings;
}

Task<Result<ListPeriods::Response>> ChildService::handle(ListPeriods call) {
  CallerEngine engine = engine_for(std::move(call.caller));
  WEIR_CO_TRY(ListPeriods::Response alerts, co_await engine.periods(std::move(call.query)));
  for (const engine::AlertPeriods& one : alerts) {
    for (const auto* const periods : {&one.list.periods, &one.list.waiting}) {
      for (const alert::FiringPeriod& period : *periods) check_formatting(alert::Firing{.alert = one.alert, .row = period.row});
    }
    if (one.list.last_event) check_formatting(alert::Firing{.alert = one.alert, .row = one.list.last_event->row});
  }
  co_return alerts;
}

Task<Result<GetFiring::Response>> ChildService::handle(GetFiring call) {
  CallerEngine engine = engine_for(std::move(call.caller));
  WEIR_CO_TRY(alert::Firing firing, co_await engine.firing(call.id));
  check_formatting(firing);
  co_return firing;
}

Task<Result<void>> ChildService::handle(CancelSession call) {
  co_await sessions_.cancel(call.pid, call.secret);
  co_return Result<void>();
}

}  // namespace weir::node
