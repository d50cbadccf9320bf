// Binds ALTER ALERT ... SILENCE, UNSILENCE or WITHDRAW, and TEST ALERT.
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/columnar/expression/expression.h"
#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/binder/statement/dataflow_plan.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/session_time_zone.h"

namespace weir::sql {
namespace {

constexpr size_t kSilenceValuesMax = 1000;  // per column
constexpr size_t kSilenceCommentBytesMax = 4096;
constexpr size_t kFiringIdDigits = 16;

// The values of each column, by column name. NULL has none.
using AlertValues = std::map<std::string, std::vector<columnar::Value>>;

Result<AlertValues> bind_alert_values(const SourceText& text, const Identifier& name, const Object& alert,
                                      const std::vector<ColumnValues>& written) {
  AlertValues bound;
  for (const auto& [column, values] : written) {
    if (alert.physical_plan == nullptr)
      return text.error_at(name.at, SqlState::kObjectNotInPrerequisiteState, fmt::format("alert \"{}\" is invalid", name.text));
    const columnar::Schema& schema = *alert.physical_plan->schema;
    WEIR_TRY(const size_t number, bind_alert_column(text, column, schema));
    if (bound.contains(column.text))
      return text.error_at(column.at, SqlState::kDuplicateColumn,
                           fmt::format("column \"{}\" specified more than once", column.text));
    if (values.size() > kSilenceValuesMax)
      return text.error_at(column.at, SqlState::kProgramLimitExceeded,
                           fmt::format("a silence can list at most {} values for a column", kSilenceValuesMax));
    std::vector<columnar::Value>& converted = bound[column.text];
    for (const Identifier& value : values) {
      WEIR_TRY(columnar::Value one, bind_constant(text, value, schema.fields[number].type));
      converted.push_back(std::move(one));
    }
  }
  return bound;
}

}  // namespace

Result<Prepared> bind_statement(const StatementContext& context, const SilenceStatement& statement) {
  const SourceText& text = context.text;
  WEIR_TRY(const ObjectPtr alert, object_named(context, statement.name, "alert", statement.if_exists, "ALTER"));
  SetSilence change{.name = statement.name.text, .comment = statement.comment.text, .withdraws = statement.withdraws};
  if (alert == nullptr) return Prepared{"ALTER ALERT", std::move(change), true};
  if (change.comment.size() > kSilenceCommentBytesMax)
    return text.error_at(statement.comment.at, SqlState::kProgramLimitExceeded,
                         fmt::format("the comment of a silence can have at most {} bytes", kSilenceCommentBytesMax));
  if (statement.duration) {
    WEIR_TRY(change.duration_us, bind_duration_text(text, *statement.duration, false));
  } else if (statement.until) {
    WEIR_TRY(const columnar::Value until, bind_constant(text, *statement.until, {columnar::TypeKind::kTimestamptz}));
    change.until_us = std::get<int64_t>(until.datum);
  } else if (statement.firing) {
    change.firing = statement.firing->text;
    if (change.firing.size() != kFiringIdDigits || change.firing.find_first_not_of("0123456789abcdef") != std::string::npos)
      return text.error_at(statement.firing->at, SqlState::kInvalidParameterValue, "invalid ID of a firing",
                           "an ID has 16 hexadecimal digits in lowercase");
  } else {
    change.ends_all = !statement.has_condition;
  }
  WEIR_TRY(const AlertValues matches, bind_alert_values(text, statement.name, *alert, statement.matches));
  const columnar::ZoneContext utc{};  // an alert formats its rows in UTC
  const columnar::TimeZoneScope scope(utc);
  for (const auto& [column, values] : matches) {
    std::set<std::string> texts;
    for (const columnar::Value& value : values) texts.insert(text_of(value));
    change.matches.emplace_back(column, std::vector<std::string>(texts.begin(), texts.end()));
  }
  return Prepared{.tag = "ALTER ALERT", .what = std::move(change)};
}

Result<Prepared> bind_statement(const StatementContext& context, const TestAlertStatement& statement) {
  TestAlert test{.name = statement.name.text, .is_resolved = statement.is_resolved};
  ObjectPtr alert;
  if (statement.unsaved) {
    WEIR_TRY(Prepared created, bind_statement(context, *statement.unsaved));
    test.unsaved = std::get<CreateAlert>(std::move(created.what));
    alert = test.unsaved->object;
  } else {
    WEIR_TRY(alert, object_named(context, statement.name, "alert", false, "ALTER"));
  }
  WEIR_TRY(const AlertValues row, bind_alert_values(context.text, statement.name, *alert, statement.row));
  for (const auto& [column, values] : row) test.row.emplace_back(column, values.empty() ? columnar::Value() : values.front());
  return Prepared{"TEST ALERT", std::move(test), false, statement.unsaved ? alert->reads : std::vector<std::string>()};
}

}  // namespace weir::sql
