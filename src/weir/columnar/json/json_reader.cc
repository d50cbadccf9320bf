#include "weir/columnar/json/json_reader.h"

#include <simdjson.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/columnar/json/json_envelope.h"
#include "weir/columnar/json/json_nulls.h"
#include "weir/columnar/json/json_template.h"
#include "weir/columnar/json/json_text.h"
#include "weir/columnar/json/json_value.h"
#include "weir/columnar/json/jsonb_writer.h"
#include "weir/columnar/json/template_cache.h"
#include "weir/columnar/padded_text.h"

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
  std::optional<size_t> column;  // if it is projected, or an object with columns of its own
  bool is_exact = false;         // the name matches the column's case too
  bool is_json_nulls = false;    // kJsonNullsField

  void remember(std::string_view name) {
    name_ = name;
    head_ = 0;
    std::memcpy(&head_, name.data(), std::min(name.size(), kWord));
    head_mask_ = name.size() < kWord ? (uint64_t{1} << (8 * name.size())) - 1 : ~uint64_t{0};
  }
  // Always reads eight bytes, which is safe because the record is padded. Most names need at most two comparisons.
  bool matches(const char* begin, size_t bytes_left) const {
    uint64_t head;
    std::memcpy(&head, begin, kWord);
    if (((head ^ head_) & head_mask_) != 0 || name_.empty()) return false;
    if (name_.size() <= kWord) return true;
    if (name_.size() > bytes_left) return false;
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
  size = character_start(value, size);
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

// The record's own object, or one that is nested in it and has columns.
struct ObjectColumns {
  std::map<std::string, size_t, std::less<>> by_name;
  std::map<std::string, size_t, std::less<>> by_lowercase_name;
  std::vector<FieldSlot> slots;    // the last of kSlotsMax + 1 is shared by all later fields
  std::vector<size_t> projected;   // the projected columns within it, at any depth, and its own
  std::vector<size_t> nested;      // the columns of the objects within it, at any depth
  std::optional<size_t> presence;  // its kPresence column, if that is projected
  bool is_projected = false;       // its own column is
  uint64_t last_record = 0;        // the number of the last record that had this field
};

}  // namespace

struct JsonReader::State {
  SchemaPtr schema;
  EpochUnit unit;
  std::vector<size_t> projection;   // ascending
  std::vector<size_t> unwanted;     // always NULL
  std::map<size_t, Value> missing;  // see JsonColumn
  ObjectColumns root;
  std::vector<std::unique_ptr<ObjectColumns>> objects;  // by column; null unless it is a kObject
  StructureFinder finder;
  detail::TemplateCache<detail::JsonTemplate> templates;
  std::vector<detail::JsonGap> gaps = std::vector<detail::JsonGap>(detail::JsonTemplate::kGapsMax);  // of the last match
  std::vector<std::unique_ptr<detail::JsonbWriter>> jsonb_writers;  // by column; null unless it is jsonb and projected
  std::string buffer;                                               // a copy of the record, with padding
  std::string unescaped;                                            // the last string that had escapes

  // The current record.
  uint64_t record_number = 0;
  std::string_view record;                                  // in `buffer`
  std::string_view json_nulls;                              // the value of kJsonNullsField
  std::vector<std::pair<size_t, std::string_view>> arrays;  // the columns whose field is an array
  std::vector<const ColumnBuilder*> null_columns;           // the jsonb columns that are null
  std::vector<FieldError>* field_errors = nullptr;
  std::optional<detail::JsonTemplate> learned;  // nullopt if no template can describe the record, or none is wanted

  void load(std::string_view text);
  bool read_by_template(BatchBuilder& into);
  bool add_gap(const detail::JsonGap& gap, const char* end, size_t index, ColumnBuilder& column);
  Result<void> parse(BatchBuilder& into);
  Result<void> read_object(ObjectColumns& object, const uint32_t*& at, BatchBuilder& into);
  Result<void> read_nested(const FieldSlot& slot, const uint32_t* at, std::string_view value, BatchBuilder& into);
  Result<void> read_field(const FieldSlot& slot, std::string_view value, BatchBuilder& into);
  Result<void> reject_field(size_t column, std::unexpected<Error> error, BatchBuilder& into);
  uint32_t learn_gap(std::string_view value, detail::ObjectMatcher* matcher = nullptr);
  bool add_value(std::string_view value, size_t index, ColumnBuilder& column);
  void set_json_nulls(BatchBuilder& into) const;
  const FieldSlot& slot_of(ObjectColumns& object, size_t index, const char* name) const;
  std::unexpected<Error> type_error(std::string_view value, size_t column) const;
  void discard_row(BatchBuilder& into) const {
    for (const size_t column : projection) into.column(column).truncate(into.rows());
  }
};

