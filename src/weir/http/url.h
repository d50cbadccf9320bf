// An http or https URL, in the parts that a request needs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "weir/base/loopback.h"
#include "weir/runtime/network.h"

namespace weir::http {

struct Url {
  // Parses http[s]://HOST[:PORT][/PATH][?QUERY], and drops a fragment. A `default_port` of 0 means that of the scheme.
  // USER:PASSWORD@ is accepted only with `credentials`, which receives them still encoded.
  static std::optional<Url> parse(std::string_view text, uint16_t default_port = 0, std::string* credentials = nullptr);
  // The root of `server`, which may be a Unix socket.
  static Url of(const runtime::Endpoint& server, bool is_secure = false);

  bool is_loopback() const { return is_loopback_address(server.host); }

  bool is_secure = false;
  runtime::Endpoint server;
  std::string authority;     // the Host header: the host and the port as written
  std::string target = "/";  // the path and the query as written
};

}  // namespace weir::http
