// Splits the buffers of a write into TLS records. Small buffers are combined, and large ones are used without copying.
#pragma once

#include <array>
#include <span>

#include "weir/tls/session.h"

namespace weir::tls {

class Gather {
 public:
  explicit Gather(std::span<const ByteView> parts) : parts_(parts) { skip_empty(); }

  bool is_done() const { return part_ == parts_.size(); }
  size_t left() const;
  // The plaintext of the next record. `space` is used if it spans several buffers.
  ByteView next(std::array<std::byte, kRecordBytes>& space);

 private:
  void advance(size_t count);
  void skip_empty();

  std::span<const ByteView> parts_;
  size_t part_ = 0;
  size_t offset_ = 0;
};

}  // namespace weir::tls
