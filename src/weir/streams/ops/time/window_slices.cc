// GROUP BY over HOP and CUMULATE windows. A row is added to the state of one slice (window_grid.h), and the result of a window is
// merged from its slices. Consecutive windows of a key cost a constant number of merges each.
//
// Invariants:
// - A row is counted as late if one of its windows has closed. It still changes those that are open.
// - The expiry queue counts in window numbers. It has an item for each slice, at its last window. With EMIT ON WINDOW CLOSE it
//   instead has an item for each key, at or before the next window to emit.
//
// Format: a sorted table (other keys, slice) -> the state (window_states.h), a Header, and the values of the other keys.
#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/streams/ops/aggregate/group_numbers.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/ops/time/expiry_queue.h"
#include "weir/streams/ops/time/window_grid.h"
#include "weir/streams/ops/time/window_states.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {
namespace {

// Merges the slices of a window whose bounds only move forward.
class SlidingSlices {
 public:
  struct Slice {
    int64_t number;
    const char* state;
    std::string_view others;
  };

  explicit SlidingSlices(WindowStates& states) : states_(states) {}

  void clear() {
    slices_.clear();
    begin_ = split_ = end_ = 0;
  }
  // Slices are added in ascending order, before the first call of merge().
  void add(const Slice& slice) {
    if (WindowStates::rows_of(slice.state) != 0) slices_.push_back(slice);
  }

  // Writes the state of the slices `first` to `last` over the zeros at `into`. Returns the earliest of them, or null if there is
  // none.
  const Slice* merge(int64_t first, int64_t last, char* into) {
    while (begin_ < slices_.size() && slices_[begin_].number < first) ++begin_;
    const bool is_reusable = begin_ < split_;
    for (; end_ < slices_.size() && slices_[end_].number <= last; ++end_) {
      if (is_reusable) states_.merge({}, slices_[end_].state, {}, recent_.data());
    }
    if (begin_ >= end_) return nullptr;
    const size_t size = states_.size();
    if (!is_reusable) {
      split_ = end_;
      recent_.assign(size, '\0');
      suffixes_.clear();
      for (size_t i = split_; i-- > begin_;) {
        suffixes_.append(slices_[i].state, size);
        char* const suffix = suffixes_.data() + suffixes_.size() - size;
        if (i + 1 < split_) states_.merge({}, suffix - size, {}, suffix);
      }
    }
    suffixes_.copy(into, size, (split_ - 1 - begin_) * size);
    if (end_ > split_) states_.merge({}, recent_.data(), {}, into);
    return &slices_[begin_];
  }

 private:
  WindowStates& states_;
  std::vector<Slice> slices_;
  // The window is from begin_ to end_, as indexes into slices_.
  size_t begin_ = 0;
  size_t split_ = 0;
  size_t end_ = 0;
  std::string suffixes_;  // state i is that of the i + 1 slices before split_
  std::string recent_;    // the state of the slices from split_ to end_
};

class SlicedGroup final : public Operator, public GroupingOperator {
 public:
  SlicedGroup(const PlanNode& plan, const WindowedGroup& group, const std::string& name)
      : states_(plan, group, name),
        grid_(group.window),
        closing_(group.closing),
        emits_on_close_(group.emits_on_close),
        slices_(name + ".slices", Table::Order::kSorted),
        expiry_(name + ".expiry"),
        closed_(name + ".closed"),
        before_(states_),
        after_(states_) {
    WEIR_ASSERT(states_.tables().empty());
  }

  std::vector<Table*> tables() override { return {&slices_, &expiry_.table(), &closed_.table()}; }
  Step flush(const Frontier& at, Output& out) override { return finish_epoch(at, out); }
  bool pins_rows() const override { return !state_rows_.empty(); }
  size_t pending_bytes() const override { return keys_.size() * kSliceBytes + previous_states_.size() + expiry_.pending_bytes(); }
  std::optional<TimestampUs> next_watermark_timer() const override {
    const std::optional<int64_t> window = closing_ && emits_on_close_ ? expiry_.next_time() : std::nullopt;
    return window ? closing_->closes_at(grid_.end_of(*window)) : std::nullopt;
  }

  Step change(size_t, const Batch& delta, Output& out) override {
    const WindowStates::Keys keys = states_.keys_of(delta, rows_, out);
    const int64_t closed = closed_.get();
    std::erase_if(rows_, [&](uint32_t row) {
      const auto slice = keys.position->get<int64_t>(row);
      if (slice > closed) return false;
      if (closing_) closing_->count_late(row, out);
      return grid_.last_window(slice) <= closed;
    });
    if (rows_.empty()) return Step::kDone;
    std::vector<ColumnPtr> columns = keys.others.columns;
    columns.push_back(keys.position);
    numbers_.assign(columns, rows_);
    for (size_t i = 0; i < numbers_.new_keys().size(); ++i) touch(numbers_.new_keys()[i], keys, numbers_.first_rows()[i], closed);
    states_.add(delta, rows_, numbers_.row_groups(), {keys_, state_rows_}, out);
    return Step::kDone;
  }

