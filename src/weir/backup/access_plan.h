// Decides which users, ACLs and quotas a restore adds to a cluster, and whether that is safe. Pure.
//
// Invariants: a plan deletes nothing, and replaces no password or quota.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/backup/access.h"

namespace weir::backup {

struct AccessTarget {
  Access access;
  bool is_in_use = false;     // it has topics of users, or is the cluster of the backup
  bool may_lock_out = false;  // the caller may depend on allow.everyone.if.no.acl.found
  bool resumes = false;
};

struct AccessPlan {
  Access added;
  std::vector<std::string> risks = {};  // why the user must choose; empty if the result gives nobody more than the backup did
  std::vector<std::string> warnings = {};
  std::map<std::string, Uuid> owners = {};  // the users and roles that exist afterwards, by principal, with their IDs
};

AccessPlan plan_access(const Access& saved, const AccessTarget& target);

}  // namespace weir::backup
