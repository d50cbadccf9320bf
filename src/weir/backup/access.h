// The users, roles, ACLs and quotas of a cluster, and their file in a backup (docs/formats/backup.md).
#pragma once

#include <set>
#include <string>
#include <vector>

#include "weir/backup/manifest.h"
#include "weir/client/admin_acls.h"
#include "weir/client/admin_quotas.h"
#include "weir/client/admin_users.h"
#include "weir/command/client_command.h"

namespace weir::backup {

inline constexpr std::string_view kAccessFile = "access.json";

struct Access {
  client::UserDirectory directory = {};
  std::vector<client::AclBinding> acls = {};  // sorted; roles and their members are among them
  std::vector<client::QuotaEntry> quotas = {};
  bool has_authorizer = true;
  std::set<std::string> super_users = {};

  bool is_empty() const { return directory.users.empty() && acls.empty() && quotas.empty(); }
  // Text such as ", 2 users, 1 ACL"; empty if there is nothing.
  std::string summary() const;
};

// --- access.cc ---

struct ReadAccess {
  Access access;
  bool may_allow_without_acl = false;    // unless `access` is empty and `with_keys` was set
  std::vector<std::string> denied = {};  // the parts that the user may not read, such as "ACLs"
};
// A part that the cluster does not support is empty. Errors: those of the cluster.
runtime::Task<Result<ReadAccess>> read_access(command::ClientContext* context, bool with_keys);

// Writes the file unless there is nothing, and sets Manifest::access_crc and omissions. Errors: those of the cluster and the
// disk.
runtime::Task<Result<Access>> back_up_access(command::ClientContext* context, std::string dir, Manifest* manifest);
// Errors: kMalformedFile if the file does not have the checksum, or is invalid; those of the disk.
runtime::Task<Result<Access>> read_saved_access(runtime::Disk* disk, std::string dir, uint32_t crc);

// --- access_json.cc ---

std::string access_text(const Access& access);
// Errors: kMalformedFile.
Result<Access> parse_access(std::string_view text);

}  // namespace weir::backup
