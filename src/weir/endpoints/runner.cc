#include "weir/endpoints/runner.h"

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/codec/json.h"
#include "weir/columnar/expression/parameter.h"
#include "weir/engine/view_warnings.h"
#include "weir/runtime/cached_reads.h"

namespace weir::endpoints {
namespace {

constexpr size_t kPlansPerEndpointMax = 256;  // they differ in LIMIT and OFFSET
constexpr size_t kCachedEndpointsMax = 10'000;
constexpr uint32_t kUsesSkippedAfterLargeLookup = 16;
constexpr Duration kErrorLogInterval = 10s;  // for each endpoint
constexpr size_t kLoggedErrorBytesMax = 500;

class RowsBuilder {
 public:
  RowsBuilder(const columnar::Schema& columns, uint64_t rows_max) : rows_left_(rows_max) {
    for (const columnar::Field& field : columns.fields) keys_.push_back(codec::json_string(field.name) + ":");
  }

  // `value_at` returns the value of a column.
  template <typename ValueAt>
  void add(const ValueAt& value_at) {
    rows_.is_truncated = rows_.is_truncated || rows_left_ == 0;
    if (rows_.is_truncated) return;
    const size_t before = rows_.json.size();
    rows_.json += before == 1 ? "{" : ",{";
    for (size_t i = 0; i < keys_.size(); ++i)
      rows_.json.append(i == 0 ? "" : ",").append(keys_[i]).append(columnar::json_of(value_at(i)));
    rows_.json += '}';
    --rows_left_;
    rows_.is_truncated = rows_.json.size() > Runner::kResultBytesMax;
    if (rows_.is_truncated) rows_.json.resize(before);
  }
  ResultRows finish() {
    rows_.json += ']';
    return std::move(rows_);
  }

