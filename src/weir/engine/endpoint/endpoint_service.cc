#include "weir/engine/endpoint/endpoint_service.h"

#include <algorithm>
#include <chrono>

#include <fmt/core.h>

#include "weir/engine/catalog/copy_schemas.h"
#include "weir/engine/query/view_pins.h"

namespace weir::engine {
namespace {

// Anybody can ask for unknown names, so they cause a read of the shared catalog at most this often.
constexpr Duration kUnknownEndpointRefreshInterval = 50ms;

// The request of one call, which is canceled at the endpoint's time limit.
class EndpointRequest final : private runtime::Timer {
 public:
  EndpointRequest(runtime::Executor& executor, const ServedEndpoint& endpoint) {
    request_->caller = endpoint.owner;
    request_->session.is_endpoint_call = true;
    executor.arm(*this, executor.now() + std::chrono::microseconds(endpoint.definition->timeout_us));
  }
  const RequestPtr& get() const { return request_; }
  Result<void> check() const {
    if (request_->is_cancelled) return fail(ErrorCode::kDeadlineExceeded, "the statement took longer than the option timeout");
    return {};
  }

 private:
  void on_fire() override {
    request_->is_cancelled = true;
    request_->stop.request_stop();
  }

  const RequestPtr request_ = std::make_shared<Request>();
};

// Skipped records make a result incomplete, but not outdated.
bool has_outdated_rows(const WarningSubject& subject) {
  const streams::JobStatus& status = subject.status;
  const auto is_behind = [](const auto& connector) { return connector.second.state != connect::State::kRunning; };
  return subject.is_paused || status.failure || status.is_catching_up || !status.input_warnings.empty() ||
         !subject.stale_inputs.empty() || std::ranges::any_of(subject.connectors, is_behind);
}

}  // namespace

Task<Result<void>> EndpointService::check_owner(const auth::Caller* owner, Uuid user, sql::ObjectPtr object) {
  if (!privileges_.is_restricted(*owner)) co_return Result<void>();
  const std::optional<Uuid> current = co_await context_.options.authorizer->user_id(owner->principal);
  if (!is_same_user(user, current))
    co_return fail(ErrorCode::kTopicAuthorizationFailed,
                   fmt::format("its owner {} was removed; run ALTER ENDPOINT ... OWNER TO", owner->principal.text()));
  co_return co_await privileges_.require(owner, job_privileges(*object, store_.objects().catalog));
}

Task<void> EndpointService::refresh_catalog() {
  runtime::Executor& executor = context_.env.executor;
  const MonoTime asked_at = executor.now();
  const Result<void> acquired = co_await refresh_turn_.acquire(executor);
  if (!acquired) co_return;
  const runtime::HeldPermit held(refresh_turn_);
  if (refreshed_at_ > asked_at) co_return;
  (void)co_await runtime::sleep_until(executor, refreshed_at_ + kUnknownEndpointRefreshInterval);
  refreshed_at_ = executor.now();
  co_await deployment_->refresh();
}

Task<Result<ServedEndpointPtr>> EndpointService::find(std::string name, bool is_copy) {
  if (store_.objects().entry(name) == nullptr) co_await refresh_catalog();
  const ObjectEntry* const entry = store_.objects().entry(name);
  if (entry == nullptr || entry->kind != sql::ObjectKind::kEndpoint ||
      CopySchemas(store_.objects().file).holds(*entry) != is_copy)
    co_return fail(ErrorCode::kNotFound);
  const sql::ObjectPtr object = store_.objects().catalog.find(name);
  if (object->endpoint == nullptr) {
    const auto invalid = store_.objects().invalid.find(name);
    co_return fail(ErrorCode::kUnavailable,
                   invalid == store_.objects().invalid.end() ? "it is invalid" : "cannot load " + invalid->second.message());
  }
  // After a switch to the standby, an acknowledged row would be lost.
  if (object->endpoint->is_insert && !store_.hold_reason().empty())
    co_return fail(ErrorCode::kUnavailable, std::string(store_.hold_reason()));
  const auto served =
      std::make_shared<ServedEndpoint>(ServedEndpoint{.name = name, .definition = object->endpoint, .is_copy = is_copy});
  served->owner = entry->owner.empty() ? internal_caller() : caller_of({entry->owner, entry->host, entry->user});
  served->version = privileges_.version(served->owner);
  WEIR_CO_CHECK(co_await check_owner(&served->owner, entry->user, object));
  if (object->endpoint->access == sql::Endpoint::Access::kSignature && !is_copy) {
    WEIR_CO_TRY(std::string secret, co_await context_.connectors.resolve_secret(object->endpoint->signature.secret));
    served->secret = auth::Secret(std::move(secret));
  }
  served->is_stale = !store_.hold_reason().empty() && !object->endpoint->relations.empty();
  for (const std::string& relation : object->endpoint->relations)
    served->is_stale = served->is_stale || has_outdated_rows(warnings_.subject(relation));
  co_return served;
}

Task<Result<void>> EndpointService::authorize(auth::Caller user, std::string name, bool is_insert) {
  std::vector<RequiredPrivilege> required{on_object(is_insert ? auth::Permission::kWrite : auth::Permission::kRead, name)};
  co_return co_await privileges_.require(&user, std::move(required));
}

bool EndpointService::is_current(const ServedEndpoint& endpoint) const {
  return privileges_.version(endpoint.owner) == endpoint.version;
}

std::vector<ServedEndpoint> EndpointService::list() const {
  std::vector<ServedEndpoint> all;
  const CopySchemas copies(store_.objects().file);
  for (const auto& [name, object] : store_.objects().catalog.all()) {
    if (object->endpoint == nullptr || copies.holds(*store_.objects().entry(name))) continue;
    const auto comment = object->comments.find("");
    all.push_back({name, object->endpoint, comment == object->comments.end() ? "" : comment->second});
  }
  return all;
}

Task<GenericPlanPtr> EndpointService::plan(ServedEndpointPtr endpoint, std::string text) {
  const EndpointRequest request(context_.env.executor, *endpoint);
  const sql::Endpoint& definition = *endpoint->definition;
  const GenericPlanPtr plan =
      co_await queries_.plan_read(std::move(text), definition.parameter_types(), request.get(), definition.rows_max + 1);
  co_return plan != nullptr && plan->version == endpoint->version ? plan : nullptr;
}

Task<Result<DirectRead::Pin>> EndpointService::pin(ServedEndpointPtr endpoint, GenericPlanPtr plan) {
  const EndpointRequest request(context_.env.executor, *endpoint);
  DirectRead::Pin rows = co_await plan->read->pin(request.get()->stop.token());
  WEIR_CO_CHECK(request.check());
  co_return rows;
}

Task<Result<std::vector<StatementResult>>> EndpointService::select(const ServedEndpoint* endpoint, std::string text,
                                                                   RequestPtr request) {
  WEIR_CO_TRY(PreparedQueries prepared, co_await queries_.prepare_queries(std::move(text), &endpoint->owner, request));
  if (prepared.statements.size() != 1) co_return fail(SqlState::kStatementTooComplex, "cannot parse the query with its values");
  std::optional<uint64_t>& limit = std::get<sql::SelectRows>(prepared.statements.front().what).limit;
  limit = std::min(limit.value_or(UINT64_MAX), endpoint->definition->rows_max + 1);
  co_return co_await queries_.execute_all(&prepared, request->stop.token());
}

Task<Result<ViewRows>> EndpointService::execute(ServedEndpointPtr endpoint, std::vector<columnar::Value> values) {
  const EndpointRequest request(context_.env.executor, *endpoint);
  for (const columnar::Value& value : values)
    request.get()->session.arguments.push_back(value.is_null() ? std::nullopt : std::optional(columnar::text_of(value)));
  std::string text = endpoint->definition->text_for(values);
  Task<Result<std::vector<StatementResult>>> running =
      endpoint->definition->is_insert
          ? engine_.execute(std::move(text), ExecuteOptions{.request = request.get()}, endpoint->owner)
          : select(endpoint.get(), std::move(text), request.get());
  Result<std::vector<StatementResult>> results = co_await std::move(running);
  if (results) co_return std::move(results->front().rows).value_or(ViewRows());
  WEIR_CO_CHECK(request.check());
  co_return fail(results.error());
}

void EndpointService::watch(uint64_t id, ServedEndpointPtr endpoint, std::vector<columnar::Value> values) {
  const sql::Endpoint* const definition = endpoint->definition.get();
  const auto [found, is_new] = watches_.try_emplace(definition, endpoint->definition, marked_);
  found->second.add(id, values);
  subscribers_[id] = definition;
  if (is_new) observe_inputs(found->second);
}

void EndpointService::unwatch(uint64_t id) {
  const auto found = watches_.find(subscribers_.extract(id).mapped());
  found->second.remove(id);
  if (found->second.empty()) watches_.erase(found);
  marked_.ids.erase(id);
}

void EndpointService::observe_inputs(EndpointWatch& watch) {
  for (size_t i = 0; i < watch.endpoint().inputs.size(); ++i) {
    const sql::Endpoint::Input& input = watch.endpoint().inputs[i];
    if (!input.is_table) deployment_->keep_loaded(input.name);
    watch.observe(i, input.is_table ? queries_.caches().current_view(input.name) : serving_view(*deployment_, input.name));
  }
}

Task<std::vector<uint64_t>> EndpointService::changed(Duration within) {
  runtime::Executor& executor = context_.env.executor;
  for (auto& [definition, watch] : watches_) observe_inputs(watch);
  for (const MonoTime end = executor.now() + within;;) {
    MonoTime next = end;
    for (auto& [definition, watch] : watches_) next = std::min(next, watch.mark_all_if_due(executor.now()));
    if (!marked_.ids.empty() || executor.now() >= end) break;
    (void)co_await marked_.changed.wait(executor, Deadline::at(next));
  }
  const std::set<uint64_t> ids = std::exchange(marked_.ids, {});
  co_return std::vector(ids.begin(), ids.end());
}

}  // namespace weir::engine
