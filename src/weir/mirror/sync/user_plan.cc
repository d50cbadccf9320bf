#include "weir/mirror/sync/user_plan.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "weir/metadata/mirrored_users.h"

namespace weir::mirror {
namespace {

struct UserHistory {
  Uuid source_id = {};
  Uuid local_id = {};
  std::optional<MirroredUser> stored = {};
  std::optional<MirroredUser> of_failover = {};  // what the source knew when it mirrored this cluster, with the sides exchanged
};

std::map<std::string, UserHistory> user_histories(const metadata::MetadataImage& image, const MirrorDefinition& mirror,
                                                  const client::UserDirectory& source) {
  std::map<std::string, UserHistory> users;
  for (const client::User& user : source.users) users[user.name].source_id = user.id;
  for (const auto& [key, credential] : image.scram) users[key.user].local_id = credential.user;
  for (const MirroredUser& stored : metadata::mirrored_users(image)) {
    if (stored.source_cluster_id == mirror.source_cluster_id) users[stored.name].stored = stored;
  }
  for (MirroredUser theirs : source.mirrored) {
    if (theirs.source_cluster_id != image.cluster_id) continue;
    std::swap(theirs.source_id, theirs.local_id);
    if (theirs.is_stale())
      theirs.replaced_on = theirs.replaced_on == ReplacedOn::kSource ? ReplacedOn::kLocal : ReplacedOn::kSource;
    users[theirs.name].of_failover = theirs;
  }
  return users;
}

bool has_other_source_user(const MirroredUser& before, const UserHistory& now) {
  return !before.source_id.is_zero() && before.source_id != now.source_id;
}

ReplacedOn replacement_since(const MirroredUser& before, const UserHistory& now) {
  using enum ReplacedOn;
  if (now.local_id.is_zero()) return kNeither;
  const bool has_other_source = has_other_source_user(before, now);
  // A new local user may have been created for the source's previous one.
  if (before.local_id.is_zero()) return has_other_source && !now.source_id.is_zero() ? kSource : kNeither;
  if (before.local_id == now.local_id) return has_other_source ? kSource : before.replaced_on;
  // Replacing the local user settles a difference, and otherwise makes one.
  return has_other_source || before.is_stale() ? kNeither : kLocal;
}

}  // namespace

UserPlan plan_users(const metadata::MetadataImage& image, const MirrorDefinition& mirror, const client::UserDirectory& source) {
  UserPlan plan;
  if (!source.has_details) return plan;
  for (const auto& [name, user] : user_histories(image, mirror, source)) {
    if (name.size() > kMirroredUserBytesMax) continue;
    MirroredUser next{mirror.source_cluster_id, name, user.source_id, user.local_id, ReplacedOn::kNeither, mirror.id};
    const bool is_own = user.stored && user.stored->mirror_id == mirror.id;
    if (const std::optional<MirroredUser>& before = is_own || !user.of_failover ? user.stored : user.of_failover) {
      next.replaced_on = replacement_since(*before, user);
      const bool is_removed_here = !before->local_id.is_zero() && user.local_id.is_zero();
      if (is_removed_here && !before->is_stale() && !has_other_source_user(*before, user)) plan.removed.insert(name);
    }
    if (!user.local_id.is_zero() && std::ranges::contains(source.removed, name)) next.replaced_on = ReplacedOn::kSource;
    if (next.is_stale()) plan.stale.emplace(name, next.replaced_on);
    if (user.stored ? next != *user.stored : next.is_needed()) plan.changed.push_back(std::move(next));
  }
  return plan;
}

}  // namespace weir::mirror
