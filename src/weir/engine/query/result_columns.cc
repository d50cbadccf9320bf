#include "weir/engine/query/query_results.h"

#include "weir/engine/access/grant_plan.h"
#include "weir/engine/connector/connector_report.h"
#include "weir/engine/query/alert_tester.h"
#include "weir/engine/query/change_rows.h"
#include "weir/engine/status/reports.h"

namespace weir::engine {

columnar::Schema text_columns(std::string_view tag) {
  return {{{tag == "EXPLAIN" ? "QUERY PLAN" : "answer", {.kind = columnar::TypeKind::kText}}}};
}

columnar::Schema select_columns(const sql::SelectRows& statement) {
  columnar::Schema schema;
  for (size_t i = 0; i < statement.names.size(); ++i)
    schema.fields.push_back({statement.names[i], statement.plan->schema->fields[i].type});
  return schema;
}

bool is_reading_statement(const sql::Prepared& one) {
  if (const auto* const access = std::get_if<sql::AccessChange>(&one.what)) return access->only_reads();
  return std::holds_alternative<sql::SelectRows>(one.what) || std::holds_alternative<sql::TextResult>(one.what) ||
         std::holds_alternative<sql::AnalyzeQuery>(one.what) || std::holds_alternative<sql::ShowSteps>(one.what) ||
         std::holds_alternative<sql::Subscribe>(one.what) || std::holds_alternative<sql::ShowStatus>(one.what) ||
         std::holds_alternative<sql::ShowJobs>(one.what);
}

std::optional<columnar::Schema> result_columns_of(const sql::Prepared& one) {
  if (const auto* const query = std::get_if<sql::SelectRows>(&one.what)) return select_columns(*query);
  if (const auto* const subscribe = std::get_if<sql::Subscribe>(&one.what)) return *subscription_columns(*subscribe->schema);
  if (const auto* const steps = std::get_if<sql::ShowSteps>(&one.what); steps != nullptr && !steps->style)
    return statistics_columns();
  if (const auto* const rows = std::get_if<sql::InsertRows>(&one.what); rows != nullptr && !rows->returning.empty())
    return rows->returned_columns;
  if (std::holds_alternative<sql::TestAlert>(one.what)) return alert_test_columns();
  if (const auto* const show = std::get_if<sql::ShowStatus>(&one.what)) {
    if (*show == sql::ShowStatus::kConnectors) return connector_columns();
    if (*show == sql::ShowStatus::kWarnings) return warning_columns();
    return *show == sql::ShowStatus::kWatermarks ? watermark_columns() : waiting_firing_columns();
  }
  if (std::holds_alternative<sql::ShowJobs>(one.what)) return job_columns();
  if (const auto* const access = std::get_if<sql::AccessChange>(&one.what); access != nullptr && access->only_reads())
    return access_columns(*access);
  return is_reading_statement(one) ? std::optional(text_columns(one.tag)) : std::nullopt;
}

}  // namespace weir::engine
