#include "weir/connect/sink/commit_outbox.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <type_traits>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/memory_charge.h"
#include "weir/base/sql_state.h"
#include "weir/connect/sink/batch_codec.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/sink/outbox_rows.h"

namespace weir::connect {
namespace {

// Smaller chunks are merged for the connector, and netted changes are cut into chunks of this size.
constexpr size_t kOutboxChunkBytes = 1 << 20;
// What a state adds to the size of a commit. A database slows down if one transaction updates a row very often.
constexpr int64_t kOutboxStateBytes = 4096;
// The offsets of a sink that can resume and has read nothing. Empty offsets would make its successor start over.
constexpr char kNoSourceOffsets[] = "none";
// The chunks of a retry have numbers from here, because those of the waiting rows may exist already.
constexpr uint64_t kFirstRetryChunk = uint64_t{1} << 63;

}  // namespace

CommitOutbox::CommitOutbox(SinkRows rows, CommitPolicy policy) : rows_(std::move(rows)), policy_(policy) {}

std::vector<streams::Table*> CommitOutbox::spillable_tables() {
  return {&chunks_, &even_.table(), &odd_.table(), &pending_.table(), &dead_letters_.table()};
}

std::vector<streams::Table*> CommitOutbox::tables() {
  return {&chunks_, &even_.table(), &odd_.table(), &metadata_, &pending_.table(), &dead_letters_.table(), &rejected_.table()};
}

size_t CommitOutbox::bytes() const {
  return chunks_.bytes() + even_.table().bytes() + odd_.table().bytes() + pending_.table().bytes() +
         dead_letters_.table().bytes();
}

uint64_t CommitOutbox::spilled_bytes() const {
  return chunks_.spilled_bytes() + even_.table().spilled_bytes() + odd_.table().spilled_bytes() +
         pending_.table().spilled_bytes() + dead_letters_.table().spilled_bytes();
}

void CommitOutbox::set_limits(size_t step_bytes, uint64_t commit_bytes) {
  step_bytes_ = step_bytes;
  policy_.bytes = std::min(policy_.bytes, commit_bytes);
}

void CommitOutbox::store_metadata() {
  if (!std::exchange(has_new_metadata_, false)) return;
  const auto store = [this](std::string_view key, std::string_view value) {
    if (metadata_.find(key).value_or("") != value) metadata_.put(key, value);
  };
  store("state", {reinterpret_cast<const char*>(&state_), sizeof state_});
  store("previous id", previous_id_);
  store("sealed id", sealed_id_);
  store("sealed offsets", sealed_offsets_);
  store("base offsets", base_offsets_);
  store("offsets", offsets_);
  store("held offsets", held_offsets_);
  store("series", series_);
  rejected_.store();
}

void CommitOutbox::on_restored() {
  static_assert(std::is_trivially_copyable_v<State>);
  if (const auto stored = metadata_.find("state"))
    std::memcpy(static_cast<void*>(&state_), stored->data(), std::min(stored->size(), sizeof state_));
  rejected_.on_restored();
  series_ = metadata_.find("series").value_or("");
  previous_id_ = metadata_.find("previous id").value_or("");
  sealed_id_ = metadata_.find("sealed id").value_or("");
  sealed_offsets_ = metadata_.find("sealed offsets").value_or("");
  held_offsets_ = metadata_.find("held offsets").value_or("");
  base_offsets_ = metadata_.find("base offsets").value_or("");
  offsets_ = metadata_.find("offsets").value_or("");
}

void CommitOutbox::begin_epoch(bool is_held) {
  is_held_ = is_held;
  if (!is_held && !held_offsets_.empty()) set_offsets(std::exchange(held_offsets_, {}));
}

void CommitOutbox::set_offsets(std::string offsets) {
  (is_held_ ? held_offsets_ : offsets_) = std::move(offsets);
  has_new_metadata_ = true;
}

size_t CommitOutbox::add_chunk(const columnar::Batch& batch, uint64_t number) {
  std::string bytes;
  append_batch(bytes, batch);
  chunks_.put(streams::big_endian(number), bytes);
  return bytes.size();
}

void CommitOutbox::add(const columnar::Batch& delta, columnar::TimestampUs now) {
  if (delta.rows == 0) return;
  has_new_metadata_ = true;
  if (state_.waiting_rows == 0) state_.waiting_since = now;
  if (!rows_.is_append_only) {
    state_.waiting_bytes += waiting_changes().add(delta, state_.ended_states);
    state_.waiting_rows = waiting_changes().table().size();
    return;
  }
  const auto append = [this](const columnar::Batch& batch) {
    state_.waiting_bytes += static_cast<int64_t>(add_chunk(batch, state_.next_chunk++));
    state_.waiting_rows += batch.rows;
  };
  if (delta.weights.empty()) return append(delta);
  // A replaced upstream view retracts rows, but an append-only target keeps them.
  columnar::BatchBuilder copies(rows_.schema);
  for (uint32_t row = 0; row < delta.rows; ++row) {
    const int64_t weight = delta.weight(row);
    if (weight < 0) state_.retracted_rows += static_cast<uint64_t>(-weight);
    if (weight > 1 && !charge_memory(streams::value_bytes(delta, row), static_cast<uint64_t>(weight))) return;
    for (int64_t copy = 0; copy < weight; ++copy) {
      copies.add_row(delta, row, 1);
      if (copies.is_full()) append(copies.finish());
    }
  }
  if (copies.rows() > 0) append(copies.finish());
}

void CommitOutbox::end_state() {
  if (state_.waiting_rows == 0) return;
  ++state_.ended_states;
  state_.waiting_bytes += kOutboxStateBytes;
  has_new_metadata_ = true;
}

bool CommitOutbox::is_idle() const {
  return !nonce_.empty() && sealed_id_.empty() && state_.is_closed == 0 && state_.unsettled_chunks.count == 0;
}

// A flush sends the waiting rows first, because the target may reject some of them too.
bool CommitOutbox::is_retry_due() const {
  if (!is_idle() || (is_flush_due_ && state_.waiting_rows > 0)) return false;
  return is_retry_due_ || is_last_retry_due_ || resend_us_ > state_.resent_us;
}

bool CommitOutbox::is_due(columnar::TimestampUs now) const {
  if (!is_idle() || waits_for_catch_up()) return false;
  // The first commit takes over the target from an earlier writer, so it is made even without rows.
  if (is_new() && has_caught_up_) return true;
  if (state_.waiting_rows == 0) return false;
  const int64_t waited_us = now - state_.waiting_since;  // negative if the clock was set back
  return is_flush_due_ || std::cmp_greater_equal(state_.waiting_bytes, policy_.bytes) || waited_us < 0 ||
         waited_us >= policy_.interval / 1us;
}

bool CommitOutbox::needs_epoch(columnar::TimestampUs now) const {
  const bool can_seal = state_.is_closed != 0 && !nonce_.empty();
  return has_new_metadata_ || can_seal || state_.first_chunk < state_.unsent_chunk || state_.unsettled_chunks.count > 0 ||
         is_retry_due() || is_due(now);
}

void CommitOutbox::close_commit() {
  WEIR_ASSERT(sealed_id_.empty() && state_.is_closed == 0, state_.number);
  state_.is_closed = 1;
  ++state_.closed_commits;
  state_.commit_rows = rows_.is_append_only ? state_.waiting_rows : 0;
  state_.commit_since = state_.waiting_since;
  state_.waiting_rows = 0;
  state_.waiting_bytes = 0;
  sealed_offsets_ = offsets_;
  if (std::exchange(is_flush_due_, false)) flush_number_ = state_.number + 1;
}

void CommitOutbox::close_retry(columnar::TimestampUs now) {
  const bool resends = resend_us_ > state_.resent_us;
  const bool is_flush = std::exchange(is_last_retry_due_, false);
  is_retry_due_ = false;
  state_.resent_us = std::max(state_.resent_us, resend_us_);
  has_new_metadata_ = true;
  if (pending_.size() == 0 && (!resends || dead_letters_.size() == 0)) return;
  state_.is_closed = state_.is_retry = 1;
  state_.retries_dead_letters = resends ? 1 : 0;
  state_.blames_rows = resends || is_flush || blames_pending_rows() ? 1 : 0;
  state_.retry_chunks = 0;
  state_.commit_since = pending_since().value_or(now);
  if (is_flush) flush_number_ = state_.number + 1;
}

bool CommitOutbox::has_rows_to_seal() const {
  if (state_.is_retry == 0) return closed_changes().table().size() > 0;
  return pending_.size() > 0 || (state_.retries_dead_letters != 0 && dead_letters_.size() > 0);
}

void CommitOutbox::move_rows_to_chunk() {
  const size_t bytes_max = std::min(kOutboxChunkBytes, step_bytes_);
  const bool is_retry = state_.is_retry != 0;
  RejectedRows& retried = state_.retries_dead_letters != 0 && dead_letters_.size() > 0 ? dead_letters_ : pending_;
  const columnar::Batch batch =
      is_retry ? retried.take(bytes_max) : dead_letters_.net(pending_.net(closed_changes().take(bytes_max)));
  ++progress_;
  if (batch.rows == 0) {
    moved_bytes_ += kOutboxChunkBytes;
    return;
  }
  const size_t bytes = add_chunk(batch, is_retry ? kFirstRetryChunk + state_.retry_chunks++ : state_.next_chunk++);
  // The erased changes occupy memory until the epoch is stored.
  moved_bytes_ += 2 * (bytes + batch.rows * streams::kMapEntryBytes);
  state_.commit_rows += batch.rows;
}

void CommitOutbox::seal_commit(uint64_t epoch) {
  WEIR_ASSERT(!nonce_.empty() && has_base() && !has_rows_to_seal() && rejected_.ranges().empty(), state_.number);
  WEIR_ASSERT(sealed_id_.empty() && state_.unsent_chunk == state_.open_chunk, state_.unsent_chunk, state_.open_chunk);
  state_.is_closed = 0;
  state_.first_number = 0;
  state_.requests = policy_.requests;
  if (state_.is_retry == 0) state_.open_chunk = state_.next_chunk;
  if (state_.is_retry == 0 && rows_.is_append_only && numbers_rows_) {
    if (series_.empty()) series_ = nonce_;
    state_.first_number = state_.numbered_rows + 1;
    state_.numbered_rows += state_.commit_rows;
  }
  sealed_id_ = fmt::format("{}-{}", nonce_, ++state_.number);
  unsynced_epoch_ = epoch;
}

void CommitOutbox::settle_chunk() {
  const uint64_t number = state_.unsettled_chunks.first++;
  --state_.unsettled_chunks.count;
  std::string buffer;
  const std::optional<std::string_view> chunk = chunks_.peek(streams::big_endian(number), buffer);
  WEIR_ASSERT(chunk.has_value(), number);
  moved_bytes_ += 2 * chunk->size();
  const columnar::Batch batch = read_batch(*chunk, rows_.schema);
  RejectedRows& kept = state_.has_dead_letters != 0 ? dead_letters_ : pending_;
  for (uint32_t row = 0; row < batch.rows; ++row) {
    const int64_t weight = batch.weight(row);
    const auto copies = static_cast<uint64_t>(std::abs(weight));
    const auto rejected = static_cast<int64_t>(rejected_.count({state_.settled_rows, copies}));
    state_.settled_rows += copies;
    // An earlier state of this commit may have had the row.
    if (rejected == 0 && rows_.has_states && (rows_.key || weight < 0)) kept.net(batch, row, weight);
    if (rejected == 0) continue;
    if (state_.has_dead_letters != 0) {
      ++state_.dead_letters;
      if (dead_letters_.size() >= kKeptDeadLettersMax) continue;
      ++state_.kept_dead_letters;
    }
    kept.add(batch, row, weight < 0 ? -rejected : rejected, state_.rejected_rows++);
  }
  if (number >= kFirstRetryChunk) chunks_.erase(streams::big_endian(number));
  if (state_.unsettled_chunks.count == 0) rejected_.assign({});
  ++progress_;
}

bool CommitOutbox::finish_step(uint64_t epoch, columnar::TimestampUs now) {
  if (is_retry_due()) close_retry(now);
  if (is_due(now)) close_commit();
  const bool has_room = moved_bytes_ < step_bytes_;
  const bool is_closed = state_.is_closed != 0;
  if (has_room && state_.unsettled_chunks.count > 0) {
    settle_chunk();
  } else if (is_closed && has_room && has_rows_to_seal()) {
    move_rows_to_chunk();
  } else if (is_closed && !has_rows_to_seal() && !nonce_.empty()) {
    seal_commit(epoch);
  } else if (has_room && state_.first_chunk < state_.unsent_chunk) {
    WEIR_ASSERT(state_.unsent_chunk <= state_.open_chunk, state_.unsent_chunk, state_.open_chunk);
    // Erasing a spilled chunk reads it into memory.
    const size_t before = chunks_.bytes();
    chunks_.erase(streams::big_endian(state_.first_chunk++));
    moved_bytes_ += chunks_.bytes() - std::min(before, chunks_.bytes());
  } else {
    moved_bytes_ = 0;
    if (state_.has_pending_rows != 0 && pending_.size() == 0 && state_.is_retry == 0 && state_.unsettled_chunks.count == 0) {
      state_.has_pending_rows = 0;
      has_new_metadata_ = true;
    }
    if (std::exchange(is_rebased_, false)) unsynced_epoch_ = epoch;
    store_metadata();
    return false;
  }
  has_new_metadata_ = true;
  return true;
}

void CommitOutbox::on_durable(uint64_t epoch) {
  if (!unsynced_epoch_ || *unsynced_epoch_ > epoch) return;
  unsynced_epoch_.reset();
  wakeups_.notify_all();
}

bool CommitOutbox::is_backlogged() const {
  return std::cmp_greater(state_.waiting_bytes, policy_.bytes) &&
         (nonce_.empty() || !sealed_id_.empty() || state_.is_closed != 0);
}

uint64_t CommitOutbox::unsent_rows() const {
  const uint64_t waiting = rows_.is_append_only ? state_.waiting_rows : even_.table().size() + odd_.table().size();
  const uint64_t unsettled = state_.unsettled_chunks.count == 0 || state_.has_dead_letters != 0
                                 ? 0
                                 : rejected_.count({state_.settled_rows, UINT64_MAX - state_.settled_rows});
  return state_.commit_rows + waiting + unsettled + pending_.size();
}

std::optional<columnar::TimestampUs> CommitOutbox::pending_since() const {
  return state_.has_pending_rows != 0 ? std::optional(state_.pending_since) : std::nullopt;
}

std::optional<columnar::TimestampUs> CommitOutbox::unsent_since() const {
  if (unsent_rows() == 0) return std::nullopt;
  return pending_since().value_or(state_.commit_rows > 0 ? state_.commit_since : state_.waiting_since);
}

void CommitOutbox::request_flush() {
  is_flush_due_ = state_.waiting_rows > 0 && !waits_for_catch_up();
  flush_number_ = state_.is_closed != 0 || !sealed_id_.empty() ? state_.number + state_.is_closed : 0;
  is_last_retry_due_ = true;
}

bool CommitOutbox::is_flushed() const {
  return (!is_flush_due_ || state_.waiting_rows == 0) && state_.acknowledged_number >= flush_number_ &&
         state_.unsettled_chunks.count == 0 && (!is_last_retry_due_ || pending_.size() == 0);
}

Result<void> CommitOutbox::open(const SinkTarget& target, std::string nonce) {
  const SinkProgress& found = target.progress;
  // A commit that starts over may follow any other, unless it would repeat the records that another writer has just written.
  const bool may_take_over = is_new() && state_.starts_over != 0 && !resumes(target);
  if (!sealed_id_.empty() && found.id == sealed_id_) {
    acknowledge();
  } else if (!has_base() || may_take_over) {
    if (!has_base()) {
      if (rows_.can_resume) base_offsets_ = offsets_ = resumes(target) ? found.offsets : kNoSourceOffsets;
      state_.has_base = 1;
      state_.starts_over = resumes(target) ? 0 : 1;
    }
    state_.replaces_rows = target.replaces_rows ? 1 : 0;
    state_.number = found.number + (sealed_id_.empty() ? 0 : 1);
    is_rebased_ = is_rebased_ || (!sealed_id_.empty() && found.id != previous_id_);
    previous_id_ = found.id;
    has_new_metadata_ = true;
  } else if (found.id != previous_id_) {
    const uint64_t expected = acknowledged_progress().number;
    return fail(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format("the target has {} instead of this sink's commit {}: {}. To write to it from here, run ALTER SINK ... "
                    "REBUILD",
                    found.id.empty() ? "no commit" : fmt::format("commit {}", found.number), expected,
                    found.number < expected ? "it was restored from a backup or created again"
                                            : "another writer has taken over, or the sink's state is an older copy"));
  }
  if (state_.followed_recovery < required_recovery_) {
    state_.followed_recovery = required_recovery_;
    has_new_metadata_ = true;
  }
  nonce_ = std::move(nonce);
  return {};
}

bool CommitOutbox::is_behind(const SinkTarget& target) const {
  const SinkProgress& found = target.progress;
  const uint64_t expected = acknowledged_progress().number;
  return !found.id.empty() && found.id != previous_id_ && found.id != sealed_id_ && found.number > expected;
}

void CommitOutbox::follow_offsets(FunctionRef<std::string(const std::string&)> follow) {
  for (std::string* const offsets : {&offsets_, &held_offsets_}) {
    if (offsets->empty()) continue;
    *offsets = follow(*offsets);
    if (offsets->empty()) *offsets = kNoSourceOffsets;
  }
  has_new_metadata_ = true;
}

void CommitOutbox::take_over(const SinkTarget& target, std::optional<std::string> offsets) {
  WEIR_ASSERT(nonce_.empty() && !unsynced_epoch_, state_.number);
  if (offsets) {
    WEIR_ASSERT(rows_.can_resume && held_offsets_.empty() && !has_rejected_rows(), state_.number);
    sealed_id_.clear();
    rejected_.assign({});
    state_.is_closed = state_.commit_rows = state_.waiting_rows = 0;
    state_.waiting_bytes = 0;
    state_.unsent_chunk = state_.open_chunk = state_.next_chunk;
    sealed_offsets_ = offsets_ = std::move(*offsets);
  } else {
    state_.keeps_other_rows = 1;
  }
  state_.has_base = 1;
  state_.starts_over = state_.replaces_rows = 0;
  state_.number = target.progress.number + (sealed_id_.empty() ? 0 : 1);
  is_rebased_ = !sealed_id_.empty();
  previous_id_ = target.progress.id;
  has_new_metadata_ = true;
}

std::optional<SinkCommit> CommitOutbox::ready() const {
  if (sealed_id_.empty() || unsynced_epoch_ || is_rebased_) return std::nullopt;
  return SinkCommit{.previous_id = previous_id_,
                    .progress = {.id = sealed_id_, .number = state_.number, .offsets = sealed_offsets_},
                    .starts_over = is_new() && state_.starts_over != 0,
                    .series = state_.first_number == 0 ? "" : series_,
                    .first_number = state_.first_number,
                    .is_retry = state_.is_retry != 0,
                    .blames_rows = state_.is_retry != 0 && state_.blames_rows != 0,
                    .requests = state_.requests.rows == 0 ? policy_.requests : state_.requests};
}

PositionRange CommitOutbox::sealed_chunks() const {
  if (state_.is_retry != 0) return {kFirstRetryChunk, state_.retry_chunks};
  return {state_.unsent_chunk, state_.open_chunk - state_.unsent_chunk};
}

columnar::Batch CommitOutbox::read(uint64_t& position) {
  WEIR_ASSERT(!sealed_id_.empty() && !unsynced_epoch_ && !is_rebased_, state_.number);
  const PositionRange sealed = sealed_chunks();
  // An attempt that fails at the same rows is not progress.
  if (state_.is_retry == 0 && state_.unsent_chunk + position > furthest_chunk_) {
    furthest_chunk_ = state_.unsent_chunk + position;
    ++progress_;
  }
  columnar::BatchBuilder merged(rows_.schema);
  std::string buffer;
  for (size_t bytes = 0; position < sealed.count && bytes < kOutboxChunkBytes; ++position) {
    const std::optional<std::string_view> chunk = chunks_.peek(streams::big_endian(sealed.first + position), buffer);
    WEIR_ASSERT(chunk.has_value(), sealed.first, position);
    columnar::Batch batch = read_batch(*chunk, rows_.schema);
    const bool is_large = batch.rows > columnar::kBatchRowsMax / 2 || chunk->size() >= kOutboxChunkBytes;
    if (merged.rows() > 0 && (is_large || merged.rows() + batch.rows > columnar::kBatchRowsMax)) break;
    if (is_large || rows_.has_states) {
      ++position;
      return batch;
    }
    for (uint32_t row = 0; row < batch.rows; ++row) merged.add_row(batch, row, batch.weight(row));
    bytes += chunk->size();
  }
  return merged.finish();
}

void CommitOutbox::set_partial(const PartialCommit& partial, bool has_dead_letters) {
  WEIR_ASSERT(!sealed_id_.empty(), state_.number);
  const uint64_t flag = has_dead_letters && !partial.rejected.empty() ? 1 : 0;
  if (!rejected_.assign(partial.rejected) && partial.split == state_.split && flag == state_.has_dead_letters) return;
  state_.split = partial.split;
  state_.has_dead_letters = flag;
  is_rebased_ = has_new_metadata_ = true;
}

void CommitOutbox::set_blocked(bool is_blocked) {
  if (std::exchange(state_.is_blocked, is_blocked ? 1 : 0) != (is_blocked ? 1 : 0)) has_new_metadata_ = true;
}

void CommitOutbox::on_refused() {
  state_.refusal_mark = state_.acceptances.mark();
  has_new_metadata_ = true;
}

void CommitOutbox::on_accepted() {
  state_.acceptances.on_accepted();
  has_new_metadata_ = true;
}

void CommitOutbox::acknowledge() {
  WEIR_ASSERT(!sealed_id_.empty() && !unsynced_epoch_, state_.number);
  const uint64_t rejected = rejected_.count({0, UINT64_MAX});
  if (rejected > 0 || state_.is_retry != 0) {
    state_.unsettled_chunks = sealed_chunks();
    state_.settled_rows = 0;
  }
  if (rejected > 0 && state_.has_dead_letters == 0 && std::exchange(state_.has_pending_rows, 1) == 0)
    state_.pending_since = state_.commit_since;
  if (rejected == 0 && state_.is_retry != 0) state_.has_pending_rows = 0;
  previous_id_ = std::exchange(sealed_id_, {});
  state_.acknowledged_number = state_.number;
  state_.split = {};
  state_.is_retry = 0;
  state_.suppressed_changes += std::exchange(commit_suppressed_changes_, 0);
  state_.unsent_chunk = state_.open_chunk;
  has_new_metadata_ = true;
  ++progress_;
  written_rows_ += state_.commit_rows - std::min(rejected, state_.commit_rows);
  state_.commit_rows = 0;
}

}  // namespace weir::connect
