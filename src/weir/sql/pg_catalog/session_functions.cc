#include "weir/sql/pg_catalog/catalog_functions.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/columnar/expression/compound.h"
#include "weir/columnar/expression/expression_text.h"
#include "weir/sql/function_tables.h"
#include "weir/sql/parser/source_text.h"
#include "weir/sql/pg_catalog/session_context.h"
#include "weir/sql/pg_catalog/setting_rules.h"

namespace weir::sql {
namespace {

using columnar::ExpressionPtr;
using columnar::TypeKind;
using columnar::Value;

// The arguments of a call for one row.
struct EffectRow {
  SessionContext& session;
  const std::string& user;
  std::span<const Value> arguments;
  int64_t weight;
};

Result<Value> record_sleep(const EffectRow& row) {
  SessionContext& session = row.session;
  const double seconds = std::get<double>(row.arguments[0].datum);
  const bool is_within_limit = !session.rows_max || session.effects.sleeps / session.sleep_calls < *session.rows_max;
  constexpr double kSecondsMax = 1e9;  // keeps the sum finite
  if (seconds > 0 && is_within_limit) {
    session.effects.sleep_seconds += std::min(seconds, kSecondsMax) * static_cast<double>(row.weight);
    ++session.effects.sleeps;
  }
  return Value{{TypeKind::kText}, std::string()};
}

template <SessionSignal kSignal>
Result<Value> record_signal(const EffectRow& row) {
  SessionContext& session = row.session;
  const auto pid = static_cast<int32_t>(std::get<int64_t>(row.arguments[0].datum));
  const auto target = std::ranges::find_if(session.sessions, [&](const auto& one) { return one->pid == pid; });
  if (target == session.sessions.end()) {
    if (row.weight > 0 && session.effects.warnings.size() < SessionEffects::kEffectsMax)
      session.effects.warnings.push_back(fmt::format("PID {} is not a PostgreSQL backend process", pid));
    return Value{{TypeKind::kBoolean}, false};
  }
  if (pid != session.pid && !session.may_control(**target, row.user)) {
    return fail(SqlState::kInsufficientPrivilege,
                fmt::format("permission denied to {} another user's session; ALTER permission on the cluster is required",
                            kSignal == SessionSignal::kCancel ? "cancel the query of" : "terminate"));
  }
  session.effects.signals[{pid, kSignal}] += row.weight;
  return Value{{TypeKind::kBoolean}, true};
}

Result<Value> record_setting(const EffectRow& row) {
  constexpr size_t kSettingBytesMax = 64 << 10;
  if (std::get<std::string>(row.arguments[0].datum).size() + std::get<std::string>(row.arguments[1].datum).size() >
      kSettingBytesMax)
    return fail(SqlState::kProgramLimitExceeded, fmt::format("a setting can have at most {} bytes", kSettingBytesMax));
  SessionEffects::SettingChange change{.name = ascii_lower(std::get<std::string>(row.arguments[0].datum)),
                                       .value = std::get<std::string>(row.arguments[1].datum),
                                       .is_local = std::get<bool>(row.arguments[2].datum)};
  const auto current = row.session.settings.find(change.name);
  Result<CheckedSetting> checked =
      check_setting(change.name, change.value, current == row.session.settings.end() ? "" : current->second);
  if (!checked) return fail(checked.error().sql_state(), summary_of(checked.error()));
  std::vector<SessionEffects::SettingChange>& changes = row.session.effects.settings;
  std::erase(changes, change);
  if (changes.size() >= SessionEffects::kEffectsMax) {
    return fail(SqlState::kProgramLimitExceeded,
                fmt::format("a statement can change at most {} settings", SessionEffects::kEffectsMax));
  }
  if (row.weight > 0) changes.push_back(std::move(change));
  return Value{{TypeKind::kText}, std::move(checked->value)};
}

struct EffectFunction {
  std::string_view name;
  size_t arity;
  TypeKind parameters[3];
  TypeKind result;  // void is an empty string
  Result<Value> (*record)(const EffectRow& row);
};
constexpr EffectFunction kEffectFunctions[] = {
    {"pg_sleep", 1, {TypeKind::kFloat8}, TypeKind::kText, record_sleep},
    {"pg_cancel_backend", 1, {TypeKind::kInteger}, TypeKind::kBoolean, record_signal<SessionSignal::kCancel>},
    {"pg_terminate_backend", 1, {TypeKind::kInteger}, TypeKind::kBoolean, record_signal<SessionSignal::kTerminate>},
    {"set_config", 3, {TypeKind::kText, TypeKind::kText, TypeKind::kBoolean}, TypeKind::kText, record_setting},
};

class EffectCall final : public columnar::Compound {
 public:
  EffectCall(const EffectFunction& function, std::vector<ExpressionPtr> arguments, std::shared_ptr<SessionContext> session,
             std::string user)
      : Compound({function.result}, std::move(arguments), true),
        function_(function),
        session_(std::move(session)),
        user_(std::move(user)) {}

