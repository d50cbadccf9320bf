// Any bytes as two JSON Schemas with a zero byte between them. Property: no crash; the text of an accepted schema parses to the
// same text; a schema can read itself; any two can be compared; an error has a message.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "weir/base/assert.h"
#include "weir/schema/schema.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace weir;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::string_view text = input.substr(0, input.find('\0'));
  const auto parsed = schema::parse_schema(schema::SchemaType::kJson, text);
  if (!parsed) {
    WEIR_ASSERT(parsed.error().code() == ErrorCode::kInvalidArgument && !parsed.error().message().empty());
    return 0;
  }
  const auto again = schema::parse_schema(schema::SchemaType::kJson, (*parsed)->text());
  WEIR_ASSERT(again && (*again)->text() == (*parsed)->text(), (*parsed)->text());
  WEIR_ASSERT((*again)->incompatibilities(**parsed).empty(), (*parsed)->text());
  const auto other = schema::parse_schema(schema::SchemaType::kJson, input.substr(std::min(text.size() + 1, size)));
  if (!other) return 0;
  for (const std::string& reason : (*parsed)->incompatibilities(**other)) WEIR_ASSERT(!reason.empty());
  return 0;
}
