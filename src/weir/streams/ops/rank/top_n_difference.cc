#include "weir/streams/ops/rank/top_n_difference.h"

#include "weir/base/memory_charge.h"

namespace weir::streams {

TopNDifference::TopNDifference(const PlanNode& step, TopNLimit limit)
    : limit_(limit),
      input_width_(step.inputs.at(0)->schema->fields.size()),
      needs_peers_(limit.numbering != RankFunction::Kind::kRowNumber),
      codec_(step.inputs[0]->schema),
      output_(step.schema) {
  for (const RankFunction& function : step.ranks) {
    functions_.push_back(function.kind);
    (function.kind == RankFunction::Kind::kRowNumber ? has_row_number_ : needs_peers_) = true;
  }
}

void TopNDifference::begin_partition() { before_ = after_ = {}; }

bool TopNDifference::can_include(std::string_view order) const {
  if (!before_.position.has_reached(limit_) || !after_.position.has_reached(limit_)) return true;
  return limit_.numbering != RankFunction::Kind::kRowNumber && order == order_;
}

bool TopNDifference::includes_all() const {
  return limit_.last == TopNLimit::kUnlimited && functions_.empty() &&
         std::min(before_.position.row_number, after_.position.row_number) >= limit_.skipped;
}

TopNDifference::Copies TopNDifference::count(Side& side, int64_t copies) const {
  if (copies <= 0) return {};
  const int64_t begin = side.position.row_number;
  side.position.add(side.has_peer, copies);
  side.has_peer = true;
  const int64_t end = side.position.row_number;
  if (limit_.numbering != RankFunction::Kind::kRowNumber)
    return side.position.number(limit_.numbering) <= limit_.last ? Copies{begin, end} : Copies{};
  return {std::clamp(begin, limit_.skipped, limit_.last), std::clamp(end, limit_.skipped, limit_.last)};
}

bool TopNDifference::add(std::string_view order, std::string_view row, int64_t before, int64_t after, Output& out) {
  if (needs_peers_ && order != order_) {
    order_ = order;
    before_.has_peer = after_.has_peer = false;
  }
  const bool is_skipped = after_.position.row_number < limit_.skipped;
  const Copies old_copies = count(before_, before);
  const Copies new_copies = count(after_, after);
  const int64_t old_count = old_copies.end - old_copies.begin;
  const int64_t new_count = new_copies.end - new_copies.begin;
  const bool has_same_ranks = std::ranges::all_of(functions_, [&](RankFunction::Kind kind) {
    return kind == RankFunction::Kind::kRowNumber || before_.position.number(kind) == after_.position.number(kind);
  });
  if (has_row_number_) {
    emit_numbered(row, before_.position, old_copies, has_same_ranks ? new_copies : Copies{}, -1, out);
    emit_numbered(row, after_.position, new_copies, has_same_ranks ? old_copies : Copies{}, 1, out);
  } else {
    const int64_t unchanged = has_same_ranks ? std::min(old_count, new_count) : 0;
    if (old_count > unchanged) emit(row, before_.position, unchanged - old_count, out);
    if (new_count > unchanged) emit(row, after_.position, new_count - unchanged, out);
  }
  return is_skipped || new_count > 0;
}

void TopNDifference::emit(std::string_view row, RankPosition position, int64_t weight, Output& out) {
  columnar::BatchBuilder& into = output_.rows(weight);
  codec_.read(row, into);
  for (size_t i = 0; i < functions_.size(); ++i) into.column(input_width_ + i).add(position.number(functions_[i]));
  output_.end_row(weight, row.size(), out);
}

void TopNDifference::emit_numbered(std::string_view row, RankPosition position, Copies copies, Copies except, int64_t weight,
                                   Output& out) {
  const auto emit_range = [&](int64_t begin, int64_t end) {
    // The copies of one row cannot be split between steps.
    if (end - begin > 1 && !charge_memory(row.size() + sizeof(int64_t), static_cast<uint64_t>(end - begin))) return;
    for (position.row_number = begin + 1; position.row_number <= end; ++position.row_number) emit(row, position, weight, out);
  };
  emit_range(copies.begin, std::min(copies.end, except.begin));
  emit_range(std::max(copies.begin, except.end), copies.end);
}

}  // namespace weir::streams
