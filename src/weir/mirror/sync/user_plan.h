// Compares the source's users with the local ones, which an administrator has created under the same names. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "weir/client/admin_users.h"
#include "weir/metadata/image.h"
#include "weir/metadata/mirror_change.h"

namespace weir::mirror {

struct UserPlan {
  std::vector<MirroredUser> changed;  // the entries to store, or to remove if they are not needed
  std::map<std::string, ReplacedOn> stale;
  std::set<std::string> removed;  // here, while the source still has the user for whom they were created
};

// Empty if the source does not tell the IDs of its users.
UserPlan plan_users(const metadata::MetadataImage& image, const MirrorDefinition& mirror, const client::UserDirectory& source);

}  // namespace weir::mirror
