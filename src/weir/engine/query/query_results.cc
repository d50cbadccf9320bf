#include "weir/engine/query/query_results.h"

#include <chrono>

#include <fmt/format.h>

#include "weir/sql/planner/explain_access.h"
#include "weir/sql/planner/explain_format.h"

namespace weir::engine {
namespace {

// Appends the rows of `batch` as values, and returns their memory size.
size_t append_value_rows(const columnar::Batch& batch, std::vector<std::vector<columnar::Value>>& rows) {
  constexpr size_t kRowOverheadBytes = 64;  // its slot in a vector that doubles, and the allocator's header
  for (uint32_t row = 0; row < batch.rows; ++row) {
    std::vector<columnar::Value>& values = rows.emplace_back();
    values.reserve(batch.columns.size());
    for (const columnar::ColumnPtr& column : batch.columns) values.push_back(column->value(row));
  }
  size_t bytes = batch.rows * (kRowOverheadBytes + batch.columns.size() * sizeof(columnar::Value));
  for (const columnar::ColumnPtr& column : batch.columns) bytes += column->heap.size();
  return bytes;
}

}  // namespace

Task<Result<ViewRows>> take_values(QueryRun* query, QueryControl* control) {
  ViewRows found{.schema = *query->schema(), .key = {}, .rows = {}, .frontier = {}, .warnings = query->warnings()};
  found.warning_objects = query->warning_objects();
  ReadyRows ready = query->take_all();
  uint64_t bytes = control->result_bytes();
  const auto next = [&] {
    if (const std::optional<columnar::Batch> batch = ready.take()) bytes += append_value_rows(*batch, found.rows);
    return !ready.is_empty();
  };
  while (!ready.is_empty()) {
    WEIR_CO_CHECK(co_await control->run_slice(next));
    control->set_working_bytes(ready.bytes());
    control->set_result_bytes(bytes);
  }
  WEIR_CO_CHECK(control->check());
  co_return found;
}

StatementResult analysis_of(const sql::AnalyzeQuery& statement, QueryRun& query, const sql::Catalog& catalog, Duration time) {
  const std::chrono::duration<double, std::milli> elapsed = time;
  const QueryComputation& done = query.computation();
  std::vector<std::string> notes = sql::query_notes(statement.query, sql::access_notes(done.access(), done.paths(), catalog));
  notes.push_back(fmt::format("result rows: {}", done.discarded_rows()));
  notes.push_back(fmt::format("execution time: {:.3f} ms", elapsed.count()));
  return StatementResult{.tag = "EXPLAIN",
                         .text = sql::format_plan(*done.plan(), statement.style, done.statistics(), notes),
                         .warnings = query.warnings()};
}

}  // namespace weir::engine
