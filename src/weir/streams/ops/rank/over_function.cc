#include "weir/streams/ops/rank/over_function.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "weir/base/assert.h"
#include "weir/columnar/expression/aggregate_extension.h"
#include "weir/columnar/row.h"
#include "weir/streams/ops/position_sort.h"
#include "weir/streams/ops/rank/over_blocks.h"
#include "weir/streams/ops/rank/rank_operators.h"
#include "weir/streams/ops/rank/rank_row.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {
namespace {

// The frames of the rows of a segment, which must be requested in order. An unbounded start is that of the segment.
class SegmentFrames {
 public:
  SegmentFrames(const RankFunction::Frame& frame, std::span<const ExpressionPtr> offsets)
      : frame_(frame), begin_bound_(index_of(frame.begin_offset, offsets)), end_bound_(index_of(frame.end_offset, offsets)) {}

  // Returns the end of the frame of the row before the targets.
  size_t begin(std::span<const OverRow> rows, const OverSegment& segment) {
    rows_ = rows;
    segment_ = segment.rows;
    last_ = {segment_.begin, segment_.begin};
    return segment.targets.begin == segment_.begin ? segment_.begin : of(segment.targets.begin - 1).end;
  }

  RowRange of(size_t row) {
    if (frame_.counts_rows) return rows_frame(frame_, row, segment_);
    if (frame_.begin) {
      const std::string_view begin = bound(row, begin_bound_);
      while (last_.begin < segment_.end && rows_[last_.begin].key.order() < begin) ++last_.begin;
    }
    const std::string_view end = bound(row, end_bound_);
    while (last_.end < segment_.end && compare_positions(rows_[last_.end].key.order(), end) <= 0) ++last_.end;
    return {last_.begin, std::max(last_.begin, last_.end)};
  }

  // An OverBlocks::InFrame for the frame of `row`, whose start is bounded.
  auto in_frame_of(size_t row) const {
    return [this, row](std::string_view order, size_t distance) {
      if (!frame_.counts_rows) return order >= bound(row, begin_bound_);
      return *frame_.begin <= -static_cast<int64_t>(row - segment_.begin + distance);
    };
  }

 private:
  static std::optional<size_t> index_of(const ExpressionPtr& offset, std::span<const ExpressionPtr> offsets) {
    if (offset == nullptr) return std::nullopt;
    const auto found = std::ranges::find(offsets, offset->text(), &columnar::Expression::text);
    WEIR_ASSERT(found != offsets.end(), offset->text());
    return static_cast<size_t>(found - offsets.begin());
  }
  std::string_view bound(size_t row, std::optional<size_t> index) const {
    if (!index) return rows_[row].key.order();
    std::string_view bounds = rows_[row].bounds;
    for (size_t i = 0; i < *index; ++i) take_sized(bounds);
    return take_sized(bounds);
  }

  RankFunction::Frame frame_;
  std::optional<size_t> begin_bound_;
  std::optional<size_t> end_bound_;
  std::span<const OverRow> rows_;
  RowRange segment_;
  RowRange last_;
};

// row_number, rank and dense_rank. Carry: the result, and for rank also the row number.
class OverNumbering final : public OverFunction {
 public:
  explicit OverNumbering(RankFunction::Kind kind) : kind_(kind) {}

  void begin(std::span<const OverRow> rows, std::span<const ColumnPtr>, const OverSegment&, std::string_view carry) override {
    rows_ = rows;
    number_ = carry.empty() ? 0 : take_count(carry);
    row_number_ = carry.empty() ? 0 : take_count(carry);
  }
  void evaluate(size_t row, ColumnBuilder& into, std::string& carry, RowErrors&) override {
    const bool is_rank = kind_ == RankFunction::Kind::kRank;
    ++row_number_;
    if (kind_ == RankFunction::Kind::kRowNumber || number_ == 0 || rows_[row].key.order() != rows_[row - 1].key.order())
      number_ = is_rank ? row_number_ : number_ + 1;
    into.add(static_cast<int64_t>(number_));
    append_count(carry, number_);
    if (is_rank) append_count(carry, row_number_);
  }