  columnar::ColumnPtr evaluate(const columnar::Batch& batch, columnar::Selection selected,
                               columnar::RowErrors& errors) const override {
    std::vector<columnar::ColumnPtr> columns;
    for (const ExpressionPtr& argument : arguments()) columns.push_back(argument->evaluate(batch, selected, errors));
    columnar::ColumnBuilder result(type());
    std::vector<Value> values(columns.size());
    for (uint32_t row = 0; row < batch.rows; ++row) {
      const auto is_null = [row](const columnar::ColumnPtr& column) { return column->is_null(row); };
      if ((selected != nullptr && !std::ranges::binary_search(*selected, row)) || std::ranges::any_of(columns, is_null)) {
        result.add_null();
        continue;
      }
      std::ranges::transform(columns, values.begin(), [row](const columnar::ColumnPtr& column) { return column->value(row); });
      const Result<Value> value = record({*session_, user_, values, batch.weight(row)});
      if (!value) errors.push_back({row, sql_state_of(value.error()), value.error().message()});
      result.add_value(value.value_or(Value{type(), {}}));
    }
    return result.finish();
  }
  std::string text() const override { return columnar::call_text(function_.name, arguments()); }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    return std::make_shared<EffectCall>(function_, substitute_arguments(by), session_, user_);
  }

 private:
  Result<Value> record(const EffectRow& row) const {
    if (session_->is_running) return function_.record(row);
    return fail(SqlState::kObjectNotInPrerequisiteState,
                fmt::format("{} cannot be used where a constant is required", function_.name));
  }

  const EffectFunction& function_;
  std::shared_ptr<SessionContext> session_;
  std::string user_;
};

}  // namespace

Result<ExpressionPtr> bind_session_function(const Catalog& catalog, std::string_view name,
                                            const std::vector<ExpressionPtr>& arguments) {
  const std::shared_ptr<SessionContext>& session = catalog.session();
  if (name == "pg_backend_pid" && arguments.empty() && session != nullptr)
    return columnar::make_literal({{TypeKind::kInteger}, int64_t{session->pid}});
  if (name == "pg_postmaster_start_time" && arguments.empty()) {
    if (session == nullptr)
      return fail(SqlState::kFeatureNotSupported, fmt::format("{} can only be used in ad hoc queries", name));
    Value start{{TypeKind::kTimestamptz}, {}};
    if (session->server_start_us != 0) start.datum = session->server_start_us;
    return columnar::make_literal(std::move(start));
  }
  if (name == "pg_sleep_for" && arguments.size() == 1) {
    WEIR_TRY(ExpressionPtr interval, columnar::make_cast(arguments[0], {TypeKind::kInterval}, true));
    const ExpressionPtr field = columnar::make_literal({{TypeKind::kText}, std::string("epoch")});
    WEIR_TRY(ExpressionPtr seconds, columnar::make_call("date_part", {field, std::move(interval)}));
    return bind_session_function(catalog, "pg_sleep", {std::move(seconds)});
  }
  const auto* const function = std::ranges::find(kEffectFunctions, name, &EffectFunction::name);
  if (function == std::end(kEffectFunctions) || function->arity != arguments.size()) return nullptr;
  if (session == nullptr) {
    if (name == "set_config") return nullptr;  // stored objects may contain it: there it only returns its value
    return fail(SqlState::kFeatureNotSupported, fmt::format("{} can only be used in ad hoc queries", name));
  }
  std::vector<ExpressionPtr> converted;
  for (size_t i = 0; i < arguments.size(); ++i) {
    WEIR_TRY(ExpressionPtr argument, columnar::make_cast(arguments[i], {function->parameters[i]}));
    converted.push_back(std::move(argument));
  }
  if (name == "pg_sleep")
    ++session->sleep_calls;
  else if (name == "set_config")
    session->has_setting_call = true;
  else
    session->has_signal_call = true;
  return std::make_shared<EffectCall>(*function, std::move(converted), session, catalog.user());
}

bool has_effect(const columnar::Expression& expression) {
  if (!expression.can_fail()) return false;
  return dynamic_cast<const EffectCall*>(&expression) != nullptr ||
         std::ranges::any_of(expression.operands(), [](const ExpressionPtr& operand) { return has_effect(*operand); });
}

bool is_deferred_effect(const Error& error) { return error.sql_state() == SqlState::kObjectNotInPrerequisiteState; }

void record_row_limit(const Catalog& catalog, std::optional<uint64_t> limit, uint64_t offset) {
  SessionContext* const session = catalog.session().get();
  if (session == nullptr || !session->has_effect_call()) return;
  if (limit) session->rows_max = std::min(session->rows_max.value_or(UINT64_MAX), *limit + offset);
  if (offset > 0) session->has_offset = true;
}

Result<void> check_effects(const SessionContext& session) {
  const auto count = std::ranges::count_if(session.effects.signals, [](const auto& signal) { return signal.second > 0; });
  if (count == 0 || (!session.has_offset && static_cast<uint64_t>(count) <= session.rows_max.value_or(UINT64_MAX))) return {};
  const std::string summary =
      "pg_cancel_backend and pg_terminate_backend are not supported in a query whose LIMIT or OFFSET drops rows";
  const std::string hint = "Choose the sessions in a subquery: SELECT pg_cancel_backend(pid) FROM (SELECT pid ... LIMIT 1) AS s.";
  return fail(Error(SqlState::kFeatureNotSupported, fmt::format("{}\n{}", summary, hint))
                  .with(SqlDetail{.summary = summary, .hint = hint}));
}

void list_session_functions(columnar::Signatures& list) {
  list.push_back({"pg_postmaster_start_time", {}, TypeKind::kTimestamptz, 'f', 's'});
  list.push_back({"pg_sleep_for", {TypeKind::kInterval}, TypeKind::kText, 'f', 'v'});
  for (const EffectFunction& function : kEffectFunctions)
    list.push_back({function.name, {function.parameters, function.parameters + function.arity}, function.result, 'f', 'v'});
}

}  // namespace weir::sql
