#include "weir/s3/client.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/core.h>

#include "weir/auth/md5.h"
#include "weir/base/text.h"
#include "weir/codec/percent.h"
#include "weir/http/request_retry.h"
#include "weir/s3/response.h"

namespace weir::s3 {

namespace {

constexpr Duration kListTimeout = 15s;  // shorter, because a statement waits for the first listing
constexpr Duration kRequestTimeout = 60s;
constexpr Duration kTimeoutPerUploadedByte = 10us;  // 100 kB/s
constexpr size_t kInlineHashBytesMax = 16 << 10;
constexpr size_t kErrorBodyBytesMax = 64 << 10;

bool is_host_name_text(std::string_view text, std::string_view punctuation) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || punctuation.contains(c);
  });
}

// MinIO reports an expired session as an unknown key.
bool has_session_expired(std::string_view code, const Credentials& credentials) {
  return code == "ExpiredToken" || code == "TokenRefreshRequired" ||
         (code == "InvalidAccessKeyId" && !credentials.session_token.empty());
}

Result<std::string> etag_of(const http::Response& response) {
  const std::string* const etag = http::find_field(response.fields, "ETag");
  if (etag != nullptr && !etag->empty()) return *etag;
  return fail(ErrorCode::kUnsupportedFeature, "the response has no ETag; use a store that supports conditional writes");
}

}  // namespace

class Client::Upload final : public http::RequestBody {
 public:
  Upload(ObjectSource& source, uint64_t size) : source_(source), size_(size) {}

  void rewind() { source_.rewind(); }
  bool has_failed() const { return has_failed_; }
  uint64_t size() const override { return size_; }
  Task<Result<SharedBytes>> next() override {
    Result<SharedBytes> piece = co_await source_.next();
    has_failed_ = !piece;
    co_return piece;
  }

 private:
  ObjectSource& source_;
  uint64_t size_;
  bool has_failed_ = false;
};

Result<Address> bucket_address(std::string_view bucket, std::string_view region, std::string_view endpoint, bool is_path_style) {
  if (!is_host_name_text(bucket, "-._") || bucket.starts_with('.'))
    return fail(ErrorCode::kInvalidConfig, fmt::format("invalid bucket name \"{}\"", bucket));
  if (!is_host_name_text(region, "-_")) return fail(ErrorCode::kInvalidConfig, fmt::format("invalid region \"{}\"", region));
  const std::string amazon = fmt::format("https://s3.{}.amazonaws.com{}", region, region.starts_with("cn-") ? ".cn" : "");
  if (endpoint.empty()) endpoint = amazon;

  std::optional<http::Url> url = http::Url::parse(endpoint);
  std::optional<std::string> path = url ? codec::percent_decoded(url->target) : std::nullopt;
  if (url && !is_path_style)
    url = http::Url::parse(fmt::format("{}://{}.{}", url->is_secure ? "https" : "http", bucket, url->authority));
  if (!url || !path || endpoint.find_first_of("?#") != std::string_view::npos)
    return fail(ErrorCode::kInvalidConfig, "the endpoint must have the form http[s]://HOST[:PORT][/PATH]");
  while (path->ends_with('/')) path->pop_back();
  return Address{.url = std::move(*url),
                 .root = is_path_style ? fmt::format("{}/{}/", *path, bucket) : *path + '/',
                 .bucket = std::string(bucket),
                 .region = std::string(region)};
}

Result<std::vector<http::Field>> encryption_headers(std::string_view type, std::string_view kms_key_id) {
  const bool uses_kms = type == "kms" || type == "dsse-kms";
  if (!kms_key_id.empty() && !uses_kms) return fail(ErrorCode::kInvalidConfig, "a key requires the encryption kms or dsse-kms");
  if (!is_header_token(kms_key_id)) return fail(ErrorCode::kInvalidConfig, "the KMS key must be an ID, an alias or an ARN");
  std::vector<http::Field> headers;
  if (type.empty() || type == "none") return headers;
  if (type != "s3" && !uses_kms)
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("the encryption \"{}\" is not supported; use s3, kms or dsse-kms", quotable(type)));
  headers.push_back({"x-amz-server-side-encryption", type == "s3" ? "AES256" : type == "kms" ? "aws:kms" : "aws:kms:dsse"});
  if (!kms_key_id.empty()) headers.push_back({"x-amz-server-side-encryption-aws-kms-key-id", std::string(kms_key_id)});
  return headers;
}

