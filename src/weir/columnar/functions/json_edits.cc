// Functions that modify jsonb: set, delete and concatenate. The changed parts are rewritten and the rest is copied as text.
#include <algorithm>
#include <optional>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/json_path.h"
#include "weir/columnar/json/json_parts.h"
#include "weir/columnar/json/json_text.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

constexpr uint64_t kJsonScanByteUnits = 5;

std::string_view inside_of(std::string_view json) { return json.substr(1, json.size() - 2); }

// Appends `json` in canonical form. Of duplicate keys, the last one wins.
void put_canonical(const std::string& json, std::string& out, Row& row) {
  const auto text = jsonb_text(json);
  text ? static_cast<void>(out += *text) : row.fail(SqlState::kStatementTooComplex, json_depth_message());
}

// Merges two objects; concatenates any other operands into an array.
void join_json(std::string_view a, std::string_view b, std::string& out, Row& row) {
  const bool are_objects = a.front() == '{' && b.front() == '{';
  const std::string_view left = are_objects || a.front() == '[' ? inside_of(a) : a;
  const std::string_view right = are_objects || b.front() == '[' ? inside_of(b) : b;
  std::string json(1, are_objects ? '{' : '[');
  json += left;
  if (!left.empty() && !right.empty()) json += ", ";
  json += right;
  json += are_objects ? '}' : ']';
  put_canonical(json, out, row);
}

// Writes an object or an array item by item.
class JsonbBuilder {
 public:
  JsonbBuilder(std::string_view like, std::string& out) : is_object_(like.front() == '{'), out_(out) { out_ += like.front(); }
  // `name` is quoted. It is ignored in an array.
  void add(std::string_view name, std::string_view value) {
    begin(name);
    out_ += value;
  }
  void begin(std::string_view name) {
    if (!is_first_) out_ += ", ";
    is_first_ = false;
    if (is_object_) {
      out_ += name;
      out_ += ": ";
    }
  }
  void end() { out_ += is_object_ ? '}' : ']'; }

 private:
  bool is_object_;
  std::string& out_;
  bool is_first_ = true;
};

void without_names(std::string_view json, const std::vector<std::string>& names, std::string& out, Row& row) {
  if (is_json_scalar(json)) return row.fail(SqlState::kInvalidParameterValue, "cannot delete from scalar");
  std::vector<std::string> quoted(names.size());
  for (size_t i = 0; i < names.size(); ++i) append_json_string(quoted[i], names[i]);
  std::ranges::sort(quoted);
  JsonbBuilder builder(json, out);
  for (JsonItems items(json); items.next();) {
    const std::string_view sought = json.front() == '{' ? items.name() : items.value();
    if (!std::binary_search(quoted.begin(), quoted.end(), sought)) builder.add(items.name(), items.value());
  }
  builder.end();
}
void without_name(std::string_view json, std::string_view name, std::string& out, Row& row) {
  without_names(json, {std::string(name)}, out, row);
}
struct WithoutNames {
  void operator()(std::string_view json, std::string_view names, std::string& out, Row& row) {
    if (const auto* const steps = path.of(names, row)) without_names(json, *steps, out, row);
  }
  CachedPath path;
};

void without_json_element(std::string_view json, int32_t index, std::string& out, Row& row) {
  if (is_json_scalar(json)) return row.fail(SqlState::kInvalidParameterValue, "cannot delete from scalar");
  if (json.front() == '{') return row.fail(SqlState::kInvalidParameterValue, "cannot delete from object using integer index");
  int64_t place = index < 0 ? json_item_count(json) + index : index;
  JsonbBuilder builder(json, out);
  for (JsonItems items(json); items.next(); --place) {
    if (place != 0) builder.add({}, items.value());
  }
  builder.end();
}

// The change to apply at the end of a path.
struct JsonEdit {
  std::optional<std::string_view> value;  // nullopt deletes the item
  bool may_add = false;
  enum class Place : uint8_t { kInstead, kBefore, kAfter } place = Place::kInstead;  // relative to an existing item
};

std::optional<int64_t> index_in_path(const std::string& step, size_t depth, Row& row) {
  if (const std::optional<int64_t> index = parse_integer<int64_t>(step)) return index;
  row.fail(SqlState::kInvalidTextRepresentation,
           fmt::format("path element at position {} is not an integer: \"{}\"", depth + 1, step));
  return std::nullopt;
}

