// The statements for roles and privileges, and what queries can know about them. The engine stores both as ACLs.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace weir::sql {

enum class Privilege : uint8_t { kAll, kSelect, kInsert, kUpdate, kDelete, kTruncate, kExecute, kUsage, kCreate };

// Those that change the rows of a table.
inline constexpr std::array kRowPrivileges{Privilege::kInsert, Privilege::kUpdate, Privilege::kDelete, Privilege::kTruncate};

// Its keyword, in lower case.
constexpr std::string_view name_of(Privilege privilege) {
  constexpr std::string_view kNames[] = {"all", "select", "insert", "update", "delete", "truncate", "execute", "usage", "create"};
  return kNames[static_cast<size_t>(privilege)];
}

struct Grantee {
  enum class Kind : uint8_t { kRoleOrUser, kUser, kGroup, kPublic };
  Kind kind = Kind::kRoleOrUser;
  std::string name = {};
};

struct AccessChange {
  enum class Action : uint8_t { kCreateRole, kDropRole, kGrant, kRevoke, kShowRoles, kShowGrants };
  enum class Target : uint8_t { kRoles, kObjects, kSchemas, kTablesInSchemas };

  Action action = Action::kShowRoles;
  Target target = Target::kRoles;
  std::vector<std::string> names = {};  // of the target; a topic is named topics.NAME
  std::vector<Privilege> privileges = {};
  std::vector<Grantee> grantees = {};
  bool is_optional = false;  // IF [NOT] EXISTS

  bool only_reads() const { return action == Action::kShowRoles || action == Action::kShowGrants; }
};

// The roles as they apply to the user of a catalog.
struct RoleFacts {
  struct Grant {
    std::string grantee;
    std::string object;
    Privilege privilege = Privilege::kSelect;  // or one of kRowPrivileges
  };
  std::vector<std::string> all = {};
  std::vector<std::string> own = {};
  std::vector<Grant> grants = {};  // known only while a query reads a table that lists them
};

}  // namespace weir::sql
