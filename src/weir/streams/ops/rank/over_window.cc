// Incremental window functions. Each row is stored with its result.
//
// finish_epoch() first applies the epoch's changes to the table, and then recomputes segments of rows. A segment begins at the
// first row that reaches a change. Segments follow each other until a row no longer reaches back to a change and keeps its result
// and its carries, because then all further rows keep theirs too. Segments of many partitions are decoded together.
//
// Format of a result, in sized fields (rank_row.h): the cells of all functions; the carry of each function; and for each
// function that failed, its SQLSTATE and the reason.
#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/base/assert.h"
#include "weir/base/memory_charge.h"
#include "weir/base/sql_state.h"
#include "weir/columnar/row.h"
#include "weir/streams/operator.h"
#include "weir/streams/ops/key_list.h"
#include "weir/streams/ops/position_sort.h"
#include "weir/streams/ops/rank/over_blocks.h"
#include "weir/streams/ops/rank/over_function.h"
#include "weir/streams/ops/rank/over_pruning.h"
#include "weir/streams/ops/rank/over_rows.h"
#include "weir/streams/ops/rank/rank_changes.h"
#include "weir/streams/ops/rank/rank_input.h"
#include "weir/streams/ops/rank/rank_operators.h"
#include "weir/streams/ops/rank/rank_output.h"
#include "weir/streams/ops/rank/rank_row.h"

namespace weir::streams {
namespace {

class OverWindow final : public Operator {
 public:
  OverWindow(const PlanNode& step, const std::string& name, RankClosing closing, bool has_chunks)
      : schema_(step.schema),
        input_width_(step.inputs.at(0)->schema->fields.size()),
        input_(step, name, closing),
        codec_(step.inputs[0]->schema),
        rows_(step, name, has_chunks ? kOverChunkRowsMax : 1),
        pruning_(rows_, blocks_, input_, closing),
        output_(step.schema) {
    WEIR_ASSERT(!step.first && step.skipped == 0 && !input_.has_ttl(), name);
    for (const ExpressionPtr& offset : rows_.reach().offsets) bounds_.emplace_back(step.order.at(0), offset);
    bound_keys_.resize(bounds_.size());
    for (const RankFunction& function : step.ranks) {
      OverBlocks* const blocks = has_blocks(function) ? &blocks_.emplace_back(function, rows_, step.inputs[0]->schema) : nullptr;
      functions_.push_back(make_over_function(function, rows_.reach().offsets, blocks));
    }
    for (const columnar::Field& field : schema_->fields) builders_.emplace_back(field.type);
  }

  Step change(size_t, const Batch& delta, Output& out) override {
    const std::span<const uint32_t> rows = input_.read(delta, out);
    for (size_t i = 0; i < bounds_.size(); ++i) {
      bound_keys_[i].clear();
      bounds_[i].append_keys(input_.order_columns().front(), bound_keys_[i]);
    }
    for (const uint32_t row : rows) {
      key_.clear();
      input_.append_partition(key_, row);
      const auto partition_size = static_cast<uint32_t>(key_.size());
      input_.append_order(key_, row);
      const auto order_size = static_cast<uint32_t>(key_.size() - partition_size);
      codec_.append(key_, delta, row);
      scratch_.clear();
      for (const KeyList& keys : bound_keys_) append_sized(scratch_, keys[row]);
      changes_.add({{key_, partition_size, order_size}, scratch_, delta.weight(row)});
    }
    return Step::kDone;
  }

  Step finish_epoch(const Frontier& at, Output& out) override {
    const bool is_applied = apply_changes(out);
    rows_.flush();
    if (!is_applied) return output_.end_step(Step::kMoreOutput, out);
    while (!recomputations_.empty() || next_change_ < changed_keys_.size()) {
      if (output_.is_step_over() || is_memory_denied()) return output_.end_step(Step::kMoreOutput, out);
      run_round(out);
    }
    if (!pruning_.run(at.watermark, changed_keys_.size())) return output_.end_step(Step::kMoreOutput, out);
    changed_keys_ = {};
    changed_sizes_ = std::vector<KeySizes>();
    changed_bytes_ = 0;
    next_change_ = 0;
    if (block_bytes() > kBlockBytesMax) clear_blocks();
    return output_.end_step(Step::kDone, out);
  }

