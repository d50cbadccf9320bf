// Any bytes as a Protobuf schema, a zero byte, and a payload. A schema that starts with the byte 1 is a serialized descriptor,
// which extends to the end. Property: no crash; a schema can read itself; a decoded payload is within its limit; an error has a
// message.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "weir/base/assert.h"
#include "weir/base/bytes.h"
#include "weir/base/text.h"
#include "weir/schema/limits.h"
#include "weir/schema/schema.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace weir;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::string text =
      input.starts_with('\1') ? base64_encode(as_bytes(input.substr(1))) : std::string(input.substr(0, input.find('\0')));
  const auto parsed = schema::parse_schema(schema::SchemaType::kProtobuf, text);
  if (!parsed) {
    WEIR_ASSERT(parsed.error().code() == ErrorCode::kInvalidArgument && !parsed.error().message().empty());
    return 0;
  }
  WEIR_ASSERT((*parsed)->incompatibilities(**parsed).empty(), text);
  const std::string_view payload = input.substr(std::min(text.size() + 1, size));
  const Result<std::string> json = (*parsed)->to_json(payload);
  WEIR_ASSERT(json ? !json->empty() : !json.error().message().empty(), text);
  WEIR_ASSERT(!json || json->size() <= 2 * schema::json_bytes_max(payload.size()), text);
  return 0;
}
