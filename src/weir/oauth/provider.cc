#include "weir/oauth/provider.h"

#include <optional>

#include <fmt/format.h>

#include "weir/runtime/disk.h"

namespace weir::oauth {

bool is_provider_url(std::string_view url) {
  return url.starts_with("https://") || url.starts_with("http://") || url.starts_with("file:/");
}

bool Provider::is_unprotected() const { return !is_file() && !client_->url().is_secure && !client_->url().is_loopback(); }

Task<Result<void>> Provider::open(std::string_view url, tls::Settings trust, http::OutboundProxy proxy) {
  if (url.starts_with("file:")) {
    path_ = url.substr(url.starts_with("file://") ? 7 : 5);
    co_return Result<void>();
  }
  const std::optional<http::Url> parsed = http::Url::parse(url);
  if (!parsed) co_return fail(ErrorCode::kInvalidConfig, fmt::format("URL {} has no valid host", url));
  // Requests are minutes apart.
  client_ = std::make_unique<http::Client>(environment_, *parsed,
                                           http::ClientOptions{.proxy = std::move(proxy), .reuses_connections = false});
  co_return co_await client_->set_up_tls(std::move(trust));
}

Task<Result<http::Response>> Provider::send(http::Request request, Deadline deadline) {
  request.target = client_->url().target;
  request.fields.push_back({"Accept", "application/json"});
  return client_->send_patiently(std::move(request), {.deadline = deadline, .response_bytes_max = kResponseBytesMax});
}

Task<Result<std::string>> Provider::read(Deadline deadline) {
  if (is_file()) {
    WEIR_CO_TRY(const Bytes text, co_await runtime::read_file(environment_.disk, path_, kResponseBytesMax));
    co_return std::string(as_text(text));
  }
  http::Request request{.method = "GET", .target = {}, .fields = {}, .body = {}};
  WEIR_CO_TRY(http::Response response, co_await send(std::move(request), deadline));
  if (response.status != 200)
    co_return fail(ErrorCode::kUnavailable, fmt::format("the server returned HTTP status {}", response.status));
  co_return std::move(response.body);
}

}  // namespace weir::oauth
