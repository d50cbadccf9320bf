#include "weir/s3/client.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/core.h>

#include "weir/s3/response.h"

namespace weir::s3 {

using runtime::Task;

namespace {

constexpr Duration kConnectTimeout = 10s;
constexpr Duration kListTimeout = 15s;  // shorter, because a statement waits for the first listing
constexpr Duration kRequestTimeout = 60s;
constexpr Duration kTimeoutPerUploadedByte = 10us;  // 100 kB/s
constexpr size_t kInlineHashBytesMax = 16 << 10;

bool is_host_name_text(std::string_view text, std::string_view punctuation) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || punctuation.contains(c);
  });
}

bool is_header_token(const auth::Secret& secret) {
  const std::string_view text = secret.reveal();
  return std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c <= '~'; });
}

http::Request request_with_method(const char* method) { return {.method = method, .target = {}, .fields = {}, .body = {}}; }

}  // namespace

Result<Address> bucket_address(std::string_view bucket, std::string_view region, std::string_view endpoint, bool is_path_style) {
  if (!is_host_name_text(bucket, "-._") || bucket.starts_with('.'))
    return fail(ErrorCode::kInvalidConfig, fmt::format("invalid bucket name \"{}\"", bucket));
  if (!is_host_name_text(region, "-_")) return fail(ErrorCode::kInvalidConfig, fmt::format("invalid region \"{}\"", region));
  const std::string amazon = fmt::format("https://s3.{}.amazonaws.com{}", region, region.starts_with("cn-") ? ".cn" : "");
  if (endpoint.empty()) endpoint = amazon;

  std::optional<http::Url> url = http::Url::parse(endpoint);
  const bool is_origin = url && url->target == "/" && !endpoint.contains('#');
  if (is_origin && !is_path_style)
    url = http::Url::parse(fmt::format("{}://{}.{}", url->is_secure ? "https" : "http", bucket, url->authority));
  if (!is_origin || !url)
    return fail(ErrorCode::kInvalidConfig, "the endpoint must have the form https://HOST[:PORT] or http://HOST[:PORT]");
  return Address{.url = std::move(*url),
                 .root = is_path_style ? fmt::format("/{}/", bucket) : "/",
                 .bucket = std::string(bucket),
                 .region = std::string(region)};
}

Client::Client(const runtime::Environment& env, Address address, Credentials credentials, std::unique_ptr<http::Client> http,
               runtime::StopToken stop)
    : env_(env),
      http_(std::move(http)),
      address_(std::move(address)),
      credentials_(std::move(credentials)),
      stop_(std::move(stop)) {}

Result<std::unique_ptr<Client>> Client::open(const runtime::Environment& env, Address address, Credentials credentials,
                                             std::unique_ptr<http::Client> http, runtime::StopToken stop) {
  if (!is_header_token(credentials.access_key_id) || !is_header_token(credentials.session_token))
    return fail(ErrorCode::kInvalidConfig,
                "the access key ID or the session token contains a space or a character outside ASCII");
  return std::unique_ptr<Client>(new Client(env, std::move(address), std::move(credentials), std::move(http), std::move(stop)));
}

Task<Result<std::string>> Client::send(http::Request request) {
  if (stop_.stop_requested()) co_return fail(ErrorCode::kCancelled);
  std::string hash;
  if (request.body.size() <= kInlineHashBytesMax)
    hash = payload_hash(request.body);
  else
    hash = co_await env_.offload.run(env_.executor, [&] { return payload_hash(request.body); });
  request.fields.push_back({"host", address_.url.authority});
  sign(request, hash, credentials_, address_.region, env_.clock.wall_ms());

  const bool is_listing = request.target.contains('?');
  const Duration timeout =
      is_listing ? kListTimeout : kRequestTimeout + kTimeoutPerUploadedByte * static_cast<int64_t>(request.body.size());
  const http::RequestLimits limits{
      .deadline = Deadline::at(env_.executor.now() + timeout), .connect_timeout = kConnectTimeout, .stop = stop_};
  WEIR_CO_TRY(http::Response response, co_await http_->send(std::move(request), limits));
  if (response.status / 100 != 2) co_return fail(response_error(response));
  co_return std::move(response.body);
}

Task<Result<std::string>> Client::call(http::Request request, std::string key, std::vector<http::Field> parameters) {
  const std::string context = fmt::format("{} s3://{}/{}", request.method, address_.bucket, key);
  request.target = request_target(address_.root + key, parameters);
  Result<std::string> body = co_await send(std::move(request));
  if (!body) co_return fail(body.error().within(context));
  co_return body;
}

Task<Result<std::string>> Client::get(std::string key) { return call(request_with_method("GET"), std::move(key)); }

Task<Result<void>> Client::put(std::string key, std::string body, PutMode mode) {
  http::Request request = request_with_method("PUT");
  request.body = std::move(body);
  if (mode == PutMode::kIfAbsent) request.fields.push_back({"if-none-match", "*"});
  WEIR_CO_CHECK(co_await call(std::move(request), std::move(key)));
  co_return Result<void>();
}

Task<Result<void>> Client::remove(std::string key) {
  const Result<std::string> removed = co_await call(request_with_method("DELETE"), std::move(key));
  if (!removed && removed.error().code() != ErrorCode::kNotFound) co_return fail(removed.error());
  co_return Result<void>();
}

Task<Result<std::vector<std::string>>> Client::list(std::string prefix) {
  std::vector<std::string> keys;
  ListingPage page;
  // Empty pages count too, so that the loop ends.
  for (size_t count = 0; count <= kListedKeysMax; count += std::max<size_t>(page.keys.size(), 1)) {
    std::vector<http::Field> parameters{{"list-type", "2"}, {"prefix", prefix}, {"delimiter", "/"}, {"encoding-type", "url"}};
    if (!page.continuation_token.empty()) parameters.push_back({"continuation-token", page.continuation_token});
    WEIR_CO_TRY(const std::string xml, co_await call(request_with_method("GET"), "", std::move(parameters)));
    WEIR_CO_TRY(page, parse_listing(xml));
    keys.insert(keys.end(), page.keys.begin(), page.keys.end());
    if (page.continuation_token.empty()) co_return keys;
  }
  co_return fail(ErrorCode::kOutputTooLarge,
                 fmt::format("s3://{}/{} has more than {} objects", address_.bucket, prefix, kListedKeysMax));
}

Task<Result<void>> Client::check_conditional_writes(std::string key) {
  for (int attempt = 0; attempt < 2; ++attempt) {
    const Result<void> written =
        co_await put(key, "Weir uses this object to check that the store supports If-None-Match.\n", PutMode::kIfAbsent);
    if (!written) co_return written.error().code() == ErrorCode::kAlreadyExists ? Result<void>() : written;
  }
  co_return fail(ErrorCode::kUnsupportedFeature,
                 fmt::format("{} ignores If-None-Match, so one writer could overwrite the commit of another; use a store that "
                             "supports conditional writes",
                             address_.url.authority));
}

}  // namespace weir::s3