  std::vector<Table*> tables() override {
    std::vector<Table*> all = {&rows_.table()};
    input_.add_tables(all);
    return all;
  }
  Step flush(const Frontier& at, Output& out) override {
    const Step step = finish_epoch(at, out);
    if (step == Step::kDone) clear_blocks();
    return step;
  }
  size_t pending_bytes() const override { return changes_.bytes() + changed_bytes_ + block_bytes(); }

 private:
  // A segment computes at most this many rows and kStepBytesMax, or as many rows as it loads besides. A round has the same
  // limits.
  static constexpr size_t kSegmentRows = 1024;
  // The rows of a round are decoded into single columns, whose offsets have 32 bits.
  static constexpr size_t kRoundBytesMax = size_t{2} << 30;
  // Blocks outlive the epoch up to this size, which suffices for frames of some million rows in all.
  static constexpr size_t kBlockBytesMax = size_t{8} << 20;

  struct KeySizes {
    uint32_t partition;
    uint32_t order;
  };
  // The recomputation of one partition.
  struct Recomputation {
    size_t next_change = 0;  // index into changed_keys_
    size_t end_change = 0;
    std::string resume;          // the key at which the next segment begins; empty if it begins at the next change
    uint64_t distance = 0;       // the rows since the last change that was passed
    size_t extra_rows = 1;       // the rows to compute beyond the reach of a change; grows while they change too
    size_t context_rows = 0;     // the rows that the last segment loaded besides its targets
    bool is_past_reach = false;  // the last target does not reach back to a change
    bool is_at_end = false;      // the last target is the last row of the partition
  };
  // Consecutive copies of a loaded row that have the same result. They are emitted as one row with a weight.
  struct Insertion {
    size_t row = 0;
    size_t target = 0;
    size_t bytes = 0;
    size_t copies = 0;
  };

  size_t block_bytes() const {
    size_t bytes = 0;
    for (const OverBlocks& blocks : blocks_) bytes += blocks.bytes();
    return bytes;
  }
  void clear_blocks() { std::ranges::for_each(blocks_, &OverBlocks::clear); }

  RankKey changed_key(size_t index) const {
    return {changed_keys_[index], changed_sizes_[index].partition, changed_sizes_[index].order};
  }
  void add_changed_key(const RankKey& key) {
    changed_keys_.add(key.bytes);
    changed_sizes_.push_back({key.partition_size, key.order_size});
    changed_bytes_ += key.bytes.size() + sizeof(size_t) + sizeof(KeySizes);
  }

  // Inserts rows without a result, and retracts and erases others. Returns false if the step ends first.
  bool apply_changes(Output& out) {
    for (; changes_.peek() != nullptr; changes_.pop(), applied_weight_ = 0) {
      const RankChanges::Change& change = *changes_.peek();
      for (OverBlocks& blocks : blocks_) blocks.keep_between(change.key.partition(), {}, change.key.bytes);
      uint64_t copies = rows_.seek(change.key);
      while (applied_weight_ != change.weight && (change.weight > 0 || copies > 0)) {
        if (output_.is_step_over()) return false;
        output_.add_work(change.key.bytes.size() + rows_.take_read_bytes());
        const RankKey key = change.weight > 0
                                ? rows_.insert_copy(change.key, copies++, change.payload)
                                : rows_.erase_copy(change.key, --copies, [&](const OverRow& row) { retract(row, out); });
        applied_weight_ += change.weight > 0 ? 1 : -1;
        // Erased copies are adjacent, and come in descending order.
        if (change.weight > 0 || applied_weight_ == -1) add_changed_key(key);
      }
    }
    changes_.clear();
    return true;
  }

