#include "weir/mirror/sync/user_plan.h"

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
    UserHistory& user = users[theirs.name];
    std::swap(theirs.source_id, theirs.local_id);
    if (!theirs.source_id.is_zero() && !theirs.local_id.is_zero() && theirs.local_id == user.local_id)
      user.of_failover = std::move(theirs);
  }
  return users;
}

}  // namespace

UserPlan plan_users(const metadata::MetadataImage& image, const MirrorDefinition& mirror, const client::UserDirectory& source) {
  UserPlan plan;
  if (!source.has_details) return plan;
  for (const auto& [name, user] : user_histories(image, mirror, source)) {
    if (name.size() > kMirroredUserBytesMax) continue;
    MirroredUser next{mirror.source_cluster_id, name, user.source_id, user.local_id};
    const std::optional<MirroredUser>& before = user.of_failover ? user.of_failover : user.stored;
    if (before && !before->local_id.is_zero()) {
      const bool has_same_source = !before->is_stale && before->source_id == user.source_id;
      next.is_stale = before->local_id == user.local_id && !has_same_source;
      if (user.local_id.is_zero() && has_same_source) plan.removed.insert(name);
    }
    if (next.is_stale) plan.stale.insert(name);
    if (user.stored ? next != *user.stored : next.is_needed()) plan.changed.push_back(std::move(next));
  }
  return plan;
}

}  // namespace weir::mirror
