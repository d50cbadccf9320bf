// What `weir doctor` says about who may come in and what they may do. Pure.
#pragma once

#include <set>

#include "weir/cli/doctor/findings.h"
#include "weir/client/admin_acls.h"

namespace weir::cli {

// Passwords in the open, rules that are not asked, doors beside Kafka's.
void check_listeners(const std::string& about, const Options& options, Findings& findings);
// `ends`: when the certificate that a broker shows does.
void check_certificate(const std::string& about, TimestampMs expiry, TimestampMs now, Findings& findings);
// Whether changes are made now by a broker that keeps each in the audit log, whose topic is `log`: null while there is none.
// `full`: brokers whose disks take no records.
void check_audit(const std::string& about, const Options& options, const client::Topic* log, const std::set<BrokerId>& full,
                 Findings& findings);
// Rules that can never hold, though Kafka takes them.
void check_acls(const std::vector<client::AclBinding>& rules, Findings& findings);

}  // namespace weir::cli
