#include "weir/sql/panel_description.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/sql/binder/options/bind_options.h"
#include "weir/sql/panel_kinds.h"
#include "weir/streams/plan_properties.h"

namespace weir::sql {
namespace {

constexpr std::pair<std::string_view, ColumnRole> kRoleOptions[] = {{"time", ColumnRole::kTime},
                                                                    {"axis", ColumnRole::kAxis},
                                                                    {"series", ColumnRole::kSeries},
                                                                    {"values", ColumnRole::kValue},
                                                                    {"previous", ColumnRole::kPrevious}};

bool is_time_field(const columnar::Field& field) {
  using enum columnar::TypeKind;
  return field.type.kind == kTimestamptz || field.type.kind == kTimestamp || field.type.kind == kDate;
}

bool sets_panel_option(const PanelOptions& options, std::string_view name) {
  return std::ranges::any_of(options, [&](const auto& option) { return option.first == name; });
}

std::vector<std::string_view> listed_in_option(const PanelOptions& options, std::string_view name) {
  const auto found = std::ranges::find(options, name, &PanelOptions::value_type::first);
  return found == options.end() ? std::vector<std::string_view>() : panel_list_items(found->second);
}

std::optional<ColumnRole> role_from_options(const columnar::Field& field, const PanelOptions& options) {
  for (const auto& [name, role] : kRoleOptions) {
    if (std::ranges::contains(listed_in_option(options, name), field.name))
      return role == ColumnRole::kAxis && is_time_field(field) ? ColumnRole::kTime : role;
  }
  return std::nullopt;
}

// Whether a number identifies something. Its name counts only if neither its origin nor its type tells.
bool is_identifying_number(const columnar::Field& field, ColumnOrigin::Kind origin) {
  using enum ColumnOrigin::Kind;
  if (origin == kKey) return true;
  if (origin == kComputed || columnar::is_float(field.type.kind) || field.type.scale > 0) return false;
  const std::string name = "_" + ascii_lower(field.name);
  if (name.contains("_per_")) return false;
  return name.ends_with("_id") ||
         (origin == kUnknown && (name == "_year" || name.ends_with("_partition") || name.ends_with("_node")));
}

// Each step assigns roles to columns that have none yet.
class PanelDescriber {
 public:
  PanelDescriber(const streams::PlanNode& plan, columnar::Schema columns, const Catalog& catalog, const PanelOptions& options)
      : columns_(std::move(columns)),
        options_(options),
        origins_(column_origins(plan, catalog)),
        keys_(streams::properties_of(plan).unique_keys) {
    for (const columnar::Field& field : columns_.fields) roles_.push_back(role_from_options(field, options));
    std::erase_if(keys_, [&](const Indexes& key) { return !key.empty() && key.back() >= roles_.size(); });
  }

  PanelDescription describe(const PanelKind& kind) {
    const bool is_table = kind.columns == PanelColumns::kAny && kind.name != "number";
    if (is_table)
      assign_table();
    else if (kind.columns == PanelColumns::kAny)
      assign_number();
    else
      assign_chart(kind);
    const Indexes* const key = find_key();
    const bool has_axis = has(kTime) || has(kAxis);
    PanelDescription description;
    for (size_t i = 0; i < roles_.size(); ++i) {
      const bool is_key = key != nullptr && std::ranges::contains(*key, i);
      const bool is_label = !is_measure(i) && !(has_axis && is_time_field(columns_.fields[i]));
      const bool is_series = !sets("series") && is_label && (!is_table || key == nullptr || is_key);
      description.push_back(
          {roles_[i].value_or(is_series ? kSeries : kOther), is_key, origins_[i].bins, undecided_ == i, origins_[i].is_sum});
    }
    return description;
  }

 private:
  using enum ColumnRole;
  using Indexes = std::vector<size_t>;

  bool sets(std::string_view option) const { return sets_panel_option(options_, option); }
  bool has(ColumnRole role) const { return std::ranges::count(roles_, role) > 0; }
  columnar::TypeKind type(size_t i) const { return columns_.fields[i].type.kind; }
  bool is_any(size_t /*column*/) const { return true; }
  bool is_numeric(size_t i) const { return columnar::is_number(type(i)); }
  bool is_flag(size_t i) const { return type(i) == columnar::TypeKind::kBoolean; }
  bool is_measure(size_t i) const { return is_numeric(i) && !is_identifying_number(columns_.fields[i], origins_[i].kind); }
  bool is_no_measure(size_t i) const { return !is_measure(i); }
  bool is_aggregate(size_t i) const { return origins_[i].kind > ColumnOrigin::Kind::kUnknown; }

