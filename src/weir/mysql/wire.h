// The integers and strings of MySQL's protocol and binary log. A Reader that runs out of bytes returns zero or "". Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "weir/base/error.h"
#include "weir/base/reader.h"
#include "weir/base/writer.h"

namespace weir::mysql {

enum class Flavor : uint8_t { kMysql, kMariadb };

// `size` is at most 8.
inline uint64_t read_le(Reader& in, size_t size) {
  uint64_t value = 0;
  const ByteView bytes = in.bytes(size);
  for (size_t i = bytes.size(); i-- > 0;) value = value << 8 | static_cast<uint8_t>(bytes[i]);
  return value;
}

inline uint64_t read_be(Reader& in, size_t size) {
  uint64_t value = 0;
  for (const std::byte byte : in.bytes(size)) value = value << 8 | static_cast<uint8_t>(byte);
  return value;
}

inline int64_t read_signed(Reader& in, size_t size) {
  const size_t unused_bits = 64 - 8 * size;
  return static_cast<int64_t>(read_le(in, size) << unused_bits) >> unused_bits;
}

// A length-encoded integer.
inline uint64_t read_packed(Reader& in) {
  const uint64_t first = read_le(in, 1);
  return first == 0xfc ? read_le(in, 2) : first == 0xfd ? read_le(in, 3) : first == 0xfe ? read_le(in, 8) : first;
}

inline std::string_view read_text(Reader& in, size_t size) { return as_text(in.bytes(size)); }

// The terminator may be missing at the end of the input.
inline std::string_view read_cstring(Reader& in) {
  const std::string_view text = as_text(in.rest()).substr(0, as_text(in.rest()).find('\0'));
  in.skip(text.size() + (text.size() < in.remaining() ? 1 : 0));
  return text;
}

inline bool is_bit_set(ByteView bitmap, size_t bit) { return (static_cast<uint8_t>(bitmap[bit / 8]) >> bit % 8 & 1) != 0; }

inline void write_le(Writer& out, uint64_t value, size_t size) {
  for (size_t i = 0; i < size; ++i, value >>= 8) out.integer(static_cast<uint8_t>(value));
}

inline std::unexpected<Error> protocol_violation() {
  return fail(ErrorCode::kMalformedFrame, "the server's response does not follow the MySQL protocol");
}

}  // namespace weir::mysql
