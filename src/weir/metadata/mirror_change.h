// A change of the mirror state, as brokers request it from the controller (controller/mirror_changes.h).
#pragma once

#include "weir/metadata/mirror_partition.h"
#include "weir/protocol/weir/mirror_wire.h"
#include "weir/protocol/weir/mirrored_user.h"

namespace weir::metadata {

// The changes that create or update all partitions of a topic must fit one batch.
inline constexpr int32_t kMirrorPartitionsMax = 4'900;

struct MirrorChange {
  enum class Kind : uint8_t {
    kCreate,  // `definition`, and attaches `topics` and `adopted_acls`
    kUpdate,  // likewise
    kDelete,
    kSyncTopic,       // creates or updates the one of `topics`, with `partitions` and `config`
    kSetPhase,        // moves `topics` to `phase`, if their phase_epoch is current
    kSyncAcls,        // `added_acls`, `removed_acls`, `adopted_acls`, `removed_users` and `users`
    kSavePartitions,  // `updates`; needs no mirror
    kSaveFindings,    // `config` has the text of each changed part
    kDropSqlTopic,    // deletes the one of `topics`, if its local ID is `source_id`
  };

  Kind kind = Kind::kSavePartitions;
  std::string mirror = {};
  Uuid mirror_id = {};
  MirrorDefinition definition = {};
  std::vector<MirrorTopic> topics = {};
  int32_t partitions = 0;
  TextMap config = {};  // all mirrored options that are to be set, and the local ones that are set if they are missing
  MirrorPhase phase = MirrorPhase::kMirroring;
  std::vector<Acl> added_acls = {};
  std::vector<Uuid> removed_acls = {};
  std::vector<MirrorPartitionUpdate> updates = {};
  std::vector<Uuid> adopted_acls = {};          // local ACLs that count as copied from now on
  std::vector<std::string> removed_users = {};  // see removed_users.h
  std::vector<MirroredUser> users = {};

  std::string encode() const;
  static MirrorChange decode(std::string_view text);
};

}  // namespace weir::metadata