Client::Client(const runtime::Environment& env, Address address, std::unique_ptr<CredentialProvider> credentials,
               std::vector<http::Field> put_headers, std::unique_ptr<http::Client> http, runtime::StopToken stop)
    : env_(env),
      http_(std::move(http)),
      address_(std::move(address)),
      credentials_(std::move(credentials)),
      put_headers_(std::move(put_headers)),
      stop_(std::move(stop)) {}

Client::Call Client::make_call(const char* method, std::string key, const std::vector<http::Field>& parameters) const {
  std::string target = request_target(address_.root + key, parameters);
  return {std::move(key),
          {.method = method, .target = std::move(target), .fields = {{"host", address_.url.authority}}, .body = {}}};
}

Client::Call Client::make_put(std::string key, std::string body, PutMode mode) const {
  Call call = make_call("PUT", std::move(key));
  call.request.body = std::move(body);
  call.request.fields.insert(call.request.fields.end(), put_headers_.begin(), put_headers_.end());
  if (mode == PutMode::kIfAbsent) call.request.fields.push_back({"if-none-match", "*"});
  return call;
}

Task<Result<http::Response>> Client::send_once(const Call& call, const Credentials& credentials) {
  const http::Request& request = call.request;
  http::Request attempt{.method = request.method, .target = request.target, .fields = request.fields, .body = {}};
  const auto copy_and_hash = [&] {
    attempt.body = request.body;
    return payload_hash(attempt.body);
  };
  std::string hash;
  if (call.upload != nullptr)
    hash = "UNSIGNED-PAYLOAD";  // the signature covers Content-MD5
  else if (request.body.size() <= kInlineHashBytesMax)
    hash = copy_and_hash();
  else
    hash = co_await env_.offload.run(env_.executor, copy_and_hash);
  WEIR_CO_CHECK(sign(attempt, hash, credentials, address_.region, "s3", env_.clock.wall_ms() + clock_skew_ms_));

  const bool is_listing = request.target.contains('?');
  const Duration timeout =
      is_listing ? kListTimeout : kRequestTimeout + kTimeoutPerUploadedByte * static_cast<int64_t>(request.body.size());
  const http::RequestLimits limits{.deadline = Deadline::at(env_.executor.now() + timeout),
                                   .connect_timeout = connect_timeout_,
                                   .response_bytes_max = call.response_bytes_max,
                                   .stop = stop_};
  if (call.upload != nullptr) call.upload->rewind();
  const http::BulkBodies bulk{.request = call.upload, .partial_content = call.partial_content};
  co_return co_await http_->send(std::move(attempt), limits, bulk);
}

Task<Result<http::Response>> Client::send_with_retries(Call& call) {
  bool has_renewed = false;
  for (http::RequestRetry retry(env_, stop_, has_responded_); !stop_.stop_requested();) {
    WEIR_CO_TRY(const Credentials credentials, co_await credentials_->get());
    ++call.attempts;
    Result<http::Response> response = co_await send_once(call, credentials);
    if (call.upload != nullptr && call.upload->has_failed()) co_return response;
    call.status = response ? response->status : 0;
    if (!response) {
      WEIR_CO_CHECK(co_await retry.after_failure(response.error(), nullptr));
      continue;
    }
    has_responded_ = true;
    if (response->status / 100 == 2) co_return response;
    Error error = response_error(*response);
    const std::string code = response_code(*response);
    if (code == "InvalidObjectState") co_return fail(error.code(), error.message() + "; restore the object from its archive");
    if (const std::optional<TimestampMs> now = http::time_in_field(*response, "Date"); now && code == "RequestTimeTooSkewed")
      clock_skew_ms_ = *now - env_.clock.wall_ms();
    const bool has_expired = has_session_expired(code, credentials);
    if (!has_expired && error.code() != ErrorCode::kPermissionDenied)
      WEIR_CO_CHECK(co_await retry.after_failure(std::move(error), &*response));
    else if (std::exchange(has_renewed, true))
      co_return fail(has_expired ? ErrorCode::kUnavailable : error.code(), error.message());
    else
      credentials_->discard();
  }
  co_return fail(ErrorCode::kCancelled);
}

