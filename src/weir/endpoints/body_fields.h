// The named values of a URL or a request body. Pure.
//
// Errors: kInvalidArgument, with a message for the caller.
#pragma once

#include <string>
#include <vector>

#include "weir/codec/json.h"
#include "weir/http/message.h"

namespace weir::endpoints {

inline constexpr size_t kFieldsMax = 10'000;

struct SentField {
  std::string name;
  codec::JsonValue value;
  bool is_json = false;  // otherwise `value` is a text
};
using SentFields = std::vector<SentField>;

Result<SentFields> url_fields(const http::Request& request);
// Of a form, URL-encoded or multipart. A body of any other content type must be a JSON object, or empty.
Result<SentFields> body_fields(const http::Request& request);

}  // namespace weir::endpoints
