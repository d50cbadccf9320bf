// weir acl: the parent of the ACL commands.
#include "weir/cli/any_command.h"

namespace weir::cli {
namespace {

constexpr std::string_view kAclPage = R"(weir acl: manage the ACLs of a Weir or Kafka cluster

usage: weir acl COMMAND [options]

  allow USER OPERATION TYPE NAME     add an allow rule
  deny USER OPERATION TYPE NAME      add a deny rule, which overrides allow rules
  list [USER]                        list ACLs
  remove USER [OPERATION TYPE NAME]  remove ACLs
  check USER OPERATION TYPE NAME     check a permission and show the rule that decides it

ACLs are enforced only if the cluster has an authorizer; see docs/security.md.

examples
  weir acl allow alice read topic 'orders.*'
  weir acl check alice write topic invoices
)";

}  // namespace

extern constinit const Command kAclCommand{"acl", kAclPage, nullptr};

}  // namespace weir::cli
