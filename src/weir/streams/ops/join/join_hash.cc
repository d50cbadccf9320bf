// The hash join of planner version 5, which is also the band, interval, window and lookup join. A batch of changes is first
// joined with the stored rows of the other input, then added to its own. This is correct for any order of changes, and for
// self-joins. Added rows may stay in a JoinBuffer until their key is probed or the epoch ends.
//
// Invariants:
// - A stored row of a preserved input counts its matches. It is in the result with NULLs while that count is zero. Such rows
//   change only in finish_epoch() and flush(), because a match may appear and disappear within an epoch.
// - A row expires only when every change of the other input that could match it is late. Result rows are kept.
// - A lookup join (TemporalMatch::Kind::kCurrent) stores no left rows. It joins them at the end of an epoch in which the right
//   input has caught up.
// - A constant input has all of its rows at the end of the first epoch. From then on nothing probes the other input, whose rows
//   are not stored if it is append-only.
#include <algorithm>
#include <array>
#include <bit>
#include <deque>
#include <optional>
#include <utility>

#include "weir/base/assert.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/ops/join/join_band.h"
#include "weir/streams/ops/join/join_buffer.h"
#include "weir/streams/ops/join/join_keys.h"
#include "weir/streams/ops/join/join_operators.h"
#include "weir/streams/ops/join/join_pairs.h"
#include "weir/streams/ops/join/join_rows.h"
#include "weir/streams/ops/join/join_store.h"
#include "weir/streams/ops/join/join_unmatched.h"
#include "weir/streams/ops/join/join_waiting.h"
#include "weir/streams/ops/time/event_time.h"

namespace weir::streams {
namespace {

// The pairs that one call may test, and the stored bytes that it may discard.
constexpr size_t kTestedPairsPerStep = size_t{8} * columnar::kBatchRowsMax;
constexpr size_t kTestedBytesPerStep = kStepBytesMax / 2;  // each pair also loads a spilled row, and may change an unmatched one
constexpr size_t kExpiredJoinBytesPerStep = kStepBytesMax / 2;

class HashJoin final : public Operator {
 public:
  HashJoin(const PlanNode& step, const HashJoinSpec& spec, const std::string& name)
      : sides_{Side(step, 0, spec.sides[0], name + " left"), Side(step, 1, spec.sides[1], name + " right")},
        delays_unmatched_(spec.delays_unmatched),
        pairs_(step, spec.output) {
    if (step.temporal) waiting_.emplace(step.inputs[0]->schema, nullptr, name + " waiting");
    if (spec.sides[0].expiry || spec.sides[1].expiry) progress_.emplace(name + " progress");
    WEIR_ASSERT(!waiting_ || (!step.keeps_right && !progress_));
  }

  Step change(size_t input, const Batch& delta, Output& out) override {
    has_input_ = true;
    if (waiting_ && input == 0) {
      waiting_->add(delta);
    } else if (sides_[input].spec.nets_changes) {
      deferred_input_ = input;
      deferred_bytes_ += memory_bytes(deferred_.emplace_back(delta));
    } else {
      return join(input, delta, out);
    }
    return Step::kDone;
  }

  Step finish_epoch(const Frontier& at, Output& out) override {
    if (join_deferred(at, out) || emit_unmatched(out) || apply_buffers(out)) return Step::kMoreOutput;
    if (progress_ && expire_some(*progress_, at.watermark)) return Step::kMoreOutput;
    has_input_ = false;
    has_finished_epoch_ = true;
    return Step::kDone;
  }

  void on_restored() override {
    has_finished_epoch_ = std::ranges::any_of(tables(), [](const Table* table) { return table->size() > 0; });
  }

  Step flush(const Frontier& at, Output& out) override {
    if (apply_buffers(out)) return Step::kMoreOutput;
    if (waiting_) return waiting_->store_first();
    const bool is_within_change = is_probing_ && !current_;
    return emit_unmatched(out) || (!is_within_change && join_deferred(at, out)) ? Step::kMoreOutput : Step::kDone;
  }

  std::optional<TimestampUs> next_watermark_timer() const override {
    std::optional<TimestampUs> earliest;
    for (const Side& side : sides_) {
      const std::optional<TimestampUs> due =
          delays_unmatched_ && side.is_preserved && side.spec.expiry ? side.store.next_due() : std::nullopt;
      if (due) earliest = std::min(earliest.value_or(INT64_MAX), side.spec.expiry->passed_at(*due));
    }
    return earliest;
  }

