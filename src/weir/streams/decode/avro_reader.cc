#include "weir/streams/decode/avro_reader.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <map>
#include <set>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/columnar/array.h"
#include "weir/schema/limits.h"
#include "weir/schema/value_text.h"

namespace weir::streams {

using columnar::TypeKind;
using schema::AvroKind;

namespace {

constexpr size_t kArrayElementBytes = 16;  // while an array is built, also for a NULL

// A required field may have been renamed if the writer has an unknown field that cannot simply have been added.
std::string missing_avro_field_error(std::span<const schema::AvroField> fields, std::span<const FieldColumn> columns) {
  std::set<size_t> read;
  for (const FieldColumn& column : columns) read.insert(column.field);
  for (size_t i = 0; i < fields.size() && fields[i].constant_json.empty(); ++i) {
    if (read.contains(i) || (fields[i].default_json && fields[i].aliases.empty())) continue;
    return fmt::format(
        "it has no default, and the record has the unknown field \"{}\" instead; if the schema has changed, run ALTER SOURCE "
        "... REFRESH, or declare the columns",
        schema::shortened(fields[i].name, schema::kNameBytesMax));
  }
  return {};
}

bool add_exact_double(columnar::ColumnBuilder& into, double value) {
  if (into.type().kind == TypeKind::kFloat4 && !std::isnan(value) && double{static_cast<float>(value)} != value) return false;
  into.add(value);
  return true;
}

}  // namespace

uint32_t without_null_branch(const schema::AvroSchema& schema, uint32_t type) {
  const schema::AvroType& whole = schema.types[type];
  if (whole.kind != AvroKind::kUnion) return type;
  std::vector<uint32_t> others = whole.children;
  std::erase_if(others, [&](uint32_t branch) { return schema.types[branch].kind == AvroKind::kNull; });
  return others.size() == 1 ? others.front() : type;
}

const schema::AvroField* change_event_row(const schema::AvroSchema& schema) {
  const std::vector<schema::AvroField>& fields = schema.types[without_null_branch(schema, schema.root)].fields;
  const auto before = std::ranges::find(fields, "before", &schema::AvroField::name);
  const auto after = std::ranges::find(fields, "after", &schema::AvroField::name);
  const auto op = std::ranges::find(fields, "op", &schema::AvroField::name);
  if (before == fields.end() || after == fields.end() || op == fields.end()) return nullptr;
  const uint32_t row = without_null_branch(schema, after->type);
  const bool is_event = schema.types[row].kind == AvroKind::kRecord && without_null_branch(schema, before->type) == row &&
                        schema.types[without_null_branch(schema, op->type)].kind == AvroKind::kString;
  return is_event ? &*after : nullptr;
}

Result<uint32_t> take_avro_branch(const schema::AvroSchema& schema, std::string_view& data) {
  const std::vector<uint32_t>& branches = schema.types[schema.root].children;
  Reader in(as_bytes(data));
  const auto branch = static_cast<size_t>(in.varlong());
  if (in.failed() || branch >= branches.size()) return schema::invalid("the Avro data does not start with a branch of its union");
  data = as_text(in.rest());
  return branches[branch];
}

AvroReader::AvroReader(const schema::AvroSchema& schema, uint32_t type, const FieldColumns& columns, size_t scalar_column)
    : schema_(schema), row_(columns.row), root_{type} {
  for (uint32_t i = 0; i < schema.types.size(); ++i) {
    const schema::AvroType& one = schema.types[i];
    nodes_.push_back({one.kind, avro_encoding(one), without_null_branch(schema, i) != i, one.children});
  }
  if (nodes_[without_null_branch(schema, type)].kind == AvroKind::kRecord) {
    plan_fields(root_, columns);
    return;
  }
  root_.column = scalar_column;
  has_columns_ = scalar_column != RowWriter::kNoColumn || (type != schema.root && nodes_[type].kind == AvroKind::kNull);
}

void AvroReader::plan_fields(Step& record, const FieldColumns& columns) const {
  const uint32_t type = without_null_branch(schema_, record.type);
  if (nodes_[type].kind != AvroKind::kRecord) return;
  for (const schema::AvroField& field : schema_.types[type].fields) record.fields.push_back({field.type});
  std::map<size_t, ReaderField> derived;
  for (const ReaderField& field : columns.source.format->reader_fields) {
    if (field.record.empty() && !columns.is_key) derived.emplace(row_.find(RowWriter::kNoColumn, field.column), field);
  }
  const std::vector<FieldColumn> found = columns.of(type, record.column);
  const std::string error = missing_avro_field_error(schema_.types[type].fields, found);
  for (const auto& [column, field, known, overrides] : found) {
    if (field == kUnmatched) {
      const bool is_json =
          derived[column].is_composite || (row_.field(column).type.kind == TypeKind::kJsonb && known->kind != 0 &&
                                           known->default_encoding.kind != FieldEncoding::Kind::kString);
      const bool is_plain = is_json && !row_.is_row(column);
      record.missing.push_back({column, is_plain ? known->default_json : known->column_default,
                                is_plain ? FieldEncoding() : known->default_encoding, overrides,
                                derived[column].is_required && known->default_json.empty() ? error : ""});
      continue;
    }
    Step& first = record.fields[field];
    Step& step = first.column == RowWriter::kNoColumn ? first : first.copies.emplace_back(first.type);
    step.column = column;
    step.is_composite = derived[column].is_composite;
    if (row_.is_row(column)) plan_fields(step, columns);
    first.is_simple = !first.is_composite && first.fields.empty() && first.copies.empty();
  }
}

void AvroReader::set_missing(const Step& record) {
  for (const auto& [column, json, encoding, overrides, error] : record.missing) {
    if (row_.is_wanted(column) && !error.empty()) row_.reject_because(column, error);
    if (!json.empty() && (overrides || !row_.is_wanted(column) || !row_.is_set(column))) row_.set_json(column, json, encoding);
  }
}

void AvroReader::read_field(const Step& step) {
  for (const Step& copy : step.copies) {
    const ByteView rest = in_.rest();
    const uint64_t values_left = values_left_;
    read_step(copy);
    if (in_.failed()) return;
    in_ = Reader(rest);
    values_left_ = values_left;
  }
  read_step(step);
}

Result<std::string> AvroReader::json_since(uint32_t type, ByteView rest) {
  return schema::avro_to_json(schema_, type, since(rest), bytes_left_);
}

bool AvroReader::spend_bytes(size_t bytes) {
  bytes_left_ -= std::min(bytes, bytes_left_);
  return bytes_left_ > 0;
}

void AvroReader::fail_too_large() {
  has_too_many_values_ = has_too_many_values_ || !in_.failed();
  in_.fail();
}

void AvroReader::start(std::string_view payload) {
  in_ = Reader(as_bytes(payload));
  values_left_ = bytes_left_ = bytes_max_ = schema::json_bytes_max(payload.size());
  has_too_many_values_ = is_too_deep_ = false;
}

Result<void> AvroReader::end() const {
  if (has_too_many_values_) {
    return schema::invalid(
        fmt::format("the Avro data exceeds the limit of {} values for a record of this size, or was written with another schema",
                    bytes_max_));
  }
  if (is_too_deep_) return schema::nested_too_deeply();
  if (in_.failed()) return schema::invalid("the Avro data is truncated, or was written with another schema");
  if (in_.remaining() > 0)
    return schema::invalid(fmt::format("the Avro data has {} bytes after the end of the value", in_.remaining()));
  return {};
}

// After a failure, returns any type.
inline uint32_t AvroReader::read_branch(const Node& node) {
  const auto branch = static_cast<size_t>(in_.varlong());
  if (branch < node.children.size()) return node.children[branch];
  return static_cast<uint32_t>(in_.fail());
}

uint64_t AvroReader::read_block_count() {
  const int64_t header = in_.varlong();
  if (header < 0) in_.varlong();  // the size of the block in bytes
  const uint64_t count = header < 0 ? -static_cast<uint64_t>(header) : static_cast<uint64_t>(header);
  if (count > values_left_) fail_too_large();
  if (in_.failed()) return 0;
  values_left_ -= count;
  return count;
}

void AvroReader::skip(uint32_t type, size_t depth) {
  const Node& node = nodes_[type];
  switch (node.kind) {
    case AvroKind::kNull: return;
    case AvroKind::kBoolean: return in_.skip(1);
    case AvroKind::kInt:
    case AvroKind::kLong:
    case AvroKind::kEnum: in_.varlong(); return;
    case AvroKind::kFloat: return in_.skip(sizeof(float));
    case AvroKind::kDouble: return in_.skip(sizeof(double));
    case AvroKind::kBytes:
    case AvroKind::kString: read_bytes(); return;
    case AvroKind::kFixed: return in_.skip(schema_.types[type].size);
    default: break;
  }
  const size_t cost = node.kind == AvroKind::kRecord ? schema_.types[type].fields.size() : 0;
  if (depth > schema::kDepthMax && !in_.failed()) {
    is_too_deep_ = true;
    in_.fail();
  }
  if (cost > values_left_) fail_too_large();
  if (in_.failed()) return;
  values_left_ -= cost;
  if (node.kind == AvroKind::kUnion) return skip(read_branch(node), depth + 1);
  if (node.kind == AvroKind::kRecord) {
    for (const schema::AvroField& field : schema_.types[type].fields) skip(field.type, depth + 1);
    return;
  }
  for (uint64_t count = read_block_count(); count > 0; count = count == 1 ? read_block_count() : count - 1) {
    if (node.kind == AvroKind::kMap) read_bytes();
    skip(node.children[0], depth + 1);
    if (in_.failed()) return;
  }
}

bool AvroReader::add_bytes(uint32_t type, std::string_view bytes, columnar::ColumnBuilder& into) const {
  constexpr size_t kUuidBytes = 16;
  const TypeKind kind = into.type().kind;
  const schema::AvroLogical logical = schema_.types[type].logical;
  if (logical == schema::AvroLogical::kDecimal) {
    const int32_t scale = nodes_[type].encoding.scale;
    const bool may_round = kind == TypeKind::kFloat4 || (into.type().precision > 0 && scale > into.type().scale);
    return !(is_exact_ && may_round) && add_decimal_field(into, bytes, scale);  // add_value() then checks its JSON
  }
  if (logical == schema::AvroLogical::kDuration && kind == TypeKind::kInterval) {
    const auto part = [&](size_t index) {
      return static_cast<int64_t>(schema::little_endian(as_bytes(bytes.substr(4 * index, 4))));
    };
    if (part(0) > INT32_MAX || part(1) > INT32_MAX) return false;
    into.add(columnar::Interval{static_cast<int32_t>(part(0)), static_cast<int32_t>(part(1)), part(2) * 1000});
    return true;
  }
  if (kind != TypeKind::kBytea && (kind != TypeKind::kUuid || bytes.size() != kUuidBytes))
    return logical == schema::AvroLogical::kNone && add_text_field(into, bytes, row_.time_unit());
  into.add_text(bytes);
  return true;
}

bool AvroReader::add_array(const Node& node, columnar::ColumnBuilder& into) {
  columnar::ColumnBuilder elements(columnar::element_of(into.type()));
  bool fits = true;
  for (uint64_t count = read_block_count(); count > 0 && !in_.failed(); count = count == 1 ? read_block_count() : count - 1) {
    fits = fits && spend_bytes(kArrayElementBytes);
    if (fits)
      fits = add_value(node.children[0], elements);
    else
      skip(node.children[0], 1);
  }
  if (fits) into.add_text(columnar::array_from(*elements.finish()));
  return fits;
}

// Consumes a value. Combinations of types that have no direct conversion are converted through JSON.
bool AvroReader::add_value(uint32_t type, columnar::ColumnBuilder& into) {
  const Node& node = nodes_[type];
  const TypeKind kind = into.type().kind;
  const ByteView rest = in_.rest();
  switch (node.kind) {
    case AvroKind::kNull: into.add_null(); return true;
    case AvroKind::kInt:
    case AvroKind::kLong: return add_integer_field(into, in_.varlong(), node.encoding, row_.time_unit());
    case AvroKind::kString:
      if (kind == TypeKind::kBytea) break;
      return add_text_field(into, read_bytes(), row_.time_unit());
    case AvroKind::kEnum: {
      const std::vector<std::string>& symbols = schema_.types[type].symbols;
      const auto symbol = static_cast<size_t>(in_.varlong());
      return symbol < symbols.size() && spend_bytes(symbols[symbol].size()) &&
             add_text_field(into, symbols[symbol], row_.time_unit());
    }
    case AvroKind::kBoolean:
      if (kind != TypeKind::kBoolean) break;
      if (const auto byte = in_.integer<uint8_t>(); byte <= 1) {
        into.add(byte == 1);
        return true;
      }
      return false;
    case AvroKind::kFloat:
      if (!columnar::is_float(kind)) break;
      into.add(double{std::bit_cast<float>(std::byteswap(in_.u32()))});
      return true;
    case AvroKind::kDouble:
      if (kind != TypeKind::kFloat8 && (kind != TypeKind::kFloat4 || !is_exact_)) break;
      return add_exact_double(into, std::bit_cast<double>(std::byteswap(in_.integer<uint64_t>())));
    case AvroKind::kUnion:
      if (kind == TypeKind::kJsonb && !node.is_optional) break;
      type = read_branch(node);
      return !in_.failed() && add_value(type, into);
    case AvroKind::kArray:
      if (kind != TypeKind::kArray) break;
      return add_array(node, into);
    default: break;
  }
  const bool is_binary = node.kind == AvroKind::kFixed || node.kind == AvroKind::kBytes || node.kind == AvroKind::kString;
  if (is_binary && kind != TypeKind::kJsonb) {
    const std::string_view bytes = node.kind == AvroKind::kFixed ? as_text(in_.bytes(schema_.types[type].size)) : read_bytes();
    if (in_.failed()) return false;
    if (add_bytes(type, bytes, into)) return true;
    if (schema_.types[type].logical == schema::AvroLogical::kNone) return false;
  } else {
    skip(type, 0);
  }
  const Result<std::string> json = json_since(type, rest);
  if (json && *json == "null") into.add_null();
  const bool is_decimal = node.encoding.kind == FieldEncoding::Kind::kScaledDecimal;
  const FieldEncoding encoding = is_decimal ? node.encoding : FieldEncoding();
  if (!json || (is_exact_ && would_round_json_field(into.type(), *json, encoding))) return false;
  return *json == "null" || add_json_field(into, *json, encoding, row_.time_unit());
}

// The general case: any column, and a value that may be a placeholder or may not fit.
void AvroReader::read_value(uint32_t type, size_t column) {
  const ByteView rest = in_.rest();
  const AvroKind kind = nodes_[type].kind;
  const bool may_be_placeholder =
      row_.has_placeholders() && (kind == AvroKind::kString || kind == AvroKind::kBytes || kind == AvroKind::kArray);
  if (row_.is_row(column) || may_be_placeholder) {
    constexpr size_t kPlaceholderBytesMin = 28, kPlaceholderBytesMax = 64;
    const uint64_t values_left = values_left_;
    skip(type, 0);
    const std::string_view value = since(rest);
    if (row_.is_row(column) || (value.size() >= kPlaceholderBytesMin && value.size() <= kPlaceholderBytesMax)) {
      const Result<std::string> json = schema::avro_to_json(schema_, type, value, bytes_left_);
      if (row_.is_row(column)) return row_.set_json(column, json.value_or("invalid data"), {FieldEncoding::Kind::kText});
      if (json && row_.take_placeholder(column, *json)) return;
    }
    if (in_.failed() || !row_.is_wanted(column)) return;
    in_ = Reader(rest);
    values_left_ = values_left;
  }
  if (!row_.is_wanted(column)) return skip(type, 0);
  is_exact_ = row_.is_exact(column);
  if (add_value(type, row_.open(column))) return;
  reject(column, schema::avro_to_json(schema_, type, since(rest), bytes_left_).value_or("invalid data"));
}

void AvroReader::reject(size_t column, std::string_view value) {
  if (bytes_left_ > 0) return row_.reject(column, value);
  row_.reject_because(column,
                      fmt::format("the decoded values exceed the limit of {} bytes for a record of this size", bytes_max_));
}

void AvroReader::read_step(const Step& step) {
  uint32_t type = step.type;
  if (nodes_[type].is_optional) {
    type = read_branch(nodes_[type]);
    if (nodes_[type].kind == AvroKind::kNull || in_.failed()) return;
  }
  const bool is_json = step.is_composite && !row_.has_placeholders();
  if (step.fields.empty() && !is_json) return step.column == RowWriter::kNoColumn ? skip(type, 0) : read_value(type, step.column);
  const ByteView rest = in_.rest();
  if (is_json) skip(type, 0);
  for (const Step& field : step.fields) {
    if (!field.is_simple) {
      read_field(field);
      continue;
    }
    const uint32_t branch = nodes_[field.type].is_optional ? read_branch(nodes_[field.type]) : field.type;
    const AvroKind kind = nodes_[branch].kind;
    if (in_.failed()) return;
    if (branch != field.type && kind == AvroKind::kNull) continue;
    if (field.column != RowWriter::kNoColumn &&
        (row_.is_wanted(field.column) || row_.is_row(field.column) || row_.has_placeholders()))
      read_value(branch, field.column);
    else if (kind == AvroKind::kLong || kind == AvroKind::kInt)
      in_.varlong();
    else if (kind == AvroKind::kString || kind == AvroKind::kBytes)
      read_bytes();
    else
      skip(branch, 0);
  }
  if (step.column == RowWriter::kNoColumn) return;
  set_missing(step);
  row_.set_present(step.column);
  if (!row_.is_wanted(step.column)) return;
  const Result<std::string> json = json_since(type, rest);
  if (json && *json == "null") return;
  if (!json || !add_json_field(row_.open(step.column), *json, {}, row_.time_unit())) reject(step.column, "invalid data");
}

Result<void> AvroReader::read(std::string_view payload) {
  if (!has_columns_)
    return schema::invalid(fmt::format("expected an Avro record, not a value of type {}", schema_.types[root_.type].name));
  // The registry's serializers write a value of the schema "bytes" without its length.
  if (nodes_[root_.type].kind == AvroKind::kBytes && schema_.types[root_.type].logical == schema::AvroLogical::kNone) {
    if (row_.is_wanted(root_.column) && !add_bytes(root_.type, payload, row_.open(root_.column)))
      row_.reject(root_.column, payload);
    return {};
  }
  start(payload);
  read_step(root_);
  if (!root_.missing.empty()) set_missing(root_);
  return end();
}

Result<ChangeEventParts> AvroReader::split_event(std::string_view payload) {
  start(payload);
  const auto unwrapped = [&](uint32_t type) { return nodes_[type].is_optional ? read_branch(nodes_[type]) : type; };
  ChangeEventParts parts;
  for (const schema::AvroField& field : schema_.types[unwrapped(schema_.root)].fields) {
    const uint32_t type = unwrapped(field.type);
    const ByteView rest = in_.rest();
    if (field.name == "op" && nodes_[type].kind == AvroKind::kString)
      parts.op = read_bytes();
    else
      skip(type, 0);
    if (field.name == "before") parts.before = since(rest);
    if (field.name == "after") parts.after = since(rest);
    if (field.name == "transaction") parts.transaction = since(rest);
  }
  WEIR_CHECK(end());
  return parts;
}

}  // namespace weir::streams