// `name` is terminated by its closing quote.
const FieldSlot& JsonReader::State::slot_of(ObjectColumns& object, size_t index, const char* name) const {
  index = std::min(index, kSlotsMax);
  if (index >= object.slots.size()) object.slots.resize(index + 1);
  FieldSlot& slot = object.slots[index];
  const auto bytes_left = static_cast<size_t>(record.data() + record.size() - name);
  if (slot.matches(name, bytes_left)) return slot;
  const char* quote = name;
  for (; *quote != '"'; ++quote) quote += *quote == '\\' ? 1 : 0;
  slot.remember(std::string_view(name, quote + 1));
  slot.column.reset();
  slot.is_exact = false;
  slot.is_json_nulls = &object == &root && std::string_view(name, quote) == kJsonNullsField;
  std::string plain;
  if (!append_unescaped(plain, std::string_view(name, quote))) return slot;
  const auto exact = object.by_name.find(plain);
  slot.is_exact = exact != object.by_name.end();
  if (slot.is_exact) {
    slot.column = exact->second;
  } else if (const auto close = object.by_lowercase_name.find(ascii_lower(plain)); close != object.by_lowercase_name.end()) {
    slot.column = close->second;
  }
  // Fields are matched against all columns, and all objects are entered: neither the column that a field belongs to nor the
  // validity of a record may depend on which columns are projected.
  if (slot.column && objects[*slot.column] == nullptr && !std::ranges::binary_search(projection, *slot.column))
    slot.column.reset();
  return slot;
}

std::unexpected<Error> JsonReader::State::type_error(std::string_view value, size_t column) const {
  const Field& field = schema->fields[column];
  return fail(SqlState::kInvalidTextRepresentation,
              fmt::format("field {}: cannot parse {} as {}{}", field.name, shortened(value), name_of(field.type),
                          detail::json_value_hint(field.type.kind, value, unit)));
}

bool JsonReader::State::add_value(std::string_view value, size_t index, ColumnBuilder& column) {
  if (value == "null") {
    column.add_null();
    if (column.type().kind == TypeKind::kJsonb) null_columns.push_back(&column);
    return true;
  }
  if (value.front() == '{' && jsonb_writers[index] != nullptr) return jsonb_writers[index]->add(value, column);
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
  return detail::add_json_string(column, characters, unit);
}

Result<void> JsonReader::State::reject_field(size_t column, std::unexpected<Error> error, BatchBuilder& into) {
  learned.reset();
  if (field_errors == nullptr) return error;
  field_errors->push_back({column, error.error().message()});
  into.column(column).truncate(into.rows());
  into.column(column).add_null();
  return {};
}

uint32_t JsonReader::State::learn_gap(std::string_view value, detail::ObjectMatcher* matcher) {
  const auto begin = static_cast<size_t>(value.data() - record.data());
  return learned ? learned->add_gap(record, begin, begin + value.size(), matcher) : 0;
}

Result<void> JsonReader::State::read_field(const FieldSlot& slot, std::string_view value, BatchBuilder& into) {
  ColumnBuilder& column = into.column(*slot.column);
  if (column.rows() != into.rows()) {
    learned.reset();
    if (!slot.is_exact) return {};
    column.truncate(into.rows());
  }
  const uint32_t gap = learn_gap(value, jsonb_writers[*slot.column].get());
  if (learned) learned->targets.push_back({static_cast<uint32_t>(*slot.column), gap, gap});
  if (add_value(value, *slot.column, column)) return {};
  return reject_field(*slot.column, type_error(value, *slot.column), into);
}

// `at` is the first token of `value`.
Result<void> JsonReader::State::read_nested(const FieldSlot& slot, const uint32_t* at, std::string_view value,
                                            BatchBuilder& into) {
  const size_t own = *slot.column;
  ObjectColumns& object = *objects[own];
  if (std::exchange(object.last_record, record_number) == record_number) {
    learned.reset();
    if (!slot.is_exact) return {};
    for (const size_t column : object.projected) into.column(column).truncate(into.rows());
    for (const size_t column : object.nested) objects[column]->last_record = 0;
  }
  if (value == "null") return {};
  if (value.front() != '{') {
    learned.reset();
    const std::string reason = fmt::format("field {}: expected an object, not {}", schema->fields[own].name, shortened(value));
    for (const size_t column : object.projected)
      WEIR_CHECK(reject_field(column, fail(SqlState::kInvalidTextRepresentation, reason), into));
    return {};
  }
  if (object.presence) {
    into.column(*object.presence).add(true);
    if (learned) learned->true_columns.push_back(static_cast<uint32_t>(*object.presence));
  }
  if (!object.is_projected) return read_object(object, at, into);
  const uint32_t first_gap = learn_gap(value.substr(0, 0));
  WEIR_CHECK(read_object(object, at, into));
  const uint32_t last_gap = learn_gap(value.substr(value.size()));
  if (learned) learned->targets.push_back({static_cast<uint32_t>(own), first_gap, last_gap});
  return add_value(value, own, into.column(own)) ? Result<void>() : reject_field(own, type_error(value, own), into);
}

