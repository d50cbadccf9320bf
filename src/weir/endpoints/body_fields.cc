#include "weir/endpoints/body_fields.h"

#include <algorithm>
#include <optional>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/http/text.h"

namespace weir::endpoints {
namespace {

constexpr size_t kBoundaryBytesMax = 70;  // RFC 2046

std::unexpected<Error> too_many_fields() {
  return fail(ErrorCode::kInvalidArgument, fmt::format("the request has more than {} fields", kFieldsMax));
}

void add_text_field(SentFields& fields, std::string name, std::string text) {
  SentField& field = fields.emplace_back();
  field.name = std::move(name);
  field.value.kind = codec::JsonValue::Kind::kText;
  field.value.text = std::move(text);
}

Result<SentFields> url_encoded_fields(std::string_view text) {
  if (static_cast<size_t>(std::ranges::count(text, '&')) >= kFieldsMax) return too_many_fields();
  std::optional<std::vector<http::Field>> parsed = http::parse_query(text);
  if (!parsed) return fail(ErrorCode::kInvalidArgument, "invalid percent-encoding");
  SentFields fields;
  for (http::Field& field : *parsed) add_text_field(fields, std::move(field.name), std::move(field.value));
  return fields;
}

// The value of `name` in a header such as: form-data; name="a". Browsers percent-encode a quote in it.
std::optional<std::string_view> header_parameter(std::string_view header, std::string_view name) {
  for (size_t at = header.find(';'); at != std::string_view::npos; at = header.find(';')) {
    const size_t equals = header.find('=', at);
    if (equals == std::string_view::npos) break;
    const bool is_wanted = equals_ignore_case(trim(header.substr(at + 1, equals - at - 1)), name);
    header.remove_prefix(equals + 1);
    const bool is_quoted = header.starts_with('"');
    if (is_quoted) header.remove_prefix(1);
    const size_t end = std::min(header.find(is_quoted ? '"' : ';'), header.size());
    if (is_wanted) return is_quoted ? header.substr(0, end) : trim(header.substr(0, end));
    header.remove_prefix(end);
  }
  return std::nullopt;
}

// Each of the `headers` follows a line break.
std::optional<std::string_view> part_name(std::string_view headers) {
  const size_t at = ascii_lower(headers).find("\r\ncontent-disposition:");
  if (at == std::string::npos) return std::nullopt;
  headers.remove_prefix(at + 2);
  return header_parameter(headers.substr(0, headers.find("\r\n")), "name");
}

Result<SentFields> multipart_fields(std::string_view type, std::string_view body) {
  const auto invalid = [] { return fail(ErrorCode::kInvalidArgument, "invalid multipart/form-data"); };
  const std::string_view boundary = header_parameter(type, "boundary").value_or("");
  if (boundary.empty() || boundary.size() > kBoundaryBytesMax) return invalid();
  const std::string delimiter = fmt::format("\r\n--{}", boundary);
  const size_t first = body.find(std::string_view(delimiter).substr(2));
  if (first == std::string_view::npos) return invalid();
  body.remove_prefix(first + delimiter.size() - 2);
  SentFields fields;
  while (!body.starts_with("--")) {
    const size_t end = body.find(delimiter);
    const size_t headers_end = body.substr(0, end).find("\r\n\r\n");
    if (end == std::string_view::npos || headers_end == std::string_view::npos) return invalid();
    const std::optional<std::string_view> name = part_name(body.substr(0, headers_end));
    if (!name) return invalid();
    if (fields.size() == kFieldsMax) return too_many_fields();
    add_text_field(fields, std::string(*name), std::string(body.substr(headers_end + 4, end - headers_end - 4)));
    body.remove_prefix(end + delimiter.size());
  }
  return fields;
}

}  // namespace

Result<SentFields> url_fields(const http::Request& request) {
  const size_t at = request.target.find('?');
  return at == std::string::npos ? SentFields() : url_encoded_fields(std::string_view(request.target).substr(at + 1));
}

Result<SentFields> body_fields(const http::Request& request) {
  const std::string_view text = trim(request.body);
  if (text.empty()) return SentFields();
  const std::string* const type = request.field("Content-Type");
  const std::string media_type = type == nullptr ? "" : http::media_type(*type);
  if (type != nullptr && media_type == "multipart/form-data") return multipart_fields(*type, request.body);
  // curl -d labels every body as a form.
  if (media_type == "application/x-www-form-urlencoded" && !text.starts_with('{')) return url_encoded_fields(request.body);
  Result<codec::JsonValue> json = codec::parse_json(text);
  if (!json || json->kind != codec::JsonValue::Kind::kObject)
    return fail(ErrorCode::kInvalidArgument, "the body must be a JSON object or a form");
  if (json->fields.size() > kFieldsMax) return too_many_fields();
  SentFields fields;
  fields.reserve(json->fields.size());
  for (codec::JsonField& field : json->fields) fields.push_back({std::move(field.name), std::move(field.value), true});
  return fields;
}

}  // namespace weir::endpoints
