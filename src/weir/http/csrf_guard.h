// Keeps web pages of others from changing something here through the browser of somebody who may.
//
// A browser sends what any page tells it to, and a name that belongs to somebody else may lead to this address. So a request that
// changes something passes only when
//   - Host is a name this node is known by, localhost, or the address where the request arrived; the port may be another one,
//     which a container's or a tunnel's leads here
//   - Origin, which browsers send with such requests, is our own: the same host and port
//   - Sec-Fetch-Site, which newer browsers send, does not speak of another site
// Programs send a Host and neither of the others.
#pragma once

#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/http/message.h"

namespace weir::http {

class CsrfGuard {
 public:
  // Host names, as clients are told them.
  explicit CsrfGuard(std::vector<std::string> names = {}) : names_(std::move(names)) {}

  // Errors: kPermissionDenied, a sentence for the person who sent it.
  Result<void> check(const Request& request) const;
  // Only what Host says. Errors: the same.
  Result<void> check_host(const Request& request) const;

 private:
  bool is_own(std::string_view host, const runtime::Endpoint& local) const;

  std::vector<std::string> names_;
};

}  // namespace weir::http