// Moves `at` from the opening brace to the closing one. The recursion depth is that of the declared objects.
Result<void> JsonReader::State::read_object(ObjectColumns& object, const uint32_t*& at, BatchBuilder& into) {
  const char* const bytes = record.data();
  ++at;
  for (size_t index = 0; bytes[*at] != '}'; ++index) {
    if (index != 0 && bytes[*at++] != ',') return expected("a comma or the end of the object", at[-1]);
    const char* const name = bytes + *at;
    if (*name != '"') return expected("a field name", *at);
    if (bytes[*++at] != ':') return expected("a colon", *at);
    const uint32_t* const first = ++at;
    at = skip_value(bytes, first);
    if (at == nullptr) return expected("a value", *first);
    uint32_t end = *at;
    while (is_json_space(bytes[end - 1])) --end;
    const std::string_view value(bytes + *first, end - *first);
    const FieldSlot& slot = slot_of(object, index, name + 1);
    if (slot.column) {
      if (value.starts_with('[')) arrays.emplace_back(*slot.column, value);
      WEIR_CHECK(objects[*slot.column] != nullptr ? read_nested(slot, first, value, into) : read_field(slot, value, into));
    } else if (slot.is_json_nulls) {
      json_nulls = value;
      learned.reset();
    } else {
      learn_gap(value);
    }
  }
  return {};
}

// The general parser.
Result<void> JsonReader::State::parse(BatchBuilder& into) {
  WEIR_TRY(const std::span<const uint32_t> found, finder.find(record));
  const uint32_t* at = found.data();
  if (buffer[*at] != '{') return fail(SqlState::kInvalidTextRepresentation, "record is not a JSON object");
  ++record_number;
  json_nulls = {};
  arrays.clear();
  null_columns.clear();
  learned.reset();
  if (templates.wants_template()) learned.emplace();
  WEIR_CHECK(read_object(root, at, into));
  if (at + 2 != found.data() + found.size()) return invalid_json("unexpected content after the object");
  for (const size_t column : projection) {
    if (into.column(column).rows() != into.rows()) continue;
    if (const auto value = missing.find(column); value != missing.end()) {
      into.column(column).add_value(value->second);
      learned.reset();
      continue;
    }
    into.column(column).add_null();
    if (learned) learned->null_columns.push_back(static_cast<uint32_t>(column));
  }
  if (!json_nulls.empty()) set_json_nulls(into);
  learn_gap(record.substr(record.size()));
  if (learned && learned->is_within_limits()) templates.add(std::move(*learned));
  return {};
}

[[gnu::always_inline]] inline bool JsonReader::State::add_gap(const detail::JsonGap& gap, const char* end, size_t index,
                                                              ColumnBuilder& column) {
  using Kind = detail::JsonGap::Kind;
  const TypeKind kind = column.type().kind;
  const std::string_view value(gap.begin, end);
  if (gap.kind == Kind::kMatchedObject) return jsonb_writers[index]->add_matched(value, column);
  if (gap.kind == Kind::kPlainString && kind != TypeKind::kJsonb) {
    const std::string_view characters(gap.begin + 1, end - 1);
    if (kind != TypeKind::kText) return detail::add_json_string(column, characters, unit);
    column.write_text(characters.size() + kTextPaddingBytes, [&](char* out) { return copy_padded(characters, out); });
    return true;
  }
  const int64_t number = gap.kind == Kind::kDigits ? parse_padded_digits(value) : -1;
  if (number >= 0 && kind == TypeKind::kBigint) {
    column.add(number);
  } else if (number >= 0 && number <= INT32_MAX && kind == TypeKind::kInteger) {
    column.add(static_cast<int32_t>(number));
  } else if (gap.kind == Kind::kNull) {
    column.add_null();
  } else {
    return add_value(value, index, column);
  }
  return true;
}

// Returns false, and adds nothing, if the record needs the general parser, which also reports all errors.
bool JsonReader::State::read_by_template(BatchBuilder& into) {
  bool is_ascii = true;
  const detail::JsonTemplate* const found = templates.find([&](const detail::JsonTemplate& one) {
    return one.match(record.data(), gaps.data(), is_ascii) == record.data() + record.size();
  });
  if (found == nullptr || (!is_ascii && !simdjson::validate_utf8(record.data(), record.size()))) return false;
  for (const detail::JsonTemplate::Target& target : found->targets) {
    if (add_gap(gaps[target.first_gap], gaps[target.last_gap].end, target.column, into.column(target.column))) continue;
    discard_row(into);
    return false;
  }
  for (const uint32_t column : found->true_columns) into.column(column).add(true);
  for (const uint32_t column : found->null_columns) into.column(column).add_null();
  return true;
}

