// Authenticates a browser's user by a redirect to an identity provider.
//
// Owner: the node.
//
// Shard: runs on the HTTP server's shard.
//
// Errors, with a message for the user: kSaslAuthenticationFailed if the login is rejected; kUnavailable if the provider cannot be
// used.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/time.h"
#include "weir/runtime/task.h"

namespace weir::console {

// The console's page to which the provider redirects.
inline constexpr std::string_view kSignOnCallbackPath = "/login/callback";

class SingleSignOn {
 public:
  struct Browser {
    std::string origin;  // of the console's page; it has passed the CsrfGuard
    std::string address;
  };
  struct Redirect {
    std::string url;
    std::string handle;  // a secret that the browser keeps until it returns
  };
  struct User {
    std::string name;
    std::string logout_url;  // the page to open after logging out; may be empty
    std::vector<std::string> groups = {};
    TimestampMs until = INT64_MAX;  // the session ends then at the latest
  };

  virtual ~SingleSignOn() = default;
  virtual runtime::Task<Result<Redirect>> start(Browser browser) = 0;
  // `query` is the query string with which the browser has returned.
  virtual runtime::Task<Result<User>> finish(Browser browser, std::string handle, std::string query) = 0;
};

}  // namespace weir::console
