// weir sql test.
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <set>

#include <fmt/core.h>

#include "weir/base/utf8.h"
#include "weir/command/command.h"
#include "weir/command/exit_code.h"
#include "weir/command/report.h"
#include "weir/command/whole_file.h"
#include "weir/sqltest/runner.h"

namespace weir::cli {
namespace {

constexpr size_t kSqlTestFileBytesMax = 16 << 20;
constexpr int64_t kLongSqlTestHours = 12;

constexpr std::string_view kSqlTestPage = R"(weir sql test: check the views and alerts of SQL files against expected results

usage: weir sql test FILE... [options]

Each test runs on a temporary node in memory, with a simulated clock. Nothing is sent or written, and no server is
needed. See docs/sql-tests.md.

  FILE                        shop.sql, or its tests in shop.test.yaml, or a directory to search for *.test.yaml
  --run TEXT                  run only the tests whose names contain TEXT

shop.test.yaml
  tests:
    - name: orders are summed
      given:
        orders: [{customer: ann, total: 10}, {customer: ann, total: 5}]
      advance: 1 minute
      expect:
        rows:
          revenue: [{customer: ann, total: 15}]
        firings:
          large_order: []

exit codes: 0 all tests passed, 1 a test failed, 2 a file is invalid, no test was found, or usage error
)";

struct SqlTestArgs {
  std::vector<std::string> paths;
  std::optional<std::string> filter;
};

struct SqlTestTotals {
  size_t passed = 0;
  size_t failed = 0;
  size_t invalid_files = 0;
};

// Controls, and characters that are invisible, look like a space or change the direction of text.
constexpr std::pair<uint32_t, uint32_t> kInvisibleRanges[] = {{0, 0x1f},        {0x7f, 0xa0},     {0xad, 0xad},
                                                              {0x61c, 0x61c},   {0x2000, 0x200b}, {0x200e, 0x200f},
                                                              {0x2028, 0x202f}, {0x205f, 0x206f}, {0xfeff, 0xfeff}};

// Uses YAML's escapes, so that a row can be copied into a test. A pipe gets them too, because CI logs interpret controls.
std::string escape_invisible(std::string_view text, std::string_view kept = "\t\n") {
  std::string escaped;
  while (!text.empty()) {
    const Character first = first_character(text);
    const auto contains = [&](const auto& range) { return first.code >= range.first && first.code <= range.second; };
    if (!first.is_valid)
      escaped += fmt::format("\\x{:02x}", first.code);
    else if (!kept.contains(text[0]) && std::ranges::any_of(kInvisibleRanges, contains))
      escaped += fmt::format("\\u{:04x}", first.code);
    else
      escaped += text.substr(0, first.bytes);
    text.remove_prefix(first.bytes);
  }
  return escaped;
}

void print_test_lines(size_t indent, std::string_view text) {
  std::string lines(indent, ' ');
  for (const char c : text) lines.append(1, c).append(c == '\n' ? indent : 0, ' ');
  std::fputs(escape_invisible(lines + "\n").c_str(), stdout);
  std::fflush(stdout);
}

Result<std::set<std::string>> find_sql_tests(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) return std::set{sqltest::test_file_path(path)};
  std::set<std::string> found;
  for (std::filesystem::recursive_directory_iterator entry(path, error), end; !error && entry != end; entry.increment(error)) {
    const std::string name = entry->path().string();
    if (name.ends_with(".test.yaml") || name.ends_with(".test.yml")) found.insert(name);
  }
  if (error) return fail(ErrorCode::kDiskError, fmt::format("{}: {}", path, error.message()));
  if (found.empty()) return fail(ErrorCode::kNotFound, fmt::format("{}: the directory has no *.test.yaml file", path));
  return found;
}

Result<void> run_sql_test_file(const std::string& path, const std::string& filter, SqlTestTotals& totals) {
  const auto read_file = [](const std::string& name) { return command::read_text_file(name, kSqlTestFileBytesMax); };
  WEIR_TRY(sqltest::TestFile file, sqltest::load_test_file(path, read_file));
  std::erase_if(file.tests, [&](const sqltest::TestCase& test) { return !test.name.contains(filter); });
  if (file.tests.empty()) return {};
  print_test_lines(0, path);
  for (const std::string& note : file.pipeline.not_run) print_test_lines(2, "not run: " + note);
  std::set<std::string> warned;
  for (const sqltest::TestCase& test : file.tests) {
    const std::string name = escape_invisible(test.name, "");
    if (const int64_t hours = test.duration_ms / 3'600'000; hours >= kLongSqlTestHours)
      print_test_lines(2, fmt::format("note: \"{}\" simulates {} hours, at about a second each", name, hours));
    WEIR_TRY(const sqltest::TestOutcome outcome, sqltest::run_test(file.pipeline, test));
    for (const std::string& warning : outcome.warnings) {
      if (warned.insert(warning).second) print_test_lines(2, "warning: " + warning);
    }
    ++(outcome.failures.empty() ? totals.passed : totals.failed);
    print_test_lines(2, (outcome.failures.empty() ? "ok    " : "FAIL  ") + name);
    for (const std::string& failure : outcome.failures) print_test_lines(4, failure);
  }
  return {};
}

int run_sql_tests(const SqlTestArgs& args) {
  SqlTestTotals totals;
  const auto reject = [&](const Error& error) {
    command::report(escape_invisible(error.message()), true);
    ++totals.invalid_files;
  };
  std::set<std::string> files;
  for (const std::string& path : args.paths) {
    Result<std::set<std::string>> found = find_sql_tests(path);
    found ? files.merge(*found) : reject(found.error());
  }
  for (const std::string& path : files) {
    if (const Result<void> ran = run_sql_test_file(path, args.filter.value_or(""), totals); !ran) reject(ran.error());
  }
  if (totals.passed + totals.failed + totals.invalid_files == 0) {
    command::report(fmt::format("no test has a name that contains \"{}\"", args.filter.value_or("")));
    return command::kUsage;
  }
  std::string summary = fmt::format("{} passed, {} failed", totals.passed, totals.failed);
  if (totals.invalid_files > 0)
    summary += fmt::format(", {} invalid file{}", totals.invalid_files, totals.invalid_files == 1 ? "" : "s");
  print_test_lines(0, summary);
  if (totals.invalid_files > 0) return command::kUsage;
  return totals.failed > 0 ? command::kFailed : command::kDone;
}

void declare_sql_test(command::OptionList& options, SqlTestArgs& args) {
  options.texts("file", args.paths).required();
  options.text("--run", args.filter);
}

}  // namespace

extern constinit const command::Command kSqlTestCommand{"sql test", kSqlTestPage,
                                                        &command::action<declare_sql_test, run_sql_tests>};

}  // namespace weir::cli