Task<Result<http::Response>> Client::perform(Call& call) {
  // Object Lock requires a checksum, and SeaweedFS does not verify the SHA-256 of the signature.
  if (call.request.method == "PUT" && http::find_field(call.request.fields, "content-md5") == nullptr) {
    auth::Md5 md5;
    const auto hash = [&] { return md5.add(as_bytes(call.request.body)); };
    const bool has_md5 = co_await env_.offload.run(env_.executor, hash);
    if (has_md5) call.request.fields.push_back({"content-md5", base64_encode(md5.finish())});
  }
  Result<http::Response> response = co_await send_with_retries(call);
  if (response) co_return response;
  co_return fail(response.error().within(fmt::format("{} s3://{}/{}", call.request.method, address_.bucket, call.key)));
}

Task<Result<std::string>> Client::get(std::string key) {
  Call call = make_call("GET", std::move(key));
  WEIR_CO_TRY(http::Response response, co_await perform(call));
  co_return std::move(response.body);
}

Task<Result<std::string>> Client::get_range(std::string key, int64_t offset, int64_t bytes) {
  Call call = make_call("GET", std::move(key));
  call.request.fields.push_back({"range", fmt::format("bytes={}-{}", offset, offset + bytes - 1)});
  WEIR_CO_TRY(http::Response response, co_await perform(call));
  if (response.status == 206) co_return std::move(response.body);
  // HTTP allows a server to ignore the range.
  co_return response.body.substr(std::min(static_cast<size_t>(offset), response.body.size()), static_cast<size_t>(bytes));
}

Task<Result<void>> Client::put(std::string key, std::string body, PutMode mode) {
  Call call = make_put(std::move(key), std::move(body), mode);
  const Result<http::Response> written = co_await perform(call);
  if (written) co_return Result<void>();
  if (written.error().code() == ErrorCode::kAlreadyExists && call.attempts > 1) {
    // An earlier attempt may have created the object.
    const Result<std::string> found = co_await get(call.key);
    if (found && *found == call.request.body) co_return Result<void>();
    if (!found && found.error().code() != ErrorCode::kNotFound) co_return fail(found.error());
  }
  // The caller takes kNoSpace to mean that no request can still take effect.
  if (written.error().code() == ErrorCode::kNoSpace && call.attempts > 1)
    co_return fail(ErrorCode::kUnavailable, written.error().message());
  co_return fail(written.error());
}

Task<Result<SharedBytes>> Client::read(std::string key, int64_t offset, int64_t bytes) {
  SharedBytes content;
  Call call = make_call("GET", std::move(key));
  call.request.fields.push_back({"range", fmt::format("bytes={}-{}", offset, offset + bytes - 1)});
  call.partial_content = &content;
  call.response_bytes_max = std::max(static_cast<size_t>(bytes), kErrorBodyBytesMax);
  const Result<http::Response> response = co_await perform(call);
  if (call.status == 416) co_return SharedBytes();  // the object ends before `offset`
  if (!response) co_return fail(response.error());
  if (content.empty()) content = SharedBytes::copy_of(as_bytes(response->body));
  const size_t start = call.status == 206 ? 0 : std::min(static_cast<size_t>(offset), content.size());
  co_return content.slice(start, std::min(content.size() - start, static_cast<size_t>(bytes)));
}

