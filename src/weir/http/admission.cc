#include "weir/http/admission.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::http {
namespace {

constexpr int64_t kMetricsRequestsMax = Limits::kSpareConnections / 4;
constexpr Duration kStallCheckInterval = 1s;

// A third of the connections remains for finite requests.
int64_t streams_max(const Limits& limits) { return std::min(limits.streams, limits.connections - limits.connections / 3); }

}  // namespace

Result<void> reserve_body(const Request& request, uint64_t bytes) {
  constexpr uint64_t kCopies = 2;  // while the buffer grows, or is converted
  FairMemory::Reservation* const memory = request.body_memory;
  if (memory == nullptr || bytes <= Admission::kSmallBodyBytesMax) return {};
  if (memory->resize(std::max(memory->bytes(), kCopies * bytes))) return {};
  return fail(ErrorCode::kUnavailable, "out of memory for uploads; send fewer at once, or raise weir.http.max.upload.memory");
}

Admission::Admission(runtime::Executor& executor, const Limits& limits)
    : executor_(executor),
      connections_(limits, limits.connections, "busy connections", "weir.http.max.connections"),
      streams_(limits, streams_max(limits), "live streams",
               streams_max(limits) < limits.streams ? connections_.option : "weir.http.max.streams"),
      requests_(limits, limits.requests, "requests in progress", "weir.http.max.requests"),
      uploads_(limits, limits.uploads, "uploads in progress", "weir.http.max.uploads"),
      metrics_(limits, kMetricsRequestsMax, "requests for metrics", ""),
      upload_memory_(limits.upload_bytes, static_cast<uint64_t>(limits.user_percent)) {}

std::unexpected<Error> Admission::Pool::exhausted() const {
  const bool is_full = permits.available() == 0;
  return fail(ErrorCode::kUnavailable,
              fmt::format("too many {}{} (limit {}); try again later{}{}", noun, is_full ? "" : " for this user",
                          is_full ? size : permits.share(), option.empty() ? "" : ", or raise ", option));
}

Admission::Pool& Admission::pool_for(const Request& request, RequestKind kind) {
  if (kind == RequestKind::kLive) return streams_;
  if (kind == RequestKind::kMetrics) return metrics_;
  return request.body_bytes.value_or(UINT64_MAX) > kSmallBodyBytesMax ? uploads_ : requests_;
}

runtime::Task<Result<std::shared_ptr<void>>> Admission::admit(Request* request, RequestKind kind, std::string user) {
  auto held = std::make_shared<Permits>();
  if (kind != RequestKind::kMetrics) {
    held->of_connection = connections_.permits.try_acquire(user);
    if (held->of_connection == nullptr) co_return connections_.exhausted();
  }
  Pool& pool = pool_for(*request, kind);
  held->of_pool = pool.permits.try_acquire(user);
  if (held->of_pool == nullptr && kind == RequestKind::kFinite) held->of_pool = co_await wait(&pool, user, request->gone);
  if (held->of_pool == nullptr) co_return pool.exhausted();
  if (&pool == &streams_ || &pool == &uploads_) {
    const Result<runtime::FairSemaphore::Permit> turn = co_await starts_.acquire(&executor_, user, {});
    co_await runtime::yield(executor_);
  }
  held->body_memory = {&upload_memory_, user};
  request->body_memory = &held->body_memory;
  held->user = std::move(user);
  held->connection = request->connection;
  if (request->reader != nullptr && request->connection != nullptr) pool.with_body.push_back(*held);
  co_return std::shared_ptr<void>(std::move(held));
}

runtime::Task<runtime::FairSemaphore::Permit> Admission::wait(Pool* pool, std::string user, runtime::StopToken gone) {
  const MonoTime end = executor_.now() + kWaitMax;
  for (;;) {
    const Deadline check = Deadline::at(executor_.now() + kStallCheckInterval);
    Result<runtime::FairSemaphore::Permit> permit = co_await pool->permits.acquire(&executor_, user, stop_.token(), check);
    if (permit) co_return std::move(*permit);
    if (executor_.now() >= end || stop_.stop_requested() || gone.stop_requested()) co_return nullptr;
    evict_stalled(*pool, user);
  }
}

// Closes one connection whose body has stalled, and whose permit `user` could take.
void Admission::evict_stalled(Pool& pool, const std::string& user) {
  if (pool.with_body.empty()) return;
  const MonoTime now = executor_.now();
  for (Permits* held = &pool.with_body.front(); held != nullptr; held = pool.with_body.next(*held)) {
    const bool is_stalled = held->connection->idle_since().value_or(now) < now;
    if (is_stalled && (held->user == user || pool.permits.available() == 0)) return held->connection->evict();
  }
}

}  // namespace weir::http
