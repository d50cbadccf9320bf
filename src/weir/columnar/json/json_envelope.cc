#include "weir/columnar/json/json_envelope.h"

#include <algorithm>

#include "weir/base/text.h"
#include "weir/columnar/json/json_scan.h"

namespace weir::columnar {
namespace {

constexpr size_t kRegistryPrefixBytes = 5;

// Consumes `token` and the whitespace before it.
inline bool take_envelope_token(std::string_view& text, std::string_view token) {
  while (!text.empty() && (text[0] == ' ' || text[0] == '\n' || text[0] == '\r' || text[0] == '\t')) text.remove_prefix(1);
  if (!text.starts_with(token)) return false;
  text.remove_prefix(token.size());
  return true;
}

// Empty unless `text` is an object with exactly the two fields, in either order.
std::string_view envelope_payload(std::string_view text) {
  std::string_view schema, payload;
  for (const std::string_view before : {"{", ","}) {
    if (!take_envelope_token(text, before)) return {};
    const bool is_schema = take_envelope_token(text, R"("schema")");
    if ((!is_schema && !take_envelope_token(text, R"("payload")")) || !take_envelope_token(text, ":")) return {};
    const std::string_view value = text.substr(0, detail::end_of_value(text));
    (is_schema ? schema : payload) = trim(value);
    text.remove_prefix(value.size());
  }
  const bool is_schema = schema == "null" || (schema.starts_with('{') && schema.contains(R"("type")"));
  return is_schema && trim(text) == "}" ? payload : std::string_view();
}

}  // namespace

bool is_envelope_field(std::string_view name) {
  return equals_ignore_case(name, "schema") || equals_ignore_case(name, "payload");
}

std::string_view unwrap_json(std::string_view record, std::span<const Field> columns) {
  if (record.size() > 2 && record[0] == '{' && record[1] == '"' && record[2] != 's' && record[2] != 'p') return record;
  if (has_registry_prefix(record) && record[kRegistryPrefixBytes] == '{') record.remove_prefix(kRegistryPrefixBytes);
  const std::string_view payload = envelope_payload(record);
  if (payload.empty() || std::ranges::any_of(columns, is_envelope_field, &Field::name)) return record;
  return payload;
}

}  // namespace weir::columnar
