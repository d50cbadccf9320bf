#include "weir/columnar/json/json_reader.h"

#include <simdjson.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <span>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/columnar/json/json_parts.h"
#include "weir/columnar/json/json_text.h"
#include "weir/columnar/json/json_value.h"

namespace weir::columnar {

namespace {

// Producers usually write fields in a fixed order, so the reader caches the column of each position, up to this many.
constexpr size_t kSlotsMax = 256;
// Buffers are released after a record larger than this.
constexpr size_t kRetainedBytesMax = size_t{1} << 20;
constexpr size_t kShownBytesMax = 60;

// The field last seen at one position: its name as written, including the closing quote, and its column.
class FieldSlot {
 public:
  std::optional<size_t> column;
  bool is_exact = false;       // the name matches the column's case too
  bool is_json_nulls = false;  // kJsonNullsField

  void remember(std::string_view name) {
    name_ = name;
    head_ = 0;
    std::memcpy(&head_, name.data(), std::min(name.size(), kWord));
    head_mask_ = name.size() < kWord ? (uint64_t{1} << (8 * name.size())) - 1 : ~uint64_t{0};
  }
  // Always reads eight bytes, which is safe because the record is padded. Most names need at most two comparisons.
  bool matches(const char* begin) const {
    uint64_t head;
    std::memcpy(&head, begin, kWord);
    if (((head ^ head_) & head_mask_) != 0 || name_.empty()) return false;
    if (name_.size() <= kWord) return true;
    const size_t last = name_.size() - kWord;
    if (std::memcmp(begin + last, name_.data() + last, kWord) != 0) return false;
    return last <= kWord || std::memcmp(begin + kWord, name_.data() + kWord, last - kWord) == 0;
  }

 private:
  static constexpr size_t kWord = sizeof(uint64_t);

  std::string name_;
  uint64_t head_ = 0;  // its first eight bytes
  uint64_t head_mask_ = 0;
};

// Truncates a long value for an error message, at a character boundary.
std::string shortened(std::string_view value) {
  if (value.size() <= kShownBytesMax) return std::string(value);
  size_t size = kShownBytesMax;
  while (size > 0 && (static_cast<unsigned char>(value[size]) & 0xC0) == 0x80) --size;
  return std::string(value.substr(0, size)) + "...";
}

bool is_json_space(char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; }

std::unexpected<Error> invalid_json(std::string_view reason) {
  return fail(SqlState::kInvalidTextRepresentation, fmt::format("record is not valid JSON: {}", reason));
}

std::unexpected<Error> expected(std::string_view what, uint32_t at) {
  return invalid_json(fmt::format("expected {} at byte {}", what, at));
}

// Finds the offsets of a record's brackets, colons, commas, strings and other values, using simdjson's stage 1.
class StructureFinder {
 public:
  // Returns the offsets, followed by the size of `text`. They are valid until the next call. `text` must have simdjson's padding.
  Result<std::span<const uint32_t>> find(std::string_view text) {
    if (finder_ == nullptr || finder_->capacity() < text.size()) {
      const size_t capacity = std::max(text.size(), kFirstCapacityBytes);
      if (simdjson::get_active_implementation()->create_dom_parser_implementation(capacity, 1, finder_) != simdjson::SUCCESS)
        return invalid_json("the record is too large");
    }
    const auto* const bytes = reinterpret_cast<const uint8_t*>(text.data());
    if (const auto error = finder_->stage1(bytes, text.size(), simdjson::stage1_mode::regular))
      return invalid_json(simdjson::error_message(error));
    uint32_t* const places = finder_->structural_indexes.get();  // has more entries than the text has bytes
    places[finder_->n_structural_indexes] = static_cast<uint32_t>(text.size());
    return std::span<const uint32_t>(places, finder_->n_structural_indexes + 1);
  }
  void release() { finder_.reset(); }

 private:
  static constexpr size_t kFirstCapacityBytes = 4096;

