// Parses and formats ACLs in their command-line form: alice read topic 'orders.*'.
#pragma once

#include <string>
#include <vector>

#include "weir/client/admin_acls.h"
#include "weir/command/option_list.h"
#include "weir/security/memberships.h"
#include "weir/security/operation.h"

namespace weir::cli {

// The arguments of an ACL command.
struct RuleArgs {
  std::string user;
  std::string operations;
  std::string type;
  std::string name;
  std::string host;

  void declare(command::OptionList& options);
  // Returns one ACL per operation. Errors: kInvalidArgument.
  Result<std::vector<client::AclBinding>> rules(security::Permission permission) const;
};

// Whether `host` is one IP address, spelled so that it can match a client.
bool is_client_address(std::string_view host);
// Returns why no client can match the principal or host of `rule`, or "" if one can.
std::string why_unmatchable(const client::AclBinding& rule);

// The cluster's roles. Errors: those of client::describe_acls().
runtime::Task<Result<security::Memberships>> read_memberships(client::Cluster& cluster, client::Patience patience);
// The names of the roles of a user, a group or a role.
std::vector<std::string> roles_held_by(const security::Memberships& memberships, const std::string& principal);

// Converts "alice" to "User:alice". A name that has a principal type is unchanged.
std::string to_principal(const std::string& user);
// The inverse of to_principal(), for display.
std::string user_of(const std::string& principal);

// The display fields of an ACL: "allow", "alice", "Read", "topic orders.*", "10.0.0.1" (empty for any host).
struct RuleFields {
  std::string permission, user, operation, resource, host;
};
RuleFields fields_of(const client::AclBinding& rule);
// Formats an ACL as the arguments of `weir acl`.
std::string text_of(const client::AclBinding& rule);
// The `weir acl` command for an ACL, quoted for a shell.
std::string command_for(std::string_view subcommand, const client::AclBinding& rule);
std::string json_of(const client::AclBinding& rule);

// Builds the ACLs for a consumer (read `topics` in `groups`) and for a producer (write to `topics`).
std::vector<client::AclBinding> consumer_acls(const std::string& user, const std::vector<std::string>& topics,
                                              const std::vector<std::string>& groups);
std::vector<client::AclBinding> producer_acls(const std::string& user, const std::vector<std::string>& topics);

}  // namespace weir::cli
