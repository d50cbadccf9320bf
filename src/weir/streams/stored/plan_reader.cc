// load_plan().
#include <algorithm>
#include <bit>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>

#include "weir/base/bytes.h"
#include "weir/base/text.h"
#include "weir/codec/json.h"
#include "weir/codec/json_members.h"
#include "weir/streams/stored/plan_fields.h"
#include "weir/streams/stored/stored_plan.h"

namespace weir::streams {
namespace stored {
namespace {

using codec::JsonValue;

// The planner nests the expressions of several clauses and views, each of which has the limit of the binder.
constexpr uint32_t kLoadedDepthMax = 10 * columnar::kExpressionDepthMax;

bool has_expected_inputs(const PlanNode& step) {
  using enum PlanNode::Kind;
  if (step.kind == kUnion) return !step.inputs.empty();
  return step.inputs.size() == (step.kind == kSource || step.kind == kView ? 0 : step.kind == kJoin ? 2 : 1);
}

bool is_well_formed(const PlanNode& step) {
  using enum PlanNode::Kind;
  return step.schema != nullptr && has_expected_inputs(step) && !std::ranges::contains(step.inputs, nullptr) &&
         !std::ranges::contains(step.columns, nullptr) && (step.kind == kMatch) == (step.pattern != nullptr) &&
         (step.kind != kWindow || is_valid(shape_of(step))) && (step.method == nullptr || step.method->kind() == step.kind);
}

// Null if the parts do not fit each other.
ExpressionPtr expression_of(const ExpressionEntry& entry) {
  if (std::ranges::contains(entry.operands, nullptr) || entry.type.element == columnar::TypeKind::kArray) return nullptr;
  const auto restore_form = [&]<typename Form>(const Form& form) -> ExpressionPtr {
    if constexpr (std::same_as<Form, std::monostate>)
      return entry.due_time != nullptr && entry.operands.size() == 1 ? make_due_time(entry.operands[0], entry.due_time) : nullptr;
    else
      return entry.due_time == nullptr ? restore(form, entry.type, entry.operands) : nullptr;
  };
  ExpressionPtr made = std::visit(restore_form, entry.form.what);
  return made != nullptr && made->type() == entry.type && made->depth() <= kLoadedDepthMax ? made : nullptr;
}

// Each read() takes null, which stands for an omitted field, as zero. After an error, the values are unspecified.
class PlanReader {
 public:
  Result<PlanPtr> load(const JsonValue& json) && {
    const std::optional<int64_t> version = member_or_null(json, "version").whole;
    if (!version) malformed("its version is missing");
    if (version && *version != kVersion) unknown(fmt::format("version {}", *version));
    const auto read_table = [&](std::string_view name, void (PlanReader::*add)(const JsonValue&)) {
      for (const JsonValue& entry : member_or_null(json, name).items) {
        if (!error_) (this->*add)(entry);
      }
    };
    read_table("contexts", &PlanReader::add_context);
    read_table("schemas", &PlanReader::add_schema);
    read_table("expressions", &PlanReader::add_expression);
    read_table("steps", &PlanReader::add_step);
    if (steps_.empty()) malformed("it has no steps");
    if (error_) return fail(*error_);
    return steps_.back();
  }

 private:
  struct Fields {
    template <typename T>
    void operator()(std::string_view name, T& value) {
      known.push_back(name);
      reader.read(member_or_null(object, name), value);
    }

    PlanReader& reader;
    const JsonValue& object;
    std::vector<std::string_view> known = {};
  };

  void malformed(std::string_view reason) {
    if (!error_) error_ = Error(ErrorCode::kMalformedFile, fmt::format("invalid stored plan: {}", reason));
  }
  void unknown(std::string_view what) {
    if (!error_) error_ = Error(ErrorCode::kUnsupportedVersion, fmt::format("the stored plan needs a later release: {}", what));
  }
  void expect(const JsonValue& json, JsonValue::Kind kind) {
    if (!json.is_null() && json.kind != kind) malformed("a value has the wrong type");
  }

  void add_context(const JsonValue& json) { read_fields(json, contexts_.emplace_back()); }
  void add_schema(const JsonValue& json) {
    columnar::Schema schema;
    read_fields(json, schema);
    schemas_.push_back(std::make_shared<const columnar::Schema>(std::move(schema)));
  }
  void add_expression(const JsonValue& json) {
    ExpressionEntry entry;
    read_fields(json, entry);
    if (error_ || expressions_.emplace_back(expression_of(entry)) != nullptr) return;
    if (const auto* const call = std::get_if<columnar::CallForm>(&entry.form.what))
      unknown(fmt::format("revision {} of function {} for these types", call->revision, call->function));
    else if (const auto* const array_call = std::get_if<columnar::ArrayCallForm>(&entry.form.what))
      unknown(fmt::format("function {} with these arguments", array_call->function));
    else
      malformed(fmt::format("the parts of expression {} do not fit", expressions_.size()));
  }
  void add_step(const JsonValue& json) {
    PlanNode step;
    read_fields(json, step);
    if (!error_ && !is_well_formed(step)) malformed(fmt::format("the parts of step {} do not fit", steps_.size() + 1));
    steps_.push_back(std::make_shared<const PlanNode>(std::move(step)));
  }

  template <typename T>
  void read_fields(const JsonValue& json, T& value) {
    expect(json, JsonValue::Kind::kObject);
    Fields fields{*this, json};
    visit_fields(fields, value);
    for (const codec::JsonField& field : json.fields) {
      if (!std::ranges::contains(fields.known, field.name)) unknown(fmt::format("field \"{}\"", field.name));
    }
  }

