#include "weir/oauth/provider.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/http/fetch.h"
#include "weir/runtime/disk.h"

namespace weir::oauth {

using runtime::Task;

bool is_provider_url(std::string_view url) {
  return url.starts_with("https://") || url.starts_with("http://") || url.starts_with("file:/");
}

// Errors: kInvalidConfig.
Result<Provider::Location> Provider::parse_location(std::string_view url) {
  Location location;
  if (url.starts_with("file:")) {
    url.remove_prefix(5);
    if (url.starts_with("//")) url.remove_prefix(2);
    location.target = url;
    return location;
  }
  location.is_secure = url.starts_with("https://");
  const std::string_view rest = url.substr(location.is_secure ? 8 : 7);
  const size_t slash = std::min(rest.find_first_of("/?"), rest.size());
  location.authority = rest.substr(0, slash);
  std::string host = location.authority;
  const size_t bracket = host.rfind(']');
  if (host.find(':', bracket == std::string::npos ? 0 : bracket) == std::string::npos)
    host += location.is_secure ? ":443" : ":80";
  const std::optional<runtime::Endpoint> endpoint = runtime::Endpoint::parse(host);
  if (!endpoint || endpoint->host.empty() || host.find('@') != std::string::npos) {
    return fail(ErrorCode::kInvalidConfig, fmt::format("URL {} has no valid host", url));
  }
  location.host = *endpoint;
  location.target = rest.substr(slash);
  if (!location.target.starts_with('/')) location.target.insert(0, "/");
  return location;
}

bool Provider::is_unprotected() const {
  const std::string& host = location_.host.host;
  return !location_.is_secure && !is_file() && host != "localhost" && host != "::1" && !host.starts_with("127.");
}

Task<Result<void>> Provider::open(std::string_view url, tls::Settings trust) {
  WEIR_CO_TRY(location_, parse_location(url));
  if (!location_.is_secure) co_return Result<void>();
  WEIR_CO_TRY(trust_, co_await tls::CertificateReloader::open(environment_, tls::Side::kClient, std::move(trust)));
  secure_ = std::make_unique<tls::Network>(environment_, nullptr, trust_.get());
  co_return Result<void>();
}

Task<Result<http::Response>> Provider::send(http::Request request, Deadline deadline) {
  runtime::Network& network = secure_ == nullptr ? environment_.network : *secure_;
  runtime::Environment outside{environment_.executor, environment_.clock,   environment_.random, network,
                               environment_.disk,     environment_.offload, environment_.log};
  request.target = location_.target;
  request.fields.push_back({"Host", location_.authority});
  request.fields.push_back({"Accept", "application/json"});
  co_return co_await http::fetch(outside, location_.host, std::move(request), deadline, kResponseBytesMax);
}

Task<Result<std::string>> Provider::read(Deadline deadline) {
  if (is_file()) {
    WEIR_CO_TRY(const Bytes text, co_await runtime::read_file(environment_.disk, location_.target, kResponseBytesMax));
    co_return std::string(as_text(text));
  }
  http::Request request{.method = "GET", .target = {}, .fields = {}, .body = {}};
  WEIR_CO_TRY(http::Response response, co_await send(std::move(request), deadline));
  if (response.status != 200)
    co_return fail(ErrorCode::kUnavailable, fmt::format("the server returned HTTP status {}", response.status));
  co_return std::move(response.body);
}

}  // namespace weir::oauth
