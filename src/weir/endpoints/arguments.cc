#include "weir/endpoints/arguments.h"

#include <algorithm>
#include <optional>
#include <span>

#include <fmt/core.h>

#include "weir/base/utf8.h"
#include "weir/columnar/expression/expression.h"

namespace weir::endpoints {
namespace {

using codec::JsonValue;
using columnar::TypeKind;
using sql::ParameterSource;
using Parameter = sql::Endpoint::Parameter;

constexpr size_t kQuotedNameBytesMax = 100;

// Converts `text` as a quoted literal is converted. Nullopt if it is invalid.
std::optional<columnar::Value> value_of_text(std::string text, const columnar::Type& type) {
  if (text.contains('\0') || !is_utf8(text)) return std::nullopt;
  if (type.kind == TypeKind::kText) return columnar::Value{type, std::move(text)};
  const Result<columnar::ExpressionPtr> cast = columnar::make_cast(columnar::make_literal({{}, std::move(text)}), type);
  Result<columnar::Value> value = cast ? columnar::constant(**cast) : fail(cast.error());
  return value ? std::optional(std::move(*value)) : std::nullopt;
}

// Nullopt for an array or an object, except as jsonb.
std::optional<std::string> literal_of(const JsonValue& value, bool is_json, TypeKind kind) {
  if (is_json && kind == TypeKind::kJsonb) return codec::json_text_of(value);
  if (value.kind == JsonValue::Kind::kBool) return value.flag ? "true" : "false";
  if (value.kind == JsonValue::Kind::kText || value.kind == JsonValue::Kind::kNumber) return value.text;
  return std::nullopt;
}

std::optional<std::string> array_literal_of(std::span<const JsonValue* const> elements, bool is_json, TypeKind kind) {
  std::string text = "{";
  for (const JsonValue* const element : elements) {
    if (text.size() > 1) text += ',';
    if (element->is_null()) {
      text += "NULL";
      continue;
    }
    const std::optional<std::string> literal = literal_of(*element, is_json, kind);
    if (!literal) return std::nullopt;
    text += '"';
    for (const char c : *literal) text.append(c == '"' || c == '\\' ? 1 : 0, '\\').push_back(c);
    text += '"';
  }
  return text + '}';
}

// `sent` has one value, or the elements of an array.
std::optional<columnar::Value> value_of_fields(std::vector<const JsonValue*> sent, bool is_json, const columnar::Type& type) {
  const JsonValue& first = *sent.front();
  if (sent.size() > 1 && (is_json || type.kind != TypeKind::kArray)) return std::nullopt;
  if (first.is_null()) return columnar::Value{type, {}};
  if (type.kind == TypeKind::kArray && first.kind == JsonValue::Kind::kArray) {
    sent.clear();
    for (const JsonValue& item : first.items) sent.push_back(&item);
  }
  std::optional<std::string> literal =
      type.kind == TypeKind::kArray ? array_literal_of(sent, is_json, type.element) : literal_of(first, is_json, type.kind);
  return literal ? value_of_text(std::move(*literal), type) : std::nullopt;
}

// A name with periods may also be a path: app_metadata.tenant.
const JsonValue* find_claim(const JsonValue* claims, std::string_view name) {
  while (claims != nullptr && claims->field(name) == nullptr && name.contains('.')) {
    claims = claims->field(name.substr(0, name.find('.')));
    name.remove_prefix(name.find('.') + 1);
  }
  return claims == nullptr ? nullptr : claims->field(name);
}

// The subjects "7" and "007" are different users, so they must not become the same number. A UUID also has many spellings.
bool has_canonical_text(const JsonValue& claim, const columnar::Type& type) {
  const columnar::Type scalar = type.kind == TypeKind::kArray ? columnar::element_of(type) : type;
  if (!columnar::is_number(scalar.kind) && scalar.kind != TypeKind::kUuid) return true;
  if (claim.kind == JsonValue::Kind::kArray)
    return std::ranges::all_of(claim.items, [&](const JsonValue& item) { return has_canonical_text(item, scalar); });
  if (claim.kind == JsonValue::Kind::kNumber && !columnar::is_integer(scalar.kind) && scalar.kind != TypeKind::kUuid) return true;
  const std::optional<columnar::Value> value = value_of_text(claim.text, scalar);
  const bool keeps_zeros = scalar.kind == TypeKind::kNumeric && claim.text.contains('.') && claim.text.ends_with('0');
  return value && !keeps_zeros && columnar::text_of(*value) == claim.text;
}

Result<columnar::Value> claim_argument(const Parameter& parameter, const JsonValue* claims) {
  const JsonValue* const claim = find_claim(claims, parameter.source_name);
  if (claim == nullptr || claim->is_null())
    return fail(ErrorCode::kPermissionDenied, fmt::format("the token has no claim \"{}\"", parameter.source_name));
  std::optional<columnar::Value> value = value_of_fields({claim}, true, parameter.type);
  if (value && has_canonical_text(*claim, parameter.type)) return std::move(*value);
  return fail(ErrorCode::kPermissionDenied,
              fmt::format("the claim \"{}\" is not of type {}", parameter.source_name, name_of(parameter.type)));
}

std::string parameter_text(const Parameter& parameter) {
  if (parameter.source == ParameterSource::kBody) return "body";
  const char* const noun = parameter.source == ParameterSource::kHeader  ? "header"
                           : parameter.source == ParameterSource::kField ? "field"
                                                                         : "parameter";
  return fmt::format("{} \"{}\"", noun, parameter.source_name);
}

Result<columnar::Value> request_argument(const Parameter& parameter, const http::Request& request, const SentFields& fields) {
  std::optional<columnar::Value> value;
  bool is_missing = false;
  if (parameter.source == ParameterSource::kBody) {
    is_missing = request.body.empty() && parameter.default_value;
    value = parameter.type.kind == TypeKind::kBytea ? columnar::Value{parameter.type, request.body}
                                                    : value_of_text(request.body, parameter.type);
  } else if (parameter.source == ParameterSource::kHeader) {
    const std::string* const text = request.field(parameter.source_name);
    is_missing = text == nullptr;
    if (text != nullptr) value = value_of_text(*text, parameter.type);
  } else {
    std::vector<const JsonValue*> sent;
    bool is_json = false;
    for (const SentField& field : fields) {
      if (field.name != parameter.source_name) continue;
      sent.push_back(&field.value);
      is_json = is_json || field.is_json;
    }
    is_missing = sent.empty();
    if (!is_missing) value = value_of_fields(std::move(sent), is_json, parameter.type);
  }
  if (is_missing) value = parameter.default_value;
  if (value) return std::move(*value);
  return fail(ErrorCode::kInvalidArgument, is_missing ? "missing " + parameter_text(parameter)
                                                      : fmt::format("invalid {}: expected one value of type {}",
                                                                    parameter_text(parameter), name_of(parameter.type)));
}

Result<void> check_field_names(const sql::Endpoint& endpoint, const SentFields& fields) {
  for (const SentField& field : fields) {
    const auto found = std::ranges::find(endpoint.parameters, field.name, &Parameter::name);
    if (found != endpoint.parameters.end() && found->source == ParameterSource::kRequest) continue;
    return fail(ErrorCode::kInvalidArgument, fmt::format("unknown parameter \"{}\"", field.name.substr(0, kQuotedNameBytesMax)));
  }
  return {};
}

}  // namespace

Result<std::vector<columnar::Value>> arguments_of(const sql::Endpoint& endpoint, const http::Request& request,
                                                  const JsonValue* claims) {
  const auto has = [&](ParameterSource source) {
    return std::ranges::count(endpoint.parameters, source, &Parameter::source) > 0;
  };
  WEIR_TRY(SentFields named, url_fields(request));
  SentFields of_body;
  if (has(ParameterSource::kField) || !has(ParameterSource::kBody)) {
    WEIR_TRY(of_body, body_fields(request));
  }
  // With FROM FIELD, the sender decides which fields the body has.
  if (!has(ParameterSource::kField)) {
    for (SentField& field : of_body) {
      if (claims == nullptr || field.name != sql::kTokenField) named.push_back(std::move(field));
    }
  }
  WEIR_CHECK(check_field_names(endpoint, named));
  std::vector<columnar::Value> values;
  values.reserve(endpoint.parameters.size() + 1);  // now() may follow
  for (const Parameter& parameter : endpoint.parameters) {
    const SentFields& fields = parameter.source == ParameterSource::kField ? of_body : named;
    WEIR_TRY(values.emplace_back(), parameter.source == ParameterSource::kClaim ? claim_argument(parameter, claims)
                                                                                : request_argument(parameter, request, fields));
  }
  return values;
}

}  // namespace weir::endpoints
