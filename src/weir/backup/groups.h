// Saves the offsets and configurations of groups, and restores the configurations.
#pragma once

#include <string>
#include <vector>

#include "weir/backup/manifest.h"
#include "weir/backup/run.h"

namespace weir::backup {

// Sets the manifest's groups, group_configs and group_warnings, and adds what the user may not read to its omissions.
// Errors: those of the cluster.
Task<Result<void>> back_up_groups(ClientContext* context, Manifest* manifest);

// Reduces the groups of SQL objects to the topics whose retention waits for them, and to offset 0. After a restore they hold all
// records until the objects publish where they continue.
void keep_holding_sql_groups(Manifest& manifest);

// For --topic: removes the configurations of the groups without saved offsets, and adds a warning.
void omit_unrelated_group_configs(Manifest& manifest, std::vector<std::string>& warnings);

// Removes the share groups and options that the cluster rejects, and adds warnings to the manifest. Options that have another
// value there are removed too, unless `overwrite` is true. Changes nothing in the cluster. Errors: kPermissionDenied; those of
// the cluster.
Task<Result<void>> plan_groups(ClientContext* context, Manifest* manifest, bool overwrite);

Task<Result<void>> restore_group_configs(ClientContext* context, const Manifest* manifest);

// Returns text such as "offsets of 2 groups, 1 group configuration".
std::string groups_summary(const Manifest& manifest);

}  // namespace weir::backup
