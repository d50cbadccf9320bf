#include "weir/engine/query_control.h"

#include <optional>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/engine/context.h"
#include "weir/streams/worker_slice.h"

namespace weir::engine {
namespace {

Error out_of_query_memory(const std::string& why, std::string_view hint) {
  const std::string summary = "the query needs too much memory: " + why;
  return Error(ErrorCode::kOutputTooLarge, fmt::format("{}. {}", summary, hint))
      .with(SqlState::kOutOfMemory)
      .with(SqlDetail{.summary = summary, .hint = std::string(hint)});
}

}  // namespace

QueryControl::QueryControl(runtime::Environment& env, streams::MemoryLimits limits, std::string_view text, Callback<> on_stop)
    : env_(env),
      on_stop_(on_stop),
      account_(limits, {Activity::Kind::kStatement, text}, [this] { cancel(); }),
      read_ahead_({.account_max = 0, .budget = limits.budget}, {Activity::Kind::kStatement, text}, [this] { cancel(); }) {}

QueryControl::QueryControl(EngineContext& context, std::string_view text, const auth::Caller& caller,
                           const runtime::StopToken& stop, Callback<> on_stop)
    : QueryControl(context.env, {context.options.memory_max, &context.budget}, text, on_stop) {
  set_pool(context.query_pool, caller);
  cancel_on(stop);
  cancel_on(context.stop.token());
}

void QueryControl::cancel() {
  if (stop_.stop_requested()) return;
  stop_.request_stop();
  if (on_stop_) on_stop_();
}

void QueryControl::cancel_on(const runtime::StopToken& token) {
  if (token.stop_requested()) return cancel();
  links_.emplace_back(*this).attach(token);
}

Result<void> QueryControl::check() const {
  if (!is_stopped()) return {};
  const std::optional<streams::MemoryOverrun>& overrun = account_.overrun() ? account_.overrun() : read_ahead_.overrun();
  if (!overrun) return fail(ErrorCode::kCancelled, "canceling statement due to user request");
  if (!overrun->is_budget_limit)
    return fail(out_of_query_memory(overrun->describe(), "Select fewer rows or columns, or raise weir.sql.memory.max."));
  return fail(
      out_of_query_memory(fmt::format("total SQL memory exceeds weir.sql.memory.budget ({}), and this is the largest query ({})",
                                      streams::memory_text(overrun->limit), streams::memory_text(overrun->bytes)),
                          "Close unused cursors, select fewer rows or columns, or raise weir.sql.memory.budget."));
}

runtime::Task<Result<void>> QueryControl::yield_and_check() {
  co_await runtime::yield(env_.executor);
  co_return check();
}

void QueryControl::set_pool(QueryPool& pool, const auth::Caller& caller) {
  pool_ = &pool;
  user_ = caller.principal.text();
  workers_ = pool.workers_for(user_);
}

void QueryControl::step_on_shard(FunctionRef<bool()> next) {
  const streams::StepScope scope(account_);
  next();
}

runtime::Task<void> QueryControl::wait_for_scan_turn() {
  // A scan that holds much memory keeps its turn, unless there is room for several more like it.
  constexpr uint64_t kRoomFactor = 16;
  streams::MemoryBudget* const budget = account_.limits().budget;
  if (scan_ != nullptr && (env_.executor.now() < scan_began_ + kScanTurnTime ||
                           (budget != nullptr && budget->available() / kRoomFactor < account_.bytes())))
    co_return;
  end_scan();
  Result<runtime::FairSemaphore::Permit> admitted = co_await pool_->scans().acquire(&env_.executor, user_, token());
  if (admitted) scan_ = std::move(*admitted);
  scan_began_ = env_.executor.now();
}

bool QueryControl::has_memory_headroom() const {
  streams::MemoryBudget* const budget = account_.limits().budget;
  return (budget == nullptr || budget->available() >= streams::kSliceHeadroomBytes) &&
         account_.bytes() + streams::kSliceHeadroomBytes <= bytes_max();
}

runtime::Task<Result<void>> QueryControl::run_slice(FunctionRef<bool()> next) {
  WEIR_CO_CHECK(check());
  if (pool_ == nullptr) {
    step_on_shard(next);
    co_return co_await yield_and_check();
  }
  const bool is_scan = slices_time_ >= kShortTimeMax;
  if (is_scan) co_await wait_for_scan_turn();
  const runtime::WorkerPool* const clock = workers();
  const bool has_headroom = has_memory_headroom();
  const uint64_t value_bytes_max = bytes_max();
  const bool is_inline = std::exchange(skips_handoff_, false);
  const Duration length = is_inline ? kInlineTime : streams::kWorkerSliceTime;
  const auto work = [&] {
    if (clock == nullptr) return step_on_shard(next);
    const ActivityScope activity(Activity::Kind::kStatement, account_.owner().name);
    const columnar::ValueLimitScope values(value_bytes_max);
    const MonoTime began = clock->precise_now();
    for (bool continues = true; continues;) {
      streams::WorkerMemoryLimit limit(account_, has_headroom ? streams::kWorkerChargeBytes : 0);
      const ChargeScope charges(limit);
      continues = next() && has_headroom && !is_memory_denied() && clock->precise_now() < began + length;
    }
    slices_time_ += clock->precise_now() - began;
  };
  if (is_inline)
    work();
  else
    (void)co_await pool_->submit(user_, is_scan ? QueryPool::Priority::kScan : QueryPool::Priority::kShort, work, token());
  co_return check();
}

runtime::Task<Result<void>> QueryControl::run_once(FunctionRef<Result<void>()> work) {
  Result<void> done;
  const auto once = [&] {
    done = work();
    return false;
  };
  const Result<void> ran = co_await run_slice(once);
  end_scan();
  co_return ran ? done : ran;
}

void QueryControl::set_working_bytes(uint64_t bytes) {
  working_bytes_ = bytes;
  account_.update(working_bytes_ + result_bytes_);
}

void QueryControl::set_result_bytes(uint64_t bytes) {
  result_bytes_ = bytes;
  account_.update(working_bytes_ + result_bytes_);
}

Result<std::shared_ptr<const void>> QueryControl::reserve_result(uint64_t bytes) {
  streams::MemoryBudget* const budget = account_.limits().budget;
  if (budget == nullptr || bytes == 0) return nullptr;
  std::shared_ptr<const void> reservation = budget->reserve_result(bytes);
  if (reservation != nullptr) return reservation;
  return fail(out_of_query_memory("unread query results fill half of weir.sql.memory.budget",
                                  "Close unused cursors, or raise weir.sql.memory.budget."));
}

}  // namespace weir::engine