void JsonReader::State::load(std::string_view text) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  constexpr size_t kPadding = std::max(simdjson::SIMDJSON_PADDING, detail::JsonTemplate::kPaddingBytes);
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  text = unwrap_json(text, schema->fields);
  if (buffer.size() < text.size() + kPadding) buffer.resize(text.size() + kPadding);
  text.copy(buffer.data(), text.size());
  buffer[text.size()] = '\0';  // matches no token, so parsing stops at the end
  record = std::string_view(buffer.data(), text.size());
}

void JsonReader::State::set_json_nulls(BatchBuilder& into) const {
  for (const JsonNulls& nulls : parse_json_nulls(json_nulls)) {
    const auto found = root.by_name.find(nulls.column);
    if (found == root.by_name.end() || std::ranges::count(projection, found->second) == 0) continue;
    ColumnBuilder& column = into.column(found->second);
    std::optional<std::string> value;
    // Another program may have changed the value and kept the list.
    if (column.type().kind == TypeKind::kJsonb && std::ranges::count(null_columns, &column) > 0) value = "null";
    for (const auto& [index, json] : arrays) {
      if (index == found->second && column.type().element == TypeKind::kJsonb)
        value = jsonb_array_with_nulls(json, nulls.elements);
    }
    if (!value) continue;
    column.truncate(into.rows());
    column.add_text(*value);
  }
}

JsonReader::JsonReader(SchemaPtr schema, size_t columns, EpochUnit unit, std::optional<std::vector<size_t>> projection,
                       std::span<const JsonColumn> layout)
    : state_(std::make_unique<State>()) {
  WEIR_ASSERT(columns <= schema->fields.size() && (layout.empty() || layout.size() == columns), columns, layout.size());
  using Kind = JsonColumn::Kind;
  State& state = *state_;
  state.unit = unit;
  state.objects.resize(columns);
  for (size_t i = 0; i < columns; ++i) {
    const JsonColumn column = layout.empty() ? JsonColumn{.name = schema->fields[i].name} : layout[i];
    WEIR_ASSERT(!column.parent || (*column.parent < i && state.objects[*column.parent] != nullptr), i);
    const bool is_wanted = column.kind != Kind::kNone && (!projection || std::ranges::find(*projection, i) != projection->end());
    (is_wanted ? state.projection : state.unwanted).push_back(i);
    if (column.missing && !column.missing->is_null()) state.missing.emplace(i, *column.missing);
    ObjectColumns& parent = column.parent ? *state.objects[*column.parent] : state.root;
    if (column.kind == Kind::kValue || column.kind == Kind::kObject) {
      parent.by_name.emplace(column.name, i);
      parent.by_lowercase_name.emplace(ascii_lower(column.name), i);
    }
    if (column.kind == Kind::kPresence && is_wanted) parent.presence = i;
    if (column.kind == Kind::kObject) {
      state.objects[i] = std::make_unique<ObjectColumns>();
      state.objects[i]->is_projected = is_wanted;
      if (is_wanted) state.objects[i]->projected.push_back(i);
    }
    for (std::optional<size_t> outer = column.parent; outer; outer = layout[*outer].parent) {
      if (is_wanted) state.objects[*outer]->projected.push_back(i);
      if (column.kind == Kind::kObject) state.objects[*outer]->nested.push_back(i);
    }
  }
  state.jsonb_writers.resize(columns);
  for (const size_t i : state.projection) {
    if (schema->fields[i].type.kind == TypeKind::kJsonb) state.jsonb_writers[i] = std::make_unique<detail::JsonbWriter>();
  }
  state.schema = std::move(schema);
}

JsonReader::~JsonReader() = default;

Result<void> JsonReader::read(std::string_view record, BatchBuilder& into, std::vector<FieldError>* field_errors) {
  State& state = *state_;
  if (into.rows() == 0 && !state.unwanted.empty()) into.omit(state.unwanted);
  state.load(record);
  Result<void> read;
  if (!state.read_by_template(into)) {
    state.field_errors = field_errors;
    read = state.parse(into);
    if (!read) state.discard_row(into);
    if (!read && has_registry_prefix(state.record))
      read = invalid_json("it starts like a schema registry's prefix, and may be Avro or Protobuf");
  }
  if (record.size() > kRetainedBytesMax) {
    state.finder.release();
    std::string().swap(state.buffer);
  }
  return read;
}

}  // namespace weir::columnar