  void retract(const OverRow& row, Output& out) {
    columnar::BatchBuilder& into = output_.rows(-1);
    codec_.read(OverRows::values_of(row), into);
    std::string_view result = row.result;
    std::string_view cells = take_sized(result);
    for (size_t i = input_width_; i < schema_->fields.size(); ++i) take_cell(cells, schema_->fields[i], into.column(i));
    output_.end_row(-1, row.key.bytes.size() + row.result.size(), out);
    report_failures(row.result, -1, out);
  }

  void report_failures(std::string_view result, int64_t weight, Output& out) const {
    for (size_t i = 0; i <= functions_.size(); ++i) take_sized(result);
    while (!result.empty()) {
      // An aggregate can only fail by overflow.
      const bool is_interval = take_sized(result) == code_of(SqlState::kDatetimeFieldOverflow);
      const SqlState state = is_interval ? SqlState::kDatetimeFieldOverflow : SqlState::kNumericValueOutOfRange;
      out.failed_rows.push_back({std::string(take_sized(result)), weight, state});
    }
  }

  // Computes one segment of each of some partitions.
  void run_round(Output& out) {
    loaded_.clear();
    segments_.clear();
    size_t bytes = 0;
    while (loaded_.size() < kSegmentRows && bytes < kStepBytesMax &&
           (segments_.size() < recomputations_.size() || add_recomputation())) {
      const OverSegment& segment = segments_.emplace_back(load_segment(recomputations_[segments_.size()]));
      bytes += loaded_bytes(segment.rows);
      output_.add_work(0);
    }
    output_.add_work(bytes);
    if (!charge_memory(bytes, bytes < kRoundBytesMax ? 0 : UINT32_MAX)) return;
    const std::span<ColumnBuilder> inputs = std::span(builders_).first(input_width_);
    for (const OverRow& row : loaded_) codec_.read(OverRows::values_of(row), inputs);
    columns_.clear();
    for (ColumnBuilder& builder : inputs) columns_.push_back(builder.finish());
    if (!evaluate_segments()) return;
    size_t target = 0;
    for (const OverSegment& segment : segments_) {
      Recomputation work = std::move(recomputations_.front());
      recomputations_.pop_front();
      // Storing a row invalidates its key.
      if (!work.is_at_end) work.resume.assign(loaded_[segment.targets.end - 1].key.bytes) += '\0';
      bool has_changed = false;
      for (size_t row = segment.targets.begin; row < segment.targets.end; ++row) has_changed = store_result(row, target++, out);
      if (continue_recomputation(work, has_changed)) recomputations_.push_back(std::move(work));
    }
    emit_insertion(out);
    rows_.flush();
    columns_.clear();
  }

  size_t loaded_bytes(RowRange rows) const {
    size_t bytes = 0;
    for (size_t row = rows.begin; row < rows.end; ++row) bytes += loaded_[row].bytes();
    return bytes;
  }

  bool add_recomputation() {
    if (next_change_ == changed_keys_.size()) return false;
    Recomputation& work = recomputations_.emplace_back();
    work.next_change = next_change_;
    const std::string_view partition = changed_key(next_change_).partition();
    while (next_change_ < changed_keys_.size() && compare_positions(changed_key(next_change_).partition(), partition) == 0)
      ++next_change_;
    work.end_change = next_change_;
    return true;
  }

  // Returns false if `work` is done. `has_changed` refers to the last target of its segment.
  static bool continue_recomputation(Recomputation& work, bool has_changed) {
    if (work.is_at_end) return false;
    if (work.is_past_reach && !has_changed) {
      work.resume.clear();
      work.extra_rows = 1;
      return work.next_change < work.end_change;
    }
    work.extra_rows = std::min(work.extra_rows * 8, std::max(kSegmentRows, work.context_rows));
    return true;
  }

