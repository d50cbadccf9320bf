// GROUP BY over sessions, and GROUP BY with a TTL, which shows the latest session of each key and has the TTL as its gap. Rows at
// most one gap apart are in the same session, in whatever order they arrive.
//
// Invariants:
// - The sessions of a key do not overlap or touch. A session ends one gap after its last row.
// - A session's anchor is the time of one of its rows, and never changes. Anchors are therefore in the order of the sessions.
// - A row is late if it could belong to a session that has closed. With a TTL it is counted, but still applied.
// - The expiry queue has an item for each session, at or before its end.
//
// Format: a sorted table (other keys, anchor) -> the state (window_states.h), a Header, and the values of the other keys.
#include <algorithm>
#include <deque>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/ops/aggregate/group_numbers.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/ops/time/expired_keys.h"
#include "weir/streams/ops/time/expiry_queue.h"
#include "weir/streams/ops/time/window_states.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {
namespace {

class SessionGroup final : public Operator, public GroupingOperator {
 public:
  SessionGroup(const PlanNode& plan, const WindowedGroup& group, const std::string& name)
      : states_(plan, group, name),
        has_ttl_(plan.ttl_time != nullptr),
        emits_on_close_(group.emits_on_close),
        gap_us_(has_ttl_ ? plan.ttl_us : group.window.window_us),
        closing_(group.closing),
        sessions_(name + ".sessions", Table::Order::kSorted),
        expiry_(name + ".expiry"),
        progress_(name + ".progress"),
        expired_keys_(gap_us_, true),
        empty_row_(states_.size() + sizeof(Header), '\0') {
    WEIR_ASSERT(group.is_append_only && gap_us_ > 0, gap_us_);
  }

  std::vector<Table*> tables() override {
    std::vector<Table*> all = states_.tables();
    all.insert(all.end(), {&sessions_, &expiry_.table(), &progress_.table()});
    return all;
  }
  void on_restored() override {
    if (has_ttl_) expired_keys_.restore(shifted_time(closing_->closed_at(progress_.get()), -gap_us_));
  }
  Step flush(const Frontier& at, Output& out) override { return finish_epoch(at, out); }
  bool pins_rows() const override { return !state_rows_.empty(); }
  size_t pending_bytes() const override { return pending_bytes_ + expiry_.pending_bytes(); }
  std::optional<TimestampUs> next_watermark_timer() const override {
    return closing_ && (has_ttl_ || emits_on_close_) ? closing_->closes_at(expiry_.next_time()) : std::nullopt;
  }

  Step change(size_t, const Batch& delta, Output& out) override {
    const WindowStates::Keys keys = states_.keys_of(delta, rows_, out);
    std::erase_if(rows_, [&](uint32_t row) {
      const auto time = keys.position->get<TimestampUs>(row);
      const bool is_untimed = keys.position->is_null(row) || time == kNoTime || time >= INT64_MAX - gap_us_;
      if (is_untimed) count_untimed(delta, row, out);
      return is_untimed;
    });
    if (rows_.empty()) return Step::kDone;
    numbers_.assign(keys.others.columns, rows_);
    for (const std::string_view key : numbers_.new_keys()) {
      cursors_.emplace_back();
      prefixes_.add(key);
      pending_bytes_ += kTouchedBytes + 3 * key.size();
    }
    // The states change only after their previous results are saved.
    const size_t first = touched_.size();
    assign_sessions(keys, out);
    if (!emits_on_close_) save_results(first, out);
    merge_states();
    for (uint32_t& session : row_sessions_) {
      while (touched_[session].merged_into != kNone) session = touched_[session].merged_into;
    }
    if (!rows_.empty()) states_.add(delta, rows_, row_sessions_, {keys_, state_rows_}, out);
    return Step::kDone;
  }

  Step finish_epoch(const Frontier& at, Output& out) override {
    const TimestampUs closed = advance(at.watermark);
    for (size_t rows = 0; !saved_.empty(); saved_.pop_front()) {
      if (rows >= kSessionsPerStep) return Step::kMoreOutput;
      rows += saved_.front().others.rows;
      emit_changes(saved_.front(), closed, out);
    }
    forget_touched();
    if (closed != kNoTime) return close_sessions(closed, out) ? Step::kDone : Step::kMoreOutput;
    expiry_.flush();
    return Step::kDone;
  }

