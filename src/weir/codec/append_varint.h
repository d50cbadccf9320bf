// Appends varints to a string, as Avro, Protobuf and Thrift write them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "weir/base/varint.h"

namespace weir::codec {

inline void append_unsigned_varint(std::string& out, uint64_t value) {
  std::byte bytes[kVarlongBytesMax];
  out.append(reinterpret_cast<const char*>(bytes), static_cast<size_t>(put_unsigned_varint(bytes, value) - bytes));
}

inline void append_signed_varint(std::string& out, int64_t value) { append_unsigned_varint(out, zigzag(value)); }

}  // namespace weir::codec