  OverSegment load_segment(Recomputation& work) {
    const OverReach& reach = rows_.reach();
    RankKey start = changed_key(work.resume.empty() ? work.next_change : work.next_change - 1);
    if (!work.resume.empty()) start.bytes = work.resume;
    OverSegment segment;
    segment.rows.begin = loaded_.size();
    const size_t reaching = rows_.load_before(start, work.resume.empty(), loaded_, &segment.is_cut);
    segment.targets = {loaded_.size() - reaching, loaded_.size()};
    const size_t context_rows = std::max(work.context_rows, loaded_.size() - segment.rows.begin);
    size_t target_bytes = 0;
    size_t rows_past_reach = 0;
    work.is_at_end = true;
    const auto previous = loaded_.size() > segment.rows.begin ? std::optional(loaded_.back()) : std::nullopt;
    rows_.scan(start.partition(), start.bytes, previous, [&](const OverRow& row) {
      const size_t targets = segment.targets.end - segment.targets.begin - reaching;
      // Peers that share a frame are loaded together in any case.
      const bool is_full = (targets >= kSegmentRows || target_bytes >= kStepBytesMax) && targets >= context_rows &&
                           !(reach.has_range && row.key.order() == loaded_.back().key.order());
      if (is_full || rows_past_reach >= work.extra_rows) work.is_at_end = false;
      if (work.is_at_end) {
        pass_changes(work, row);
        rows_past_reach = work.is_past_reach ? rows_past_reach + 1 : 0;
        ++segment.targets.end;
        target_bytes += row.bytes();
      } else if (!reach.reaches_ahead(loaded_[segment.targets.end - 1], row.key.order(),
                                      loaded_.size() - segment.targets.end + 1)) {
        return false;
      }
      loaded_.push_back(row);
      return charge_memory(sizeof row + row.key.bytes.size());
    });
    segment.rows.end = loaded_.size();
    work.context_rows = (segment.rows.end - segment.rows.begin) - (segment.targets.end - segment.targets.begin);
    return segment;
  }

  // Advances `work` to `row`, its next target.
  void pass_changes(Recomputation& work, const OverRow& row) const {
    ++work.distance;
    for (; work.next_change < work.end_change; ++work.next_change) {
      const int order = compare_positions(changed_keys_[work.next_change], row.key.bytes);
      if (order > 0) break;
      work.distance = order == 0 ? 0 : 1;
    }
    work.is_past_reach =
        work.distance > 0 && !rows_.reach().reaches_back(row, changed_key(work.next_change - 1).order(), work.distance);
  }

  // Appends the result columns to `columns_`, with one row per target, and fills `carries_`. Returns false if memory is denied.
  bool evaluate_segments() {
    const std::span<ColumnBuilder> results = std::span(builders_).subspan(input_width_);
    carries_.clear();
    size_t charged_bytes = 0;
    for (const OverSegment& segment : segments_) {
      std::string_view carried;
      if (segment.targets.begin > segment.rows.begin) {
        carried = loaded_[segment.targets.begin - 1].result;
        take_sized(carried);
      }
      for (const auto& function : functions_)
        function->begin(loaded_, columns_, segment, carried.empty() ? carried : take_sized(carried));
      if (segment.is_cut && is_memory_denied()) return false;
      for (size_t row = segment.targets.begin; row < segment.targets.end; ++row) {
        evaluate_row(row, results);
        // One wide value may be repeated for every row.
        size_t bytes = 0;
        for (const ColumnBuilder& result : results) bytes += result.heap_bytes();
        const size_t added_bytes = bytes - std::exchange(charged_bytes, bytes);
        if (added_bytes > 0 && !charge_memory(added_bytes, bytes < kRoundBytesMax ? 1 : UINT32_MAX)) return false;
      }
      for (const auto& function : functions_) function->end();
    }
    for (ColumnBuilder& result : results) columns_.push_back(result.finish());
    return true;
  }