  GroupLayout group_layout() override { return states_.layout(sessions_); }

  void emit_open_rows(size_t range, Output& out) override {
    scan_group_states(sessions_, range, {}, [&](const GroupStates& states, std::span<const std::string> rows) {
      std::vector<std::string_view> others;
      std::vector<Header> headers;
      for (const std::string_view row : rows) {
        others.push_back(row.substr(empty_row_.size()));
        headers.push_back(header_of(row.data()));
      }
      emit_shown(results_of(states, states_.read_others(others), headers, 1, out), 1, out);
    });
  }

  // A hidden session keeps its end, so that it does not reach the next one.
  void extend_ttl(char* row, int64_t longer_us) const override {
    change_header(row, [&](Header& header) {
      if (has_ttl_ && header.is_hidden == 0) header.end = shifted_time(header.end, longer_us);
    });
  }

 private:
  static constexpr uint32_t kNone = UINT32_MAX;
  static constexpr size_t kSessionsPerStep = size_t{4} * columnar::kBatchRowsMax;
  // The per-epoch memory of a key or a session, apart from its values.
  static constexpr size_t kTouchedBytes = 72;

  struct Header {
    TimestampUs start = 0;
    TimestampUs end = 0;
    uint32_t touched = 0;     // its index in touched_ plus 1; 0 between epochs
    uint16_t is_hidden = 0;   // TTL: the key has a later session, or this one has expired
    uint16_t is_removed = 0;  // it is about to be erased
  };
  static_assert(sizeof(Header) == 24, "stored format");
  struct Touched {
    Header before;
    std::string_view others;  // the encoded values; valid until the end of the batch
    uint32_t merged_into = kNone;
  };
  // The session that the previous row of a key belonged to.
  struct Cursor {
    uint32_t session = kNone;
    TimestampUs next_start = 0;  // no later session starts before it
  };
  struct Found {
    std::string_view key;
    Header header;
  };
  // The results before this epoch of consecutive elements of touched_.
  struct Saved {
    size_t begin = 0;
    Batch others;
    GroupResults results;
  };

  Header header_of(const char* row) const { return load_stored<Header>(row + states_.size()); }
  template <typename Change>
  void change_header(char* row, Change change) const {
    Header header = header_of(row);
    change(header);
    store_at(row + states_.size(), header);
  }

  // Sets row_sessions_, and removes the late rows from rows_.
  void assign_sessions(const WindowStates::Keys& keys, Output& out) {
    const TimestampUs closed = closing_ && !has_ttl_ ? closing_->closed_at(progress_.get()) : kNoTime;
    const std::span<const uint32_t> numbers = numbers_.row_groups();
    row_sessions_.clear();
    for (size_t i = 0; i < rows_.size(); ++i) {
      const uint32_t row = rows_[i];
      const auto time = keys.position->get<TimestampUs>(row);
      Cursor& cursor = cursors_[numbers[i]];
      if (!extend(cursor, time) && !seek(cursor, prefixes_[numbers[i]], time, time <= closed, keys.others, row)) {
        if (closing_) closing_->count_late(row, out);
        continue;
      }
      if (expired_keys_.is_behind(time)) {
        const Header header = header_of(state_rows_[cursor.session]);
        expired_keys_.count_if_late(prefixes_[numbers[i]], {row, time, header.end - gap_us_, time == header.start}, out);
      }
      rows_[row_sessions_.size()] = row;
      row_sessions_.push_back(cursor.session);
    }
    rows_.resize(row_sessions_.size());
  }

  // Adds `time` to the session of `cursor`, if that needs no lookup.
  bool extend(const Cursor& cursor, TimestampUs time) {
    if (cursor.session == kNone) return false;
    char* const row = state_rows_[cursor.session];
    Header header = header_of(row);
    if (time < header.start || time > header.end || time + gap_us_ >= cursor.next_start) return false;
    header.end = std::max(header.end, time + gap_us_);
    store_at(row + states_.size(), header);
    return true;
  }

