#include "weir/streams/state/slab_buffer.h"

#include <algorithm>
#include <iterator>

#include "weir/runtime/slab_pool.h"

namespace weir::streams {

void SlabBuffer::FreeSlab::operator()(std::byte* slab) const { runtime::free_slab(slab); }

void SlabBuffer::append_with_new_slabs(ByteView bytes) {
  while (!bytes.empty()) {
    if (room_ == 0) {
      end_ = static_cast<std::byte*>(runtime::allocate_slab());
      slabs_.emplace_back().bytes.reset(end_);
      room_ = runtime::kSlabBytes;
    }
    const size_t count = std::min(bytes.size(), room_);
    std::memcpy(end_, bytes.data(), count);
    advance(count);
    bytes = bytes.subspan(count);
  }
}

void SlabBuffer::append(SlabBuffer other) {
  if (other.slabs_.empty()) return;
  if (!slabs_.empty()) slabs_.back().unused = room_;
  unused_bytes_ += room_ + other.unused_bytes_;
  std::ranges::move(other.slabs_, std::back_inserter(slabs_));
  end_ = other.end_;
  room_ = other.room_;
}

size_t SlabBuffer::capacity() const { return slabs_.size() * runtime::kSlabBytes; }

std::vector<MutableBytes> SlabBuffer::parts() const {
  std::vector<MutableBytes> parts;
  parts.reserve(slabs_.size());
  for (const Slab& slab : slabs_)
    parts.emplace_back(slab.bytes.get(), runtime::kSlabBytes - (&slab == &slabs_.back() ? room_ : slab.unused));
  return parts;
}

}  // namespace weir::streams