  void evaluate_row(size_t row, std::span<ColumnBuilder> results) {
    RowErrors errors;
    for (size_t i = 0; i < functions_.size(); ++i) {
      append_sized_with(carries_.next(), [&] { functions_[i]->evaluate(row, results[i], carries_.next(), errors); });
    }
    for (const columnar::RowError& error : errors) {
      append_sized(carries_.next(), code_of(error.state));
      append_sized(carries_.next(), error.reason);
    }
    carries_.keep();
  }

  // Stores and emits the result of a loaded row, which is target number `target` of the round. Returns whether it has changed.
  bool store_result(size_t row, size_t target, Output& out) {
    const OverRow& stored = loaded_[row];
    result_.swap(previous_result_);
    result_.clear();
    append_sized_with(result_, [&] {
      for (size_t i = input_width_; i < columns_.size(); ++i) append_cell(result_, *columns_[i], static_cast<uint32_t>(target));
    });
    const bool has_same_cells = stored.result.starts_with(result_);
    result_ += carries_[target];
    output_.add_work(0);
    if (stored.result == result_) return false;
    if (has_same_cells) {
      report_failures(stored.result, -1, out);
    } else {
      if (!stored.result.empty()) retract(stored, out);
      add_insertion(row, target, out);
    }
    report_failures(result_, 1, out);
    rows_.set_result(stored, result_);
    return true;
  }

  void add_insertion(size_t row, size_t target, Output& out) {
    const bool follows = insertion_.copies > 0 && row == insertion_.row + insertion_.copies;
    if (!follows || OverRows::is_first_copy(loaded_[row]) || result_ != previous_result_) {
      emit_insertion(out);
      insertion_ = {row, target, loaded_[row].key.bytes.size() + result_.size()};
    }
    if (++insertion_.copies > 1) output_.add_work(insertion_.bytes);
  }

  void emit_insertion(Output& out) {
    const auto weight = static_cast<int64_t>(std::exchange(insertion_.copies, 0));
    if (weight == 0) return;
    columnar::BatchBuilder& into = output_.rows(weight);
    for (size_t i = 0; i < columns_.size(); ++i)
      into.column(i).add_from(*columns_[i], static_cast<uint32_t>(i < input_width_ ? insertion_.row : insertion_.target));
    output_.end_row(weight, insertion_.bytes, out);
  }

  SchemaPtr schema_;
  size_t input_width_;
  RankInput input_;
  RankRowCodec codec_;
  OverRows rows_;
  std::deque<OverBlocks> blocks_;
  OverPruning pruning_;
  std::vector<RangeBound> bounds_;
  std::vector<std::unique_ptr<OverFunction>> functions_;
  RankOutput output_;

  // Per-epoch state.
  RankChanges changes_;
  int64_t applied_weight_ = 0;  // of the next change
  KeyList changed_keys_;        // the rows that were inserted or erased, in order
  std::vector<KeySizes> changed_sizes_;
  size_t changed_bytes_ = 0;
  size_t next_change_ = 0;  // the first changed key without a recomputation
  std::deque<Recomputation> recomputations_;
  // Per-round state.
  std::vector<OverRow> loaded_;
  std::vector<OverSegment> segments_;  // one for each of the first recomputations
  std::vector<ColumnBuilder> builders_;
  std::vector<ColumnPtr> columns_;
  KeyList carries_;  // by target: its result without the cells
  Insertion insertion_;
  // Buffers.
  std::vector<KeyList> bound_keys_;
  std::string key_;
  std::string scratch_;
  std::string result_;
  std::string previous_result_;
};

}  // namespace

std::unique_ptr<Operator> make_over_window(const PlanNode& step, const std::string& name, RankClosing closing, bool has_chunks) {
  return std::make_unique<OverWindow>(step, name, closing, has_chunks);
}

}  // namespace weir::streams
