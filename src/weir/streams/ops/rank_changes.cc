#include "weir/streams/ops/rank_changes.h"

#include <algorithm>

namespace weir::streams {
namespace {

// The runs of an epoch double in size between these bounds.
constexpr size_t kRankRunBytesMin = size_t{4} << 10;
constexpr size_t kRankRunBytesMax = size_t{256} << 10;
constexpr size_t kRankRunChangesMax = 8192;

}  // namespace

void RankChanges::add(const Change& change) {
  const size_t size = change.key.bytes.size() + change.payload.size();
  // Equal rows often follow each other, and then need not be sorted.
  if (has_open_run_ && runs_.back()->changes.back().key.bytes == change.key.bytes) {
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
    std::ranges::copy(bytes, begin);
    run.size += bytes.size();
    return std::string_view(begin, bytes.size());
  };
  Change& kept = run.changes.emplace_back(change);
  kept.key.bytes = keep(change.key.bytes);
  kept.payload = keep(change.payload);
  bytes_ += sizeof(Change);
}

void RankChanges::close_run() {
  Run& run = *runs_.back();
  const auto is_before = [](const Change& a, const Change& b) { return a.key.bytes < b.key.bytes; };
  if (!std::ranges::is_sorted(run.changes, is_before)) std::ranges::sort(run.changes, is_before);
  heap_.push_back(&run);
  std::ranges::push_heap(heap_, is_later);
  has_open_run_ = false;
}

RankChanges::Change RankChanges::take() {
  std::ranges::pop_heap(heap_, is_later);
  Run& run = *heap_.back();
  const Change change = run.changes[run.next++];
  if (run.next == run.changes.size()) {
    heap_.pop_back();
  } else {
    std::ranges::push_heap(heap_, is_later);
  }
  return change;
}

const RankChanges::Change* RankChanges::peek() {
  if (has_open_run_) close_run();
  while (!next_ && !heap_.empty()) {
    Change change = take();
    while (!heap_.empty() && heap_.front()->changes[heap_.front()->next].key.bytes == change.key.bytes)
      change.weight += take().weight;
    if (change.weight != 0) next_ = change;
  }
  return next_ ? &*next_ : nullptr;
}

}  // namespace weir::streams