  std::vector<Table*> tables() override {
    std::vector<Table*> all;
    if (waiting_)
      all.push_back(&waiting_->table());
    else
      sides_[0].store.list_tables(all);
    sides_[1].store.list_tables(all);
    if (progress_) all.push_back(&progress_->table());
    return all;
  }

  size_t pending_bytes() const override {
    return sides_[0].unmatched.bytes() + sides_[1].unmatched.bytes() + sides_[0].buffer.bytes() + sides_[1].buffer.bytes() +
           deferred_bytes_ + (waiting_ ? waiting_->pending_bytes() : 0);
  }

 private:
  struct Side {
    Side(const PlanNode& step, size_t input, const JoinSideSpec& side, const std::string& name)
        : spec(side),
          is_preserved(input == 0 ? step.keeps_left : step.keeps_right),
          is_probed_once(!side.expiry && is_probed_in_first_epoch_only(step, input)),
          store(name, {side.counts_duplicates, is_preserved, side.expiry.has_value()}),
          band(side.band),
          rows(step, input) {}

    JoinSideSpec spec;
    bool is_preserved;
    bool is_probed_once;  // in the first epoch
    JoinStore store;
    JoinBuffer buffer;
    JoinBand band;
    KeyedRows rows;  // of the current batch
    UnmatchedChanges unmatched;
  };
  // The stored rows that have the key of a group of the current batch.
  struct KeyMatches {
    JoinStore::Head head;
    std::optional<JoinStore::Record> only;
  };
  static constexpr uint32_t kNoKeyMatches = UINT32_MAX;
  // A pair of an outer join, until the condition is evaluated.
  struct Candidate {
    uint32_t row;
    JoinStore::Record record;
    JoinStore::Container container;
  };

  bool is_outer() const { return sides_[0].is_preserved || sides_[1].is_preserved; }

  // These two perform one step, and return false if there was nothing to do.
  bool join_deferred(const Frontier& at, Output& out) {
    if (!current_) current_ = take_deferred(at);
    if (!current_) return false;
    if (join(deferred_input_, *current_, out) == Step::kDone) current_.reset();
    return true;
  }
  bool emit_unmatched(Output& out) {
    const size_t input = sides_[0].unmatched.is_empty() ? 1 : 0;
    if (sides_[input].unmatched.is_empty()) return false;
    sides_[input].unmatched.emit_some(input, pairs_, out);
    return true;
  }

  // Performs one step, and returns whether changes remain.
  bool apply_buffers(Output& out) {
    for (Side& side : sides_) {
      if (!side.buffer.is_empty()) side.buffer.apply_some(side.store, out);
      if (!side.buffer.is_empty()) return true;
    }
    return false;
  }

  // The next batch that had to wait for the end of the epoch.
  std::optional<Batch> take_deferred(const Frontier& at) {
    if (waiting_)
      return waiting_->take(!at.is_held && (at.inputs.empty() || at.inputs[1].has_caught_up()) ? kEndOfTime : kNoTime);
    if (deferred_.empty()) return std::nullopt;
    // A retraction and its insertion are netted only if they are in one batch.
    columnar::BatchBuilder rows(deferred_.front().schema);
    std::vector<columnar::RowOrigin> origins;
    while (!deferred_.empty() && !rows.is_full() && rows.rows() + deferred_.front().rows <= columnar::kBatchRowsMax) {
      const Batch& batch = deferred_.front();
      for (uint32_t row = 0; row < batch.rows; ++row) rows.add_row(batch, row, batch.weight(row));
      origins.insert(origins.end(), batch.origins.begin(), batch.origins.end());
      deferred_bytes_ -= memory_bytes(batch);
      deferred_.pop_front();
    }
    Batch netted = rows.finish();
    netted.origins = std::move(origins);
    return netted;
  }

  Step join(size_t input, const Batch& delta, Output& out) {
    if (Side& own = sides_[input]; own.buffer.is_full(own.store)) {
      own.buffer.apply_some(own.store, out);
      return Step::kMoreOutput;
    }
    is_probing_ ? resume_probing(sides_[1 - input].store) : begin_probing(input, delta, out);
    is_probing_ = true;
    size_t tested_pairs = 0;
    size_t tested_bytes = 0;
    while (!probe(input, delta, out)) {
      tested_pairs += columnar::kBatchRowsMax;
      tested_bytes += pairs_.bytes();
      flush_pairs(input, delta, out);
      if (tested_pairs >= kTestedPairsPerStep || tested_bytes >= kTestedBytesPerStep) return Step::kMoreOutput;
    }
    flush_pairs(input, delta, out);
    is_probing_ = false;
    const bool is_stored = waiting_ ? input == 1 : !(sides_[input].is_probed_once && has_finished_epoch_);
    if (sides_[input].is_preserved) emit_finally_unmatched(sides_[input].rows, delta, is_stored, out);
    if (is_stored) store(input, delta, out);
    return Step::kDone;
  }

