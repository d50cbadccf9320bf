#include "weir/engine/catalog/owners.h"

#include "weir/auth/access_control.h"

namespace weir::engine {

bool is_same_user(Uuid stored, std::optional<Uuid> current) {
  return current && (current->is_zero() || stored == *current || stored == auth::kExternalUserId);
}

std::string as_identifier(std::string_view name) {
  std::string text = "\"";
  for (const char c : name) text += c == '"' ? "\"\"" : std::string(1, c);
  return text + '"';
}

}  // namespace weir::engine
