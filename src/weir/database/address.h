// Where and how to connect to a database server, and the parser of connection URLs. Pure.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/auth/secret.h"
#include "weir/base/error.h"
#include "weir/runtime/network.h"

namespace weir::database {

// The values of libpq's sslmode. As there, kRequire verifies the certificate chain if a CA file is given.
enum class SslMode : uint8_t { kDisable, kPrefer, kRequire, kVerifyCa, kVerifyFull };

struct Address {
  runtime::Endpoint at;
  std::vector<runtime::Endpoint> further_hosts = {};
  std::string user = "weir";
  std::string database = "weir";
  auth::Secret password = {};
  SslMode ssl_mode = SslMode::kDisable;
  // Local files. The caller checks that its user may read them.
  std::string ca_file = {};  // empty: the system's CAs
  std::string certificate_file = {};
  std::string key_file = {};
  Duration connect_timeout = 10s;  // for each host
};

struct UrlDialect {
  std::string_view product;
  std::initializer_list<std::string_view> schemes;
  std::string_view default_port;
  std::initializer_list<std::string_view> further_parameters = {};
};
using UrlParameters = std::vector<std::pair<std::string, std::string>>;

// Parses SCHEME://USER@HOST[:PORT][,...][/DATABASE][?NAME=VALUE&...], and returns the dialect's further parameters.
// Errors: kInvalidArgument, also for a password in the URL. Messages never contain the URL.
Result<UrlParameters> parse_url(const UrlDialect& dialect, std::string_view url, Address& into);
// Returns the index of `value` in `words`.
Result<uint8_t> url_choice(const UrlDialect& dialect, std::string_view name, std::string_view value,
                           std::initializer_list<std::string_view> words);

}  // namespace weir::database
