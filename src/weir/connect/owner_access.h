// The default of a list of AccessOptions on a node that other machines cannot reach: whatever the node's owner names.
//
// A Context allows everything for such a list. The engine and the mirrors therefore reject a definition that needs it from any
// other client, and the broker lets no other account write where definitions and positions are stored.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/connect/access.h"

namespace weir::connect {

// The only entry of such a list. It is neither an absolute path nor the name of a variable.
inline constexpr std::string_view kOwnersChoice = "=owner";

inline bool is_owners_choice(const std::vector<std::string>& list) { return list.size() == 1 && list.front() == kOwnersChoice; }

inline bool has_owners_choice(const AccessOptions& access) {
  return is_owners_choice(access.data_paths) || is_owners_choice(access.secret_paths) ||
         is_owners_choice(access.secret_variables);
}

// What is allowed for every client.
inline AccessOptions only_listed(AccessOptions access) {
  for (std::vector<std::string>* const list : {&access.data_paths, &access.secret_paths, &access.secret_variables}) {
    if (is_owners_choice(*list)) list->clear();
  }
  return access;
}

}  // namespace weir::connect