  void begin_probing(size_t input, const Batch& delta, Output& out) {
    Side& own = sides_[input];
    Side& other = sides_[1 - input];
    own.rows.evaluate(delta, out);
    if (own.band.is_ordered()) {
      own.band.evaluate_values(delta);
      for (uint32_t row = 0; row < delta.rows; ++row) {
        if (own.band.has_null_value(row)) own.rows.set_unmatchable(row);
      }
    }
    if (own.spec.late && progress_)
      own.rows.skip_late(*delta.columns[own.spec.late->column], own.spec.late->limit_at(progress_->get()), out);
    own.rows.group();
    other.store.prefetch(own.rows.keys());
    other.buffer.apply(own.rows.keys(), other.store, out);
    key_matches_.clear();
    key_matches_of_group_.clear();
    bool needs_ranges = false;
    for (const std::string_view key : own.rows.keys()) {
      const JoinStore::Head head = other.store.find(key);
      key_matches_of_group_.push_back(head.exists() ? static_cast<uint32_t>(key_matches_.size()) : kNoKeyMatches);
      if (!head.exists()) continue;
      key_matches_.push_back({head, other.store.only_record(head)});
      needs_ranges = needs_ranges || !key_matches_.back().only;
    }
    if (needs_ranges) other.band.evaluate_bounds(delta);
    if (own.spec.nets_changes) pair_replacements(own.rows, delta);
    matches_.assign(own.is_preserved ? delta.rows : 0, 0);
    pairs_.begin(input, delta);
    next_row_ = 0;
  }

  void resume_probing(const JoinStore& store) {
    if (!store.has_spilled_heads()) return;
    for (KeyMatches& matches : key_matches_) {
      matches.head = store.find(matches.head.key);
      matches.only = store.only_record(matches.head);
    }
  }

  // Pairs retractions with insertions of the same key. Any pairing gives the same result.
  void pair_replacements(const KeyedRows& keyed, const Batch& delta) {
    replacements_.assign(delta.rows, std::nullopt);
    std::vector<uint32_t> unpaired;
    for (uint32_t group = 0; group < keyed.keys().size(); ++group) {
      unpaired.clear();
      for (const uint32_t row : keyed.rows_of(group)) {
        if (unpaired.empty() || delta.weight(unpaired.back()) != -delta.weight(row)) {
          unpaired.push_back(row);
          continue;
        }
        replacements_[row] = unpaired.back();
        replacements_[unpaired.back()] = row;
        unpaired.pop_back();
      }
    }
  }

  // Adds pairs from next_row_ on. Returns false if they have to be flushed before it can continue.
  bool probe(size_t input, const Batch& delta, Output& out) {
    const KeyedRows& keyed = sides_[input].rows;
    const bool is_ordered = sides_[1 - input].band.is_ordered();
    uint32_t listed = kNoKeyMatches;
    for (; next_row_ < delta.rows; ++next_row_) {
      if (!keyed.has_key(next_row_)) continue;
      const uint32_t index = key_matches_of_group_[keyed.group_of(next_row_)];
      if (index == kNoKeyMatches) continue;
      const KeyMatches& matches = key_matches_[index];
      if (pairs_.is_full()) return false;
      const int64_t weight = delta.weight(next_row_);
      if (matches.only) {
        add_pair(weight, *matches.only, {matches.head.key, matches.head.bytes.data(), true}, out);
      } else if (is_ordered || matches.head.chunks != 0 || !next_position_.empty()) {
        if (!probe_ranges(input, weight, matches.head, out)) return false;
      } else {
        if (std::exchange(listed, index) != index) list_records(sides_[1 - input].store, matches.head);
        if (!probe_listed(weight, matches.head, out)) return false;
      }
    }
    return true;
  }

  // A short list without a band is decoded once for consecutive rows of its key.
  void list_records(JoinStore& store, const JoinStore::Head& head) {
    listed_.clear();
    store.scan(head, {}, kEndOfPositions, [this](const JoinStore::Record& record, const JoinStore::Container&) {
      listed_.push_back(record);
      return true;
    });
  }
  bool probe_listed(int64_t weight, const JoinStore::Head& head, Output& out) {
    const JoinStore::Container container{head.key, head.bytes.data(), true};
    return std::ranges::all_of(listed_,
                               [&](const JoinStore::Record& record) { return try_add_pair(weight, record, container, out); });
  }