// The recursion depth is bounded by the length of the path.
void edit_at(std::string_view json, const std::vector<std::string>& path, size_t depth, const JsonEdit& edit, std::string& out,
             Row& row) {
  if (is_json_scalar(json)) {
    out += json;
    return;
  }
  if (!row.charge(json.size() * kJsonScanByteUnits)) return;
  const bool is_last = depth + 1 == path.size();
  const bool is_object = json.front() == '{';
  std::string name;
  int64_t place = -1;
  const int64_t count = is_object ? 0 : json_item_count(json);
  if (is_object) {
    append_json_string(name, path[depth]);
  } else {
    const auto index = index_in_path(path[depth], depth, row);
    if (!index) return;
    place = *index < 0 ? *index + count : *index;
  }
  JsonbBuilder builder(json, out);
  const bool is_before = !is_object && place < 0 && is_last && edit.value && edit.may_add;
  if (is_before) builder.add({}, *edit.value);
  bool is_found = false;
  int64_t number = 0;
  for (JsonItems items(json); items.next(); ++number) {
    const bool is_here = is_object ? items.name() == name : number == place;
    is_found = is_found || is_here;
    if (!is_here) {
      builder.add(items.name(), items.value());
    } else if (!is_last) {
      builder.begin(items.name());
      edit_at(items.value(), path, depth + 1, edit, out, row);
    } else if (edit.value) {
      if (is_object && edit.place != JsonEdit::Place::kInstead)
        return row.fail(SqlState::kInvalidParameterValue, "cannot replace existing key; use jsonb_set");
      if (edit.place == JsonEdit::Place::kAfter) builder.add({}, items.value());
      builder.add(items.name(), *edit.value);
      if (edit.place == JsonEdit::Place::kBefore) builder.add({}, items.value());
    }
  }
  if (!is_found && !is_before && is_last && edit.value && edit.may_add) builder.add(name, *edit.value);
  builder.end();
}

void edit_json(std::string_view json, const std::vector<std::string>& path, const JsonEdit& edit, std::string& out, Row& row) {
  if (path.empty() || (json.size() == 2 && !edit.may_add)) {  // an empty array or object has nothing to change
    out += json;
    return;
  }
  std::string changed;
  edit_at(json, path, 0, edit, changed, row);
  if (!row.failed()) put_canonical(changed, out, row);  // sorts a new key into place
}

struct SetInJson {
  void operator()(std::string_view json, std::string_view steps, std::string_view value, bool may_add, std::string& out,
                  Row& row) {
    if (is_json_scalar(json)) return row.fail(SqlState::kInvalidParameterValue, "cannot set path in scalar");
    if (const auto* const known = path.of(steps, row)) edit_json(json, *known, {value, may_add}, out, row);
  }
  CachedPath path;
};
struct SetOrAddInJson {
  void operator()(std::string_view json, std::string_view steps, std::string_view value, std::string& out, Row& row) {
    set(json, steps, value, true, out, row);
  }
  SetInJson set;
};
struct InsertInJson {
  void operator()(std::string_view json, std::string_view steps, std::string_view value, bool is_after, std::string& out,
                  Row& row) {
    if (is_json_scalar(json)) return row.fail(SqlState::kInvalidParameterValue, "cannot set path in scalar");
    const JsonEdit edit{value, true, is_after ? JsonEdit::Place::kAfter : JsonEdit::Place::kBefore};
    if (const auto* const known = path.of(steps, row)) edit_json(json, *known, edit, out, row);
  }
  CachedPath path;
};
struct InsertBeforeInJson {
  void operator()(std::string_view json, std::string_view steps, std::string_view value, std::string& out, Row& row) {
    insert(json, steps, value, false, out, row);
  }
  InsertInJson insert;
};
struct WithoutPath {
  void operator()(std::string_view json, std::string_view steps, std::string& out, Row& row) {
    if (is_json_scalar(json)) return row.fail(SqlState::kInvalidParameterValue, "cannot delete path in scalar");
    if (const auto* const known = path.of(steps, row)) edit_json(json, *known, {}, out, row);
  }
  CachedPath path;
};

