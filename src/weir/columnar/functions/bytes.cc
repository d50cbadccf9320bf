// The functions of bytea, and the casts of bytea and uuid. Positions and lengths are in bytes.
#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <fmt/core.h>
#include <openssl/evp.h>

#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/columnar/binary_text.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/md5.h"
#include "weir/columnar/functions/text_search.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

void append_parsed_bytes(const Result<std::string>& bytes, std::string& out, Row& row) {
  if (!bytes) return row.fail(sql_state_of(bytes.error()), bytes.error().message());
  out += *bytes;
}

void read_bytea(std::string_view text, std::string& out, Row& row) { append_parsed_bytes(parse_bytea(text), out, row); }
void write_bytea(std::string_view bytes, std::string& out) { out += bytea_text(bytes); }

void read_uuid(std::string_view text, std::string& out, Row& row) {
  const std::optional<std::string> bytes = parse_uuid(text);
  if (!bytes)
    return row.fail(SqlState::kInvalidTextRepresentation, fmt::format("invalid input syntax for type uuid: \"{}\"", text));
  out += *bytes;
}
void write_uuid(std::string_view bytes, std::string& out) { out += uuid_text(bytes); }

void join_bytes(std::string_view a, std::string_view b, std::string& out) { out.append(a).append(b); }
int32_t bytea_length(std::string_view bytes) { return static_cast<int32_t>(bytes.size()); }

void bytes_counted(std::string_view bytes, int32_t start, int32_t count, std::string& out, Row& row) {
  if (count < 0) return row.fail(SqlState::kSubstringError, "negative substring length not allowed");
  const auto offset = [&](int64_t position) {
    return static_cast<size_t>(std::clamp<int64_t>(position - 1, 0, std::ssize(bytes)));
  };
  out += bytes.substr(offset(start), offset(int64_t{start} + count) - offset(start));
}
void bytes_from(std::string_view bytes, int32_t start, std::string& out, Row& row) {
  bytes_counted(bytes, std::max(start, 1), INT32_MAX, out, row);
}

int32_t position_in_bytes(std::string_view bytes, std::string_view part) {
  const size_t found = find_part(bytes, part);
  return found == std::string_view::npos ? 0 : static_cast<int32_t>(found) + 1;
}

// `index` counts from 0.
int32_t get_byte(std::string_view bytes, int32_t index, Row& row) {
  if (index >= 0 && index < std::ssize(bytes)) return static_cast<uint8_t>(bytes[static_cast<size_t>(index)]);
  row.fail(SqlState::kArraySubscriptError, fmt::format("index {} out of valid range, 0..{}", index, std::ssize(bytes) - 1));
  return 0;
}
void set_byte(std::string_view bytes, int32_t index, int32_t value, std::string& out, Row& row) {
  get_byte(bytes, index, row);
  if (row.failed()) return;
  out += bytes;
  out[out.size() - bytes.size() + static_cast<size_t>(index)] = static_cast<char>(value);
}

// As in MIME, a line feed follows every 76 characters.
void append_base64_lines(std::string_view bytes, std::string& out) {
  constexpr size_t kLineBytes = 57;
  for (; bytes.size() >= kLineBytes; bytes.remove_prefix(kLineBytes))
    out.append(base64_encode(as_bytes(bytes.substr(0, kLineBytes)))) += '\n';
  out += base64_encode(as_bytes(bytes));
}

void append_escaped_bytes(std::string_view bytes, std::string& out) {
  for (const char c : bytes) {
    const auto byte = static_cast<uint8_t>(c);
    if (byte == 0 || byte >= 0x80)
      out += fmt::format("\\{:03o}", byte);
    else
      out.append(c == '\\' ? 2 : 1, c);
  }
}

void fail_byte_format(std::string_view format, Row& row) {
  row.fail(SqlState::kInvalidParameterValue, fmt::format("unrecognized encoding: \"{}\"", format));
}

void encode_bytes(std::string_view bytes, std::string_view format, std::string& out, Row& row) {
  if (equals_ignore_case(format, "hex")) return append_hex_bytes(bytes, out);
  if (equals_ignore_case(format, "base64")) return append_base64_lines(bytes, out);
  if (equals_ignore_case(format, "escape")) return append_escaped_bytes(bytes, out);
  fail_byte_format(format, row);
}