  bool probe_ranges(size_t input, int64_t weight, const JoinStore::Head& head, Output& out) {
    Side& other = sides_[1 - input];
    other.band.find_ranges(next_row_, head.classes, ranges_);
    if (sides_[input].spec.nets_changes) {
      if (const std::optional<uint32_t> replacement = replacements_[next_row_])
        other.band.remove_common_range(next_row_, *replacement, ranges_);
    }
    const std::string resume_at = next_position_.empty() ? std::string() : std::exchange(next_position_, {});
    const auto add = [&](const JoinStore::Record& record, const JoinStore::Container& container) {
      return try_add_pair(weight, record, container, out);
    };
    return std::ranges::all_of(ranges_, [&](const PositionRange& range) {
      const std::string_view from = std::max<std::string_view>(range.from, resume_at);
      return from >= range.before || other.store.scan(head, from, range.before, add);
    });
  }

  [[gnu::always_inline]] bool try_add_pair(int64_t weight, const JoinStore::Record& record, const JoinStore::Container& container,
                                           Output& out) {
    if (pairs_.is_full()) {
      next_position_ = record.position;
      return false;
    }
    add_pair(weight, record, container, out);
    return true;
  }

  [[gnu::always_inline]] void add_pair(int64_t weight, const JoinStore::Record& record, const JoinStore::Container& container,
                                       Output& out) {
    int64_t product = 0;
    if (__builtin_mul_overflow(weight, record.weight, &product)) return out.failed_rows.push_back(join_weight_overflow());
    pairs_.add(next_row_, record.row, product);
    if (is_outer()) candidates_.push_back({next_row_, record, container});
  }

  void flush_pairs(size_t input, const Batch& delta, Output& out) {
    const std::span<const uint32_t> matched = pairs_.flush(delta, out);
    if (!is_outer()) return;
    Side& other = sides_[1 - input];
    for (const uint32_t pair : matched) {
      const auto& [row, record, container] = candidates_[pair];
      if (sides_[input].is_preserved) matches_[row] += static_cast<uint64_t>(record.weight);
      if (!other.is_preserved) continue;
      const bool had_match = JoinStore::matches_of(record) != 0;
      other.store.add_matches(record, container, delta.weight(row));
      const bool has_match = JoinStore::matches_of(record) != 0;
      if (had_match != has_match && !delays_unmatched_)
        other.unmatched.add(record.row, has_match ? -record.weight : record.weight, delta.origin(row));
    }
    candidates_.clear();
  }

  // Emits the rows that no later change can match.
  void emit_finally_unmatched(const KeyedRows& keyed, const Batch& delta, bool is_stored, Output& out) const {
    std::vector<uint32_t> rows;
    for (uint32_t row = 0; row < delta.rows; ++row) {
      if (keyed.has_key(row) ? !is_stored && matches_[row] == 0 : keyed.group_of(row) == KeyedRows::kUnmatchable)
        rows.push_back(row);
    }
    pairs_.emit_unmatched(delta, rows, out);
  }

  void pack(size_t input, const Batch& delta) {
    const Side& own = sides_[input];
    packed_.packed.assign(delta, pairs_.packed_columns(input));
    packed_.orders.clear();
    for (uint32_t row = 0; own.band.is_ordered() && row < delta.rows; ++row) {
      if (own.rows.has_key(row)) own.band.append_order(row, packed_.orders.next());
      packed_.orders.keep();
    }
  }

  void store(size_t input, const Batch& delta, Output& out) {
    Side& own = sides_[input];
    const std::span<const std::string_view> keys = own.rows.keys();
    pack(input, delta);
    const bool is_buffered = own.spec.counts_duplicates && own.buffer.accepts(own.store, delta.rows, keys.size());
    if (!is_buffered) own.store.prefetch(keys);
    const auto& [packed, orders] = is_buffered ? own.buffer.add_batch(std::exchange(packed_, {})) : packed_;
    const columnar::Column* const times = own.spec.expiry ? delta.columns[own.spec.expiry->column].get() : nullptr;
    for (uint32_t group = 0; group < keys.size(); ++group) {
      changes_.clear();
      TimestampUs due = kEndOfTime;
      for (const uint32_t row : own.rows.rows_of(group)) {
        const auto matches = static_cast<int64_t>(own.is_preserved ? matches_[row] : 0);
        changes_.push_back({own.band.is_ordered() ? orders[row] : std::string_view(), packed[row], delta.weight(row), matches});
        if (times != nullptr && !times->is_null(row)) due = std::min(due, times->get<TimestampUs>(row));
        if (own.is_preserved && matches == 0 && !delays_unmatched_)
          own.unmatched.add(packed[row], delta.weight(row), delta.origin(row));
      }
      if (is_buffered)
        own.buffer.add(keys[group], changes_, due);
      else if (!own.store.apply(keys[group], changes_, due))
        out.failed_rows.push_back(join_weight_overflow());
    }
    own.store.flush_schedule();
  }

