// Reads little-endian numbers and byte strings from untrusted input. After a failure, all results are zero or empty.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "weir/base/bytes.h"
#include "weir/base/varint.h"

namespace weir::lake {

class ByteCursor {
 public:
  explicit ByteCursor(std::string_view bytes = {}) : rest_(bytes) {}

  bool has_failed() const { return has_failed_; }
  std::string_view rest() const { return rest_; }
  void set_failed() {
    has_failed_ = true;
    rest_ = {};
  }

  std::string_view take(uint64_t bytes) {
    if (bytes > rest_.size()) set_failed();
    const std::string_view taken = rest_.substr(0, bytes);
    rest_.remove_prefix(taken.size());
    return taken;
  }
  // `bytes` is at most the size of T.
  template <typename T>
  T number(size_t bytes = sizeof(T)) {
    T value = 0;
    take(bytes).copy(reinterpret_cast<char*>(&value), sizeof(T));
    return value;
  }
  // A length of four bytes, and that many bytes.
  std::string_view take_with_length() { return take(number<uint32_t>()); }
  uint64_t varint() {
    uint64_t value = 0;
    const std::byte* const begin = as_bytes(rest_).data();
    const std::byte* const end = get_unsigned_varint(begin, begin + rest_.size(), kVarlongBytesMax, value);
    take(end == nullptr ? UINT64_MAX : static_cast<uint64_t>(end - begin));
    return has_failed_ ? 0 : value;
  }
  int64_t signed_varint() { return unzigzag(varint()); }

 private:
  std::string_view rest_;
  bool has_failed_ = false;
};

}  // namespace weir::lake
