#include "weir/console/panel_alert/request.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/codec/json.h"
#include "weir/http/text.h"

namespace weir::console {
namespace {

// Reads the fields of an object, of which null and absent ones have defaults. An invalid field sets `error`.
class PanelAlertFields {
 public:
  PanelAlertFields(const codec::JsonValue* object, std::string* error) : object_(object), error_(error) {}

  bool has(std::string_view name) const {
    return object_ != nullptr && object_->field(name) != nullptr && !object_->field(name)->is_null();
  }
  PanelAlertFields object(std::string_view name) const { return {find(name, kObject, "an object"), error_}; }
  bool flag(std::string_view name) const {
    const codec::JsonValue* const value = find(name, kBool, "true or false");
    return value != nullptr && value->flag;
  }
  std::string text(std::string_view name) const {
    const codec::JsonValue* const value = find(name, kText, "a string");
    return value == nullptr ? "" : http::sanitize_utf8(value->text);
  }
  double number(std::string_view name) const {
    const codec::JsonValue* const value = find(name, kNumber, "a number");
    double result = 0;
    if (value != nullptr &&
        std::from_chars(value->text.data(), value->text.data() + value->text.size(), result).ec != std::errc())
      reject(name, "a finite number");
    return result;
  }
  int64_t integer(std::string_view name, int64_t max) const {
    const double value = number(name);
    if (value >= 0 && value <= static_cast<double>(max)) return static_cast<int64_t>(value);
    reject(name, fmt::format("between 0 and {}", max));
    return 0;
  }
  size_t index(std::string_view name, std::span<const std::string_view> values) const {
    const auto found = std::ranges::find(values, text(name));
    if (found != values.end()) return static_cast<size_t>(found - values.begin());
    if (has(name)) reject(name, fmt::format("one of {}", fmt::join(values, ", ")));
    return 0;
  }
  std::vector<PanelAlertFields> list(std::string_view name) const {
    std::vector<PanelAlertFields> items;
    if (const codec::JsonValue* const value = find(name, kArray, "an array")) {
      for (const codec::JsonValue& item : value->items) items.emplace_back(&item, error_);
    }
    if (items.size() > kItemsMax) reject(name, fmt::format("at most {} items", kItemsMax));
    return items;
  }
  std::vector<std::string> texts(std::string_view name) const {
    std::vector<std::string> found;
    for (const PanelAlertFields& item : list(name)) {
      if (item.object_->kind != kText) reject(name, "an array of strings");
      found.push_back(http::sanitize_utf8(item.object_->text));
    }
    return found;
  }
  void reject(std::string_view name, std::string_view expected) const {
    if (error_->empty()) *error_ = fmt::format("{} must be {}", name, expected);
  }

 private:
  using enum codec::JsonValue::Kind;
  static constexpr size_t kItemsMax = 1664;

  const codec::JsonValue* find(std::string_view name, codec::JsonValue::Kind kind, std::string_view expected) const {
    if (!has(name)) return nullptr;
    if (object_->field(name)->kind == kind) return object_->field(name);
    reject(name, expected);
    return nullptr;
  }

  const codec::JsonValue* object_;
  std::string* error_;
};

constexpr int64_t kWatchedLengthMaxMs = 120'000'000'000'000;  // 3,800 years
constexpr int64_t kWatchedMonthsMax = 45'600;

// `name` is a result of columnar::name_of(). A type that is not known is compared like text.
columnar::TypeKind watched_type_of(std::string_view name) {
  if (name.ends_with(']')) return columnar::TypeKind::kArray;
  return columnar::find_type_kind(name.substr(0, name.find('('))).value_or(columnar::TypeKind::kUnknown);
}

WatchedColumn watched_column_of(const PanelAlertFields& fields) {
  const std::string type = fields.text("type");
  WatchedColumn column{.name = fields.text("name"), .type = watched_type_of(type)};
  column.is_padded = column.type == columnar::TypeKind::kNumeric && !type.contains('(') && !fields.has("scale");
  using enum sql::ColumnRole;
  for (const sql::ColumnRole role : {kTime, kAxis, kSeries, kValue}) {
    if (fields.text("role") == sql::role_name(role)) column.description.role = role;
  }
  column.description.is_key = fields.flag("is_key");
  column.description.is_sum = fields.flag("is_sum");
  if (!fields.has("interval")) return column;
  const PanelAlertFields interval = fields.object("interval");
  column.description.bins = {.months = interval.integer("months", kWatchedMonthsMax),
                             .us = interval.integer("ms", kWatchedLengthMaxMs) * 1000,
                             .time_zone = fields.text("time_zone"),
                             .is_end = fields.flag("is_end")};
  return column;
}

WatchedPanel watched_panel_of(const PanelAlertFields& fields) {
  WatchedPanel panel;
  panel.kind = sql::find_panel_kind(fields.text("kind"));
  if (panel.kind == nullptr) fields.reject("kind", "a kind of panel, such as line");
  panel.title = fields.text("title");
  panel.sql = fields.text("sql");
  panel.is_relation = fields.flag("is_relation");
  panel.time_zone = fields.has("time_zone") || panel.is_relation ? fields.text("time_zone") : "UTC";
  panel.is_renamed = fields.flag("is_renamed");
  panel.is_append_only = fields.flag("is_append_only");
  std::set<std::string> names;
  for (const PanelAlertFields& column : fields.list("columns"))
    names.insert(panel.columns.emplace_back(watched_column_of(column)).name);
  if (names.empty() || names.contains("") || names.size() != panel.columns.size())
    fields.reject("columns", "one or more columns with unique names");
  for (const PanelAlertFields& one : fields.list("bindings"))
    panel.bindings.push_back(
        {one.text("name"), one.text("type"), one.has("value") ? std::optional(one.text("value")) : std::nullopt});
  return panel;
}

}  // namespace

Result<PanelAlertRequest> parse_panel_alert_request(std::string_view body) {
  constexpr std::string_view kModes[] = {"threshold", "absence"};
  WEIR_TRY(const codec::JsonValue json, codec::parse_json(body));
  std::string error;
  const PanelAlertFields fields(&json, &error);
  PanelAlertRequest request;
  request.panel = watched_panel_of(fields.object("panel"));
  request.is_absence = fields.index("mode", kModes) == 1;
  const PanelAlertFields choice = fields.object("choice");
  request.column = choice.text("column");
  const auto is_column = [&](const std::string& name) {
    return std::ranges::count(request.panel.columns, name, &WatchedColumn::name) > 0;
  };
  if (!request.column.empty() && !is_column(request.column)) choice.reject("column", "a column of the panel");
  if (choice.has("key") && !request.is_absence) {
    request.key = choice.texts("key");
    if (!std::ranges::all_of(*request.key, is_column)) choice.reject("key", "columns of the panel");
  }
  request.comparison = static_cast<Comparison>(choice.index("comparison", kComparisonSigns));
  request.value = choice.text("value");
  if (choice.has("point")) request.point = static_cast<ComparedPoint>(choice.index("point", kComparedPointNames));
  request.is_total = choice.flag("is_total");
  request.last_ms = choice.integer("last", kWatchedLengthMaxMs);
  request.minutes = choice.number("minutes");
  request.null_minutes = choice.number("null_minutes");
  if (!error.empty()) return fail(ErrorCode::kInvalidArgument, std::move(error));
  return request;
}

}  // namespace weir::console
