#include "weir/console/admin/management_call.h"

#include <fmt/format.h>

#include "weir/base/text.h"

namespace weir::console {
namespace {

std::unexpected<Error> wrong_management_argument(std::string_view name, std::string_view expected) {
  return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" must be {}", name, expected));
}

}  // namespace

Result<std::string> ManagementCall::text(std::string_view name, const char* otherwise) const {
  const codec::JsonValue* const value = arguments.field(name);
  if (value == nullptr && otherwise != nullptr) return otherwise;
  if (value == nullptr || value->kind != codec::JsonValue::Kind::kText || (value->text.empty() && otherwise == nullptr))
    return wrong_management_argument(name, otherwise == nullptr ? "a nonempty string" : "a string");
  return value->text;
}

Result<int64_t> ManagementCall::integer(std::string_view name, int64_t minimum, int64_t maximum) const {
  const codec::JsonValue* const value = arguments.field(name);
  if (value == nullptr || value->is_null()) return -1;
  if (const auto number = parse_integer<int64_t>(value->text, {.min = minimum, .max = maximum})) return *number;
  return wrong_management_argument(name, fmt::format("an integer from {} to {}", minimum, maximum));
}

Result<bool> ManagementCall::flag(std::string_view name) const {
  const codec::JsonValue* const value = arguments.field(name);
  if (value == nullptr) return false;
  if (value->kind == codec::JsonValue::Kind::kBool) return value->flag;
  if (value->text == "true" || value->text == "false") return value->text == "true";
  return wrong_management_argument(name, "true or false");
}

Result<const codec::JsonValue*> ManagementCall::object(std::string_view name) const {
  static const codec::JsonValue kEmpty;
  const codec::JsonValue* const value = arguments.field(name);
  if (value == nullptr) return &kEmpty;
  if (value->kind != codec::JsonValue::Kind::kObject) return wrong_management_argument(name, "an object");
  return value;
}

}  // namespace weir::console
