// Decides whether a running listener may switch to other certificates.
//
// Shard: any; the check is pure.
#pragma once

#include "weir/base/error.h"
#include "weir/base/ids.h"

namespace weir::tls {

struct Material;
struct Settings;

struct RotationRules {
  bool allows_subject_change = false;  // ssl.allow.dn.changes
  bool allows_name_removal = false;    // ssl.allow.san.changes
  // Other nodes are assumed to have the current settings: they must trust the new certificate, and the new truststore theirs.
  bool is_between_nodes = false;
};

// Takes about a millisecond: on a serving shard, call it through Offload. Errors: kInvalidArgument, with a message for the
// operator.
Result<void> check_rotation(const Settings& old_settings, const Material& old_material, const Settings& settings,
                            const Material& material, RotationRules rules, TimestampMs now);

}  // namespace weir::tls
