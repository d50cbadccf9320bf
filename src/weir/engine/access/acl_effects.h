// What a change of the objects means for the cluster's ACLs. Performs no I/O.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/catalog/acl_set.h"
#include "weir/engine/catalog/objects.h"
#include "weir/engine/catalog/visible_objects.h"

namespace weir::engine {

struct AclChanges {
  Acls added = {};    // add them before the change is stored
  Acls revoked = {};  // remove them before, because they would also apply to a later object
  Acls removed = {};  // remove them afterwards
};

// The denials that the literal name `to` lacks, of those that the names `from` have.
Acls copied_denials(const Acls& acls, const Names& from, const std::string& to);
// The denials that must follow an object to its new name, and a table to its generated topic.
Acls following_denials(const Acls& acls, const Objects& before, const Objects& next);
// The privileges of the objects that the change drops. Those of a saved version remain for REVERT.
Acls ended_privileges(const Acls& acls, const Objects& before, const Objects& next);
// Dropping or creating a schema ends the ACLs on its prefix that come from GRANT, except those of the principals `kept`.
AclChanges schema_privilege_changes(const Acls& acls, const Objects& before, const Objects& next, const Names& kept);

struct Namesake {
  std::string object;
  std::string topic;
};
// The objects with a new name that an ACL already lets a principal other than `author` read. A topic of that name may exist.
std::vector<Namesake> readable_namesakes(const Acls& acls, const Objects& before, const Objects& next, const std::string& author);

// The relations that leave their schema, while a prefix ACL of a principal other than `author` opens only their topic.
std::vector<Namesake> topics_left_open(const Acls& acls, const Objects& before, const Objects& next, const std::string& author);

// Sets ObjectEntry::earlier_readers in `next`. `is_open`: a name without ACLs is open to everyone.
void record_earlier_readers(const Acls& acls, bool is_open, const Objects& before, Objects& next);

}  // namespace weir::engine