  Step finish_epoch(const Frontier& at, Output& out) override {
    const int64_t was_closed = closed_.get();
    const int64_t closed = closing_ ? std::max(was_closed, grid_.last_window_until(closing_->closed_at(at.watermark))) : kNoTime;
    work_ = 0;
    const bool is_emitted = emits_on_close_ ? emit_closed(was_closed, closed, out) : emit_changed(was_closed, out);
    emit_results(out);
    if (!is_emitted) return Step::kMoreOutput;
    if (!emits_on_close_) {
      forget_touched();
      if (!expiry_.take(closed, kWorkPerStep, [&](int64_t, std::string_view key) { slices_.erase(key); }))
        return Step::kMoreOutput;
    }
    expiry_.flush();
    closed_.advance(closed);
    return Step::kDone;
  }

  GroupLayout group_layout() override { return states_.layout(slices_); }

  // Each window is emitted with its first slice.
  void emit_open_rows(size_t range, Output& out) override {
    std::vector<std::pair<std::string, Header>> slices;
    slices_.scan_range(range, [&](std::string_view key, std::string_view row) {
      slices.emplace_back(key, header_of(row.data()));
      return true;
    });
    for (const auto& [key, header] : slices) {
      run_ = {key.substr(0, header.prefix_size), std::max(header.slice, closed_.get() + 1), grid_.last_window(header.slice)};
      if (const auto earlier = slices_.last_before(key, run_.prefix))
        run_.first = std::max(run_.first, grid_.last_window(header_of(earlier->row.data()).slice) + 1);
      while (run_.first <= run_.last) continue_run(false, out);
    }
    emit_results(out);
  }

 private:
  // The number of slices and windows that one step of finish_epoch() processes.
  static constexpr size_t kWorkPerStep = size_t{8} * columnar::kBatchRowsMax;
  // The per-epoch memory of a changed slice, apart from its state.
  static constexpr size_t kSliceBytes = 128;

  struct Header {
    int64_t slice = 0;
    int64_t emitted = 0;       // EMIT ON WINDOW CLOSE: in the first slice of a key, the last window that the key has emitted
    uint32_t prefix_size = 0;  // of the other keys in the table key
    uint32_t touched = 0;      // its index in keys_ plus 1; 0 between epochs, and with EMIT ON WINDOW CLOSE
  };
  static_assert(sizeof(Header) == 24, "stored format");
  // Consecutive windows of one key that remain to be emitted.
  struct Run {
    std::string prefix;
    int64_t first = 1;
    int64_t last = 0;
  };

  Header header_of(const char* row) const { return load_stored<Header>(row + states_.size()); }
  static void append_slice(std::string& key, int64_t slice) {
    append_key(key, columnar::Value{{columnar::TypeKind::kBigint}, slice});
  }

  void touch(std::string_view key, const WindowStates::Keys& keys, uint32_t row, int64_t closed) {
    const size_t others_offset = states_.size() + sizeof(Header);
    buffer_.clear();
    append_row(buffer_, keys.others, row);
    const Table::RowRef place = slices_.edit(key, others_offset + buffer_.size());
    Header header = header_of(place.row.data());
    if (place.is_new) {
      buffer_.copy(place.row.data() + others_offset, buffer_.size());
      header = {.slice = keys.position->get<int64_t>(row), .emitted = kNoTime};
      buffer_.clear();
      append_slice(buffer_, header.slice);
      header.prefix_size = static_cast<uint32_t>(key.size() - buffer_.size());
      if (emits_on_close_) {
        expiry_.add(std::max(header.slice, closed + 1), key.substr(0, header.prefix_size));
      } else if (closing_) {
        expiry_.add(grid_.last_window(header.slice), key);
      }
    }
    keys_.push_back(place.key);
    state_rows_.push_back(place.row.data());
    if (!emits_on_close_) {
      header.touched = static_cast<uint32_t>(keys_.size());
      previous_states_.append(place.row.data(), states_.size());
    }
    store_at(place.row.data() + states_.size(), header);
  }

  void forget_touched() {
    for (char* const row : state_rows_) {
      Header header = header_of(row);
      header.touched = 0;
      store_at(row + states_.size(), header);
    }
    // Nothing else removes the slices of windows that never close.
    for (size_t i = 0; !closing_ && i < keys_.size(); ++i) {
      if (WindowStates::rows_of(state_rows_[i]) == 0) slices_.erase(std::string(keys_[i]));
    }
    numbers_.clear();
    keys_.clear();
    state_rows_.clear();
    previous_states_.clear();
    order_.clear();
    next_ordered_ = 0;
  }

