// Reads text from an identity provider's messages. Pure.
#pragma once

#include <string>
#include <string_view>

#include "weir/codec/json.h"

namespace weir::oauth {

// The provider's "error" and "error_description" as one short line.
std::string error_line(std::string_view error, std::string_view description = "");
// The claims of a JWT, which is not validated. Errors: kInvalidArgument.
Result<codec::JsonValue> unverified_claims(std::string_view token);

}  // namespace weir::oauth
