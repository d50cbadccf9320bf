// The owners of SQL objects.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/auth/access_control.h"
#include "weir/base/uuid.h"

namespace weir::engine {

// The owner of an object, as ObjectEntry stores it.
struct Owner {
  std::string name;
  std::string host;
  Uuid user;
};
struct OldOwner {
  std::string name;
  std::optional<Uuid> current_id;    // the ID of the current user of that name, if any
  std::optional<Uuid> only_id = {};  // if set, only the objects of this user are meant
};
struct NewOwner {
  Owner owner;
  std::vector<OldOwner> old_owners;
};
struct Owners {
  Owner author;                      // the owner of newly created objects
  std::vector<NewOwner> new_owners;  // one for each sql::ChangeOwner, in order
};

// The caller whose permissions an object of `owner` has.
auth::Caller caller_of(const Owner& owner);
auth::Principal role_principal(std::string role);

// Whether the user ID stored with an object matches the ID of the current user of the same name. A user with a password is
// not the user of an identity provider that had the name before.
bool is_same_user(Uuid stored, std::optional<Uuid> current);

}  // namespace weir::engine
