// The options of Kafka's authorizer, which are not part of KafkaConfig. Included only by config_table.cc.
#pragma once

#include "weir/metadata/config_rows.h"

namespace weir::metadata::config_rows {

inline constexpr ConfigOption kAuthorizerRows[] = {
    {"allow.everyone.if.no.acl.found", kBoolean, "false", any(), kRestart, kHonoured,
     "Allow all operations on resources that have no ACLs."},
    {"super.users", kString, "", any(), kRestart, kHonoured,
     "Principals that are allowed all operations regardless of ACLs, for example User:admin;User:bob."},
};

}  // namespace weir::metadata::config_rows
