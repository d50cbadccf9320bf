#include "weir/intake/record_text.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/codec/json.h"

namespace weir::intake {
namespace {

Result<int64_t> parse_integer_member(std::string_view name, std::string_view raw, int64_t most) {
  if (const auto value = parse_integer<int64_t>(raw, {.min = 0, .max = most})) return *value;
  return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" must be an integer from 0 to {}, not {}", name, most, raw));
}

Result<void> read_headers(std::string_view raw, ParsedRecord& record) {
  if (raw == "null") return {};
  if (!raw.starts_with('{')) return fail(ErrorCode::kInvalidArgument, "\"headers\" must be an object that maps names to strings");
  std::vector<RawMember> members;
  WEIR_CHECK(check_json(raw, &members));
  for (const RawMember& member : members) record.headers.emplace_back(text_of_string(member.name), plain_text(member.value));
  return {};
}

// Reads NAME_base64, which excludes NAME.
Result<std::string> read_base64_member(std::string_view name, std::string_view raw, const std::vector<RawMember>& members) {
  if (std::ranges::any_of(members, [&](const RawMember& member) { return text_of_string(member.name) == name; }))
    return fail(ErrorCode::kInvalidArgument, fmt::format("\"{0}\" and \"{0}_base64\" cannot both be specified", name));
  const std::optional<Bytes> bytes = raw.starts_with('"') ? base64_decode(text_of_string(raw)) : std::nullopt;
  if (!bytes) return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}_base64\" must be a string in base64", name));
  return std::string(as_text(*bytes));
}

Result<ParsedRecord> read_envelope(std::string_view text, const std::vector<RawMember>& members) {
  if (!text.starts_with('{')) return fail(ErrorCode::kInvalidArgument, "an envelope must be an object with a \"value\"");
  ParsedRecord record;
  bool has_value = false;
  for (const RawMember& member : members) {
    const std::string name = text_of_string(member.name);
    if (name == "value") {
      has_value = true;
      if (member.value.starts_with('"'))
        record.decoded_value = text_of_string(member.value);
      else if (member.value != "null")
        record.value = member.value;
    } else if (name == "key") {
      record.key = plain_text(member.value);
    } else if (name == "value_base64") {
      if (has_value) return fail(ErrorCode::kInvalidArgument, "the envelope has more than one value");
      has_value = true;
      WEIR_TRY(record.decoded_value, read_base64_member("value", member.value, members));
    } else if (name == "key_base64") {
      if (record.key) return fail(ErrorCode::kInvalidArgument, "the envelope has more than one key");
      WEIR_TRY(record.key, read_base64_member("key", member.value, members));
    } else if (name == "headers") {
      WEIR_CHECK(read_headers(member.value, record));
    } else if (name == "partition") {
      if (member.value == "null") continue;
      WEIR_TRY(const int64_t partition, parse_integer_member(name, member.value, INT32_MAX));
      record.partition = PartitionIndex(static_cast<int32_t>(partition));
    } else if (name == "timestamp") {
      if (member.value == "null") continue;
      WEIR_TRY(const int64_t timestamp, parse_integer_member(name, member.value, INT64_MAX));
      record.timestamp = TimestampMs(timestamp);
    } else {
      return fail(
          ErrorCode::kInvalidArgument,
          fmt::format(
              "unknown envelope field {}; supported fields: key, value, headers, partition, timestamp, key_base64, value_base64",
              codec::json_string(name)));
    }
  }
  if (!has_value) return fail(ErrorCode::kInvalidArgument, "the envelope has no \"value\"; use null for a tombstone");
  return record;
}

}  // namespace

std::optional<std::string> plain_text(std::string_view raw) {
  if (raw == "null") return std::nullopt;
  return raw.starts_with('"') ? text_of_string(raw) : std::string(raw);
}

const RawMember* find_member(const std::vector<RawMember>& members, std::string_view name) {
  const auto found = std::ranges::find_if(members, [&](const RawMember& member) {
    return member.name.substr(1, member.name.size() - 2) == name ||
           (member.name.contains('\\') && text_of_string(member.name) == name);
  });
  return found == members.end() ? nullptr : &*found;
}

Result<std::optional<std::string>> read_key(const std::vector<RawMember>& members, std::string_view field) {
  if (const RawMember* const member = find_member(members, field)) return plain_text(member->value);
  return fail(ErrorCode::kInvalidArgument, fmt::format("key field {} is missing", codec::json_string(field)));
}

Result<ParsedRecord> read_record(std::string_view text, const RecordRules& rules) {
  constexpr size_t kUsualMembersMax = 16;
  const bool needs_members = rules.uses_envelopes || rules.key_field;
  std::vector<RawMember> members;
  if (needs_members) members.reserve(kUsualMembersMax);
  WEIR_CHECK(check_json(text, needs_members ? &members : nullptr));
  if (rules.uses_envelopes) return read_envelope(text, members);
  ParsedRecord record;
  record.value = text;
  if (!rules.key_field) return record;
  WEIR_TRY(record.key, read_key(members, *rules.key_field));
  return record;
}

}  // namespace weir::intake