Task<Result<VersionedObject>> Client::get_versioned(std::string key) {
  Call call = make_call("GET", std::move(key));
  WEIR_CO_TRY(http::Response response, co_await perform(call));
  WEIR_CO_TRY(std::string version, etag_of(response));
  co_return VersionedObject{std::move(response.body), std::move(version)};
}

Task<Result<std::string>> Client::replace(std::string key, std::string body, std::string version) {
  Call call = make_put(std::move(key), std::move(body), version.empty() ? PutMode::kIfAbsent : PutMode::kReplace);
  if (!version.empty()) call.request.fields.push_back({"if-match", std::move(version)});
  const Result<http::Response> written = co_await perform(call);
  if (written) co_return etag_of(*written);
  if (call.status == 501) co_return fail(ErrorCode::kUnsupportedFeature, written.error().message());
  if (call.status != 409 && call.status != 412 && written.error().code() != ErrorCode::kNotFound) co_return fail(written.error());
  if (call.attempts > 1) {
    // The conflict may be with an earlier attempt, whose response was lost.
    const Result<VersionedObject> found = co_await get_versioned(call.key);
    if (found && found->content == call.request.body) co_return found->version;
    if (!found && found.error().code() != ErrorCode::kNotFound) co_return fail(found.error());
  }
  co_return fail(ErrorCode::kAlreadyExists, written.error().message());
}

Task<Result<void>> Client::upload(std::string key, ObjectSource& source) {
  auth::Md5 md5;
  uint64_t size = 0;
  source.rewind();
  for (bool is_at_end = false; !is_at_end;) {
    if (stop_.stop_requested()) co_return fail(ErrorCode::kCancelled);
    WEIR_CO_TRY(const SharedBytes piece, co_await source.next());
    const auto hash = [&] { return md5.add(piece); };
    const bool has_md5 = co_await env_.offload.run(env_.executor, hash);
    if (!has_md5) co_return fail(ErrorCode::kUnsupportedFeature, "uploads need MD5, which OpenSSL does not provide in FIPS mode");
    size += piece.size();
    is_at_end = piece.empty();
  }
  Upload body(source, size);
  Call call = make_put(std::move(key), "", PutMode::kReplace);
  call.request.fields.push_back({"content-md5", base64_encode(md5.finish())});
  call.upload = &body;
  WEIR_CO_CHECK(co_await perform(call));
  co_return Result<void>();
}

Task<Result<void>> Client::remove(std::string key) {
  Call call = make_call("DELETE", std::move(key));
  const Result<http::Response> removed = co_await perform(call);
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
    Call call = make_call("GET", "", parameters);
    const Result<http::Response> response = co_await perform(call);
    if (!response)
      co_return fail(call.status == 405 ? Error(ErrorCode::kUnsupportedFeature, response.error().message()) : response.error());
    WEIR_CO_TRY(page, parse_listing(response->body));
    keys.insert(keys.end(), page.keys.begin(), page.keys.end());
    if (page.continuation_token.empty()) co_return keys;
  }
  co_return fail(ErrorCode::kOutputTooLarge,
                 fmt::format("s3://{}/{} has more than {} objects", address_.bucket, prefix, kListedKeysMax));
}

Task<Result<void>> Client::check_conditional_writes(std::string key) {
  Call call =
      make_put(std::move(key), "Weir uses this object to check that the store supports If-None-Match.\n", PutMode::kIfAbsent);
  for (int round = 0; round < 2; ++round) {
    const Result<http::Response> written = co_await perform(call);
    if (!written) co_return written.error().code() == ErrorCode::kAlreadyExists ? Result<void>() : fail(written.error());
  }
  co_return fail(ErrorCode::kUnsupportedFeature,
                 fmt::format("{} ignores If-None-Match, so one writer could overwrite the commit of another; use a store that "
                             "supports conditional writes",
                             address_.url.authority));
}

}  // namespace weir::s3
