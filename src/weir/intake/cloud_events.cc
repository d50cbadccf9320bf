#include "weir/intake/cloud_events.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/codec/percent.h"
#include "weir/http/text.h"
#include "weir/intake/json_scan.h"

namespace weir::intake {
namespace {

constexpr std::string_view kEventType = "application/cloudevents+json";
constexpr std::string_view kEventBatchType = "application/cloudevents-batch+json";
constexpr std::string_view kAttributePrefix = "ce-";
constexpr std::string_view kRequiredAttributes[] = {"specversion", "id", "source", "type"};

bool is_attribute(const http::Field& field) {
  return equals_ignore_case(std::string_view(field.name).substr(0, kAttributePrefix.size()), kAttributePrefix);
}

// Returns nullopt unless `value` is one quoted string of HTTP.
std::optional<std::string> unquoted_attribute(std::string_view value) {
  if (!value.starts_with('"')) return std::nullopt;
  std::string text;
  for (size_t at = 1; at < value.size(); ++at) {
    if (value[at] == '"') return at + 1 == value.size() ? std::optional(text) : std::nullopt;
    if (value[at] == '\\' && at + 1 < value.size()) ++at;
    text += value[at];
  }
  return std::nullopt;
}

// Not every sender encodes its values, so one such as "50% off" is kept.
std::string decoded_attribute(const std::string& value) {
  const std::string text = unquoted_attribute(value).value_or(value);
  return codec::percent_decoded(text).value_or(text);
}

const std::string* find_record_header(const RecordHeaders& headers, std::string_view name) {
  const auto found = std::ranges::find_if(headers, [&](const auto& header) { return header.first == name; });
  return found == headers.end() || !found->second ? nullptr : &*found->second;
}

Result<RecordHeaders> binary_event_headers(const http::Request& request) {
  RecordHeaders headers;
  for (const http::Field& field : request.fields) {
    const bool has_prefix = is_attribute(field);
    if (!has_prefix && !equals_ignore_case(field.name, "Content-Type")) continue;
    std::string name = ascii_lower(field.name);
    if (has_prefix) name[kAttributePrefix.size() - 1] = '_';
    std::string value = has_prefix ? decoded_attribute(field.value) : field.value;
    if (!is_utf8(value))
      return fail(ErrorCode::kInvalidArgument, fmt::format("invalid header {}: its value must be UTF-8", field.name));
    if (find_record_header(headers, name) != nullptr)
      return fail(ErrorCode::kInvalidArgument, fmt::format("the header {} is repeated; send each attribute once", field.name));
    headers.emplace_back(std::move(name), std::move(value));
  }
  for (const std::string_view attribute : kRequiredAttributes) {
    const std::string* const value = find_record_header(headers, fmt::format("ce_{}", attribute));
    if (value == nullptr || value->empty())
      return fail(ErrorCode::kInvalidArgument, fmt::format("a CloudEvent requires a non-empty header ce-{}", attribute));
  }
  return headers;
}

Result<ParsedRecord> read_binary_event(std::string_view data, const RecordRules& rules) {
  ParsedRecord record;
  if (rules.key_field) {
    std::vector<RawMember> members;
    if (const Result<void> checked = check_json(trim(data), &members); !checked) {
      return fail(ErrorCode::kInvalidArgument, fmt::format("key=FIELD requires JSON data: {}", checked.error().message()));
    }
    WEIR_TRY(record.key, read_key(members, *rules.key_field));
  } else if (const std::string* const key = find_record_header(rules.headers, "ce_partitionkey")) {
    record.key = *key;
  }
  if (!data.empty()) record.value = data;
  record.headers = rules.headers;
  return record;
}

// It gets no ce_ headers, although the binding allows them: decoders would take the record for a binary event.
Result<ParsedRecord> read_structured_event(std::string_view text, const RecordRules& rules) {
  if (!text.starts_with('{')) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("a CloudEvent must be a JSON object; send an array of events as {}", kEventBatchType));
  }
  std::vector<RawMember> members;
  WEIR_CHECK(check_json(text, &members));
  for (const std::string_view attribute : kRequiredAttributes) {
    const RawMember* const member = find_member(members, attribute);
    if (member == nullptr || !member->value.starts_with('"') || member->value == "\"\"")
      return fail(ErrorCode::kInvalidArgument, fmt::format("a CloudEvent requires \"{}\", a non-empty string", attribute));
  }
  ParsedRecord record;
  if (rules.key_field) {
    WEIR_TRY(record.key, read_key(members, *rules.key_field));
  } else if (const RawMember* const key = find_member(members, "partitionkey")) {
    record.key = plain_text(key->value);
  }
  record.value = text;
  record.headers = rules.headers;
  return record;
}

}  // namespace

EventMode event_mode_of(const http::Request& request) {
  const std::string* const field = request.field("Content-Type");
  const std::string type = field == nullptr ? "" : http::media_type(*field);
  if (type == kEventType) return EventMode::kStructured;
  if (type == kEventBatchType) return EventMode::kBatched;
  return request.field("ce-specversion") == nullptr ? EventMode::kNone : EventMode::kBinary;
}

Result<RecordHeaders> event_headers_of(const http::Request& request, EventMode mode) {
  if (mode == EventMode::kBinary) return binary_event_headers(request);
  RecordHeaders headers;
  if (mode != EventMode::kNone) headers.emplace_back("content-type", std::string(kEventType));
  return headers;
}

std::optional<std::string> event_warning_of(const http::Request& request) {
  if (event_mode_of(request) != EventMode::kNone || std::ranges::none_of(request.fields, is_attribute)) return std::nullopt;
  return "the ce- headers were not stored; a CloudEvent also requires the header ce-specversion";
}

Result<ParsedRecord> read_event(std::string_view text, const RecordRules& rules) {
  return rules.event_mode == EventMode::kBinary ? read_binary_event(text, rules) : read_structured_event(trim(text), rules);
}

}  // namespace weir::intake
