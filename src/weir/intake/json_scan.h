// JSON text looked at where it lies: nothing is copied or written anew, so that a value is stored as it was sent.
//
// Pure. Rules    RFC 8259 in UTF-8; depth at most kDepthMax.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"

namespace weir::intake {

inline constexpr int kDepthMax = 200;

// A member of an object as it was written, its name with the quotes.
struct RawMember {
  std::string_view name;
  std::string_view value;
};

// Whether `text` is one JSON value with nothing around it. Of an object, `members` get what lies in it, in order. Errors:
// kInvalidArgument, what was expected and at which byte.
Result<void> check_json(std::string_view text, std::vector<RawMember>* members = nullptr);

// Whether it may become one with more behind it.
bool is_json_prefix(std::string_view text);

// What a JSON string says, which passed check_json and has its quotes.
std::string text_of_string(std::string_view raw);

}  // namespace weir::intake
