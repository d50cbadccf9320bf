// One URL of an identity provider: its JWKS or token endpoint, over https or http, or a local file. Redirects are not followed,
// so only the URL's host is contacted. Responses are limited to kResponseBytesMax.
//
// Owner: the caller.
//
// Shard: runs on the environment's shard.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "weir/http/client.h"
#include "weir/runtime/environment.h"

namespace weir::oauth {

// Returns true if the URL has a supported scheme.
bool is_provider_url(std::string_view url);

class Provider {
 public:
  static constexpr size_t kResponseBytesMax = 1 << 20;

  explicit Provider(const runtime::Environment& environment) : environment_(environment) {}

  // Call once. `trust` holds the CAs for the provider's certificate; if empty, the system's CAs are used. Errors: kInvalidConfig
  // if the URL has no host; for https, any error from tls::CertificateReloader::open().
  runtime::Task<Result<void>> open(std::string_view url, tls::Settings trust, http::OutboundProxy proxy = {});
  bool is_file() const { return client_ == nullptr; }
  const std::string& path() const { return path_; }  // valid only for a file URL
  // Returns true for plain HTTP to another machine, which an attacker on the network could modify.
  bool is_unprotected() const;

  // Sends a GET request for the URL, or reads the file. Errors: kUnavailable for a status other than 200; any error from
  // http::Client::send(); disk errors.
  runtime::Task<Result<std::string>> read(Deadline deadline);
  // Sends `request` to the URL, which must not be a file. Propagates errors from http::Client::send().
  runtime::Task<Result<http::Response>> send(http::Request request, Deadline deadline);

 private:
  runtime::Environment environment_;
  std::string path_;
  std::unique_ptr<http::Client> client_;
};

}  // namespace weir::oauth