  // Emits the changes of the open windows that contain a changed slice. Returns false if it must be called again.
  bool emit_changed(int64_t closed, Output& out) {
    if (order_.size() < keys_.size()) {
      for (size_t i = 0; i < keys_.size(); ++i) order_.emplace_back(keys_[i], state_rows_[i]);
      std::ranges::sort(order_);
    }
    while (work_ < kWorkPerStep) {
      if (run_.first <= run_.last) {
        continue_run(true, out);
        continue;
      }
      if (next_ordered_ == order_.size()) return true;
      const Header first = header_of(order_[next_ordered_].second);
      run_.prefix = order_[next_ordered_].first.substr(0, first.prefix_size);
      run_.first = std::max(first.slice, closed + 1);
      run_.last = first.slice;
      for (; next_ordered_ < order_.size() && order_[next_ordered_].first.starts_with(run_.prefix); ++next_ordered_) {
        const int64_t slice = header_of(order_[next_ordered_].second).slice;
        if (slice > run_.last + 1) break;
        run_.last = grid_.last_window(slice);
      }
    }
    return false;
  }

  // Emits the windows after `was_closed` up to `closed`. Returns false if it must be called again.
  bool emit_closed(int64_t was_closed, int64_t closed, Output& out) {
    forget_touched();
    for (; work_ < kWorkPerStep; ++work_) {
      if (run_.first <= run_.last) {
        continue_run(false, out);
        if (run_.first > run_.last) remove_closed_slices(closed);
      } else if (!due_.empty()) {
        const auto first = slices_.first_from(due_.back(), due_.back());
        if (first && header_of(first->row.data()).emitted != closed) run_ = {due_.back(), was_closed + 1, closed};
        due_.pop_back();
      } else {
        expiry_.take(closed, columnar::kBatchRowsMax, [&](int64_t, std::string_view prefix) { due_.emplace_back(prefix); });
        if (due_.empty()) return true;
      }
    }
    return false;
  }

  // Removes the slices of run_.prefix that are in no open window, and schedules the next window of that key.
  void remove_closed_slices(int64_t closed) {
    while (const auto first = slices_.first_from(run_.prefix, run_.prefix)) {
      buffer_ = first->key;
      Header header = header_of(first->row.data());
      if (grid_.last_window(header.slice) <= closed) {
        slices_.erase(buffer_);
        continue;
      }
      header.emitted = closed;
      store_at(slices_.edit(buffer_, 0).row.data() + states_.size(), header);
      expiry_.add(std::max(header.slice, closed + 1), run_.prefix);
      return;
    }
  }

  // Computes the first windows of run_, and removes them from it.
  void continue_run(bool retracts_previous, Output& out) {
    before_.clear();
    after_.clear();
    const int64_t span = std::max<int64_t>(grid_.slices_per_window(), columnar::kBatchRowsMax);
    buffer_ = run_.prefix;
    // Before any window has closed, a run of closed windows begins with the first slice.
    if (run_.first > kNoTime + 1) append_slice(buffer_, grid_.first_slice(run_.first));
    numbers_of_run_.clear();
    int64_t last = run_.last;
    slices_.scan(buffer_, [&](std::string_view key, std::string_view row) {
      if (!key.starts_with(run_.prefix)) return false;
      const Header header = header_of(row.data());
      if (numbers_of_run_.empty()) last = std::min(last, std::max(run_.first, header.slice) + span - 1);
      if (header.slice > last) return false;
      const std::string_view others = row.substr(states_.size() + sizeof(Header));
      numbers_of_run_.push_back(header.slice);
      after_.add({header.slice, row.data(), others});
      const char* const previous = header.touched == 0 ? row.data() : &previous_states_[(header.touched - 1) * states_.size()];
      if (retracts_previous) before_.add({header.slice, previous, others});
      return true;
    });
    work_ += numbers_of_run_.size() + 1;
    int64_t window = run_.first;
    for (const int64_t slice : numbers_of_run_) {
      const int64_t end = std::min(last, grid_.last_window(slice));
      for (window = std::max(window, slice); window <= end; ++window) add_window(window, out);
    }
    run_.first = last + 1;
  }

