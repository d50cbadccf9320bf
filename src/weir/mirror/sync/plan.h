// Compares the source's topics and ACLs with the local metadata. All functions are pure.
#pragma once

#include <set>

#include "weir/admin/mirrors.h"
#include "weir/client/admin_acls.h"
#include "weir/client/admin_users.h"
#include "weir/metadata/mirror_change.h"
#include "weir/metadata/topic_config.h"
#include "weir/mirror/name_filter.h"
#include "weir/mirror/sync/findings.h"

namespace weir::mirror {

struct SourceTopic {
  client::TopicPtr topic;
  TextMap config = {};                   // the effective values
  std::set<std::string> overrides = {};  // those that are set on the topic
  ErrorCode config_error = ErrorCode::kNone;
  std::optional<MirrorTopic> state = {};  // if the source is Weir, and has mirrored it

  bool is_on_weir() const { return config.contains("weir.flush.on.ack"); }
};

struct SyncPlan {
  std::vector<metadata::MirrorChange> changes;
  SyncFindings findings;
  std::vector<client::TopicPtr> copied;  // the source topics that are mirrored after the changes
};

metadata::MirrorChange change_of(const MirrorDefinition& mirror, metadata::MirrorChange::Kind kind);
// "a, b, c and 7 more"
std::string abbreviated(const std::vector<std::string>& names);

// Why the mirror does not select a topic; empty if it does. `filter` is that of mirror.topics.
std::string_view exclusion_of(const MirrorDefinition& mirror, const NameFilter& filter, std::string_view topic);

// Removes only topics of SQL state, and keeps a configuration that cannot be read. `deleted` are the copied topics that the
// source has confirmed not to have.
SyncPlan plan_topics(const metadata::ConfigContext& local, const MirrorDefinition& mirror, const std::vector<SourceTopic>& source,
                     const std::set<std::string>& deleted = {});

// The local topics that have the source's IDs. Errors: kPolicyViolation if the local copy may be the one in use.
Result<std::vector<MirrorTopic>> plan_attachments(const metadata::MetadataImage& image, const MirrorDefinition& mirror,
                                                  const std::vector<SourceTopic>& source, bool may_truncate);

// What the mirror never copies.
std::vector<admin::MirrorSkip> permanent_skips(const MirrorDefinition& mirror);

// --- acl_plan.cc ---

inline constexpr size_t kAclsPerChangeMax = 2'000;

// What a failback does with the local allow ACLs.
struct FailbackAcls {
  std::vector<Uuid> adopted;          // they follow the source from now on; first come those that it has revoked
  std::vector<std::string> doubtful;  // the source lacks them, and may or may not have had them
};
FailbackAcls plan_failback_acls(const metadata::MetadataImage& image, const MirrorDefinition& mirror,
                                const std::vector<client::AclBinding>& source,
                                const std::vector<admin::MirrorStatus>& source_mirrors,
                                const client::UserDirectory& source_users = {});

// A failback without copies_acls gets only the revocations and the denials.
// It also stores the users, as plan_user_entries() does for a mirror that copies no ACLs.
SyncPlan plan_acls(const metadata::MetadataImage& image, const MirrorDefinition& mirror,
                   const std::vector<client::AclBinding>& source, const client::UserDirectory& source_users = {});
SyncPlan plan_user_entries(const metadata::MetadataImage& image, const MirrorDefinition& mirror,
                           const client::UserDirectory& source_users);

}  // namespace weir::mirror
