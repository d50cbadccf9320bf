#include "weir/streams/ops/aggregate/group_distinct.h"

#include <bit>
#include <utility>

#include "weir/columnar/row.h"

namespace weir::streams {
namespace {

constexpr size_t kSharedDistinctMembersMax = 8;
constexpr int kRecentDistinctBits = 13;
// Smaller batches do not pay for clearing the cache.
constexpr uint32_t kRecentDistinctRowsMin = 256;

}  // namespace

SharedDistinct::SharedDistinct(columnar::ExpressionPtr value, std::string table)
    : value_(std::move(value)), seen_(std::move(table), Table::Order::kHashed) {}

bool SharedDistinct::accepts(const columnar::Expression& value) const {
  return members_.size() < kSharedDistinctMembersMax && value.type() == value_->type() && value.text() == value_->text();
}

uint8_t SharedDistinct::bit_of(const Accumulator& accumulator) const {
  for (size_t member = 0; member < members_.size(); ++member) {
    if (members_[member].accumulator == &accumulator) return static_cast<uint8_t>(1U << member);
  }
  return 0;
}

bool SharedDistinct::is_recent(const Candidate& candidate, int64_t value) {
  const uint64_t hash = (static_cast<uint64_t>(value) + (uint64_t{candidate.group} << 32)) * 0x9e3779b97f4a7c15;
  Recent& recent = recent_[hash >> (64 - kRecentDistinctBits)];
  if (recent.value != value || recent.group != candidate.group) recent = {value, candidate.group, 0};
  const bool is_known = (candidate.members & ~recent.members) == 0;
  recent.members |= candidate.members;
  return is_known;
}

void SharedDistinct::add(const Arguments& arguments, uint32_t batch_rows, const GroupStates& groups) {
  candidates_.assign(batch_rows, {});
  for (size_t member = 0; member < members_.size(); ++member) {
    const GroupedRows& wanted = arguments[members_[member].argument].rows;
    for (size_t i = 0; i < wanted.rows.size(); ++i) {
      Candidate& candidate = candidates_[wanted.rows[i]];
      candidate.group = wanted.groups[i];
      candidate.members |= static_cast<uint8_t>(1U << member);
    }
  }
  const columnar::TypeKind kind = value_->type().kind;
  const bool is_wide = kind == columnar::TypeKind::kBigint;
  const bool has_cache = (is_wide || kind == columnar::TypeKind::kInteger) && batch_rows >= kRecentDistinctRowsMin;
  if (has_cache) recent_.resize(size_t{1} << kRecentDistinctBits);
  keys_.clear();
  unknown_.clear();
  for (uint32_t row = 0; row < batch_rows; ++row) {
    const Candidate& candidate = candidates_[row];
    if (candidate.members == 0) continue;
    // An argument is evaluated only for the rows that pass its filter.
    const auto member = static_cast<size_t>(std::countr_zero(candidate.members));
    const columnar::Column& values = *arguments[members_[member].argument].values;
    if (has_cache && is_recent(candidate, is_wide ? values.get<int64_t>(row) : values.get<int32_t>(row))) continue;
    unknown_.push_back(row);
    keys_.next() += groups.keys[candidate.group];
    append_key(keys_.next(), values, row);
    keys_.keep();
  }
  const auto keys = keys_.views();
  seen_.prefetch(keys);
  for (size_t i = 0; i < keys.size(); ++i) {
    uint8_t& members = candidates_[unknown_[i]].members;
    const auto known = seen_.find(keys[i]);
    const uint8_t seen = known ? static_cast<uint8_t>(known->front()) : 0;
    members &= static_cast<uint8_t>(~seen);
    const auto now = static_cast<char>(seen | members);
    if (members != 0) seen_.put(keys[i], {&now, 1});
  }
  for (size_t member = 0; member < members_.size(); ++member) {
    rows_.clear();
    groups_.clear();
    for (const uint32_t row : unknown_) {
      if ((candidates_[row].members >> member & 1) == 0) continue;
      rows_.push_back(row);
      groups_.push_back(candidates_[row].group);
    }
    if (rows_.empty()) continue;
    weights_.assign(rows_.size(), 1);
    members_[member].accumulator->add(arguments[members_[member].argument].values, {rows_, weights_, groups_}, groups);
  }
}

}  // namespace weir::streams
