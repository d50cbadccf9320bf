#include "weir/streams/state/slab_buffer.h"

#include <algorithm>

#include "weir/runtime/slab_pool.h"

namespace weir::streams {

void SlabBuffer::FreeSlab::operator()(std::byte* slab) const { runtime::free_slab(slab); }

void SlabBuffer::append_with_new_slabs(ByteView bytes) {
  while (!bytes.empty()) {
    if (room_ == 0) {
      end_ = slabs_.emplace_back(static_cast<std::byte*>(runtime::allocate_slab())).get();
      room_ = runtime::kSlabBytes;
    }
    const size_t count = std::min(bytes.size(), room_);
    std::memcpy(end_, bytes.data(), count);
    advance(count);
    bytes = bytes.subspan(count);
  }
}

size_t SlabBuffer::capacity() const { return slabs_.size() * runtime::kSlabBytes; }

std::vector<MutableBytes> SlabBuffer::parts() const {
  std::vector<MutableBytes> parts;
  parts.reserve(slabs_.size());
  for (const auto& slab : slabs_) parts.emplace_back(slab.get(), runtime::kSlabBytes - (&slab == &slabs_.back() ? room_ : 0));
  return parts;
}

}  // namespace weir::streams