  // Returns false if no rows are left to expire.
  bool expire_some(StoredTime& progress, TimestampUs watermark) {
    watermark = std::max(watermark, progress.get());
    size_t bytes = 0;
    for (Side& side : sides_) {
      if (!side.spec.expiry) continue;
      const TimestampUs limit = side.spec.expiry->limit_at(watermark);
      const auto expire = [&](std::string_view key, TimestampUs due) {
        if (bytes >= kExpiredJoinBytesPerStep) return side.store.schedule(key, due);
        bytes += expire_key(side, key, due, limit);
      };
      while (bytes < kExpiredJoinBytesPerStep && side.store.take_due(limit, expire)) ++bytes;
    }
    progress.advance(watermark, has_input_ || bytes > 0);
    return bytes > 0;
  }

  // Erases rows whose times are less than `limit`, and schedules the key again if rows remain. Returns the erased bytes.
  size_t expire_key(Side& side, std::string_view key, TimestampUs due, TimestampUs limit) const {
    size_t bytes = kMapEntryBytes;
    const auto discard = [&](const JoinStore::Record& record) {
      bytes += record.bytes.size();
      if (delays_unmatched_ && side.is_preserved && JoinStore::matches_of(record) == 0)
        side.unmatched.add(record.row, record.weight);
    };
    if (side.spec.expires_by_key) {
      if (!side.store.erase(key, {}, kEndOfPositions, discard)) side.store.schedule(key, due);
      return bytes;
    }
    for (uint64_t classes = side.store.find(key).classes; classes != 0; classes &= classes - 1) {
      const int order_class = std::countr_zero(classes);
      side.store.erase(key, time_order(kNoTime, order_class), time_order(limit, order_class), discard);
    }
    const JoinStore::Head head = side.store.find(key);
    TimestampUs next = kEndOfTime;
    for (uint64_t classes = head.classes; classes != 0; classes &= classes - 1) {
      side.store.scan(head, time_order(kNoTime, std::countr_zero(classes)), kEndOfPositions,
                      [&](const JoinStore::Record& record, const JoinStore::Container&) {
                        next = std::min(next, time_of_order(record.position));
                        return false;
                      });
    }
    side.store.schedule(key, next);
    return bytes;
  }

  std::array<Side, 2> sides_;
  bool delays_unmatched_;
  JoinPairs pairs_;
  std::optional<WaitingRows> waiting_;  // the left rows of a lookup join
  std::optional<StoredTime> progress_;  // the greatest watermark, if rows expire
  bool has_input_ = false;              // in this epoch
  bool has_finished_epoch_ = false;
  // The changes that are joined in finish_epoch().
  size_t deferred_input_ = 0;
  std::deque<Batch> deferred_;
  size_t deferred_bytes_ = 0;
  std::optional<Batch> current_;
  // The progress within the current batch.
  bool is_probing_ = false;
  uint32_t next_row_ = 0;
  std::string next_position_;  // the stored row at which next_row_ continues
  std::vector<KeyMatches> key_matches_;
  std::vector<uint32_t> key_matches_of_group_;         // indexes into key_matches_
  std::vector<uint64_t> matches_;                      // indexed by row; only for a preserved input
  std::vector<std::optional<uint32_t>> replacements_;  // indexed by row; only if changes are netted
  std::vector<Candidate> candidates_;
  // Buffers that are reused between batches.
  std::vector<PositionRange> ranges_;
  std::vector<JoinStore::Record> listed_;
  JoinBuffer::Rows packed_;
  std::vector<JoinStore::Change> changes_;
};

}  // namespace

std::unique_ptr<Operator> make_hash_join(const PlanNode& step, const HashJoinSpec& spec, const std::string& name) {
  return std::make_unique<HashJoin>(step, spec, name);
}

}  // namespace weir::streams
