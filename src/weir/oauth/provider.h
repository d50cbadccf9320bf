// What an identity provider says at one URL: its keys, or tokens. Over https or http, or out of a file. Only the host that the
// URL names is asked: no redirect is followed.
//
// Owner    whoever asks. Shard    that of the environment. Bounds   kAnswerBytesMax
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

// Whether it begins as those that can be read.
bool is_provider_url(std::string_view url);

class Provider {
 public:
  static constexpr size_t kResponseBytesMax = 1 << 20;

  explicit Provider(const runtime::Environment& environment) : environment_(environment) {}

  // Once. `trust`: who may have signed its certificate; empty: those whom this machine trusts. Errors: kInvalidConfig: the URL
  // names no host; those of tls::Keeper::open, for https.
  runtime::Task<Result<void>> open(std::string_view url, tls::Settings trust);
  bool is_file() const { return location_.host.host.empty(); }
  const std::string& path() const { return location_.target; }  // of the file
  // Somebody on the way to it could change what it says.
  bool is_unprotected() const;

  // The target is that of the URL; a file is read whatever is asked. Errors: kUnavailable: it answers with another status than
  // 200; those of http::fetch, or of the disk.
  runtime::Task<Result<std::string>> read(Deadline deadline);
  // Errors: those of http::fetch. Not for files.
  runtime::Task<Result<http::Response>> send(http::Request request, Deadline deadline);

 private:
  struct Location {
    bool is_secure = false;
    runtime::Endpoint host;
    std::string authority;  // as it stands in the URL
    std::string target;     // of the request; of a file its path
  };
  static Result<Location> parse_location(std::string_view url);

  runtime::Environment environment_;
  Location location_;
  std::unique_ptr<tls::CertificateReloader> trust_;
  std::unique_ptr<tls::Network> secure_;
};

}  // namespace weir::oauth