 private:
  RankFunction::Kind kind_;
  std::span<const OverRow> rows_;
  uint64_t number_ = 0;
  uint64_t row_number_ = 0;
};

class OverLagLead final : public OverFunction {
 public:
  explicit OverLagLead(const RankFunction& function)
      : argument_(*function.argument), otherwise_(function.otherwise), offset_(function.offset) {}

  void begin(std::span<const OverRow>, std::span<const ColumnPtr> columns, const OverSegment& segment,
             std::string_view) override {
    columns_ = columns;
    rows_ = segment.rows;
  }
  void evaluate(size_t row, ColumnBuilder& into, std::string&, RowErrors&) override {
    const int64_t other = static_cast<int64_t>(row) + offset_;
    if (std::cmp_greater_equal(other, rows_.begin) && std::cmp_less(other, rows_.end))
      return into.add_from(*columns_[argument_], static_cast<uint32_t>(other));
    otherwise_ ? into.add_from(*columns_[*otherwise_], static_cast<uint32_t>(row)) : into.add_null();
  }

 private:
  size_t argument_;
  std::optional<size_t> otherwise_;
  int64_t offset_;
  std::span<const ColumnPtr> columns_;
  RowRange rows_;
};

// first_value, last_value and nth_value. Carry, if the frame's start is unbounded: the number of rows in the frame, up to the
// function's offset, and the result as a cell if the frame has that row.
class OverNthValue final : public OverFunction {
 public:
  OverNthValue(const RankFunction& function, std::span<const ExpressionPtr> offsets)
      : frames_(function.frame, offsets),
        argument_(*function.argument),
        number_(function.offset),
        is_running_(!function.frame.begin) {}

  void begin(std::span<const OverRow> rows, std::span<const ColumnPtr> columns, const OverSegment& segment,
             std::string_view carry) override {
    values_ = columns[argument_].get();
    seen_end_ = frames_.begin(rows, segment);
    seen_rows_ = carry.empty() ? 0 : static_cast<int64_t>(take_count(carry));
    cell_ = carry;
  }
  void evaluate(size_t row, ColumnBuilder& into, std::string& carry, RowErrors&) override {
    const RowRange frame = frames_.of(row);
    if (!is_running_) {
      const std::optional<size_t> nth = nth_row(frame, number_);
      return nth ? into.add_from(*values_, static_cast<uint32_t>(*nth)) : into.add_null();
    }
    const RowRange added{std::exchange(seen_end_, frame.end), frame.end};
    if (number_ < 0 || seen_rows_ < number_) {
      if (const std::optional<size_t> nth = nth_row(added, number_ - seen_rows_)) {
        cell_.clear();
        append_cell(cell_, *values_, static_cast<uint32_t>(*nth));
      }
      if (number_ > 0) seen_rows_ = std::min(seen_rows_ + static_cast<int64_t>(added.end - added.begin), number_);
    }
    append_count(carry, static_cast<uint64_t>(seen_rows_));
    carry += cell_;
    read_stored_cell(cell_, into);
  }

 private:
  SegmentFrames frames_;
  size_t argument_;
  int64_t number_;  // -1 for last_value
  bool is_running_;
  const columnar::Column* values_ = nullptr;
  size_t seen_end_ = 0;
  int64_t seen_rows_ = 0;
  std::string cell_;
};

// Carry, if the frame's start is unbounded: the state of the aggregate.
class OverAggregate final : public OverFunction {
 public:
  OverAggregate(const RankFunction& function, std::span<const ExpressionPtr> offsets, OverBlocks* blocks)
      : frames_(function.frame, offsets),
        own_(function),
        blocks_(blocks),
        argument_(function.argument),
        is_running_(!function.frame.begin) {}

