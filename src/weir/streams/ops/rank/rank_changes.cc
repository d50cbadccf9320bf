#include "weir/streams/ops/rank/rank_changes.h"

#include <algorithm>

#include "weir/streams/ops/position_sort.h"

namespace weir::streams {
namespace {

// The runs of an epoch double in size between these bounds.
constexpr size_t kRankRunBytesMin = size_t{4} << 10;
constexpr size_t kRankRunBytesMax = size_t{256} << 10;
constexpr size_t kRankRunChangesMax = 8192;

int compare_rank_changes(const RankChanges::Change& a, const RankChanges::Change& b) {
  return compare_positions(a.key.bytes, b.key.bytes);
}

constexpr auto kIsLaterRun = [](const auto* a, const auto* b) { return compare_positions(a->next_key, b->next_key) > 0; };

}  // namespace

void RankChanges::add(const Change& change) {
  const size_t size = change.key.bytes.size() + change.payload.size();
  // Equal rows often follow each other, and then need not be sorted.
  if (has_open_run_ && compare_rank_changes(runs_.back()->changes.back(), change) == 0) {
    runs_.back()->changes.back().weight += change.weight;
    return;
  }
  if (has_open_run_ && (runs_.back()->size + size > runs_.back()->capacity || runs_.back()->changes.size() == kRankRunChangesMax))
    close_run();
  if (!has_open_run_) {
    Run& run = *runs_.emplace_back(std::make_unique<Run>());
    run.capacity = std::max(std::clamp(bytes_, kRankRunBytesMin, kRankRunBytesMax), size);
    run.bytes = std::make_unique_for_overwrite<char[]>(run.capacity);
    bytes_ += run.capacity;
    has_open_run_ = true;
  }
  Run& run = *runs_.back();
  const auto keep = [&](std::string_view bytes) {
    char* const begin = run.bytes.get() + run.size;
    run.size += bytes.copy(begin, bytes.size());
    return std::string_view(begin, bytes.size());
  };
  Change& kept = run.changes.emplace_back(change);
  kept.key.bytes = keep(change.key.bytes);
  kept.payload = keep(change.payload);
  bytes_ += sizeof(Change);
}

void RankChanges::close_run() {
  Run& run = *runs_.back();
  sort_by_position(std::span(run.changes), compare_rank_changes,
                   [](const Change& change, PositionPrefix& prefix) { change.key.bytes.copy(prefix.data(), prefix.size()); });
  run.next_key = run.changes.front().key.bytes;
  heap_.push_back(&run);
  std::ranges::push_heap(heap_, kIsLaterRun);
  has_open_run_ = false;
}

const RankChanges::Change& RankChanges::take() {
  constexpr size_t kChangesAhead = 4;
  Run& run = *heap_.front();
  const Change& change = run.changes[run.next++];
  if (run.next == run.changes.size()) {
    std::ranges::pop_heap(heap_, kIsLaterRun);
    heap_.pop_back();
    return change;
  }
  run.next_key = run.changes[run.next].key.bytes;
  if (run.next + 2 * kChangesAhead < run.changes.size()) {
    __builtin_prefetch(&run.changes[run.next + 2 * kChangesAhead]);
    __builtin_prefetch(run.changes[run.next + kChangesAhead].key.bytes.data());
  }
  // The run usually stays near the top, so sifting it down is cheaper than a pop and a push.
  for (size_t at = 0, child = 1; child < heap_.size(); at = child, child = 2 * child + 1) {
    if (child + 1 < heap_.size() && kIsLaterRun(heap_[child], heap_[child + 1])) ++child;
    if (!kIsLaterRun(&run, heap_[child])) break;
    std::swap(heap_[at], heap_[child]);
  }
  return change;
}

const RankChanges::Change* RankChanges::peek() {
  if (has_open_run_) close_run();
  while (!next_ && !heap_.empty()) {
    Change change = take();
    while (!heap_.empty() && compare_positions(heap_.front()->next_key, change.key.bytes) == 0) change.weight += take().weight;
    if (change.weight != 0) next_ = change;
  }
  return next_ ? &*next_ : nullptr;
}

}  // namespace weir::streams
