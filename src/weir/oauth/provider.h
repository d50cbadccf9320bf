// One URL of an identity provider: its JWKS or token endpoint, over https or http, or a local file. Redirects are not followed,
// so only the URL's host is contacted. Responses are limited to kResponseBytesMax.
//
// Owner: the caller.
//
// Shard: runs on the environment's shard.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "weir/http/message.h"
#include "weir/runtime/environment.h"
#include "weir/tls/certificate_reloader.h"
#include "weir/tls/network.h"

namespace weir::oauth {

// Returns true if the URL has a supported scheme.
bool is_provider_url(std::string_view url);

class Provider {
 public:
  static constexpr size_t kResponseBytesMax = 1 << 20;

  explicit Provider(const runtime::Environment& environment) : environment_(environment) {}

  // Call once. `trust` holds the CAs for the provider's certificate; if empty, the system's CAs are used. Errors: kInvalidConfig
  // if the URL has no host; for https, any error from tls::CertificateReloader::open().
  runtime::Task<Result<void>> open(std::string_view url, tls::Settings trust);
  bool is_file() const { return location_.host.host.empty(); }
  const std::string& path() const { return location_.target; }  // valid only for a file URL
  // Returns true for plain HTTP to another machine, which an attacker on the network could modify.
  bool is_unprotected() const;

  // Sends a GET request for the URL, or reads the file. Errors: kUnavailable for a status other than 200; any error from
  // http::fetch(); disk errors.
  runtime::Task<Result<std::string>> read(Deadline deadline);
  // Sends `request` to the URL, which must not be a file. Propagates errors from http::fetch().
  runtime::Task<Result<http::Response>> send(http::Request request, Deadline deadline);

 private:
  struct Location {
    bool is_secure = false;
    runtime::Endpoint host;
    std::string authority;  // host and port as written in the URL
    std::string target;     // the request target, or the file's path
  };
  static Result<Location> parse_location(std::string_view url);

  runtime::Environment environment_;
  Location location_;
  std::unique_ptr<tls::CertificateReloader> trust_;
  std::unique_ptr<tls::Network> secure_;
};

}  // namespace weir::oauth