  Indexes unassigned(bool (PanelDescriber::*matches)(size_t) const) const {
    Indexes found;
    for (size_t i = 0; i < roles_.size(); ++i) {
      if (!roles_[i] && (this->*matches)(i)) found.push_back(i);
    }
    return found;
  }

  const Indexes* find_key() const {
    for (const Indexes& key : keys_) {
      if (std::ranges::none_of(key, [&](size_t i) { return roles_[i] == kValue || roles_[i] == kPrevious; })) return &key;
    }
    return nullptr;
  }

  // These two do nothing if there is a value already.
  void assign_values(const Indexes& columns) {
    if (has(kValue)) return;
    for (const size_t column : columns) roles_[column] = kValue;
  }
  void assign_last_value(const Indexes& columns) {
    if (!columns.empty()) assign_values({columns.back()});
  }

  void assign_series_values() {
    if (has(kValue)) return;
    const Indexes measures = unassigned(&PanelDescriber::is_measure);
    assign_values(measures);
    assign_values(unassigned(&PanelDescriber::is_flag));
    assign_last_value(unassigned(&PanelDescriber::is_numeric));
    const bool has_label =
        std::ranges::any_of(unassigned(&PanelDescriber::is_any), [&](size_t i) { return !is_time_field(columns_.fields[i]); });
    if (measures.size() != 2 || has_label || sets("series") || find_key() != nullptr || !(has(kTime) || has(kAxis))) return;
    if (!undecided_ && columnar::is_integer(type(measures[0])) && !is_aggregate(measures[0])) undecided_ = measures[0];
  }

  void assign_axis(const PanelKind& kind) {
    const Indexes all = unassigned(&PanelDescriber::is_any);
    const Indexes labels = unassigned(&PanelDescriber::is_no_measure);
    if (all.size() < (has(kValue) ? 1U : 2U)) return;
    size_t axis = all[0];
    if (labels.empty() && kind.columns == PanelColumns::kNumber && !has(kSeries)) {
      if (is_aggregate(axis) || std::ranges::contains(keys_, Indexes())) return;  // a bar or a step for each column
      if (!has(kValue)) undecided_ = axis;
    }
    const bool is_only_value =
        !has(kValue) && unassigned(&PanelDescriber::is_numeric).size() == 1 && unassigned(&PanelDescriber::is_flag).empty();
    if (is_measure(axis) && is_aggregate(axis) && !labels.empty())
      axis = labels[0];
    else if (is_numeric(axis) && is_only_value)
      axis = all[1];
    roles_[axis] = kAxis;
  }

  void assign_chart(const PanelKind& kind) {
    if (const std::optional<size_t> time = panel_time_column(columns_, options_))
      roles_[*time] = kTime;
    else if (!sets("axis"))
      assign_axis(kind);
    assign_series_values();
  }

  void assign_number() {
    const Indexes measures = unassigned(&PanelDescriber::is_measure);
    if (measures.empty()) assign_last_value(unassigned(&PanelDescriber::is_any));
    bool has_trend = true;
    for (size_t i = 0; i < roles_.size(); ++i) has_trend = has_trend && (roles_[i] != kValue || is_numeric(i));
    if (const std::optional<size_t> time = panel_time_column(columns_, options_); time && has_trend) {
      roles_[*time] = kTime;
      assign_series_values();
    } else if (!has(kValue) && !measures.empty()) {
      roles_[measures[0]] = kValue;
      if (measures.size() > 1 && !sets("previous")) roles_[measures[1]] = kPrevious;
    }
  }

  void assign_table() {
    assign_values(unassigned(&PanelDescriber::is_measure));
    for (const size_t i : unassigned(&PanelDescriber::is_numeric)) {
      if (std::ranges::contains(listed_in_option(options_, "bars"), columns_.fields[i].name)) roles_[i] = kValue;
    }
    if (sets("thresholds")) assign_last_value(unassigned(&PanelDescriber::is_numeric));
    const Indexes* const key = find_key();
    for (const size_t i : unassigned(&PanelDescriber::is_any)) {
      if (!is_time_field(columns_.fields[i])) continue;
      roles_[i] = !has(kTime) && (key != nullptr ? std::ranges::contains(*key, i) : !is_aggregate(i)) ? kTime : kOther;
    }
  }

