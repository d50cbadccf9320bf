#include "weir/streams/sink/keyed_changes.h"

#include <utility>

#include "weir/base/assert.h"
#include "weir/streams/ops/position_sort.h"

namespace weir::streams {

void KeyedChanges::add(std::string_view key, std::string_view value, int64_t weight) {
  WEIR_ASSERT(taken_ == 0, taken_);
  rows_.push_back({texts_.size(), weight});
  texts_.add(key);
  texts_.add(value);
  // Sorting needs a second Row and a prefix.
  bytes_ += key.size() + value.size() + 2 * (sizeof(Row) + sizeof(size_t)) + sizeof(PositionPrefix);
}

void KeyedChanges::sort() {
  const auto compare = [this](const Row& a, const Row& b) {
    const int order = compare_positions(texts_[a.text], texts_[b.text]);
    return order != 0 ? order : compare_positions(texts_[a.text + 1], texts_[b.text + 1]);
  };
  sort_by_position(std::span(rows_), compare,
                   [this](const Row& row, PositionPrefix& prefix) { texts_[row.text].copy(prefix.data(), prefix.size()); });
}

std::optional<KeyedChanges::Change> KeyedChanges::take() {
  constexpr size_t kRowsAhead = 8;
  if (taken_ == 0) sort();
  while (taken_ < rows_.size()) {
    if (taken_ + kRowsAhead < rows_.size()) __builtin_prefetch(texts_[rows_[taken_ + kRowsAhead].text].data());
    Change change{texts_[rows_[taken_].text]};
    const auto has_key = [&] { return taken_ < rows_.size() && texts_[rows_[taken_].text] == change.key; };
    while (has_key()) {
      const std::string_view value = texts_[rows_[taken_].text + 1];
      int64_t weight = rows_[taken_++].weight;
      while (has_key() && texts_[rows_[taken_].text + 1] == value) weight += rows_[taken_++].weight;
      if (weight != 0) (weight > 0 ? change.after : change.before) = value;
    }
    if (change.before || change.after) return change;
  }
  std::exchange(*this, {});  // unlike an assignment, this frees the strings
  return std::nullopt;
}

}  // namespace weir::streams
