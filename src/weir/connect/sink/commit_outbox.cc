#include "weir/connect/sink/commit_outbox.h"

#include <algorithm>
#include <cstring>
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

}  // namespace

CommitOutbox::CommitOutbox(SinkRows rows, CommitPolicy policy) : rows_(std::move(rows)), policy_(policy) {}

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
}

void CommitOutbox::on_restored() {
  if (const auto stored = metadata_.find("state")) std::memcpy(&state_, stored->data(), std::min(stored->size(), sizeof state_));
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

size_t CommitOutbox::add_chunk(const columnar::Batch& batch) {
  std::string bytes;
  append_batch(bytes, batch);
  chunks_.put(streams::big_endian(state_.next_chunk++), bytes);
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
    state_.waiting_bytes += static_cast<int64_t>(add_chunk(batch));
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

bool CommitOutbox::is_due(columnar::TimestampUs now) const {
  if (nonce_.empty() || !sealed_id_.empty() || state_.is_closed != 0 || waits_for_catch_up()) return false;
  // The first commit takes over the target from an earlier writer, so it is made even without rows.
  if (is_new() && has_caught_up_) return true;
  if (state_.waiting_rows == 0) return false;
  const int64_t waited_us = now - state_.waiting_since;  // negative if the clock was set back
  return is_flush_due_ || std::cmp_greater_equal(state_.waiting_bytes, policy_.bytes) || waited_us < 0 ||
         waited_us >= policy_.interval / 1us;
}

bool CommitOutbox::needs_epoch(columnar::TimestampUs now) const {
  const bool can_seal = state_.is_closed != 0 && !nonce_.empty();
  return has_new_metadata_ || can_seal || state_.first_chunk < state_.unsent_chunk || is_due(now);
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

void CommitOutbox::seal_commit(uint64_t epoch) {
  WEIR_ASSERT(!nonce_.empty() && has_base() && closed_changes().table().size() == 0, state_.number);
  WEIR_ASSERT(sealed_id_.empty() && state_.unsent_chunk == state_.open_chunk, state_.unsent_chunk, state_.open_chunk);
  state_.is_closed = 0;
  state_.open_chunk = state_.next_chunk;
  sealed_id_ = fmt::format("{}-{}", nonce_, ++state_.number);
  unsynced_epoch_ = epoch;
}

bool CommitOutbox::finish_step(uint64_t epoch, columnar::TimestampUs now) {
  if (is_due(now)) close_commit();
  const bool has_room = moved_bytes_ < step_bytes_;
  const bool is_closed = state_.is_closed != 0;
  if (is_closed && has_room && closed_changes().table().size() > 0) {
    const columnar::Batch batch = closed_changes().take(std::min(kOutboxChunkBytes, step_bytes_));
    // The erased changes occupy memory until the epoch is stored.
    moved_bytes_ += batch.rows == 0 ? kOutboxChunkBytes : 2 * (add_chunk(batch) + batch.rows * streams::kMapEntryBytes);
    state_.commit_rows += batch.rows;
    ++progress_;
  } else if (is_closed && closed_changes().table().size() == 0 && !nonce_.empty()) {
    seal_commit(epoch);
  } else if (has_room && state_.first_chunk < state_.unsent_chunk) {
    WEIR_ASSERT(state_.unsent_chunk <= state_.open_chunk, state_.unsent_chunk, state_.open_chunk);
    // Erasing a spilled chunk reads it into memory.
    const size_t before = chunks_.bytes();
    chunks_.erase(streams::big_endian(state_.first_chunk++));
    moved_bytes_ += chunks_.bytes() - std::min(before, chunks_.bytes());
  } else {
    moved_bytes_ = 0;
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
  return state_.commit_rows + (rows_.is_append_only ? state_.waiting_rows : even_.table().size() + odd_.table().size());
}

std::optional<columnar::TimestampUs> CommitOutbox::unsent_since() const {
  if (unsent_rows() == 0) return std::nullopt;
  return state_.commit_rows > 0 ? state_.commit_since : state_.waiting_since;
}

void CommitOutbox::request_flush() {
  is_flush_due_ = state_.waiting_rows > 0 && !waits_for_catch_up();
  flush_number_ = state_.is_closed != 0 || !sealed_id_.empty() ? state_.number + state_.is_closed : 0;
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
    return fail(SqlState::kObjectNotInPrerequisiteState,
                fmt::format("the target has {} instead of this sink's commit {}: {}. To write to it from here, drop the sink and "
                            "create it again",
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
    WEIR_ASSERT(rows_.can_resume && held_offsets_.empty(), state_.number);
    sealed_id_.clear();
    state_.is_closed = state_.commit_rows = state_.waiting_rows = 0;
    state_.waiting_bytes = 0;
    state_.unsent_chunk = state_.open_chunk = state_.next_chunk;
    offsets_ = std::move(*offsets);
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
                    .starts_over = is_new() && state_.starts_over != 0};
}

columnar::Batch CommitOutbox::read(uint64_t& position) {
  WEIR_ASSERT(!sealed_id_.empty() && !unsynced_epoch_ && !is_rebased_, state_.number);
  // A retry that fails at the same rows is not progress.
  if (state_.unsent_chunk + position > furthest_chunk_) {
    furthest_chunk_ = state_.unsent_chunk + position;
    ++progress_;
  }
  columnar::BatchBuilder merged(rows_.schema);
  std::string buffer;
  for (size_t bytes = 0; state_.unsent_chunk + position < state_.open_chunk && bytes < kOutboxChunkBytes; ++position) {
    const std::optional<std::string_view> chunk = chunks_.peek(streams::big_endian(state_.unsent_chunk + position), buffer);
    WEIR_ASSERT(chunk.has_value(), state_.unsent_chunk, position);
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

void CommitOutbox::set_split(SplitRequest split) {
  WEIR_ASSERT(!sealed_id_.empty(), state_.number);
  if (split.first == state_.split.first && split.count == state_.split.count) return;
  state_.split = split;
  is_rebased_ = has_new_metadata_ = true;
}

void CommitOutbox::acknowledge() {
  WEIR_ASSERT(!sealed_id_.empty() && !unsynced_epoch_, state_.number);
  previous_id_ = std::exchange(sealed_id_, {});
  state_.acknowledged_number = state_.number;
  state_.split = {};
  state_.rejected_rows += std::exchange(commit_rejected_rows_, 0);
  state_.suppressed_changes += std::exchange(commit_suppressed_changes_, 0);
  state_.unsent_chunk = state_.open_chunk;
  has_new_metadata_ = true;
  ++progress_;
  written_rows_ += std::exchange(state_.commit_rows, 0);
}

}  // namespace weir::connect
