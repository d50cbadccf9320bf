#include "weir/engine/query/cursor.h"

#include <algorithm>

#include "weir/streams/batch_bytes.h"

namespace weir::engine {

namespace {

// Limits on the rows that are computed ahead of the client: an absolute size, and a share of the query's memory limit.
constexpr uint64_t kReadyBytesMax = uint64_t{2} << 20;
constexpr uint64_t kReadyShare = 8;

}  // namespace

Cursor::Cursor(runtime::Environment& env, PreparedQueries queries, streams::MemoryLimits limits, bool prefers_log_order)
    : env_(env),
      queries_(std::move(queries)),
      control_(env, limits, queries_.text, [this] { on_stop(); }),
      run_(env, std::get<sql::SelectRows>(queries_.statements.front().what), control_,
           {.ready_max = queries_.request->session.has_effect_call()
                             ? 0
                             : std::clamp<uint64_t>(limits.effective() / kReadyShare, 1, kReadyBytesMax),
            .prefers_log_order = prefers_log_order}) {
  control_.cancel_on(queries_.request->stop.token());
}

// A cursor that is stopped by the budget frees its memory without waiting for its client. If it is still running, end() does so.
void Cursor::on_stop() {
  if (has_ended_.is_set()) run_.discard();
  run_.notify();
}

void Cursor::end(Result<void> ended) {
  ended_ = std::move(ended);
  if (!ended_ || control_.is_stopped()) run_.discard();
  has_ended_.set();
  run_.notify();
}

Task<void> Cursor::close() {
  control_.cancel();
  (void)co_await has_ended_.wait(env_.executor);
}

Task<Result<ResultChunk>> Cursor::fetch(Deadline deadline) {
  while (defers_rows() || (!has_ended_.is_set() && !run_.has_ready())) {
    if (!co_await run_.wait_for_change(deadline)) break;
  }
  // The run may know why it needed so much memory.
  if (const Result<void> checked = control_.check(); !checked && checked.error().sql_state() == SqlState::kOutOfMemory)
    (void)co_await has_ended_.wait(env_.executor);
  if (!ended_) co_return fail(ended_.error());
  ResultChunk found{
      .columns = run_.schema(), .batches = {}, .warnings = {}, .progress = {run_.records(), run_.remaining_records()}};
  size_t bytes = 0;
  // Rows without columns use no memory here, but do once they are formatted.
  for (size_t rows = 0; !defers_rows() && bytes + rows < kFetchedBytesMax;) {
    std::optional<columnar::Batch> batch = run_.take();
    if (!batch) break;
    bytes += streams::memory_bytes(*batch);
    rows += batch->rows;
    found.batches.push_back(std::move(*batch));
  }
  WEIR_CO_CHECK(control_.check());
  WEIR_CO_TRY(found.memory, control_.reserve_result(bytes));
  run_.notify();
  found.is_last = has_ended_.is_set() && !run_.has_ready();
  if (found.is_last) found.warnings = run_.warnings();
  co_return found;
}

}  // namespace weir::engine