  void begin(std::span<const OverRow> rows, std::span<const ColumnPtr> columns, const OverSegment& segment,
             std::string_view carry) override {
    values_ = argument_ ? columns[*argument_] : nullptr;
    const size_t carried_end = frames_.begin(rows, segment);
    seen_ = {segment.rows.begin, is_running_ ? carried_end : segment.rows.begin};
    if (is_running_) own_.restore(carry);
    carry_.clear();
    aggregate_ = &own_;
    if (blocks_ == nullptr || !segment.is_cut || segment.targets.begin == segment.targets.end) return;
    const auto in_first = frames_.in_frame_of(segment.targets.begin);
    const auto in_last = frames_.in_frame_of(segment.targets.end - 1);
    const RankKey& first = rows[segment.rows.begin].key;
    if (in_first(first.order(), 0)) aggregate_ = &blocks_->begin(first, in_first, in_last);
  }
  void evaluate(size_t row, ColumnBuilder& into, std::string& carry, RowErrors& errors) override {
    const RowRange frame = frames_.of(row);
    if (aggregate_ != &own_) blocks_->advance(frames_.in_frame_of(row));
    if (frame.end > seen_.end) {
      aggregate_->add(values_, {std::max(seen_.end, frame.begin), frame.end}, 1);
      carry_.clear();
    }
    if (frame.begin > seen_.begin) aggregate_->add(values_, {seen_.begin, std::min(frame.begin, seen_.end)}, -1);
    seen_ = frame;
    aggregate_->finish(into, errors);
    if (!is_running_) return;
    if (carry_.empty()) own_.save(carry_);
    carry += carry_;
  }
  void end() override {
    if (!is_running_) {
      aggregate_->add(values_, seen_, -1);
      aggregate_ == &own_ ? own_.restore({}) : blocks_->end();
    }
    own_.release_removed();
    values_.reset();
  }

 private:
  SegmentFrames frames_;
  FrameAggregate own_;
  OverBlocks* blocks_;
  FrameAggregate* aggregate_ = nullptr;  // `own_`, or that of `blocks_` if the frames begin before the segment
  std::optional<size_t> argument_;
  bool is_running_;
  ColumnPtr values_;
  RowRange seen_;
  std::string carry_;  // for `seen_`, which peers share; empty if it is not known
};

// Adding months does not preserve the order of timestamps, so the rows that such a frame reaches are not a simple range.
bool has_month_offset(const ExpressionPtr& offset) {
  const auto* const interval = offset == nullptr ? nullptr : std::get_if<columnar::Interval>(&offset->literal()->datum);
  return interval != nullptr && interval->months != 0;
}

bool has_small_running_state(const columnar::Aggregate& aggregate) {
  if (aggregate.kind != columnar::AggregateKind::kExtended) return aggregate.kind != columnar::AggregateKind::kCollect;
  using enum columnar::AggregateExtension::Function;
  const auto function = aggregate.extension->function;
  return function == kMaxBy || function == kMinBy || function == kBitwise || function == kVariance || function == kPairStatistic;
}

}  // namespace

bool is_incremental(const RankFunction& function) {
  using enum RankFunction::Kind;
  const RankFunction::Frame& frame = function.frame;
  if (function.kind == kPercentRank || function.kind == kCumeDist || function.kind == kNtile) return false;
  if (function.kind != kNthValue && function.kind != kAggregate) return true;
  if (!frame.end || has_month_offset(frame.begin_offset) || has_month_offset(frame.end_offset)) return false;
  return function.kind == kNthValue || frame.begin || has_small_running_state(*function.aggregate);
}

bool has_blocks(const RankFunction& function) {
  using enum columnar::AggregateExtension::Function;
  if (function.kind != RankFunction::Kind::kAggregate || !function.frame.begin) return false;
  const auto& extension = function.aggregate->extension;
  const bool keeps_values = extension != nullptr && (extension->function == kMaxBy || extension->function == kMinBy);
  return has_small_running_state(*function.aggregate) && !keeps_values;
}

std::unique_ptr<OverFunction> make_over_function(const RankFunction& function, std::span<const ExpressionPtr> offsets,
                                                 OverBlocks* blocks) {
  WEIR_ASSERT(is_incremental(function), function.name);
  switch (function.kind) {
    case RankFunction::Kind::kLagLead: return std::make_unique<OverLagLead>(function);
    case RankFunction::Kind::kNthValue: return std::make_unique<OverNthValue>(function, offsets);
    case RankFunction::Kind::kAggregate: return std::make_unique<OverAggregate>(function, offsets, blocks);
    default: return std::make_unique<OverNumbering>(function.kind);
  }
}

}  // namespace weir::streams
