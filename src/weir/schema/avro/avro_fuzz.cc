// Any bytes as an Avro schema, a zero byte, and a value. Property: no crash; the text of an accepted schema parses to the same
// text; a schema can read itself; a decoded value is not empty; an error has a message.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "weir/base/assert.h"
#include "weir/schema/avro/avro_schema.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace weir;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::string_view text = input.substr(0, input.find('\0'));
  const Result<schema::AvroSchema> parsed = schema::parse_avro(text);
  if (!parsed) {
    WEIR_ASSERT(parsed.error().code() == ErrorCode::kInvalidArgument && !parsed.error().message().empty());
    return 0;
  }
  const Result<schema::AvroSchema> again = schema::parse_avro(parsed->text);
  WEIR_ASSERT(again && again->text == parsed->text && again->normalized_text == parsed->normalized_text, parsed->text);
  WEIR_ASSERT(schema::avro_incompatibilities(*again, *parsed).empty(), parsed->text);
  const Result<std::string> json = schema::avro_to_json(*parsed, input.substr(std::min(text.size() + 1, size)));
  WEIR_ASSERT(json ? !json->empty() : !json.error().message().empty(), parsed->text);
  return 0;
}
