// Parses arbitrary text as a uuid and a bytea. Property: no crash, and an accepted value survives a round trip.
#include <cstdint>
#include <string_view>

#include "weir/base/assert.h"
#include "weir/columnar/binary_text.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace weir::columnar;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto uuid = parse_uuid(text)) WEIR_ASSERT(parse_uuid(uuid_text(*uuid)) == uuid, text);
  if (const auto bytes = parse_bytea(text)) {
    const auto again = parse_bytea(bytea_text(*bytes));
    WEIR_ASSERT(again && *again == *bytes, text);
  }
  return 0;
}
