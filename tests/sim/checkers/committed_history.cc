#include "checkers/committed_history.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::sim {

void CommittedHistory::violate(const char* checker, std::string message) {
  if (!violation_) violation_ = Violation{checker, fmt::format("{}: {}", topic_, message)};
}

void CommittedHistory::seen(size_t partition, Placed placed) {
  const Place place{partition, placed.offset};
  const auto [where, is_first] = places_.try_emplace(placed.value, place);
  if (where->second != place) {
    violate("duplicate", fmt::format("{} is stored at {}-{} and at {}-{}", placed.value.text(), where->second.first,
                                     where->second.second, partition, placed.offset));
  }
  const auto [what, is_new] = values_.try_emplace(place, placed.value);
  if (what->second != placed.value) {
    violate("inconsistent-offsets",
            fmt::format("{}-{} was {} and is now {}", partition, placed.offset, what->second.text(), placed.value.text()));
  }
}

void CommittedHistory::ended(std::span<const ValueId> values, Fate fate) {
  const auto there = std::ranges::find_if(values, [this](ValueId value) { return has_seen(value); });
  const auto missing = std::ranges::find_if(values, [this](ValueId value) { return !has_seen(value); });
  told_ += static_cast<size_t>(std::ranges::count_if(values, [this](ValueId value) { return has_seen(value); }));
  if (fate == Fate::kCommitted && missing != values.end()) {
    violate("lost-write", fmt::format("{} was committed, but no consumer read it", missing->text()));
  }
  if (fate == Fate::kAborted && there != values.end()) {
    violate("aborted-read", fmt::format("{} was aborted, but a read_committed consumer read it", there->text()));
  }
  if (there != values.end() && missing != values.end()) {
    violate("torn-transaction",
            fmt::format("{} was seen, and {} of the same transaction was not", there->text(), missing->text()));
  }
}

void CommittedHistory::all_told() {
  if (told_ != seen_count()) {
    violate("unexpected-value",
            fmt::format("{} values were seen, of which {} belong to no transaction", seen_count(), seen_count() - told_));
  }
}

}  // namespace weir::sim
