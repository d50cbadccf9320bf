// A test file (docs/sql-tests.md), checked against its SQL files before any test runs. It reads files only through `ReadFile`.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/sqltest/pipeline.h"
#include "weir/sqltest/records.h"
#include "weir/sqltest/rows.h"

namespace weir::sqltest {

// The first three are in the order of streams::RowIssue::Kind.
inline constexpr std::string_view kCounterNames[] = {"skipped_records", "late_rows", "failed_rows", "failed_firings"};
using Counters = std::map<std::pair<std::string, std::string>, int64_t>;  // by counter and object

struct ExpectedRows {
  std::string place;
  std::string name;
  columnar::Schema schema;
  std::vector<PartialRow> rows;
};

struct ExpectedColumns {
  std::string place;
  std::string name;
  // Both are written by column_list().
  std::string expected;
  std::string actual;
};

struct Given {
  std::vector<GivenRecord> records;  // in the order of their arrival
  std::vector<std::string> warnings;
};
struct Execute {
  std::string sql;
};
struct Advance {
  int64_t by_ms = 0;
};
struct Expect {
  std::vector<ExpectedColumns> columns;
  std::vector<ExpectedRows> rows;
  std::vector<ExpectedRows> firings;
  std::vector<ExpectedRows> messages;
  Counters counters;
};
struct Action {
  std::string place;
  std::variant<Given, Execute, Advance, Expect> what;
};

struct TestCase {
  std::string name;
  int64_t start_ms = 0;
  int64_t duration_ms = 0;
  std::vector<Action> actions = {};  // the last is an Expect
};

struct TestFile {
  Pipeline pipeline;
  std::vector<TestCase> tests;
};

using ReadFile = FunctionRef<Result<std::string>(const std::string& path)>;

// The test file of shop.sql is shop.test.yaml. Any other path is returned unchanged.
std::string test_file_path(const std::string& path);

// Errors: the message begins with the file and the line.
Result<TestFile> load_test_file(const std::string& path, ReadFile read_file);

}  // namespace weir::sqltest
