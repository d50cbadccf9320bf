// The authentication and authorization checks of `weir doctor`. Performs no I/O.
#pragma once

#include <set>

#include "weir/cli/doctor/findings.h"
#include "weir/client/admin_acls.h"

namespace weir::cli {

// Checks for unencrypted credentials, unenforced ACLs, and HTTP and SQL listeners without authentication.
void check_listeners(const std::string& subject, const Options& options, Findings& findings);
// `expiry` is when the broker's certificate expires.
void check_certificate(const std::string& subject, TimestampMs expiry, TimestampMs now, Findings& findings);
// Checks whether a broker with weir.audit.required=true can currently write the audit log, and so accept changes. `log` is the
// audit topic, or null if it does not exist yet.
void check_audit(const std::string& subject, const Options& options, const client::Topic* log,
                 const std::set<BrokerId>& full_disk_brokers, Findings& findings);
// Checks for ACLs that Kafka accepts but that can never match.
void check_acls(const std::vector<client::AclBinding>& rules, Findings& findings);
// Checks for CIDR ranges that were stored before the metadata version that makes every broker evaluate them.
void check_acl_ranges(const std::vector<client::AclBinding>& rules, int16_t metadata_version, Findings& findings);

}  // namespace weir::cli