void decode_bytes(std::string_view text, std::string_view format, std::string& out, Row& row) {
  if (equals_ignore_case(format, "hex")) return append_parsed_bytes(parse_hex_bytes(text), out, row);
  if (equals_ignore_case(format, "escape")) return append_parsed_bytes(parse_escaped_bytes(text), out, row);
  if (!equals_ignore_case(format, "base64")) return fail_byte_format(format, row);
  std::string symbols(text);
  std::erase_if(symbols, [](char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; });
  const std::optional<weir::Bytes> bytes = base64_decode(symbols);
  if (!bytes) return row.fail(SqlState::kInvalidParameterValue, "invalid base64 sequence");
  out += as_text(*bytes);
}

// convert_from and convert_to. Text is UTF-8, so both only validate.
void convert_utf8(std::string_view bytes, std::string_view encoding, std::string& out, Row& row) {
  if (!equals_ignore_case(encoding, "utf8") && !equals_ignore_case(encoding, "utf-8"))
    return row.fail(SqlState::kFeatureNotSupported, fmt::format("encoding \"{}\" is not supported; use UTF8", encoding));
  for (std::string_view rest = bytes; !rest.empty();) {
    const Character character = first_character(rest);
    if (!character.is_valid || character.code == 0) {
      return row.fail(SqlState::kCharacterNotInRepertoire,
                      fmt::format("invalid byte sequence for encoding \"UTF8\": 0x{:02x}", character.code));
    }
    rest.remove_prefix(character.bytes);
  }
  out += bytes;
}

template <const EVP_MD* (*kAlgorithm)()>
void append_digest(std::string_view bytes, std::string& out, Row& row) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, kAlgorithm(), nullptr) != 1)
    return row.fail(SqlState::kInternalError, "OpenSSL could not compute the hash");
  out.append(digest.begin(), digest.begin() + size);
}

constexpr Function kByteFunctions[] = {
    {kCast, {kText}, kBytea, each<read_bytea>},
    {kCast, {kText}, kUuid, each<read_uuid>},
    {kCast, {kBytea}, kText, each<write_bytea>},
    {kCast, {kUuid}, kText, each<write_uuid>, false},
    {"||", {kBytea, kBytea}, kBytea, each<join_bytes>},
    {"length", {kBytea}, kInteger, each<bytea_length>, false},
    {"octet_length", {kBytea}, kInteger, each<bytea_length>, false},
    {"substring", {kBytea, kInteger}, kBytea, each<bytes_from>},
    {"substring", {kBytea, kInteger, kInteger}, kBytea, each<bytes_counted>},
    {"substr", {kBytea, kInteger}, kBytea, each<bytes_from>},
    {"substr", {kBytea, kInteger, kInteger}, kBytea, each<bytes_counted>},
    {"position", {kBytea, kBytea}, kInteger, each<position_in_bytes>, false},
    {"get_byte", {kBytea, kInteger}, kInteger, each<get_byte>},
    {"set_byte", {kBytea, kInteger, kInteger}, kBytea, each<set_byte>},
    {"md5", {kBytea}, kText, each<append_md5>},
    {"sha224", {kBytea}, kBytea, each<append_digest<EVP_sha224>>},
    {"sha256", {kBytea}, kBytea, each<append_digest<EVP_sha256>>},
    {"sha384", {kBytea}, kBytea, each<append_digest<EVP_sha384>>},
    {"sha512", {kBytea}, kBytea, each<append_digest<EVP_sha512>>},
    {"encode", {kBytea, kText}, kText, each<encode_bytes>},
    {"decode", {kText, kText}, kBytea, each<decode_bytes>},
    {"convert_from", {kBytea, kText}, kText, each<convert_utf8>},
    {"convert_to", {kText, kText}, kBytea, each<convert_utf8>},
};

}  // namespace

std::span<const Function> byte_functions() { return kByteFunctions; }

}  // namespace weir::columnar