  std::unique_ptr<simdjson::internal::dom_parser_implementation> finder_;
};

// Skips the value that starts at `at`; returns null if there is none. Brackets are only counted, not matched.
const uint32_t* skip_value(const char* record, const uint32_t* at) {
  switch (record[*at]) {
    case '\0':
    case ',':
    case ':':
    case ']':
    case '}': return nullptr;
    case '[':
    case '{': break;
    default: return at + 1;
  }
  for (size_t depth = 0;; ++at) {
    const char c = record[*at];
    if (c == '\0') return nullptr;
    if (c == '{' || c == '[') ++depth;
    if ((c == '}' || c == ']') && --depth == 0) return at + 1;
  }
}

}  // namespace

struct JsonReader::State {
  SchemaPtr schema;
  size_t columns;
  EpochUnit unit;
  std::vector<size_t> projection;  // ascending
  std::vector<size_t> unwanted;    // always NULL
  std::map<std::string, size_t, std::less<>> by_name;
  std::map<std::string, size_t, std::less<>> by_lowercase_name;
  std::vector<FieldSlot> slots = std::vector<FieldSlot>(kSlotsMax + 1);  // the last one is shared by all later fields
  StructureFinder finder;
  std::string record;                               // a copy with simdjson's padding
  std::string unescaped;                            // the last string that had escapes
  std::vector<const ColumnBuilder*> null_columns;   // the jsonb columns that are null in the current record
  std::vector<FieldError>* field_errors = nullptr;  // set for the current call