  // The first session of a key whose anchor is `anchor` or later, or the last one whose anchor is earlier.
  std::optional<Found> neighbor(std::string_view prefix, TimestampUs anchor, bool is_forward) {
    key_ = prefix;
    append_sorted_time(key_, anchor);
    std::optional<Found> found;
    const auto visit = [&](std::string_view key, std::string_view row) {
      if (!key.starts_with(prefix)) return false;
      if (const Header header = header_of(row.data()); header.is_removed == 0) found = Found{key, header};
      return !found;
    };
    if (is_forward) {
      sessions_.scan(key_, visit);
    } else {
      sessions_.scan_back(key_, visit);
    }
    return found;
  }

  // Points `cursor` to the session of `time`, which it creates, extends or merges from two. Returns false if the row is late.
  bool seek(Cursor& cursor, std::string_view prefix, TimestampUs time, bool is_closed, const Batch& others, uint32_t row) {
    std::optional<Found> earlier = neighbor(prefix, INT64_MAX, false);
    std::optional<Found> later;
    bool is_later_last = true;
    if (earlier && read_sorted_time(earlier->key.substr(prefix.size())) > time) {
      later = neighbor(prefix, time + 1, true);
      is_later_last = later->key == earlier->key;
      earlier = neighbor(prefix, time + 1, false);
    }
    const bool joins_earlier = earlier && time <= earlier->header.end;
    const bool joins_later = later && time + gap_us_ >= later->header.start;
    if (is_closed && !joins_earlier && !(later && time >= later->header.start)) return false;

    Header bounds{.start = time, .end = time + gap_us_};
    if (joins_earlier) bounds = {.start = earlier->header.start, .end = std::max(bounds.end, earlier->header.end)};
    if (joins_later) bounds = {.start = std::min(bounds.start, later->header.start), .end = later->header.end};
    if (joins_earlier && joins_later) {
      const uint32_t earlier_session = touch(earlier->key);
      cursor.session = join(earlier_session, touch(later->key));
    } else if (joins_earlier || joins_later) {
      cursor.session = touch(joins_earlier ? earlier->key : later->key);
    } else {
      if (has_ttl_ && earlier && !later) {
        const uint32_t replaced = touch(earlier->key);
        change_header(state_rows_[replaced], [](Header& header) { header.is_hidden = 1; });
      }
      cursor.session = create(prefix, time, others, row);
    }
    const bool is_last = !later || (joins_later && is_later_last);
    cursor.next_start = is_last ? INT64_MAX : joins_later ? bounds.end + 1 : later->header.start;
    change_header(state_rows_[cursor.session], [&](Header& header) {
      header.start = bounds.start;
      header.end = bounds.end;
      header.is_hidden = has_ttl_ && !is_last ? 1 : 0;
    });
    return true;
  }

  uint32_t create(std::string_view prefix, TimestampUs time, const Batch& others, uint32_t row) {
    key_ = prefix;
    append_sorted_time(key_, time);
    row_ = empty_row_;
    append_row(row_, others, row);
    sessions_.put(key_, row_);
    if (closing_) expiry_.add(time + gap_us_, key_);
    return touch(key_);
  }

  // Returns the index of an existing session in touched_.
  uint32_t touch(std::string_view key) {
    const Table::RowRef place = sessions_.edit(key, 0);
    const Header header = header_of(place.row.data());
    if (header.touched != 0) return header.touched - 1;
    const std::span<char> others = place.row.subspan(empty_row_.size());
    touched_.push_back({.before = header, .others = {others.data(), others.size()}});
    keys_.push_back(place.key);
    state_rows_.push_back(place.row.data());
    pending_bytes_ += kTouchedBytes;
    const auto count = static_cast<uint32_t>(touched_.size());
    change_header(place.row.data(), [&](Header& now) { now.touched = count; });
    return count - 1;
  }

  // Returns the session that remains. It is the larger one, because merging may copy the values of the other.
  uint32_t join(uint32_t kept, uint32_t removed) {
    if (WindowStates::rows_of(state_rows_[kept]) < WindowStates::rows_of(state_rows_[removed])) std::swap(kept, removed);
    change_header(state_rows_[removed], [](Header& header) { header.is_removed = 1; });
    touched_[removed].merged_into = kept;
    merged_.push_back(removed);
    return kept;
  }

