#include "weir/s3/signature.h"

#include <algorithm>
#include <chrono>
#include <map>

#include <fmt/core.h>
#include <fmt/ranges.h>

#include "weir/auth/digest.h"
#include "weir/codec/percent.h"

namespace weir::s3 {
namespace {

std::string digest_text(ByteView digest) { return fmt::format("{:02x}", fmt::join(digest, "")); }

// "20260329T013000Z"
std::string amz_date(TimestampMs now) {
  constexpr int64_t kDaySeconds = 86'400;
  const int64_t seconds = now / 1000 % kDaySeconds;
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(now / 1000 / kDaySeconds))};
  return fmt::format("{:04}{:02}{:02}T{:02}{:02}{:02}Z", static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                     static_cast<unsigned>(date.day()), seconds / 3600, seconds / 60 % 60, seconds % 60);
}

}  // namespace

std::string request_target(std::string_view path, const std::vector<http::Field>& parameters) {
  std::map<std::string, std::string> sorted;
  for (const http::Field& parameter : parameters)
    sorted[codec::percent_encoded(parameter.name)] = codec::percent_encoded(parameter.value);
  std::string target = codec::percent_encoded(path, "-._~/");
  char separator = '?';
  for (const auto& [name, value] : sorted) {
    target += fmt::format("{}{}={}", separator, name, value);
    separator = '&';
  }
  return target;
}

std::string payload_hash(std::string_view body) { return digest_text(auth::digest(auth::Hash::kSha256, as_bytes(body))); }

bool is_header_token(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

Result<void> sign(http::Request& request, std::string_view body_hash, const Credentials& credentials, std::string_view region,
                  std::string_view service, TimestampMs now) {
  if (!is_header_token(credentials.access_key_id.reveal()) || !is_header_token(credentials.session_token.reveal()))
    return fail(ErrorCode::kInvalidConfig,
                "the access key ID or the session token contains a space or a character outside ASCII");
  const std::string time = amz_date(now);
  const std::string_view day = std::string_view(time).substr(0, time.find('T'));
  request.fields.push_back({"x-amz-content-sha256", std::string(body_hash)});
  request.fields.push_back({"x-amz-date", time});
  if (!credentials.session_token.empty())
    request.fields.push_back({"x-amz-security-token", std::string(credentials.session_token.reveal())});

  std::map<std::string, std::string> sorted;
  for (const http::Field& field : request.fields) sorted[field.name] = field.value;
  std::string headers;
  std::string names;
  for (const auto& [name, value] : sorted) {
    headers += fmt::format("{}:{}\n", name, value);
    names += fmt::format("{}{}", names.empty() ? "" : ";", name);
  }
  const std::string_view path = request.path();
  const std::string_view query = std::string_view(request.target).substr(std::min(path.size() + 1, request.target.size()));
  // All services except S3 encode the path a second time.
  const std::string signed_path = service == "s3" ? std::string(path) : codec::percent_encoded(path, "-._~/");
  const std::string canonical =
      fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, signed_path, query, headers, names, body_hash);
  const std::string scope = fmt::format("{}/{}/{}/aws4_request", day, region, service);
  const std::string to_sign = fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope, payload_hash(canonical));

  // The first four steps derive the signing key, and the last applies it.
  Bytes mac = to_bytes(fmt::format("AWS4{}", credentials.secret_access_key.reveal()));
  const std::string_view steps[] = {day, region, service, "aws4_request", to_sign};
  for (const std::string_view step : steps) mac = auth::hmac(auth::Hash::kSha256, mac, as_bytes(step));
  request.fields.push_back({"authorization", fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
                                                         credentials.access_key_id.reveal(), scope, names, digest_text(mac))});
  return {};
}

}  // namespace weir::s3