  Result<void> read_fields(std::string_view text, BatchBuilder& into);
  Result<void> read_field(const FieldSlot& slot, std::string_view value, BatchBuilder& into, size_t& missing);
  bool add_value(std::string_view value, ColumnBuilder& column);
  void set_json_nulls(std::string_view names, BatchBuilder& into) const;
  const FieldSlot& slot_of(size_t index, const char* name);
  std::unexpected<Error> type_error(std::string_view value, size_t column) const;
};

// `name` is terminated by its closing quote.
const FieldSlot& JsonReader::State::slot_of(size_t index, const char* name) {
  FieldSlot& slot = slots[std::min(index, kSlotsMax)];
  if (slot.matches(name)) return slot;
  const char* quote = name;
  for (; *quote != '"'; ++quote) quote += *quote == '\\' ? 1 : 0;
  slot.remember(std::string_view(name, quote + 1));
  slot.column.reset();
  slot.is_exact = false;
  slot.is_json_nulls = std::string_view(name, quote) == kJsonNullsField;
  std::string plain;
  if (!append_unescaped(plain, std::string_view(name, quote))) return slot;
  const auto exact = by_name.find(plain);
  slot.is_exact = exact != by_name.end();
  if (slot.is_exact) {
    slot.column = exact->second;
  } else if (const auto close = by_lowercase_name.find(ascii_lower(plain)); close != by_lowercase_name.end()) {
    slot.column = close->second;
  }
  // Fields are matched against all columns: which column a field belongs to must not depend on which ones are projected.
  if (slot.column && !std::ranges::binary_search(projection, *slot.column)) slot.column.reset();
  return slot;
}

std::unexpected<Error> JsonReader::State::type_error(std::string_view value, size_t column) const {
  const Field& field = schema->fields[column];
  const bool wants_unit = (field.type.kind == TypeKind::kTimestamp || field.type.kind == TypeKind::kTimestamptz) &&
                          unit == EpochUnit::kNone && value.find_first_not_of("-0123456789.") == std::string_view::npos;
  return fail(SqlState::kInvalidTextRepresentation,
              fmt::format("field {}: cannot parse {} as {}{}", field.name, shortened(value), name_of(field.type),
                          wants_unit ? "; to read numbers as timestamps, set time_unit on the source" : ""));
}

bool JsonReader::State::add_value(std::string_view value, ColumnBuilder& column) {
  if (value == "null") {
    column.add_null();
    if (column.type().kind == TypeKind::kJsonb) null_columns.push_back(&column);
    return true;
  }
  const bool is_nested = value.front() == '{' || value.front() == '[';
  if (is_nested && column.type().kind == TypeKind::kArray) return detail::add_json_array(column, value, unit);
  if (is_nested || column.type().kind == TypeKind::kJsonb) return detail::add_json_text(column, value);
  if (value.front() != '"') return detail::add_json_token(column, value, unit);
  std::string_view characters = value.substr(1, value.size() - 2);
  if (characters.find('\\') != std::string_view::npos) {
    unescaped.clear();
    if (!append_unescaped(unescaped, characters)) return false;
    characters = unescaped;
  }
  return detail::add_json_string(column, characters);
}

Result<void> JsonReader::State::read_field(const FieldSlot& slot, std::string_view value, BatchBuilder& into, size_t& missing) {
  ColumnBuilder& column = into.column(*slot.column);
  if (column.rows() == into.rows()) {
    --missing;
  } else {
    if (!slot.is_exact) return {};
    column.truncate(into.rows());
  }
  if (add_value(value, column)) return {};
  if (field_errors == nullptr) return type_error(value, *slot.column);
  field_errors->push_back({*slot.column, type_error(value, *slot.column).error().message()});
  column.truncate(into.rows());
  column.add_null();
  return {};
}

Result<void> JsonReader::State::read_fields(std::string_view text, BatchBuilder& into) {
  if (record.size() < text.size() + simdjson::SIMDJSON_PADDING) record.resize(text.size() + simdjson::SIMDJSON_PADDING);
  char* const bytes = record.data();
  std::memcpy(bytes, text.data(), text.size());
  bytes[text.size()] = '\0';  // matches no token, so parsing stops at the end
  WEIR_TRY(const std::span<const uint32_t> found, finder.find(std::string_view(bytes, text.size())));
  const uint32_t* at = found.data();
  if (bytes[*at++] != '{') return fail(SqlState::kInvalidTextRepresentation, "record is not a JSON object");
  size_t missing = projection.size();
  std::string_view json_nulls;
  null_columns.clear();
  for (size_t index = 0; bytes[*at] != '}'; ++index) {
    if (index != 0 && bytes[*at++] != ',') return expected("a comma or the end of the object", at[-1]);
    const char* const name = bytes + *at;
    if (*name != '"') return expected("a field name", *at);
    if (bytes[*++at] != ':') return expected("a colon", *at);
    const uint32_t begin = *++at;
    const uint32_t* const after = skip_value(bytes, at);
    if (after == nullptr) return expected("a value", begin);
    at = after;
    const FieldSlot& slot = slot_of(index, name + 1);
    if (!slot.column) {
      if (slot.is_json_nulls) json_nulls = std::string_view(bytes + begin, *at - begin);
      continue;
    }
    uint32_t end = *at;
    while (is_json_space(bytes[end - 1])) --end;
    WEIR_CHECK(read_field(slot, std::string_view(bytes + begin, end - begin), into, missing));
  }
  if (at + 2 != found.data() + found.size()) return invalid_json("unexpected content after the object");
  if (missing != 0) {
    for (const size_t column : projection) {
      if (into.column(column).rows() == into.rows()) into.column(column).add_null();
    }
  }
  if (!json_nulls.empty()) set_json_nulls(json_nulls, into);
  return {};
}

void JsonReader::State::set_json_nulls(std::string_view names, BatchBuilder& into) const {
  const auto list = names.front() == '[' ? jsonb_text(names) : std::nullopt;
  if (!list) return;
  for (JsonItems items(*list); items.next();) {
    std::string name;
    append_json_characters(name, items.value());
    const auto found = by_name.find(name);
    if (found == by_name.end() || into.column(found->second).type().kind != TypeKind::kJsonb) continue;
    ColumnBuilder& column = into.column(found->second);
    // Another program may have changed the value and kept the list.
    if (std::ranges::find(null_columns, &column) == null_columns.end()) continue;
    column.truncate(into.rows());
    column.add_text("null");
  }
}

JsonReader::JsonReader(SchemaPtr schema, size_t columns, EpochUnit unit, std::optional<std::vector<size_t>> projection,
                       std::span<const JsonColumn>)
    : state_(std::make_unique<State>()) {
  WEIR_ASSERT(columns <= schema->fields.size(), columns, schema->fields.size());
  state_->columns = columns;
  state_->unit = unit;
  for (size_t i = 0; i < columns; ++i) {
    const bool is_wanted = !projection || std::ranges::find(*projection, i) != projection->end();
    (is_wanted ? state_->projection : state_->unwanted).push_back(i);
    const std::string& name = schema->fields[i].name;
    state_->by_name.emplace(name, i);
    state_->by_lowercase_name.emplace(ascii_lower(name), i);
  }
  state_->schema = std::move(schema);
}

JsonReader::~JsonReader() = default;

Result<void> JsonReader::read(std::string_view record, BatchBuilder& into, std::vector<FieldError>* field_errors) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  if (record.starts_with(kByteOrderMark)) record.remove_prefix(kByteOrderMark.size());
  if (!state_->unwanted.empty() && !into.has_omitted_columns()) into.omit(state_->unwanted);
  const uint32_t row = into.rows();
  state_->field_errors = field_errors;
  auto read = state_->read_fields(record, into);
  if (!read) {
    for (size_t i = 0; i < state_->columns; ++i) into.column(i).truncate(row);
  }
  if (record.size() > kRetainedBytesMax) {
    state_->finder.release();
    state_->record = std::string();
  }
  return read;
}

}  // namespace weir::columnar
