// weir user: the parent of the user commands.
#include "weir/cli/any_command.h"

namespace weir::cli {
namespace {

constexpr std::string_view kUserPage = R"(weir user: manage the users of a Weir or Kafka cluster

usage: weir user COMMAND [options]

  add NAME                    create a user or change a password, and print the user's client.properties
  list                        list users
  remove NAME                 delete a user with its permissions

Users authenticate on SASL_SSL and SASL_PLAINTEXT listeners; see docs/security.md.

examples
  weir user add alice > alice.properties
  weir topic list -b kafka1:9092 --command-config alice.properties
)";

}  // namespace

extern constinit const Command kUserCommand{"user", kUserPage, nullptr};

}  // namespace weir::cli
