// Binds CREATE DASHBOARD: its options, its variables, and each panel with its query.
#include <algorithm>
#include <memory>
#include <set>

#include <fmt/format.h>

#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/binder/expression/clock_functions.h"
#include "weir/sql/binder/options/bind_options.h"
#include "weir/sql/binder/statement/dataflow_plan.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/dashboard.h"
#include "weir/sql/panel_kinds.h"
#include "weir/sql/parser/lexer.h"
#include "weir/sql/session_time_zone.h"
#include "weir/sql/statement_options.h"
#include "weir/sql/system_views.h"
#include "weir/sql/user_function.h"

namespace weir::sql {
namespace {

// Notes what the text of the query, or of a plain view that it reads, depends on besides relations.
void note_text_inputs(std::string_view sql, Dashboard::Query& query) {
  const std::vector<Token> tokens = tokens_of(sql);
  for (size_t i = 0; i + 1 < tokens.size(); ++i) {
    const Token& next = tokens[i + 1];
    if (tokens[i].is_symbol(":") && (next.text == "time_from" || next.text == "time_to")) query.uses_time_range = true;
    if (tokens[i].kind != TokenKind::kName) continue;
    if (type_of_clock(tokens[i].text) || (tokens[i].text == "age" && next.is_symbol("("))) query.reads_clock = true;
  }
}

// Checks the query with the defaults of the variables, and adds it to `dashboard`.
Result<PreparedPanel> add_dashboard_query(const StatementContext& context, const SelectStatement& statement,
                                          Dashboard::Query query, Dashboard& dashboard) {
  query.sql = context.text.at(statement.query.at);
  SourceText text(context.text.all(), nullptr, kDashboardCheckTimeUs, context.text.user());
  text.set_budget(context.text.budget());
  WEIR_TRY(PreparedPanel panel, bind_panel_query({text, context.catalog, context.at}, statement, query, {}));
  const auto& rows = std::get<SelectRows>(panel.statement.what);
  for (const std::string& name : panel.statement.reads) {
    const ObjectPtr read = context.catalog.find(name);
    if (read == nullptr || read->kind != ObjectKind::kSystemTable || is_system_view(name)) query.reads.push_back(name);
  }
  query.uses_time_range = panel.is_filtered;
  query.reads_topics = has_step_where(*rows.plan, [](const PlanNode& step) { return step.kind == PlanNode::Kind::kSource; });
  note_query_inputs(context.catalog, panel.statement.reads, query);
  query.is_append_only = !query.reads_clock && is_append_only(*panel.logical_plan, context.catalog);
  dashboard.queries.push_back(std::move(query));
  return panel;
}

Result<void> check_panel_columns(const SourceText& text, const PanelDeclaration& panel, const SelectRows& rows) {
  const std::string& kind = panel.kind.text;
  const PanelColumns needed = find_panel_kind(kind)->columns;
  if (needed == PanelColumns::kAny) return {};
  const size_t count = rows.names.size();
  bool has_value = false;
  std::string found;
  for (size_t i = 0; i < count; ++i) {
    const columnar::Type& type = rows.plan->schema->fields[i].type;
    has_value = has_value || columnar::is_number(type.kind) || type.kind == columnar::TypeKind::kBoolean;
    found += fmt::format("{}{} {}", i == 0 ? "" : ", ", rows.names[i], name_of(type));
  }
  const bool needs_axis = needed == PanelColumns::kSeries;
  if (has_value && (count > 1 || !needs_axis)) return {};
  return text.error_at(panel.query->query.at, SqlState::kDatatypeMismatch,
                       fmt::format("{} panels need {}a numeric column", kind, needs_axis ? "a time or a label, and " : ""),
                       fmt::format("the query returns: {}", found));
}

Result<void> add_dashboard_variable(const StatementContext& context, const VariableDeclaration& declared, Dashboard& dashboard) {
  Dashboard::Variable variable{.binding = {.name = declared.name.text, .type = declared.type}, .type = ""};
  if (declared.default_value) variable.binding.value = declared.default_value->text;
  if (declared.type) {
    WEIR_TRY(const columnar::Type type, bind_type(context.text, *declared.type));
    variable.type = name_of(type);
    if (declared.default_value) WEIR_CHECK(bind_constant(context.text, *declared.default_value, type));
  }
  if (declared.query) {
    variable.query = dashboard.queries.size();
    WEIR_CHECK(add_dashboard_query(context, *declared.query, {.id = ":" + declared.name.text, .kind = "", .sql = ""}, dashboard));
  }
  dashboard.variables.push_back(std::move(variable));
  return {};
}

Result<void> add_dashboard_panel(const StatementContext& context, const PanelDeclaration& declared, Dashboard& dashboard) {
  Dashboard::Panel panel{.kind = declared.kind.text, .title = declared.title.text};
  const PanelKind& kind = *find_panel_kind(panel.kind);
  if (declared.query && kind.query == PanelQuery::kNone)
    return context.text.error_at(
        declared.query->query.at, SqlState::kSyntaxError, fmt::format("{} panels have no query", panel.kind),
        std::ranges::contains(kind.options, "alert") ? "select an alert with WITH (alert = 'name')" : "");
  if (!declared.query && kind.query == PanelQuery::kRequired)
    return context.text.error_at(declared.title.at, SqlState::kSyntaxError, fmt::format("{} panels need a query", panel.kind),
                                 "add AS SELECT ...");
  PreparedPanel prepared;
  if (declared.query) {
    panel.query = dashboard.queries.size();
    Dashboard::Query query{.id = std::to_string(dashboard.panels.size()), .kind = panel.kind, .sql = ""};
    for (const Option& option : declared.options) query.options.emplace_back(option.name.text, option.value.text);
    WEIR_TRY(prepared, add_dashboard_query(context, *declared.query, std::move(query), dashboard));
  }
  const auto& rows = std::get<SelectRows>(prepared.statement.what);
  if (declared.query) WEIR_CHECK(check_panel_columns(context.text, declared, rows));
  WEIR_TRY(panel.options, bind_panel_options(context.text, panel.kind, declared.options, rows.names));
  const columnar::Schema columns = declared.query ? panel_columns(*rows.plan, rows.names) : columnar::Schema();
  for (const Option& option : declared.options) {
    const std::string error = role_option_error(option.name.text, panel.options, panel.kind, columns, prepared.description);
    if (!error.empty()) return context.text.error_at(option.value.at, SqlState::kInvalidParameterValue, error);
  }
  dashboard.panels.push_back(std::move(panel));
  return {};
}

}  // namespace

void note_query_inputs(const Catalog& catalog, std::vector<std::string> open, Dashboard::Query& query) {
  note_text_inputs(query.sql, query);
  for (std::set<std::string> seen; !open.empty();) {
    const ObjectPtr input = catalog.find(open.back());
    open.pop_back();
    if (input == nullptr || !seen.insert(input->name).second) continue;
    query.fingerprint = query.fingerprint * 31 + std::hash<std::string>()(input->text);
    if (input->kind == ObjectKind::kMaterializedView) query.views.push_back(input->name);
    if (!input->topic.empty()) query.sources.push_back(input);
    if (input->kind == ObjectKind::kSystemTable) query.reads_clock = true;
    if (input->function != nullptr && input->function->reads_clock) query.reads_clock = true;
    if (input->kind != ObjectKind::kView && input->kind != ObjectKind::kFunction) continue;
    note_text_inputs(input->text, query);
    open.insert(open.end(), input->reads.begin(), input->reads.end());
  }
}

Result<Prepared> bind_statement(const StatementContext& context, const CreateDashboardStatement& statement) {
  WEIR_TRY(const bool exists, check_name_conflict(context, statement.name, ObjectKind::kDashboard, statement.creation));
  if (exists) return Prepared{"CREATE DASHBOARD", CreateDashboard{context.catalog.find(statement.name.text)}, true};
  Dashboard dashboard;
  WEIR_TRY(dashboard.options, bind_panel_options(context.text, "dashboard", statement.options, {}));
  if (const Option* const range = find_option(statement.options, "time_range"); range != nullptr && range->value.text != "all") {
    WEIR_TRY(dashboard.time_range_us, bind_duration_text(context.text, range->value, false));
  }
  columnar::ZoneContext zone;
  std::optional<columnar::TimeZoneScope> zone_scope;
  if (const Option* const named = find_option(statement.options, "time_zone")) {
    zone = zone_of_setting(named->value.text);
    dashboard.time_zone = zone.zone.name();
    zone_scope.emplace(zone);
  }
  std::set<std::string> reads;
  for (const VariableDeclaration& variable : statement.variables)
    WEIR_CHECK(add_dashboard_variable(context, variable, dashboard));
  for (const PanelDeclaration& panel : statement.panels) {
    WEIR_CHECK(add_dashboard_panel(context, panel, dashboard));
    const Option* const alert = find_option(panel.options, "alert");
    if (alert == nullptr) continue;
    const ObjectPtr named = context.catalog.find(alert->value.text);
    if (named != nullptr && named->kind != ObjectKind::kAlert)
      return context.text.error_at(alert->value.at, SqlState::kWrongObjectType,
                                   fmt::format("\"{}\" is not an alert", named->name));
    WEIR_CHECK(object_named(context, alert->value, "alert", false, ""));
    reads.insert(alert->value.text);
  }
  for (const Dashboard::Query& query : dashboard.queries) reads.insert(query.reads.begin(), query.reads.end());
  auto object = new_object(context, ObjectKind::kDashboard, statement.name.text);
  dashboard.text_hash = std::hash<std::string>()(object->text);
  object->reads.assign(reads.begin(), reads.end());
  object->dashboard = std::make_shared<const Dashboard>(std::move(dashboard));
  return Prepared{"CREATE DASHBOARD", CreateDashboard{std::move(object)}};
}

}  // namespace weir::sql
