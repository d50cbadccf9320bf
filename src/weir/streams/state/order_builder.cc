#include "weir/streams/state/order_builder.h"

#include <algorithm>
#include <utility>

namespace weir::streams {
namespace {

// A chunk ends after the range in which it reaches this number of entries.
constexpr size_t kOrderedEntriesPerStep = 32'768;

}  // namespace

bool OrderBuilder::step() {
  if (!rows_.lacks_order()) return false;
  next_range_ < kRanges ? sort_chunk() : merge_some();
  return true;
}

void OrderBuilder::sort_chunk() {
  std::vector<Entry*> entries;
  while (next_range_ < kRanges && entries.size() < kOrderedEntriesPerStep) {
    rows_.index().each(next_range_++, [&](Entry* entry) {
      if (!entry->is_erased) entries.push_back(entry);
      return true;
    });
  }
  if (entries.empty()) return;
  sort_by_key(entries);
  chunks_.push_back({.key = entries.front()->key(), .entries = std::move(entries)});
  std::ranges::push_heap(chunks_, std::ranges::greater(), &Chunk::key);
}

void OrderBuilder::merge_some() {
  if (order_ == nullptr) order_ = std::make_unique<KeyOrder>();
  for (size_t merged = 0; merged < kOrderedEntriesPerStep && !chunks_.empty(); ++merged) {
    std::ranges::pop_heap(chunks_, std::ranges::greater(), &Chunk::key);
    Chunk& least = chunks_.back();
    order_->insert(least.entries[least.next++]);
    if (least.next == least.entries.size()) {
      chunks_.pop_back();
      continue;
    }
    if (least.next + 1 < least.entries.size()) prefetch_key(least.entries[least.next + 1]);
    least.key = least.entries[least.next]->key();
    std::ranges::push_heap(chunks_, std::ranges::greater(), &Chunk::key);
  }
  if (chunks_.empty()) rows_.set_order(std::move(order_));
}

runtime::Task<void> build_order(TableRows* rows, TimeSlice* slice) {
  for (OrderBuilder builder(*rows); builder.step();) {
    if (slice->is_expired()) co_await slice->yield_turn();
  }
}

}  // namespace weir::streams