  const columnar::Schema columns_;
  const PanelOptions& options_;
  const std::vector<ColumnOrigin> origins_;
  std::vector<Indexes> keys_;
  std::vector<std::optional<ColumnRole>> roles_;
  std::optional<size_t> undecided_;
};

}  // namespace

std::string_view role_name(ColumnRole role) {
  constexpr std::string_view kNames[] = {"time", "axis", "series", "value", "previous", "other"};
  return kNames[static_cast<size_t>(role)];
}

columnar::Schema panel_columns(const streams::PlanNode& plan, const std::vector<std::string>& names) {
  columnar::Schema columns;
  for (size_t i = 0; i < names.size(); ++i) columns.fields.push_back({names[i], plan.schema->fields[i].type});
  return columns;
}

std::optional<size_t> panel_time_column(const columnar::Schema& columns, const PanelOptions& options) {
  const bool has_default =
      !sets_panel_option(options, "time") && !sets_panel_option(options, "axis") && listed_in_option(options, "previous").empty();
  for (size_t i = 0; i < columns.fields.size(); ++i) {
    const std::optional<ColumnRole> role = role_from_options(columns.fields[i], options);
    if (is_time_field(columns.fields[i]) && (role ? role == ColumnRole::kTime : has_default)) return i;
  }
  return std::nullopt;
}

PanelDescription describe_panel(const streams::PlanNode& plan, const std::vector<std::string>& names, const Catalog& catalog,
                                std::string_view kind, const PanelOptions& options) {
  if (kind.empty()) return PanelDescription(names.size());
  return PanelDescriber(plan, panel_columns(plan, names), catalog, options).describe(*find_panel_kind(kind));
}

void refine_description(PanelDescription& description, const std::vector<std::vector<columnar::Value>>& rows) {
  const auto column = std::ranges::find(description, true, &ColumnDescription::depends_on_rows);
  if (column == description.end() || rows.empty()) return;
  const auto axis = std::ranges::find_if(description, [](const ColumnDescription& one) { return one.role <= ColumnRole::kAxis; });
  if (column == axis) {
    if (rows.size() == 1) *column = {ColumnRole::kValue};
    return;
  }
  std::set<std::string> positions;
  std::set<std::pair<std::string, std::string>> points;
  for (const std::vector<columnar::Value>& row : rows) {
    const std::string& position = *positions.insert(columnar::text_of(row[axis - description.begin()])).first;
    if (!points.emplace(position, columnar::text_of(row[column - description.begin()])).second) return;
  }
  if (positions.size() * 3 <= rows.size() * 2) column->role = ColumnRole::kSeries;
}

std::string role_option_error(std::string_view name, const PanelOptions& options, std::string_view kind,
                              const columnar::Schema& columns, const PanelDescription& description) {
  if (std::ranges::none_of(kRoleOptions, [&](const auto& option) { return option.first == name; })) return "";
  const std::vector<std::string_view> listed = listed_in_option(options, name);
  const bool has_time = !listed_in_option(options, "time").empty();
  if (listed.size() > 1 && name != "series" && name != "values") return fmt::format("{} must be a single column", name);
  if (listed.empty() && name == "values") return "values must name a column";
  if (!listed.empty() && name == "previous" && has_time) return "options time and previous cannot be used together";
  for (size_t i = 0; i < columns.fields.size(); ++i) {
    const columnar::Field& field = columns.fields[i];
    const bool is_numeric = columnar::is_number(field.type.kind);
    if (has_time && description[i].role == ColumnRole::kValue && !is_numeric) return "option time needs a numeric value";
    if (!std::ranges::contains(listed, field.name)) continue;
    if (std::ranges::count(columns.fields, field.name, &columnar::Field::name) > 1)
      return fmt::format("\"{}\" in option {} is ambiguous", field.name, name);
    for (const auto& [other, role] : kRoleOptions) {
      if (other != name && std::ranges::contains(listed_in_option(options, other), field.name))
        return fmt::format("\"{}\" cannot be in both {} and {}", field.name, name, other);
    }
    const bool needs_number =
        name == "previous" || (name == "values" && kind != "number" && field.type.kind != columnar::TypeKind::kBoolean);
    if (needs_number ? !is_numeric : name == "time" && !is_time_field(field))
      return fmt::format("\"{}\" in option {} must be {}, not {}", field.name, name,
                         needs_number ? "a number" : "a timestamp or a date", name_of(field.type));
  }
  const bool has_value = std::ranges::count(description, ColumnRole::kValue, &ColumnDescription::role) > 0;
  return has_value || kind == "table" ? "" : fmt::format("option {} leaves no column for the value", name);
}

}  // namespace weir::sql