  // Adds the states of a window before and after this epoch to the pending results.
  void add_window(int64_t window, Output& out) {
    if (bounds_.size() + 2 > columnar::kBatchRowsMax || others_.size() * states_.size() + others_bytes_ >= kStepBytesMax)
      emit_results(out);
    ++work_;
    const size_t size = states_.size();
    const size_t at = bounds_.size() * size;
    // There is room for a second row, and the unused states are zero.
    if (states_after_.size() < at + 2 * size) {
      states_before_.resize(at + 2 * size);
      states_after_.resize(at + 2 * size);
    }
    const int64_t first = grid_.first_slice(window);
    const SlidingSlices::Slice* const before = before_.merge(first, window, &states_before_[at]);
    const SlidingSlices::Slice* const after = after_.merge(first, window, &states_after_[at]);
    if (before == nullptr && after == nullptr) return;
    const WindowStates::Bounds bounds{grid_.start_of(window), grid_.end_of(window)};
    // Equal keys may print differently, such as 1.0 and 1.00. The old row and the new one are then unrelated.
    if (before != nullptr && after != nullptr && before->others != after->others) {
      add_row(before->others, bounds);
      std::swap_ranges(&states_after_[at], &states_after_[at + size], &states_after_[at + size]);
    }
    add_row(after != nullptr ? after->others : before->others, bounds);
  }

  void add_row(std::string_view others, WindowStates::Bounds bounds) {
    others_.add(others);
    others_bytes_ += others.size();
    bounds_.push_back(bounds);
  }

  // Emits the pending results.
  void emit_results(Output& out) {
    if (bounds_.empty()) return;
    const Batch others = states_.read_others(others_.views());
    const std::vector<std::string_view> no_keys(bounds_.size());
    const auto results_of = [&](std::string& states, int64_t fault_weight) {
      std::vector<char*> rows(bounds_.size());
      for (size_t i = 0; i < rows.size(); ++i) rows[i] = &states[i * states_.size()];
      return states_.results({no_keys, rows}, others, bounds_, fault_weight, out);
    };
    if (emits_on_close_) {
      emit_shown(results_of(states_after_, 1), 1, out);
    } else {
      const GroupResults before = results_of(states_before_, -1);
      emit_difference(before, results_of(states_after_, 1), out);
    }
    states_before_.clear();
    states_after_.clear();
    others_.clear();
    others_bytes_ = 0;
    bounds_.clear();
  }

  WindowStates states_;
  mutable WindowGrid grid_;  // caches its last lookup
  std::optional<Closing> closing_;
  bool emits_on_close_;
  Table slices_;
  ExpiryQueue expiry_;
  StoredTime closed_;  // the number of the last closed window

  // Per-epoch state, by changed slice.
  GroupNumbers numbers_;
  std::vector<std::string_view> keys_;
  std::vector<char*> state_rows_;
  std::string previous_states_;
  // The progress of finish_epoch().
  std::vector<std::pair<std::string_view, const char*>> order_;  // the keys and rows of the changed slices, sorted
  size_t next_ordered_ = 0;
  std::vector<std::string> due_;  // keys that were taken from the queue
  Run run_;
  size_t work_ = 0;
  std::vector<int64_t> numbers_of_run_;
  SlidingSlices before_;
  SlidingSlices after_;
  // The pending results, by window.
  std::string states_before_;
  std::string states_after_;
  KeyList others_;
  size_t others_bytes_ = 0;
  std::vector<WindowStates::Bounds> bounds_;

  std::vector<uint32_t> rows_;
  std::string buffer_;
};

}  // namespace

bool can_slice(const PlanNode& group, bool is_append_only) {
  return std::ranges::all_of(group.aggregates, [&](const columnar::Aggregate& aggregate) {
    const AccumulatorPtr accumulator = make_accumulator(aggregate, {.is_append_only = is_append_only});
    return accumulator->can_merge() && accumulator->tables().empty();
  });
}

std::string SlicedGroupMethod::stored_text(const PlanNode& /*step*/) const { return "slices 1 " + group.stored_text(); }

MethodLayout SlicedGroupMethod::layout(const PlanNode& /*step*/) const { return group.layout("slices", ""); }

std::string SlicedGroupMethod::describe(const PlanNode& step) const {
  return describe_group(step) + (group.emits_on_close ? ", emitted on window close" : "");
}

StepState SlicedGroupMethod::state(const PlanNode& /*step*/) const {
  return {group.closing ? StepState::Growth::kBounded : StepState::Growth::kPerKey, "one entry per key and slice",
          group.closing ? group.closing->until_text() : ""};
}

void SlicedGroupMethod::refine(const PlanNode& /*step*/, const std::vector<PlanProperties>& /*inputs*/,
                               PlanProperties& properties) const {
  properties.is_append_only = group.emits_on_close;
  // Another column may have closed by the time that a row is emitted.
  if (group.emits_on_close)
    std::erase_if(properties.watermark_columns, [](const WatermarkColumn& column) { return !column.is_window_bound; });
}

std::unique_ptr<Operator> SlicedGroupMethod::make_operator(const PlanNode& step, const std::string& name) const {
  return std::make_unique<SlicedGroup>(step, group, name);
}

}  // namespace weir::streams
