// Reports saved versions, edits from now on, and the sinks and alerts that wait for ACCEPT.
#pragma once

#include <string>

#include "weir/engine/catalog/privileges.h"
#include "weir/engine/job/deployment_status.h"
#include "weir/engine/view_warnings.h"

namespace weir::engine {

void add_waiting_warning(const Objects& objects, const ObjectEntry& entry, WarningSubject& subject);
// "a saved version from 2026-03-29 01:30:00+00, kept until ...". Names no object.
std::string saved_version_text(const Objects& objects, const ObjectEntry& saved);
// The text of DESCRIBE, followed by comments on the history of the object.
Task<std::string> with_versions(const DeploymentStatus* deployment, Privileges* privileges, const sql::TextResult* description,
                                const auth::Caller* caller);

}  // namespace weir::engine