  void merge_states() {
    for (const uint32_t removed : merged_) {
      const uint32_t kept = touched_[removed].merged_into;
      const std::string& key = removed_keys_.emplace_back(keys_[removed]);
      states_.merge(key, state_rows_[removed], keys_[kept], state_rows_[kept]);
      states_.erase(key, state_rows_[removed]);
      sessions_.erase(key);
      keys_[removed] = key;
      state_rows_[removed] = empty_row_.data();
    }
    merged_.clear();
  }

  // The results of the sessions in `states`, with the bounds and the visibility in `headers`.
  GroupResults results_of(const GroupStates& states, const Batch& others, std::span<const Header> headers, int64_t fault_weight,
                          Output& out) const {
    std::vector<WindowStates::Bounds> bounds;
    for (const Header& header : headers) bounds.push_back({header.start, header.end});
    GroupResults results = states_.results(states, others, bounds, fault_weight, out);
    for (size_t i = 0; i < headers.size(); ++i) {
      if (headers[i].is_hidden != 0) results.is_shown[i] = 0;
    }
    return results;
  }
  GroupStates touched_states(size_t begin, size_t count) const {
    return {std::span(keys_).subspan(begin, count), std::span(state_rows_).subspan(begin, count)};
  }

  void save_results(size_t first, Output& out) {
    for (size_t begin = first; begin < touched_.size(); begin += columnar::kBatchRowsMax) {
      const size_t count = std::min<size_t>(columnar::kBatchRowsMax, touched_.size() - begin);
      std::vector<std::string_view> others;
      std::vector<Header> headers;
      for (const Touched& session : std::span(touched_).subspan(begin, count)) {
        others.push_back(session.others);
        headers.push_back(session.before);
      }
      Saved& saved = saved_.emplace_back(Saved{.begin = begin, .others = states_.read_others(others)});
      saved.results = results_of(touched_states(begin, count), saved.others, headers, -1, out);
      pending_bytes_ += memory_bytes(saved.results.rows);
    }
  }

  void emit_changes(const Saved& saved, TimestampUs closed, Output& out) {
    const GroupStates states = touched_states(saved.begin, saved.others.rows);
    std::vector<Header> headers;
    for (char* const row : states.rows) {
      if (has_ttl_ && row != empty_row_.data() && header_of(row).end <= closed)
        change_header(row, [](Header& header) { header.is_hidden = 1; });
      headers.push_back(header_of(row));
    }
    emit_difference(saved.results, results_of(states, saved.others, headers, 1, out), out);
  }

  void forget_touched() {
    for (char* const row : state_rows_) change_header(row, [](Header& header) { header.touched = 0; });
    touched_.clear();
    keys_.clear();
    state_rows_.clear();
    removed_keys_.clear();
    numbers_.clear();
    cursors_.clear();
    prefixes_.clear();
    pending_bytes_ = 0;
  }

  // Returns the time up to which the ends of sessions have closed.
  TimestampUs advance(TimestampUs watermark) {
    if (!closing_) return kNoTime;
    const bool is_needed = !cursors_.empty() || expiry_.next_time().value_or(INT64_MAX) <= closing_->closed_at(watermark);
    const TimestampUs stored = progress_.advance(watermark, is_needed);
    const TimestampUs closed = closing_->closed_at(has_ttl_ ? std::max(watermark, stored) : stored);
    if (has_ttl_) expired_keys_.advance(shifted_time(closed, -gap_us_));
    return closed;
  }

