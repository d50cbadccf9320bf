#include "weir/streams/job/job_follower.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/streams/state/order_builder.h"
#include "weir/streams/state/table_rows.h"
#include "weir/streams/view/snapshot_publisher.h"

namespace weir::streams {

namespace {

// A takeover does not wait for spilling, unless it has to read more than this.
constexpr int64_t kTakeoverBytesWithoutSpill = 32 << 20;

}  // namespace

JobFollower::JobFollower(runtime::Environment& env, JobDataflows& dataflows, TopicEpochStore& log, LogCatalog catalog,
                         Callbacks callbacks)
    : dataflows_(dataflows),
      log_(log),
      catalog_(std::move(catalog)),
      callbacks_(callbacks),
      replay_(catalog_, tables_),
      time_slice_(env) {
  for (size_t dataflow = 0; dataflow < dataflows.size(); ++dataflow) {
    std::vector<Table*> results = dataflows[dataflow].result_tables();
    results.push_back(&dataflows.progress().issues(dataflow).table());
    for (Table* const table : dataflows.tables(dataflow)) {
      tables_.push_back(table);
      result_owners_.push_back(std::ranges::count(results, table) > 0 ? &dataflows[dataflow] : nullptr);
    }
  }
}

void JobFollower::keep_only_results() {
  has_only_results_ = true;
  for (size_t table = 0; table < tables_.size(); ++table) {
    if (result_owners_[table] == nullptr) tables_[table] = nullptr;
  }
}

Task<Result<void>> JobFollower::load() {
  WEIR_ASSERT(!is_loaded_);
  const runtime::StopToken stop = load_stop_.token();
  if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
  WEIR_CO_CHECK(co_await read_to_end({Deadline::never(), stop}));
  if (replay_.epoch() > 0 && !replay_.has_all_ranges()) co_return fail(log_.mark_lost());
  WEIR_CO_CHECK(replay_.check());
  for (size_t table = 0; table < tables_.size() && !stop.stop_requested(); ++table) {
    if (result_owners_[table] != nullptr) replay_.defer(table);
    if (tables_[table] == nullptr) continue;
    co_await build_order(&tables_[table]->rows(), &time_slice_);
    tables_[table]->rows().keep_order();
  }
  WEIR_CO_CHECK(co_await spill(stop));
  if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
  is_loaded_ = true;
  was_released_ = log_.is_released();
  co_return publish();
}

Task<Result<void>> JobFollower::follow(runtime::StopToken stop) {
  WEIR_ASSERT(is_loaded_);
  while (!stop.stop_requested()) {
    Result<std::optional<chain::Frame>> next = co_await log_.read(std::nullopt, {Deadline::never(), stop});
    if (!next && next.error().code() == ErrorCode::kCancelled && stop.stop_requested()) break;
    if (!next) co_return fail(next.error());
    if (*next) WEIR_CO_CHECK(co_await apply(std::move(**next), stop));
  }
  co_return Result<void>();
}

Task<Result<void>> JobFollower::take_over(std::string member, client::Patience patience) {
  WEIR_ASSERT(is_loaded_);
  spill_delay_bytes_ = kTakeoverBytesWithoutSpill;
  for (;;) {
    WEIR_CO_CHECK(co_await read_to_end(patience));
    WEIR_CO_TRY(const bool is_owner, co_await log_.take_over(member, patience));
    if (!is_owner) continue;
    parts_.clear();
    co_return Result<void>();
  }
}

Task<Result<void>> JobFollower::read_to_end(client::Patience patience) {
  WEIR_CO_TRY(const Offset end, co_await log_.end_offset(patience));
  while (!patience.stop.stop_requested()) {
    WEIR_CO_TRY(std::optional<chain::Frame> frame, co_await log_.read(end, patience));
    if (!frame) co_return Result<void>();
    WEIR_CO_CHECK(co_await apply(std::move(*frame), patience.stop));
  }
  co_return fail(ErrorCode::kCancelled);
}

// A frame is applied completely even after `stop`, because the job may take over next.
Task<Result<void>> JobFollower::apply(chain::Frame frame, runtime::StopToken stop) {
  if (frame.begins_cycle) replay_.begin_file();
  replay_.count_frame(frame.body);
  is_applying_ = true;
  const uint64_t epoch_before = replay_.epoch();
  if (frame.kind == chain::FrameKind::kData) WEIR_CO_CHECK(co_await apply_data(frame.body, stop));
  const bool has_epoch = replay_.epoch() != epoch_before;
  if (is_loaded_ && has_epoch) WEIR_CO_CHECK(publish());
  is_applying_ = false;
  const bool has_new_owner = std::exchange(was_released_, log_.is_released()) != log_.is_released();
  if (is_loaded_ && (has_epoch || has_new_owner) && callbacks_.on_change) callbacks_.on_change();
  co_return co_await spill(stop);
}

Task<Result<void>> JobFollower::apply_data(ByteView body, runtime::StopToken stop) {
  if (is_part_frame(body)) co_return parts_.add(body);
  if (parse_catalog_epoch(body)) parts_.clear();
  // The parts may be far larger than memory, so neither a stop nor a takeover keeps them from spilling.
  while (!parts_.is_empty()) {
    if (!is_loaded_ && stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
    spill_delay_bytes_ = 0;
    WEIR_CO_TRY(const Bytes part, parts_.take());
    WEIR_CO_CHECK(co_await apply_rows(part, runtime::StopToken()));
  }
  co_return co_await apply_rows(body, stop);
}

Task<Result<void>> JobFollower::apply_rows(ByteView body, runtime::StopToken stop) {
  spill_delay_bytes_ -= std::min(spill_delay_bytes_, static_cast<int64_t>(body.size()));
  const bool has_new_catalog = replay_.has_pending_catalog();
  const size_t stored_tables = replay_.stored_tables();
  FrameCursor cursor(body);
  WEIR_CO_TRY(bool has_more, replay_.apply_some(cursor, 0));
  if (is_loaded_ && has_new_catalog && !replay_.has_pending_catalog()) WEIR_CO_CHECK(check_new_catalog(stored_tables));
  while (has_more) {
    WEIR_CO_TRY(has_more, replay_.apply_some(cursor, kReplayedRowsPerStep));
    if (is_part_frame(body))
      WEIR_CO_CHECK(co_await apply_hidden_results());
    else if (has_more)
      WEIR_CO_CHECK(co_await spill(stop));
  }
  co_return Result<void>();
}

Task<Result<void>> JobFollower::apply_hidden_results() {
  const std::vector<Replay::Rows> deferred = replay_.take_deferred();
  for (const Replay::Rows& rows : deferred) result_owners_[rows.table]->begin_replicated_parts();
  WEIR_CO_CHECK(co_await spill(runtime::StopToken()));
  co_return catch_spill_failure([&] { restore_results(deferred); });
}

void JobFollower::restore_results(const std::vector<Replay::Rows>& deferred) {
  for (const Replay::Rows& rows : deferred) {
    Table& table = *tables_[rows.table];
    table.prefetch(rows.keys);
    for (size_t i = 0; i < rows.keys.size(); ++i) {
      result_owners_[rows.table]->before_replicated_row(table, rows.keys[i], rows.rows[i]);
      table.rows().restore(rows.keys[i], rows.rows[i]);
    }
  }
}

// The owner no longer maintains what is missing from its catalog, so those rows would stay as they are.
Result<void> JobFollower::check_new_catalog(size_t stored_tables_before) const {
  const Result<void> fits = replay_.check();
  if (fits && replay_.stored_tables() >= stored_tables_before) return {};
  const std::string what = "the job's owner has changed its stored objects";
  return fail(ErrorCode::kOffsetOutOfRange, fits ? what : what + ": " + fits.error().message());
}

Task<Result<void>> JobFollower::spill(runtime::StopToken stop) {
  dataflows_.set_idle();
  for (bool has_more = true; has_more;) {
    if (stop.stop_requested() || spill_delay_bytes_ > 0) {
      dataflows_.cancel_spilling();
      has_more = false;
    } else {
      WEIR_CO_TRY(has_more, dataflows_.spill_recovered_step());
    }
    if (time_slice_.is_expired()) co_await time_slice_.yield_turn();
  }
  dataflows_.snapshots().publish();
  co_return Result<void>();
}

Result<void> JobFollower::publish() {
  return catch_spill_failure([this] {
    restore_results(replay_.take_deferred());
    for (size_t dataflow = 0; dataflow < dataflows_.size(); ++dataflow) dataflows_[dataflow].publish_replicated(replay_.epoch());
    dataflows_.snapshots().publish();
    callbacks_.on_epoch();
  });
}

}  // namespace weir::streams
