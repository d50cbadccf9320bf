// Runs queries in one process, without a broker. Used by tests, and by tests/sql/queries/answer.cc for a comparison with
// PostgreSQL.
#pragma once

#include <fstream>
#include <iterator>
#include <memory>
#include <string>

#include "weir/engine/query/query_run.h"
#include "weir/runtime/real/process.h"
#include "weir/sql/pg_catalog/system_tables.h"

namespace weir::engine {

class LocalQueries {
 public:
  // `tables`: a file of statements that create the relations that the queries read.
  explicit LocalQueries(const std::string& tables) {
    std::ifstream in(tables);
    const std::string text((std::istreambuf_iterator<char>(in)), std::istreambuf_iterator<char>());
    const auto made = sql::prepare(text, catalog_);
    WEIR_ASSERT(made.has_value(), made.error().message());
  }

  // Returns one line per row, as `psql -At` prints them, or "error: " and the first line of the message.
  std::string execute(std::string query) {
    std::string output;
    process_ = std::make_unique<runtime::RealProcess>(runtime::RealProcessOptions{.shards = 1, .log_level = LogLevel::kError});
    process_->run(&run_query, std::move(query), &catalog_, &output);
    process_.reset();
    return output;
  }

 private:
  static std::string error_text(const Error& error) {
    return "error: " + std::string(error.message().substr(0, error.message().find('\n'))) + "\n";
  }

  static std::string text_of_rows(QueryRun& run) {
    std::string text;
    while (const std::optional<columnar::Batch> batch = run.take()) {
      for (uint32_t row = 0; row < batch->rows; ++row) {
        for (size_t column = 0; column < batch->columns.size(); ++column) {
          const columnar::Value value = batch->columns[column]->value(row);
          text += (column == 0 ? "" : "|") + (value.is_null() ? std::string("NULL") : text_of(value));
        }
        text += "\n";
      }
    }
    return text;
  }

  static runtime::Task<Result<std::string>> rows_of(runtime::Environment* env, const sql::SelectRows* statement,
                                                    const sql::Catalog* catalog) {
    QueryControl control(*env, {}, "");
    QueryRun run(*env, *statement, control, {});
    for (size_t input = 0; input < run.inputs().size(); ++input) {
      for (const columnar::Batch& rows : sql::rows_of_system_table(run.inputs()[input], *catalog)) run.feed(input, rows);
    }
    WEIR_CO_CHECK(co_await run.finish());
    co_return text_of_rows(run);
  }

  static runtime::Task<int> run_query(runtime::Environment& env, std::string query, sql::Catalog* catalog, std::string* output) {
    const auto prepared = sql::prepare(query, *catalog, nullptr, 1'700'000'000'000'000);
    if (!prepared) {
      *output = error_text(prepared.error());
      co_return 0;
    }
    for (const sql::Prepared& one : *prepared) {
      const auto* const statement = std::get_if<sql::SelectRows>(&one.what);
      if (statement == nullptr) continue;
      const Result<std::string> rows = co_await rows_of(&env, statement, catalog);
      *output += rows ? *rows : error_text(rows.error());
    }
    co_return 0;
  }

  sql::Catalog catalog_;
  std::unique_ptr<runtime::RealProcess> process_;
};

}  // namespace weir::engine
