// Reads Thrift's compact protocol in place, without allocating. Pure.
//
// Input: untrusted. A value that is absent or has another type reads as its default.
#pragma once

#include <cstdint>
#include <string_view>

#include "weir/lake/byte_cursor.h"

namespace weir::lake {

// Points into the input.
class ThriftValue {
 public:
  ThriftValue() = default;
  // The struct at the start of `bytes`; absent if it is incomplete or malformed.
  static ThriftValue parse(std::string_view bytes);

  explicit operator bool() const { return type_ != 0; }
  size_t encoded_bytes() const { return bytes_.size(); }
  // The field of a struct. Takes linear time.
  ThriftValue operator[](int id) const;
  int64_t integer(int64_t otherwise = -1) const;
  bool is_false() const;
  std::string_view binary() const;

 private:
  friend class ThriftList;
  static ThriftValue read(ByteCursor& input, uint8_t type);

  uint8_t type_ = 0;
  std::string_view bytes_;
};

// Iterates over a list of structs.
class ThriftList {
 public:
  explicit ThriftList(const ThriftValue& list = {});
  // Absent after the last element.
  ThriftValue next();

 private:
  ByteCursor input_;
};

}  // namespace weir::lake