  // Removes some of the sessions that have closed. Returns whether none are left.
  bool close_sessions(TimestampUs closed, Output& out) {
    std::vector<std::string_view> keys;
    std::vector<char*> rows;
    std::vector<std::string_view> others;
    std::vector<Header> headers;
    const bool is_done = expiry_.take(closed, columnar::kBatchRowsMax / 2, [&](TimestampUs, std::string_view key) {
      const auto found = sessions_.find(key);
      if (!found) return;  // it was merged
      const Header header = header_of(found->data());
      if (header.end > closed) return expiry_.add(header.end, key);
      if (header.is_removed != 0) return;  // an earlier session had the same anchor
      const Table::RowRef place = sessions_.edit(key, 0);
      change_header(place.row.data(), [](Header& now) { now.is_removed = 1; });
      keys.push_back(place.key);
      rows.push_back(place.row.data());
      others.emplace_back(place.row.data() + empty_row_.size(), place.row.size() - empty_row_.size());
      headers.push_back(header);
    });
    if (!keys.empty() && (has_ttl_ || emits_on_close_)) {
      const int64_t weight = has_ttl_ ? -1 : 1;
      emit_shown(results_of({keys, rows}, states_.read_others(others), headers, weight, out), weight, out);
    }
    for (size_t i = 0; i < keys.size(); ++i) {
      const int64_t failures = WindowStates::failures_of(rows[i]);
      if (has_ttl_ && failures != 0) out.failed_rows.push_back({"the row's group has expired", -failures});
      if (has_ttl_) expired_keys_.add(keys[i].substr(0, keys[i].size() - kSortedTimeBytes), headers[i].end - gap_us_);
      key_ = keys[i];
      states_.erase(key_, rows[i]);
      sessions_.erase(key_);
    }
    return is_done;
  }

  WindowStates states_;
  bool has_ttl_;
  bool emits_on_close_;
  int64_t gap_us_;
  std::optional<Closing> closing_;  // of the end of a session
  Table sessions_;
  ExpiryQueue expiry_;
  StoredTime progress_;       // the watermark
  ExpiredKeys expired_keys_;  // only used with a TTL
  std::string empty_row_;     // a state and a header of zeros; it also stands for the sessions that were merged

  // Per-epoch state, by the number of the other keys.
  GroupNumbers numbers_;
  std::vector<Cursor> cursors_;
  KeyList prefixes_;
  // Per-epoch state, by touched session.
  std::vector<Touched> touched_;
  std::vector<std::string_view> keys_;
  std::vector<char*> state_rows_;
  std::deque<std::string> removed_keys_;
  std::deque<Saved> saved_;
  size_t pending_bytes_ = 0;
  // Per-batch state.
  std::vector<uint32_t> rows_;
  std::vector<uint32_t> row_sessions_;
  std::vector<uint32_t> merged_;  // in the order of the merges
  std::string key_;
  std::string row_;
};

}  // namespace

std::string SessionGroupMethod::stored_text(const PlanNode& /*step*/) const { return "sessions 1 " + group.stored_text(); }

MethodLayout SessionGroupMethod::layout(const PlanNode& /*step*/) const { return group.layout("sessions", ".progress"); }

std::string SessionGroupMethod::describe(const PlanNode& step) const {
  return describe_group(step) + (group.emits_on_close ? ", emitted on window close" : "");
}

StepState SessionGroupMethod::state(const PlanNode& /*step*/) const {
  return {group.closing ? StepState::Growth::kBounded : StepState::Growth::kPerKey, "one entry per session",
          group.closing ? group.closing->until_text() : ""};
}

void SessionGroupMethod::refine(const PlanNode& /*step*/, const std::vector<PlanProperties>& /*inputs*/,
                                PlanProperties& properties) const {
  properties.is_append_only = group.emits_on_close;
}

std::unique_ptr<Operator> SessionGroupMethod::make_operator(const PlanNode& step, const std::string& name) const {
  return std::make_unique<SessionGroup>(step, group, name);
}

std::string ExpiringGroupMethod::stored_text(const PlanNode& /*step*/) const { return "expiring group 1"; }

std::string ExpiringGroupMethod::describe(const PlanNode& step) const { return describe_group(step); }

StepState ExpiringGroupMethod::state(const PlanNode& step) const {
  return {StepState::Growth::kBounded, "one entry per group", fmt::format("{} after its latest row", span_text(step.ttl_us))};
}

std::unique_ptr<Operator> ExpiringGroupMethod::make_operator(const PlanNode& step, const std::string& name) const {
  const WindowedGroup group{
      .roles = std::vector<KeyRole>(step.columns.size(), KeyRole::kOther), .is_append_only = true, .closing = Closing::of({}, 0)};
  return std::make_unique<SessionGroup>(step, group, name);
}

}  // namespace weir::streams
