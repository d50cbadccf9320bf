#include "weir/storage/segment_list.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"

namespace weir::storage {

SegmentList::Truncation::Truncation(SegmentList& list) : list_(list) {
  WEIR_ASSERT(!list_.truncating_);
  list_.truncating_ = true;
  ++list_.generation_;
}

size_t SegmentList::index_of(Offset offset) const {
  WEIR_ASSERT(!segments_.empty());
  const auto after = std::ranges::upper_bound(segments_, offset, {}, &Segment::base_offset);
  return after == segments_.begin() ? 0 : static_cast<size_t>(after - segments_.begin()) - 1;
}

Offset SegmentList::first_with_txn_index() const {
  const auto found = std::ranges::find_if(segments_, &Segment::has_txn_index_file);
  return found == segments_.end() ? kNoOffset : (*found)->base_offset();
}

int64_t SegmentList::size_bytes(size_t first_index) const {
  int64_t size = 0;
  for (size_t i = first_index; i < segments_.size(); ++i) size += segments_[i]->size_bytes();
  return size;
}

std::shared_ptr<Segment> SegmentList::make_segment(Offset base, TimestampMs now) const {
  const LogServices& services = context_.services;
  const int64_t jitter_max = std::min(context_.options.segment_jitter_ms, context_.options.segment_ms);
  int64_t jitter = 0;
  if (jitter_max > 0) jitter = static_cast<int64_t>(services.environment.random.word() % static_cast<uint64_t>(jitter_max));
  return std::make_shared<Segment>(services.files, context_.path(), base, now, jitter);
}

std::shared_ptr<Segment> SegmentList::make_segment(Offset base) const { return make_segment(base, context_.wall_ms()); }

void SegmentList::assign(Segments found) {
  WEIR_ASSERT(segments_.empty() && writing_ == nullptr);
  segments_ = std::move(found);
  std::ranges::sort(segments_, {}, &Segment::base_offset);
}

void SegmentList::roll(Offset base, TimestampMs now) {
  WEIR_ASSERT(base > active().base_offset(), base, active().base_offset());
  active().seal();
  segments_.push_back(make_segment(base, now));
}

void SegmentList::set_writing(std::shared_ptr<Segment> segment) {
  WEIR_ASSERT(segments_[index_of(segment->base_offset())] == segment, segment->base_offset());
  writing_ = std::move(segment);
}

SegmentList::Segments SegmentList::restart_at(Offset base) {
  Segments removed;
  removed.swap(segments_);
  segments_.push_back(make_segment(base));
  writing_ = segments_.back();
  return removed;
}

Task<Result<void>> SegmentList::delete_from(size_t index) {
  WEIR_ASSERT(index > 0 && index <= segments_.size(), index, segments_.size());
  Segments removed(segments_.begin() + static_cast<ptrdiff_t>(index), segments_.end());
  segments_.resize(index);
  co_return co_await delete_files(std::move(removed));
}

Task<Result<void>> SegmentList::delete_files(Segments removed) const {
  while (!removed.empty()) {
    const std::shared_ptr<Segment> segment = removed.back();
    removed.pop_back();
    WEIR_CO_CHECK(co_await segment->remove_files());
    WEIR_CO_CHECK(co_await context_.files.disk().sync_directory(context_.path()));
  }
  co_return Result<void>();
}

void SegmentList::pop_front(const Segment& first) {
  WEIR_ASSERT(segments_.front().get() == &first, first.base_offset());
  WEIR_ASSERT(segments_.size() > 1 && is_behind_writer(first), first.base_offset(), writing_->base_offset());
  segments_.erase(segments_.begin());
}

bool SegmentList::contains_run(const Segments& run) const {
  const size_t at = index_of(run.front()->base_offset());
  return at + run.size() < segments_.size() && std::equal(run.begin(), run.end(), segments_.begin() + static_cast<ptrdiff_t>(at));
}

void SegmentList::replace(const Segments& run, std::shared_ptr<Segment> cleaned) {
  WEIR_ASSERT(contains_run(run), run.front()->base_offset(), run.size());
  WEIR_ASSERT(cleaned->base_offset() == run.front()->base_offset(), cleaned->base_offset(), run.front()->base_offset());
  const auto first = segments_.begin() + static_cast<ptrdiff_t>(index_of(run.front()->base_offset()));
  *first = std::move(cleaned);
  segments_.erase(first + 1, first + static_cast<ptrdiff_t>(run.size()));
  ++generation_;
}

Task<Result<void>> SegmentList::rename_into_place(Segment& cleaned) {
  WEIR_ASSERT(!renaming_ && !truncating_);
  renaming_ = true;
  const Result<void> renamed = co_await cleaned.mark_files({});
  renaming_ = false;
  ++generation_;
  co_return renamed;
}

}  // namespace weir::storage
