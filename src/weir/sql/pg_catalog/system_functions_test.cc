#include "weir/sql/pg_catalog/system_functions.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <set>

#include <fmt/core.h>

#include "weir/base/paths_test.h"
#include "weir/columnar/keywords.h"
#include "weir/sql/prepare.h"

namespace weir::sql {
namespace {

// The string literals of the source code that could name a function.
std::set<std::string> names_in_source_code() {
  std::set<std::string> names;
  for (const std::string_view folder : {"src/weir/columnar", "src/weir/sql"}) {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(source_path(folder))) {
      if (!entry.is_regular_file() || entry.path().string().ends_with("_test.cc")) continue;
      std::ifstream file(entry.path());
      for (std::string word; std::getline(file, word, '"');) {
        if (word >= "a" && word.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos)
          names.insert(word);
      }
    }
  }
  return names;
}

bool accepts_some_call(const std::string& name) {
  for (const std::string_view call : {"()", "(1)", "(NULL)", "(1, 1)", "(NULL, NULL)", "(NULL, NULL, NULL)", "() OVER ()"}) {
    Catalog catalog;
    if (prepare(fmt::format("SELECT \"{}\"{}", name, call), catalog)) return true;
  }
  return false;
}

// Property: pg_proc has every function that a query can call. The names do not come from function_tables.h, so this fails if that
// file lacks a table, or if the binder recognizes a name that is in no table.
TEST(SystemFunctions, every_callable_function_is_listed) {
  size_t called = 0;
  for (const std::string& name : names_in_source_code()) {
    const bool is_syntax = columnar::keyword_category(name) == columnar::KeywordCategory::kReserved;
    if (is_syntax || name == "json_object_of_arrays" || !accepts_some_call(name)) continue;
    const auto rows = system_functions(name);
    EXPECT_TRUE(!rows.empty() && rows.front().is_callable) << name;
    ++called;
  }
  EXPECT_GT(called, 250U);
}

// Property: an OID identifies one row. Fails if a signature is listed twice, or two have the same hash.
TEST(SystemFunctions, oids_are_unique) {
  for (const SystemFunction& function : system_functions()) EXPECT_EQ(system_function(function.oid), &function) << function.name;
}

// Property: a row describes the function that a call resolves to. Fails if completion would offer an operator or a support
// function.
TEST(SystemFunctions, rows_follow_the_tables) {
  for (const std::string_view name : {"max_by", "median", "corr"}) {
    ASSERT_EQ(system_functions(name).size(), 1U) << name;
    EXPECT_EQ(system_functions(name).front().kind, 'a') << name;
  }
  ASSERT_EQ(system_functions("factorial").size(), 1U);
  EXPECT_EQ(system_functions("factorial").front().arguments_text(), "bigint");
  EXPECT_FALSE(system_functions("int4in").front().is_callable);
  for (const std::string_view name : {"+", "and", "is null"}) EXPECT_TRUE(system_functions(name).empty()) << name;
}

}  // namespace
}  // namespace weir::sql
