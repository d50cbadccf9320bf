// Binds BACKTEST ALERT: its alert, its period and the columns of its report.
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "weir/sql/backtest.h"
#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/optimizer/steps.h"

namespace weir::sql {
namespace {

// Evaluates the argument of `clause` as a constant of `kind`. Returns nullopt if the clause is absent.
Result<std::optional<int64_t>> bind_backtest_argument(const SourceText& text, const ExprPtr& written, std::string_view clause,
                                                      columnar::TypeKind kind, std::string_view hint) {
  if (written == nullptr) return std::nullopt;
  const Scope no_columns = Scope::empty();
  WEIR_TRY(const ExpressionPtr bound, Binder(text, no_columns, clause).value(*written));
  const Result<ExpressionPtr> cast = columnar::make_cast(bound, {kind});
  if (!cast) return text.error_at(written->at, cast.error(), hint);
  if (text.parameters() != nullptr) return std::nullopt;  // the statement is only described
  const Result<columnar::Value> value = columnar::constant(**cast);
  if (!value) return text.error_at(written->at, value.error(), hint);
  constexpr int64_t kMagnitudeMax = INT64_MAX / 8;  // leaves room for delays
  const int64_t* const number = value->is_null() ? nullptr : std::get_if<int64_t>(&value->datum);
  if (number != nullptr && *number > -kMagnitudeMax && *number < kMagnitudeMax) return *number;
  return text.error_at(written->at, SqlState::kInvalidParameterValue,
                       fmt::format("argument of {} must be finite and not null", clause), hint);
}

columnar::SchemaPtr backtest_columns() {
  using enum columnar::TypeKind;
  return std::make_shared<const columnar::Schema>(columnar::Schema{{{"time", {kTimestamptz}},
                                                                    {"kind", {kText}},
                                                                    {"state", {kText}},
                                                                    {"key", {kJsonb}},
                                                                    {"row", {kJsonb}},
                                                                    {"recipient", {kText}},
                                                                    {"subject", {kText}},
                                                                    {"body", {kText}}}});
}

}  // namespace

Result<Prepared> bind_statement(const StatementContext& context, const BacktestStatement& statement) {
  using enum columnar::TypeKind;
  constexpr std::string_view kTimeHint = "for example: now() - INTERVAL '7 days', or '2026-03-29 12:00:00+00'";
  const SourceText& text = context.text;
  auto backtest = std::make_shared<Backtest>();
  backtest->name = statement.alert.name.text;
  backtest->order_by = statement.order_by.text;
  backtest->now = text.now();
  backtest->columns = backtest_columns();
  WEIR_TRY(backtest->since, bind_backtest_argument(text, statement.since, "SINCE", kTimestamptz, kTimeHint));
  WEIR_TRY(backtest->until, bind_backtest_argument(text, statement.until, "UNTIL", kTimestamptz, kTimeHint));
  if (backtest->since && *backtest->since > backtest->until.value_or(backtest->now)) {
    return text.error_at(statement.since->at, SqlState::kInvalidParameterValue,
                         backtest->until ? "SINCE must not be later than UNTIL" : "SINCE must not be in the future");
  }
  WEIR_TRY(const std::optional<int64_t> limit,
           bind_backtest_argument(text, statement.limit, "LIMIT", kBigint, "for example: LIMIT 10000"));
  if (limit && (*limit < 0 || std::cmp_greater(*limit, kBacktestRowsMax))) {
    return text.error_at(statement.limit->at, SqlState::kInvalidParameterValue,
                         fmt::format("LIMIT of a backtest must be between 0 and {}", kBacktestRowsMax));
  }
  if (limit) backtest->rows_max = static_cast<uint64_t>(*limit);

  Prepared prepared{.tag = "SELECT", .what = SelectRows()};
  if (statement.is_stored) {
    WEIR_CHECK(object_named(context, statement.alert.name, "alert", false, "BACKTEST"));
    prepared.reads = {backtest->name};
  } else {
    WEIR_TRY(Prepared created, bind_statement(context, statement.alert));
    backtest->unsaved = std::move(std::get<CreateAlert>(created.what));
    prepared.reads = backtest->unsaved->object->reads;
  }
  auto& query = std::get<SelectRows>(prepared.what);
  query.plan = leaf(streams::PlanNode::Kind::kView, "backtest", backtest->columns);
  for (const columnar::Field& field : backtest->columns->fields) query.names.push_back(field.name);
  query.now = backtest->now;
  query.backtest = std::move(backtest);
  return prepared;
}

}  // namespace weir::sql