 private:
  std::vector<std::string> keys_;
  uint64_t rows_left_;
  ResultRows rows_{"["};
};

Error error_for_caller(const Error& cause) {
  const SqlState state = sql_state_of(cause);
  if (cause.code() == ErrorCode::kDeadlineExceeded && cause.sql_state() == SqlState::kNone)
    return {ErrorCode::kDeadlineExceeded, "the request took too long"};
  if (cause.code() == ErrorCode::kMessageTooLarge || cause.code() == ErrorCode::kRecordListTooLarge ||
      state == SqlState::kProgramLimitExceeded)
    return {ErrorCode::kMessageTooLarge, "the values are too large"};
  if (state == SqlState::kUniqueViolation) return {ErrorCode::kAlreadyExists, "the row already exists"};
  constexpr std::string_view kDataException = "22";
  if (code_of(state).starts_with(kDataException) || state == SqlState::kNotNullViolation ||
      state == SqlState::kCardinalityViolation)
    return {ErrorCode::kInvalidArgument, "the endpoint cannot process these values"};
  return {ErrorCode::kUnavailable, "the endpoint is unavailable"};
}

}  // namespace

std::string ResultRows::body(bool is_stale) const {
  return fmt::format(R"({{"rows":{}{}{}}})", json, is_truncated ? R"(,"truncated":true)" : "",
                     is_stale ? R"(,"stale":true)" : "");
}

Error Runner::report(const std::string& endpoint, const Error& cause) {
  const MonoTime now = environment_.executor.now();
  std::erase_if(logged_at_, [&](const auto& one) { return now - one.second >= kErrorLogInterval; });
  if (logged_at_.emplace(endpoint, now).second) {
    const std::string text = cause.sql_detail() != nullptr ? cause.sql_detail()->summary : cause.describe();
    environment_.log.warning("endpoint \"{}\": {}", engine::warning_line(endpoint),
                             engine::warning_line(text.substr(0, kLoggedErrorBytesMax)));
  }
  return error_for_caller(cause);
}

Task<Result<void>> Runner::authorize(auth::Caller user, std::string name, bool is_insert) {
  const Result<engine::EndpointAccess*> engine = backend_.engine();
  if (!engine) co_return fail(ErrorCode::kUnavailable, "the server is starting or stopping");
  co_return co_await call([&] { return (*engine)->authorize(user, name, is_insert); });
}

Task<Result<ServedEndpointPtr>> Runner::find(std::string name, bool is_copy) {
  const Result<engine::EndpointAccess*> engine = backend_.engine();
  if (!engine) co_return fail(ErrorCode::kUnavailable, "the server is starting or stopping");
  if (engine_ != *engine) engine_ = *engine;  // the engine's shard reads it during calls
  const MonoTime now = environment_.executor.now();
  if (const auto found = entries_.find(name);
      found != entries_.end() && found->second.endpoint->is_copy == is_copy && engine_->is_current(*found->second.endpoint)) {
    Entry& entry = found->second;
    if (now < entry.until) co_return entry.endpoint;
    // While one request renews a lease that has just ended, the others keep using it.
    if (now < entry.until + kLeaseTime) entry.until = now + kLeaseTime;
  }
  const Result<ServedEndpointPtr> endpoint = co_await call([&] { return engine_->find(name, is_copy); });
  if (!endpoint) {
    entries_.erase(name);
    if (endpoint.error().code() == ErrorCode::kNotFound) co_return fail(ErrorCode::kNotFound, "no such endpoint");
    co_return fail(report(name, endpoint.error()));
  }
  if (entries_.size() >= kCachedEndpointsMax) entries_.clear();
  Entry& entry = entries_[name];
  if (entry.endpoint != nullptr && entry.endpoint->version != (*endpoint)->version) entry.plans.clear();
  entry.endpoint = *endpoint;
  entry.until = now + kLeaseTime;
  co_return endpoint;
}

Runner::Entry* Runner::entry_of(const engine::ServedEndpoint& endpoint) {
  const auto found = entries_.find(endpoint.name);
  const bool is_same = found != entries_.end() && found->second.endpoint->version == endpoint.version;
  return is_same && engine_->is_current(endpoint) ? &found->second : nullptr;
}

Runner::CachedPlan* Runner::cached_plan(const engine::ServedEndpoint& endpoint, const std::string& text) {
  Entry* const entry = entry_of(endpoint);
  if (entry == nullptr) return nullptr;
  const auto found = entry->plans.find(text);
  return found == entry->plans.end() || found->second.plan == nullptr ? nullptr : &found->second;
}

std::optional<ResultRows> Runner::read(const engine::ServedEndpoint& endpoint, CachedPlan& cached, const engine::ServedRows& rows,
                                       std::vector<columnar::Value>& values) const {
  values.push_back({{columnar::TypeKind::kTimestamptz}, environment_.clock.wall_ms() * 1000});
  std::optional<engine::ResultChunk> found;
  const runtime::CachedReadScope cached_reads;
  {
    const columnar::ParameterScope parameters(values);
    found = cached.plan->read->run(rows);
  }
  values.pop_back();
  if (!found) {
    if (!cached_reads.has_missed()) cached.uses_to_skip = kUsesSkippedAfterLargeLookup;
    return std::nullopt;
  }
  RowsBuilder builder(cached.plan->columns, endpoint.definition->rows_max);
  for (const columnar::Batch& batch : found->batches) {
    for (uint32_t row = 0; row < batch.rows; ++row) builder.add([&](size_t column) { return batch.columns[column]->value(row); });
  }
  return builder.finish();
}

std::optional<ResultRows> Runner::try_run(const engine::ServedEndpoint& endpoint, std::vector<columnar::Value>& values) {
  if (endpoint.definition->is_insert) return std::nullopt;
  CachedPlan* const cached = cached_plan(endpoint, endpoint.definition->text_for(values));
  if (cached == nullptr || cached->uses_to_skip > 0) return std::nullopt;
  const engine::DirectRead::Pin pin = cached->plan->read->try_pin(environment_.executor.now());
  return pin == nullptr ? std::nullopt : read(endpoint, *cached, *pin, values);
}

Task<Result<std::optional<ResultRows>>> Runner::look_up(ServedEndpointPtr endpoint, std::string text,
                                                        std::vector<columnar::Value>* values) {
  if (Entry* const entry = entry_of(*endpoint); entry != nullptr && !entry->plans.contains(text)) {
    if (entry->plans.size() >= kPlansPerEndpointMax) entry->plans.erase(entry->plans.begin());
    entry->plans[text] = {};
    const engine::GenericPlanPtr plan = co_await call([&] { return engine_->plan(endpoint, text); });
    if (Entry* const still = entry_of(*endpoint)) still->plans[text].plan = plan;
  }
  CachedPlan* cached = cached_plan(*endpoint, text);
  if (cached == nullptr) co_return std::nullopt;
  if (cached->uses_to_skip > 0) {
    --cached->uses_to_skip;
    co_return std::nullopt;
  }
  const engine::GenericPlanPtr plan = cached->plan;
  WEIR_CO_TRY(const engine::DirectRead::Pin pin, co_await call([&] { return engine_->pin(endpoint, plan); }));
  // If the catalog has changed meanwhile, the snapshot may be that of another relation.
  cached = cached_plan(*endpoint, text);
  co_return pin == nullptr || cached == nullptr ? std::nullopt : read(*endpoint, *cached, *pin, *values);
}

Task<Result<ResultRows>> Runner::run(ServedEndpointPtr endpoint, std::vector<columnar::Value> values) {
  const std::string text = endpoint->definition->text_for(values);
  if (const Result<void> allowed = backend_.check_statement(text); !allowed)
    co_return fail(report(endpoint->name, Error(ErrorCode::kUnavailable, allowed.error().message())));
  if (!endpoint->definition->is_insert) {
    Result<std::optional<ResultRows>> rows = co_await look_up(endpoint, text, &values);
    if (!rows) co_return fail(report(endpoint->name, rows.error()));
    if (std::optional<ResultRows>& found = *rows) co_return std::move(*found);
  }
  const Result<engine::ViewRows> found = co_await call([&] { return engine_->execute(endpoint, std::move(values)); });
  if (!found) co_return fail(report(endpoint->name, found.error()));
  RowsBuilder builder(found->schema, endpoint->definition->rows_max);
  for (const std::vector<columnar::Value>& row : found->rows)
    builder.add([&](size_t column) -> const columnar::Value& { return row[column]; });
  co_return builder.finish();
}

}  // namespace weir::endpoints