// The operators ?| and ?&: whether any or all of the strings exist as keys or array elements.
template <bool wants_all>
struct HasNames {
  bool operator()(std::string_view json, std::string_view names, Row& row) {
    const auto* const known = path.of(names, row);
    if (known == nullptr) return false;
    const auto has = [&](const std::string& name) {
      std::string quoted;
      append_json_string(quoted, name);
      return !row.failed() && row.charge(json.size() * kJsonScanByteUnits) && json_has_name(json, quoted);
    };
    return wants_all ? std::ranges::all_of(*known, has) : std::ranges::any_of(*known, has);
  }
  CachedPath path;
};

// The recursion depth is bounded by the parser's nesting limit.
void strip_nulls(std::string_view json, std::string& out, Row& row) {
  if (!row.charge(json.size() * kJsonScanByteUnits)) return;
  if (is_json_scalar(json)) {
    out += json;
    return;
  }
  JsonbBuilder builder(json, out);
  for (JsonItems items(json); items.next();) {
    if (json.front() == '{' && items.value() == "null") continue;
    builder.begin(items.name());
    strip_nulls(items.value(), out, row);
  }
  builder.end();
}

void write_pretty(std::string_view json, size_t depth, std::string& out, Row& row) {
  constexpr size_t kIndent = 4;
  if (is_json_scalar(json)) {
    out += json;
    return;
  }
  if (!row.charge(json.size() * kJsonScanByteUnits)) return;
  out += json.front();
  bool is_first = true;
  for (JsonItems items(json); items.next(); is_first = false) {
    if (!row.check_result_size((depth + 1) * kIndent)) return;
    if (!is_first) out += ',';
    out += '\n';
    out.append((depth + 1) * kIndent, ' ');
    if (json.front() == '{') {
      out += items.name();
      out += ": ";
    }
    write_pretty(items.value(), depth + 1, out, row);
  }
  out += '\n';
  out.append(depth * kIndent, ' ');
  out += json.back();
}
void pretty(std::string_view json, std::string& out, Row& row) { write_pretty(json, 0, out, row); }

constexpr Function kJsonEdits[] = {
    {"||", {kJsonb, kJsonb}, kJsonb, each<join_json>},
    {"-", {kJsonb, kText}, kJsonb, each<without_name>},
    {"-", {kJsonb, kInteger}, kJsonb, each<without_json_element>},
    {"- names", {kJsonb, kText}, kJsonb, each_with<WithoutNames>, true, true, true},
    {"#-", {kJsonb, kText}, kJsonb, each_with<WithoutPath>, true, true, true},
    {"?|", {kJsonb, kText}, kBoolean, each_with<HasNames<false>>, true, true, true},
    {"?&", {kJsonb, kText}, kBoolean, each_with<HasNames<true>>, true, true, true},
    {"jsonb_set", {kJsonb, kText, kJsonb}, kJsonb, each_with<SetOrAddInJson>, true, true, true},
    {"jsonb_set", {kJsonb, kText, kJsonb, kBoolean}, kJsonb, each_with<SetInJson>, true, true, true},
    {"jsonb_insert", {kJsonb, kText, kJsonb}, kJsonb, each_with<InsertBeforeInJson>, true, true, true},
    {"jsonb_insert", {kJsonb, kText, kJsonb, kBoolean}, kJsonb, each_with<InsertInJson>, true, true, true},
    {"jsonb_concat", {kJsonb, kJsonb}, kJsonb, each<join_json>},
    {"jsonb_delete", {kJsonb, kText}, kJsonb, each<without_name>},
    {"jsonb_delete", {kJsonb, kInteger}, kJsonb, each<without_json_element>},
    {"jsonb_delete_path", {kJsonb, kText}, kJsonb, each_with<WithoutPath>, true, true, true},
    {"jsonb_exists_any", {kJsonb, kText}, kBoolean, each_with<HasNames<false>>, true, true, true},
    {"jsonb_exists_all", {kJsonb, kText}, kBoolean, each_with<HasNames<true>>, true, true, true},
    {"jsonb_strip_nulls", {kJsonb}, kJsonb, each<strip_nulls>},
    {"json_strip_nulls", {kJsonb}, kJsonb, each<strip_nulls>},
    {"jsonb_pretty", {kJsonb}, kText, each<pretty>},
};

}  // namespace

std::span<const Function> json_edit_functions() { return kJsonEdits; }

}  // namespace weir::columnar
