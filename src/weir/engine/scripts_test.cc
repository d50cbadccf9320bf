// Queries with the rows that they must give.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "weir/engine/local_queries_test.h"

namespace weir::engine {
namespace {

constexpr std::string_view kRowMark = "--> ";

struct Script {
  std::string query;
  std::string rows;  // a line each
};

// Queries end with ; at the end of a line; comments that begin with kRowMark are the rows of the one before.
std::vector<Script> scripts_of(const std::filesystem::path& file) {
  std::ifstream in(file);
  std::vector<Script> scripts;
  std::string query;
  for (std::string line; std::getline(in, line);) {
    if (line.starts_with(kRowMark)) {
      scripts.back().rows += line.substr(kRowMark.size()) + "\n";
    } else if (!line.starts_with("--")) {
      query += line + "\n";
      if (line.ends_with(';')) scripts.push_back({std::exchange(query, ""), ""});
    }
  }
  return scripts;
}

// Property: each query of tests/sql gives the rows that stand behind it, or the error. Those rows are PostgreSQL's where it has
// the query too: tests/sql/compare asks it.
TEST(SqlScripts, return_the_expected_rows) {
  const std::filesystem::path dir = std::filesystem::path(WEIR_SOURCE_DIR) / "tests" / "sql";
  LocalQueries queries(dir / "tables.sql");
  std::vector<std::filesystem::path> files;
  for (const auto& entry : std::filesystem::directory_iterator(dir)) {
    if (entry.path().extension() == ".sql" && entry.path().stem() != "tables") files.push_back(entry.path());
  }
  std::ranges::sort(files);
  size_t executed = 0;
  for (const std::filesystem::path& file : files) {
    for (const Script& script : scripts_of(file)) {
      EXPECT_EQ(queries.execute(script.query), script.rows) << file.filename() << ": " << script.query;
      ++executed;
    }
  }
  EXPECT_GT(executed, 200U);
}

}  // namespace
}  // namespace weir::engine