  size_t read_name(std::string_view name, std::span<const std::string_view> known) {
    const auto found = std::ranges::find(known, name);
    if (found != known.end() && !name.empty()) return static_cast<size_t>(found - known.begin());
    unknown(fmt::format("\"{}\"", name));
    return 0;
  }

  template <typename T>
  void read(const JsonValue& json, T& value) {
    if constexpr (std::is_integral_v<T>) {
      value = static_cast<T>(json.whole.value_or(0));
      if (!json.is_null() && json.whole != static_cast<int64_t>(value)) malformed("an integer is invalid");
    } else if constexpr (std::is_enum_v<T>) {
      value = json.is_null() ? T{} : static_cast<T>(read_name(json.text, names_of(T{})));
    } else {
      read_fields(json, value);
    }
  }

  template <typename T>
  void read(const JsonValue& json, std::optional<T>& value) {
    value.reset();
    if (json.is_null()) return;
    T present{};
    read(json, present);
    value = std::move(present);
  }
  template <typename T>
  void read(const JsonValue& json, std::shared_ptr<const T>& value) {
    std::optional<T> present;
    read(json, present);
    value = present ? std::make_shared<const T>(std::move(*present)) : nullptr;
  }
  template <typename T>
  void read(const JsonValue& json, std::vector<T>& values) {
    expect(json, JsonValue::Kind::kArray);
    values.clear();
    for (const JsonValue& item : json.items) {
      T value{};
      read(item, value);
      values.push_back(std::move(value));
    }
  }
  template <typename T, size_t kSize>
  void read(const JsonValue& json, std::array<T, kSize>& values) {
    if (json.items.size() != kSize) return malformed("a list has the wrong length");
    for (size_t i = 0; i < kSize; ++i) read(json.items[i], values[i]);
  }
  template <typename... Alternatives>
  void read(const JsonValue& json, std::variant<Alternatives...>& value) {
    if (json.is_null()) return;
    if (json.fields.size() != 1) return malformed("a choice must have one field");
    size_t before = read_name(json.fields[0].name, names_of(value));
    ((before-- == 0 ? read(json.fields[0].value, value.template emplace<Alternatives>()) : void()), ...);
  }

  void read(const JsonValue& json, bool& flag) {
    expect(json, JsonValue::Kind::kBool);
    flag = json.flag;
  }
  void read(const JsonValue& json, double& number) {
    int64_t bits = 0;
    read(json, bits);
    number = std::bit_cast<double>(bits);
  }
  void read(const JsonValue& json, std::string& text) {
    const JsonValue* const encoded = json.field("base64");
    if (encoded == nullptr) {
      expect(json, JsonValue::Kind::kText);
      text = json.text;
    } else if (const std::optional<Bytes> bytes = base64_decode(encoded->text)) {
      text = as_text(*bytes);
    } else {
      malformed("invalid base64");
    }
  }
  void read(const JsonValue& json, columnar::TimeZone& zone) {
    if (json.text == zone.name()) return;  // UTC needs no database
    if (const std::optional<columnar::TimeZone> found = columnar::TimeZone::find_setting(json.text))
      zone = *found;
    else
      malformed(fmt::format("time zone \"{}\" is not installed", json.text));
  }
  void read(const JsonValue& json, StepMethod& method) { read(json, method.what); }
  void read(const JsonValue& /*json*/, CachedUpsertMethod& /*method*/) { malformed("it has the cache of a table"); }
  void read(const JsonValue& json, WindowShape& window) {
    read_fields(json, window);
    if (!is_valid(window)) malformed("a window is invalid");
  }
  void read(const JsonValue& json, WindowStartsPtr& starts) {
    std::optional<WindowStartsEntry> entry;
    read(json, entry);
    if (entry && entry->window.window_kind == PlanNode::WindowKind::kSession) malformed("a session has no fixed start");
    if (entry && !error_) starts = std::make_shared<const WindowStarts>(entry->window, entry->shift_us);
  }

  // An entry refers only to earlier ones, so there are no cycles.
  template <typename T>
  T* find_entry(const JsonValue& json, std::vector<T>& table) {
    if (json.is_null()) return nullptr;
    const int64_t number = json.whole.value_or(0);
    if (number >= 1 && number <= std::ssize(table)) return &table[static_cast<size_t>(number - 1)];
    malformed("a reference is out of range");
    return nullptr;
  }
  void read(const JsonValue& json, columnar::ZoneContext& context) {
    const columnar::ZoneContext* const found = find_entry(json, contexts_);
    if (found == nullptr) return malformed("a call has no context");
    context = *found;
  }
  void read(const JsonValue& json, SchemaPtr& schema) {
    if (const SchemaPtr* const found = find_entry(json, schemas_)) schema = *found;
  }
  void read(const JsonValue& json, ExpressionPtr& expression) {
    if (const ExpressionPtr* const found = find_entry(json, expressions_)) expression = *found;
  }
  // A step that is not shared has one reader. A second one gets null.
  void read(const JsonValue& json, PlanPtr& step) {
    PlanPtr* const found = find_entry(json, steps_);
    if (found != nullptr && *found != nullptr) step = (*found)->is_shared ? *found : std::exchange(*found, nullptr);
  }

  std::vector<columnar::ZoneContext> contexts_;
  std::vector<SchemaPtr> schemas_;
  std::vector<ExpressionPtr> expressions_;
  std::vector<PlanPtr> steps_;
  std::optional<Error> error_;  // the first
};

}  // namespace
}  // namespace stored

Result<PlanPtr> load_plan(std::string_view stored) {
  const Result<codec::JsonValue> json = codec::parse_json(stored);
  if (!json) return fail(ErrorCode::kMalformedFile, "invalid stored plan: " + json.error().message());
  return stored::PlanReader().load(*json);
}

}  // namespace weir::streams
