#include "weir/engine/catalog/owners.h"

#include <utility>

namespace weir::engine {

auth::Caller caller_of(const Owner& owner) { return {.principal = auth::Principal::parse(owner.name), .host = owner.host}; }

auth::Principal role_principal(std::string role) { return {.type = std::string(auth::kRole), .name = std::move(role)}; }

bool is_same_user(Uuid stored, std::optional<Uuid> current) { return current && (current->is_zero() || stored == *current); }

}  // namespace weir::engine
