// Protects against cross-site request forgery and DNS rebinding.
//
// Any web page can make a browser send a request, and an attacker's host name can resolve to this node. A request that changes
// state is therefore accepted only if:
// - Host is one of this node's names, localhost, or the local address of the connection. The port may differ, as it does behind a
//   container's port mapping or a tunnel.
// - Origin, if present, has the same host and port as Host.
// - Sec-Fetch-Site, if present, does not indicate another site.
//
// Clients other than browsers send only Host.
#pragma once

#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/http/message.h"

namespace weir::http {

class CsrfGuard {
 public:
  // `names` are the host names advertised to clients.
  explicit CsrfGuard(std::vector<std::string> names = {}) : names_(std::move(names)) {}

  // Errors: kPermissionDenied, with a message for the user.
  Result<void> check(const Request& request) const;
  // Checks only the Host header. Returns the same errors as check().
  Result<void> check_host(const Request& request) const;

 private:
  bool is_allowed_host(std::string_view host, const runtime::Endpoint& local) const;

  std::vector<std::string> names_;
};

}  // namespace weir::http
