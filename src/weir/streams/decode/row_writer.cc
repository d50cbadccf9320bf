#include "weir/streams/decode/row_writer.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/codec/json.h"
#include "weir/columnar/json/json_nulls.h"
#include "weir/columnar/json/json_text.h"
#include "weir/columnar/json/json_value.h"
#include "weir/schema/value_text.h"
#include "weir/streams/decode/change_event.h"
#include "weir/streams/decode/json_members.h"
#include "weir/streams/record_format.h"
#include "weir/streams/source/source_fields.h"

namespace weir::streams {
namespace {

std::string field_excerpt(std::string_view value) {
  constexpr size_t kExcerptBytesMax = 60;
  return is_utf8_field(value) ? schema::shortened(value, kExcerptBytesMax) : "invalid UTF-8";
}

// The placeholder as a string, as bytes, and in arrays of strings, UUIDs and integers.
bool is_placeholder_json(std::string_view json) {
  if (json.size() < kUnavailableValue.size() || (json.front() != '"' && json.front() != '[')) return false;
  constexpr std::string_view kBase64 = "X19kZWJleml1bV91bmF2YWlsYWJsZV92YWx1ZQ==";
  constexpr std::string_view kUuid = "b68a35a7-17ad-35b3-af2a-ae46edb4545a";
  constexpr std::string_view kCodes =
      "95,95,100,101,98,101,122,105,117,109,95,117,110,97,118,97,105,108,97,98,108,101,95,118,97,108,117,101";
  const std::string_view inside = json.front() == '[' ? trim(json, "[]\" ") : json.substr(1, json.size() - 2);
  if (inside == kUnavailableValue || inside == kBase64) return true;
  if (json.front() != '[' || !inside.starts_with("95,")) return json.front() == '[' && inside == kUuid;
  std::string codes(inside);
  std::erase(codes, ' ');
  return codes == kCodes;
}

}  // namespace

// A field that has the name of a system column has a column with another name.
std::vector<columnar::JsonColumn> record_layout(const SourceDefinition& source) {
  std::vector<columnar::JsonColumn> layout;
  for (size_t i = 0; i < source.declared; ++i)
    layout.push_back(source.fields != nullptr ? source.fields->layout[i]
                                              : columnar::JsonColumn{.name = source.schema->fields[i].name});
  for (const ReaderField& field : source.format->reader_fields) {
    if (!field.record.empty() || field.aliases.empty()) continue;
    const std::optional<size_t> column = source.schema->find(field.column);
    if (column && source.schema->find(field.aliases.front()).value_or(0) >= source.declared)
      layout[*column].name = field.aliases.front();
  }
  return layout;
}

RowWriter::RowWriter(const SourceDefinition& source, std::span<const size_t> columns)
    : schema_(source.schema), time_unit_(source.time_unit), columns_(source.declared + 1), projected_(source.declared) {
  using Kind = columnar::JsonColumn::Kind;
  const std::vector<columnar::JsonColumn> layout = record_layout(source);
  for (size_t i = 0; i < source.declared; ++i) {
    const columnar::JsonColumn& place = layout[i];
    projected_[i] = place.kind != Kind::kNone && std::ranges::binary_search(columns, i) ? 1 : 0;
    (projected_[i] != 0 ? filled_ : omitted_).push_back(i);
    ColumnInfo& parent = columns_[place.parent.value_or(source.declared)];
    if (place.kind == Kind::kPresence) parent.presence = i;
    if (place.kind != Kind::kValue && place.kind != Kind::kObject) continue;
    parent.by_name.emplace(place.name, i);
    if (!place.parent) parent.by_name.emplace(field(i).name, i);
    parent.by_lowercase_name.insert_or_assign(ascii_lower(place.name), i);
    parent.by_lowercase_name.emplace(ascii_lower(schema_name_of(place.name)), i);
  }
  for (const ReaderField& derived : source.format->reader_fields) {
    const size_t column = derived.record.empty() ? find(kNoColumn, derived.column) : kNoColumn;
    if (column == kNoColumn || !source.format->follows_versions) continue;
    const columnar::Type& type = field(column).type;
    const columnar::TypeKind kind = type.kind == columnar::TypeKind::kArray ? type.element : type.kind;
    columns_[column].is_exact = columnar::is_number(kind);
    has_exact_reals_ = has_exact_reals_ || kind == columnar::TypeKind::kFloat4;
  }
  lift_restriction();
}

size_t RowWriter::find(size_t parent, std::string_view name) const {
  const ColumnInfo& row = info(parent);
  if (const auto exact = row.by_name.find(name); exact != row.by_name.end()) return exact->second;
  const auto close = row.by_lowercase_name.find(ascii_lower(name));
  return close == row.by_lowercase_name.end() ? kNoColumn : close->second;
}

void RowWriter::begin(columnar::BatchBuilder& rows, std::vector<columnar::FieldError>& errors) {
  if (rows.rows() == 0 && !omitted_.empty()) rows.omit(omitted_);
  rows_ = &rows;
  errors_ = &errors;
  has_placeholders_ = false;
  unavailable_.clear();
  lift_restriction();
}

void RowWriter::restrict_to(std::span<const size_t> columns) {
  restricted_.assign(projected_.size(), 0);
  for (const size_t column : columns) restricted_[column] = projected_[column];
  wanted_ = restricted_.data();
}

void RowWriter::clear(size_t column) {
  rows_->column(column).truncate(rows_->rows());
  std::erase_if(*errors_, [&](const columnar::FieldError& error) { return error.column == column; });
}

void RowWriter::reject(size_t column, std::string_view value, std::string_view hint) {
  const columnar::Type& type = field(column).type;
  if (hint.empty() && is_exact(column))
    hint = "; if the field has a wider type, run ALTER SOURCE ... REFRESH, or declare the columns";
  reject_because(column, fmt::format("cannot parse {} as {}{}{}", field_excerpt(value), name_of(type),
                                     columnar::detail::json_value_hint(type.kind, value, time_unit_), hint));
}

void RowWriter::reject_because(size_t column, std::string_view reason) {
  open(column).add_null();
  errors_->push_back({column, fmt::format("field {}: {}", field(column).name, reason)});
}

bool RowWriter::reject_rounded(size_t column, std::string_view json, FieldEncoding encoding) {
  if (!is_exact(column) || !is_wanted(column) || !would_round_json_field(field(column).type, json, encoding)) return false;
  reject(column, json);
  return true;
}

void RowWriter::reject_row(size_t column, std::string_view value) {
  const ColumnInfo& row = columns_[column];
  if (is_wanted(column)) reject(column, value);
  if (row.presence != kNoColumn && is_wanted(row.presence)) reject(row.presence, value);
  for (const auto& [name, nested] : row.by_name) reject_row(nested, value);
}

void RowWriter::set_present(size_t row_column) {
  const size_t presence = columns_[row_column].presence;
  if (presence != kNoColumn && is_wanted(presence)) open(presence).add(true);
}

bool RowWriter::take_placeholder(size_t column, std::string_view json) {
  if (!has_placeholders_ || is_row(column) || !is_placeholder_json(json)) return false;
  unavailable_.push_back(column);
  return true;
}

void RowWriter::set_json(size_t column, std::string_view json, FieldEncoding encoding,
                         const std::map<size_t, FieldEncoding>& nested) {
  if (json == "null" || take_placeholder(column, json)) return;
  if (is_row(column)) {
    // A JSON column of a database arrives as a string.
    std::string unquoted;
    const bool is_quoted = encoding.kind != FieldEncoding::Kind::kPlain && json.size() > 2 && json.front() == '"';
    if (is_quoted && !columnar::append_unescaped(unquoted, json.substr(1, json.size() - 2))) return reject_row(column, json);
    if (!set_fields(column, is_quoted ? std::string_view(unquoted) : json,
                    is_quoted ? FieldEncodings() : FieldEncodings{encoding, nested}))
      return reject_row(column, json);
    set_present(column);
  }
  if (is_wanted(column) && !add_json_field(open(column), json, encoding, time_unit_)) reject(column, json);
}

Result<void> RowWriter::set_fields(size_t parent, std::string_view json, const FieldEncodings& encodings) {
  JsonMembers members(json);
  std::string unescaped;
  std::string_view json_nulls;
  while (members.next()) {
    std::string_view name = members.name();
    if (name.contains('\\')) {
      unescaped.clear();
      if (!columnar::append_unescaped(unescaped, name)) break;
      name = unescaped;
    }
    const size_t column = find(parent, name);
    if (column == kNoColumn && parent == kNoColumn && name == columnar::kJsonNullsField) json_nulls = members.value();
    if (column == kNoColumn) continue;
    const auto declared = encodings.by_column.find(column);
    const FieldEncoding encoding = declared == encodings.by_column.end() ? encodings.otherwise : declared->second;
    if (!reject_rounded(column, members.value(), encoding)) set_json(column, members.value(), encoding, encodings.by_column);
  }
  if (!json_nulls.empty()) set_json_nulls(json_nulls, json);
  if (members.is_complete()) return {};
  return fail(ErrorCode::kInvalidArgument, fmt::format("expected a JSON object, not {}", field_excerpt(json)));
}

Result<void> RowWriter::set_value(size_t scalar_column, std::string_view json, const FieldEncodings& encodings) {
  if (json.starts_with('{') || scalar_column == kNoColumn) return set_fields(kNoColumn, json, encodings);
  if (!reject_rounded(scalar_column, json, encodings.otherwise)) set_json(scalar_column, json, encodings.otherwise);
  return {};
}

void RowWriter::set_json_nulls(std::string_view list, std::string_view object) {
  for (const columnar::JsonNulls& nulls : columnar::parse_json_nulls(list)) {
    const size_t column = find(kNoColumn, nulls.column);
    if (column == kNoColumn || !is_wanted(column)) continue;
    const columnar::Type& type = field(column).type;
    if (type.kind == columnar::TypeKind::kJsonb && !is_set(column)) open(column).add_text("null");
    if (type.element != columnar::TypeKind::kJsonb) continue;
    for (JsonMembers members(object); members.next();) {
      std::string name;
      if (!columnar::append_unescaped(name, members.name()) || name != nulls.column) continue;
      if (const auto array = columnar::jsonb_array_with_nulls(members.value(), nulls.elements)) open(column).add_text(*array);
    }
  }
}

size_t RowWriter::batch_bytes() const {
  size_t bytes = 0;
  for (const size_t column : filled_) bytes += rows_->column(column).heap_bytes();
  return bytes;
}

void RowWriter::finish() {
  for (const size_t column : filled_) {
    if (!is_set(column)) rows_->column(column).add_null();
  }
}

}  // namespace weir::streams
