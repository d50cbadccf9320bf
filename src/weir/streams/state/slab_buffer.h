// A sequence of bytes that grows at its end, in slabs (runtime/slab_pool.h). Unlike a vector it never copies, clears or
// over-allocates, which matters for the records of the epoch log: one can be as large as the state that changed in a second.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/varint.h"

namespace weir::streams {

class SlabBuffer {
 public:
  void append(ByteView bytes) {
    if (bytes.size() >= room_) return append_with_new_slabs(bytes);
    if (!bytes.empty()) std::memcpy(end_, bytes.data(), bytes.size());
    advance(bytes.size());
  }
  void append_varint(uint64_t value) {
    if (room_ >= kVarlongBytesMax) return advance(static_cast<size_t>(put_unsigned_varint(end_, value) - end_));
    std::byte encoded[kVarlongBytesMax];
    append({encoded, put_unsigned_varint(encoded, value)});
  }
  // Takes over the slabs of `other`.
  void append(SlabBuffer other);

  size_t size() const { return capacity() - unused_bytes_ - room_; }
  size_t capacity() const;
  // The content, in order.
  std::vector<MutableBytes> parts() const;

 private:
  struct FreeSlab {
    void operator()(std::byte* slab) const;
  };
  void append_with_new_slabs(ByteView bytes);
  void advance(size_t count) {
    end_ += count;
    room_ -= count;
  }

  struct Slab {
    std::unique_ptr<std::byte, FreeSlab> bytes;
    size_t unused = 0;  // at its end; room_ for the last slab
  };
  std::vector<Slab> slabs_;
  size_t unused_bytes_ = 0;  // of all slabs
  std::byte* end_ = nullptr;
  size_t room_ = 0;  // in the last slab
};

}  // namespace weir::streams
