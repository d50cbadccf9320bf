#include "weir/s3/response.h"

#include <optional>
#include <utility>

#include <fmt/core.h>

#include "weir/codec/percent.h"
#include "weir/http/text.h"

namespace weir::s3 {
namespace {

constexpr size_t kQuotedBytesMax = 300;

// Returns the content of the next element `name`, and advances `xml` past it. S3's elements below the root have no attributes.
std::optional<std::string_view> take_element(std::string_view& xml, std::string_view name) {
  const std::string open = fmt::format("<{}>", name);
  const size_t begin = xml.find(open);
  const size_t end = xml.find(fmt::format("</{}>", name), begin);
  if (end == std::string_view::npos) return std::nullopt;
  const std::string_view content = xml.substr(begin + open.size(), end - begin - open.size());
  xml.remove_prefix(end);
  return content;
}

// The text of the first element `name`; empty if there is none.
std::string element_text(std::string_view xml, std::string_view name) {
  static constexpr std::pair<std::string_view, char> kEntities[] = {
      {"&amp;", '&'}, {"&lt;", '<'}, {"&gt;", '>'}, {"&quot;", '"'}, {"&apos;", '\''}, {"&#34;", '"'}, {"&#39;", '\''}};
  std::string text;
  for (std::string_view rest = take_element(xml, name).value_or(""); !rest.empty();) {
    std::pair<std::string_view, char> next{rest.substr(0, 1), rest.front()};
    for (const auto& entity : kEntities)
      if (rest.starts_with(entity.first)) next = entity;
    text += next.second;
    rest.remove_prefix(next.first.size());
  }
  return text;
}

std::string quotable(std::string_view text) {
  std::string line = http::sanitize_utf8(text.substr(0, kQuotedBytesMax));
  for (char& c : line)
    if (static_cast<unsigned char>(c) < ' ') c = ' ';
  return line;
}

ErrorCode classify_response(int status, std::string_view code) {
  if (code == "NoSuchKey") return ErrorCode::kNotFound;
  if (status == 412) return ErrorCode::kAlreadyExists;
  if (status == 507) return ErrorCode::kNoSpace;
  if (code == "RequestTimeout" || code == "RequestTimeTooSkewed" || code == "IncompleteBody" ||
      code == "XAmzContentSHA256Mismatch" || code == "ExpiredToken")
    return ErrorCode::kUnavailable;
  if (status == 401 || status == 403 || code == "InvalidToken") return ErrorCode::kPermissionDenied;
  // 307 is sent while the DNS name of a new bucket propagates, and 409 for concurrent conditional writes.
  if (status == 307 || status == 408 || status == 409 || status == 429 || (status >= 500 && status != 501))
    return ErrorCode::kUnavailable;
  return ErrorCode::kInvalidConfig;
}

}  // namespace

Error response_error(const http::Response& response) {
  // Other elements are not quoted: those of SignatureDoesNotMatch repeat the session token.
  const std::string code = element_text(response.body, "Code");
  std::string message = fmt::format("HTTP status {}", response.status);
  if (!code.empty()) message += fmt::format(" ({}): {}", quotable(code), quotable(element_text(response.body, "Message")));
  const ErrorCode error = classify_response(response.status, code);
  const std::string* header = http::find_field(response.fields, "x-amz-bucket-region");
  const std::string region = header != nullptr ? *header : element_text(response.body, "Region");
  if (error == ErrorCode::kInvalidConfig && !region.empty())
    message += fmt::format(" (the bucket is in region {})", quotable(region));
  return {error, std::move(message)};
}

Result<ListingPage> parse_listing(std::string_view xml) {
  const Error invalid(ErrorCode::kMalformedFrame, "the response is not an S3 object listing; check the endpoint");
  if (!xml.contains("</ListBucketResult>")) return fail(invalid);
  ListingPage page;
  const bool is_encoded = element_text(xml, "EncodingType") == "url";
  for (const auto& [entry_name, key_name] : {std::pair("Contents", "Key"), std::pair("CommonPrefixes", "Prefix")}) {
    std::string_view rest = xml;
    while (const std::optional<std::string_view> entry = take_element(rest, entry_name)) {
      std::optional<std::string> key = element_text(*entry, key_name);
      if (is_encoded) key = codec::percent_decoded(*key, true);
      if (!key || key->empty()) return fail(invalid);
      page.keys.push_back(std::move(*key));
    }
  }
  if (element_text(xml, "IsTruncated") == "true") {
    page.continuation_token = element_text(xml, "NextContinuationToken");
    if (page.continuation_token.empty()) return fail(invalid);
  }
  return page;
}

}  // namespace weir::s3
