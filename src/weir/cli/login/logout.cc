// weir logout.
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include <fmt/format.h>

#include "weir/cli/any_command.h"
#include "weir/command/saved_login.h"

namespace weir::cli {
namespace {

constexpr std::string_view kLogoutPage = R"(weir logout: delete the credentials saved by weir login

usage: weir logout

The password remains valid, and logins on other machines are not affected. To change the password, run
weir user add NAME.

example
  weir logout
)";

int logout() {
  const std::string file = command::login_file();
  const int failure = file.empty() ? ENOENT : ::unlink(file.c_str()) == 0 ? 0 : errno;
  if (failure == ENOENT) {
    fmt::print("not logged in\n");
    return kDone;
  }
  if (failure != 0) {
    command::report(fmt::format("cannot remove {}: {}", file, std::generic_category().message(failure)));
    return kFailed;
  }
  fmt::print("logged out\n");
  return kDone;
}

}  // namespace

extern constinit const Command kLogoutCommand{"logout", kLogoutPage, &command::action<logout>};

}  // namespace weir::cli
