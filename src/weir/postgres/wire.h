// The building blocks of PostgreSQL's messages: null-terminated strings and length-prefixed frames. Pure.
#pragma once

#include <string_view>

#include "weir/base/reader.h"
#include "weir/base/writer.h"

namespace weir::postgres {

// The result points into the reader's bytes.
inline std::string_view read_cstring(Reader& reader) {
  const std::string_view rest = as_text(reader.rest());
  const size_t end = rest.find('\0');
  if (end == std::string_view::npos) {
    reader.fail();
    return {};
  }
  reader.skip(end + 1);
  return rest.substr(0, end);
}

// Writes `text` up to its first null byte.
inline void write_cstring(Writer& out, std::string_view text) {
  out.bytes(as_bytes(text.substr(0, text.find('\0'))));
  out.i8(0);
}

// Starts a message. Pass the result to end_message() after writing the fields.
inline size_t begin_message(Writer& out, char type) {
  out.i8(static_cast<int8_t>(type));
  out.i32(0);
  return out.size() - sizeof(int32_t);
}
inline void end_message(Writer& out, size_t start) { out.patch(start, static_cast<int32_t>(out.size() - start)); }

// A message whose only field is a string.
inline Bytes text_message(char type, std::string_view text) {
  Writer out;
  const size_t start = begin_message(out, type);
  write_cstring(out, text);
  end_message(out, start);
  return std::move(out).take();
}

}  // namespace weir::postgres
