// Access rules as people say them: alice read topic 'orders.*'.
#pragma once

#include <string>
#include <vector>

#include "weir/client/admin_acls.h"
#include "weir/command/option_list.h"
#include "weir/security/operation.h"

namespace weir::cli {

// The words of a command about rules, in their order.
struct RuleArgs {
  std::string user;
  std::string operations;
  std::string type;
  std::string name;
  std::string host;

  void declare(command::OptionList& options);
  // One rule for each operation. Errors: kInvalidArgument, a sentence.
  Result<std::vector<client::AclBinding>> rules(security::Permission permission) const;
};

// "alice" as "User:alice"; what has a kind of its own stays.
std::string principal_named(const std::string& user);
// The other way, for people.
std::string user_of(const std::string& principal);

// "allow", "alice", "Read", "topic orders.*", "from 10.0.0.1".
struct RuleFields {
  std::string permission, user, operation, resource, host;
};
RuleFields fields_of(const client::AclBinding& rule);
// As one line that can be typed behind `weir acl`.
std::string text_of(const client::AclBinding& rule);
std::string json_of(const client::AclBinding& rule);

// What one needs who reads topics, and the groups named after the user; who writes to topics.
std::vector<client::AclBinding> rules_to_read(const std::string& user, const std::vector<std::string>& topics,
                                              const std::vector<std::string>& groups);
std::vector<client::AclBinding> rules_to_write(const std::string& user, const std::vector<std::string>& topics);

}  // namespace weir::cli
