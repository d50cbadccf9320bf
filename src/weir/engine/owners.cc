#include "weir/engine/owners.h"

#include "weir/auth/access_control.h"

namespace weir::engine {

bool is_same_user(Uuid then, std::optional<Uuid> now) {
  return now && (now->is_zero() || then == *now || then == auth::kExternalUserId);
}

std::string as_identifier(std::string_view name) {
  std::string text = "\"";
  for (const char c : name) text += c == '"' ? "\"\"" : std::string(1, c);
  return text + '"';
}

}  // namespace weir::engine
