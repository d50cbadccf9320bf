#include "weir/sqltest/test_file.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/parser/grammar.h"
#include "weir/sql/parser/parser.h"
#include "weir/sqltest/firings.h"

namespace weir::sqltest {
namespace {

constexpr int64_t kDayMs = 86'400'000;
constexpr int64_t kDefaultStartMs = 1'767'225'600'000;  // 2026-01-01
constexpr int64_t kTestDaysMax = 31;                    // every second is simulated

Result<void> check_keys(const Yaml& node, const std::vector<std::string>& known) {
  if (!node.is_map() || node.children.empty())
    return node.error(fmt::format("expected a mapping with a key such as \"{}\"", known[0]));
  for (const Yaml& entry : node.children) {
    if (std::ranges::count(known, entry.key) == 0) return entry.unknown_key("key", known);
  }
  return {};
}

Result<void> check_names(const Yaml& node) {
  if (node.is_map() && !node.children.empty()) return {};
  return node.error(fmt::format("\"{}\" must be a mapping with the name of at least one object", node.key));
}

Result<std::string> string_of(const Yaml& node) {
  if (!node.is_scalar() || trim(node.text).empty()) return node.error("expected a string that is not empty");
  return node.text;
}

template <typename Object>
Result<const Object*> object_for(const Yaml& entry, std::string_view what, const std::map<std::string, Object>& objects) {
  if (const auto found = objects.find(entry.key); found != objects.end()) return &found->second;
  std::vector<std::string> names;
  for (const auto& object : objects) names.push_back(object.first);
  return entry.unknown_key(what, names);
}

Result<Advance> bind_advance(const Yaml& node) {
  WEIR_TRY(const columnar::Value value, typed_value(node, {columnar::TypeKind::kInterval}));
  const auto* const interval = std::get_if<columnar::Interval>(&value.datum);
  const int64_t by_ms =
      interval == nullptr || interval->months != 0 ? 0 : interval->days * kDayMs + interval->microseconds / 1000;
  if (by_ms <= 0) return node.error("expected a positive interval without months, such as \"10 minutes\"");
  return Advance{by_ms};
}

Result<Execute> bind_execute(const Yaml& node) {
  WEIR_TRY(const std::string statements, string_of(node));
  const sql::SourceText text(statements);
  for (sql::TokenStream tokens(text);;) {
    const Result<std::optional<sql::Statement>> parsed = sql::parse_statement(tokens);
    if (!parsed) return node.error(parsed.error().message());
    if (!*parsed) return Execute{statements};
    if (!(*parsed)->is_one_of<sql::InsertStatement, sql::UpdateStatement, sql::SilenceStatement>())
      return node.error("\"execute\" accepts only INSERT, UPDATE, DELETE and ALTER ALERT ... SILENCE or UNSILENCE");
  }
}

Result<columnar::Schema> parse_column_list(const std::string& list) {
  const sql::SourceText text(list);
  sql::TokenStream tokens(text);
  columnar::Schema schema;
  while (schema.fields.empty() || tokens.peek().kind != sql::TokenKind::kEnd) {
    if (!schema.fields.empty()) WEIR_CHECK(tokens.expect_symbol(","));
    WEIR_TRY(const sql::Identifier name, tokens.expect_name("a column"));
    WEIR_TRY(const sql::TypeName type_name, sql::parse_type_name(tokens));
    WEIR_TRY(const columnar::Type type, sql::bind_type(text, type_name));
    schema.fields.push_back({name.text, type});
  }
  return schema;
}

Result<ExpectedColumns> bind_expected_columns(const Yaml& entry, const Pipeline& pipeline) {
  std::map<std::string, std::string> lists;
  for (const auto& [name, output] : pipeline.outputs) lists[name] = column_list(output.schema);
  for (const auto& [name, alert] : pipeline.alerts) lists[name] = column_list(alert.schema);
  WEIR_TRY(const std::string* const actual, object_for(entry, "relation, sink or alert", lists));
  if (!entry.is_scalar()) return entry.error("expected a column list, such as \"id bigint, name text\"");
  const Result<columnar::Schema> expected = parse_column_list(entry.text);
  if (!expected) return entry.error(sql::summary_of(expected.error()));
  return ExpectedColumns{entry.place, entry.key, column_list(*expected), *actual};
}

// The first record that has a time arrives punctually.
int64_t default_start_ms(const TestCase& test) {
  constexpr int64_t kActionMs = 1000;
  int64_t before_ms = 0;
  for (const Action& action : test.actions) {
    if (const auto* const advance = std::get_if<Advance>(&action.what)) before_ms += std::min(advance->by_ms, kTimeMaxMs);
    if (const auto* const given = std::get_if<Given>(&action.what)) {
      for (const GivenRecord& record : given->records) {
        if (record.time_ms)
          return std::max<int64_t>(0, *record.time_ms - before_ms - (given->records[0].time_ms ? 0 : kActionMs));
      }
    }
    before_ms += kActionMs;
  }
  return kDefaultStartMs;
}

Result<int64_t> duration_ms_of(const TestCase& test) {
  int64_t now_ms = test.start_ms;
  const auto reach = [&](int64_t time_ms, const std::string& place) -> Result<void> {
    now_ms = std::max(now_ms, time_ms);
    if (now_ms - test.start_ms <= kTestDaysMax * kDayMs) return {};
    return Yaml{.place = place}.error(
        fmt::format("this is more than {} days after the start of the test, {}; to give older "
                    "records at once, set \"start\" to a later time",
                    kTestDaysMax, time_text(test.start_ms)));
  };
  for (const Action& action : test.actions) {
    if (const auto* const advance = std::get_if<Advance>(&action.what)) WEIR_CHECK(reach(now_ms + advance->by_ms, action.place));
    if (const auto* const given = std::get_if<Given>(&action.what)) {
      for (const GivenRecord& record : given->records) WEIR_CHECK(reach(record.time_ms.value_or(0), record.place));
    }
  }
  return now_ms - test.start_ms;
}

class TestFileLoader {
 public:
  TestFileLoader(const std::string& path, ReadFile read_file) : path_(path), read_file_(read_file) {}

  Result<TestFile> load() {
    WEIR_TRY(const std::string text, read_file_(path_));
    WEIR_TRY(const Yaml root, parse_yaml(text, path_));
    WEIR_CHECK(check_keys(root, {"tests", "sql", "columns"}));
    WEIR_CHECK(load_pipeline(root));
    const Yaml* const tests = root.find("tests");
    if (tests == nullptr || !tests->is_list() || tests->children.empty())
      return (tests != nullptr ? *tests : root).error("\"tests\" must be a list of at least one test");
    std::set<std::string> names;
    for (const Yaml& node : tests->children) {
      WEIR_TRY(TestCase test, bind_test(node));
      if (!names.insert(test.name).second) return node.error(fmt::format("duplicate test name \"{}\"", test.name));
      file_.tests.push_back(std::move(test));
    }
    return std::move(file_);
  }

 private:
  Result<SqlFile> read_named(const Yaml& node) const {
    WEIR_TRY(const std::string name, string_of(node));
    const std::string path = name.starts_with('/') ? name : path_.substr(0, path_.rfind('/') + 1) + name;
    const Result<std::string> text = read_file_(path);
    if (!text) return node.error(text.error().message());
    return SqlFile{path, *text};
  }

  Result<void> load_pipeline(const Yaml& root) {
    const std::string name = path_.substr(path_.rfind('/') + 1);
    const std::string stem = name.substr(0, std::min(name.rfind(".test."), name.rfind('.')));
    std::vector<Yaml> names{{.kind = Yaml::Kind::kScalar, .place = root.place, .text = stem + ".sql"}};
    if (const Yaml* const named = root.find("sql")) names = named->is_list() ? named->children : std::vector<Yaml>{*named};
    std::vector<SqlFile> files;
    for (const Yaml& node : names) {
      WEIR_TRY(files.emplace_back(), read_named(node));
    }
    const Yaml* const columns = root.find("columns");
    if (columns != nullptr) {
      WEIR_CHECK(check_names(*columns));
      for (const Yaml& entry : columns->children) WEIR_CHECK(string_of(entry));
    }
    WEIR_TRY(file_.pipeline, make_pipeline(files, columns != nullptr ? *columns : Yaml()));
    return {};
  }

  // A list, or the lines of the file that `node` names.
  Result<Yaml> list_of(const Yaml& node, bool parses_json) const {
    if (node.is_list()) return node;
    if (node.find("file") == nullptr) return node.error("expected a list, [] for none, or {file: PATH}");
    WEIR_CHECK(check_keys(node, {"file"}));
    WEIR_TRY(const SqlFile file, read_named(*node.find("file")));
    Yaml list{Yaml::Kind::kList, node.place};
    for (size_t begin = 0, number = 1; begin < file.text.size(); ++number) {
      const size_t end = std::min(file.text.find('\n', begin), file.text.size());
      Yaml line{Yaml::Kind::kScalar, fmt::format("{}:{}", file.path, number), "", file.text.substr(begin, end - begin)};
      begin = end + 1;
      if (line.text.ends_with('\r')) line.text.pop_back();
      if (line.text.empty()) continue;
      if (parses_json) {
        WEIR_TRY(line, parse_json_at(line.text, line.place));
      }
      list.children.push_back(std::move(line));
    }
    if (list.children.empty()) return node.error(fmt::format("{} is empty; write [] if that is intended", file.path));
    return list;
  }

  // Merges the lists by time, and keeps the order within each.
  Result<Given> bind_given(const Yaml& node) const {
    WEIR_CHECK(check_names(node));
    Given given;
    std::multimap<int64_t, GivenRecord> by_arrival;
    for (const Yaml& entry : node.children) {
      WEIR_TRY(const auto* const source, object_for(entry, "source or table", file_.pipeline.sources));
      WEIR_TRY(const Yaml list, list_of(entry, false));
      std::vector<GivenRecord> records;
      for (const Yaml& item : list.children) {
        WEIR_TRY(records.emplace_back(), bind_record(item, *source));
      }
      for (std::string& warning : record_warnings(records, *source)) given.warnings.push_back(std::move(warning));
      int64_t arrival_ms = -1;
      for (GivenRecord& record : records) {
        arrival_ms = std::max(arrival_ms, record.time_ms.value_or(-1));
        by_arrival.emplace(arrival_ms, std::move(record));
      }
    }
    for (auto& entry : by_arrival) given.records.push_back(std::move(entry.second));
    return given;
  }

  Result<ExpectedRows> bind_expected(const Yaml& entry, const columnar::Schema& schema) const {
    WEIR_TRY(const Yaml list, list_of(entry, true));
    WEIR_TRY(std::vector<PartialRow> rows, bind_rows(list, schema));
    return ExpectedRows{entry.place, entry.key, schema, std::move(rows)};
  }

  Result<void> add_expectation(const std::string& section, const Yaml& entry, Expect& expect) const {
    const Pipeline& pipeline = file_.pipeline;
    if (section == "rows") {
      WEIR_TRY(const Output* const output, object_for(entry, "relation or sink", pipeline.outputs));
      WEIR_TRY(expect.rows.emplace_back(), bind_expected(entry, output->schema));
    } else if (section == "columns") {
      WEIR_TRY(expect.columns.emplace_back(), bind_expected_columns(entry, pipeline));
    } else if (section == "firings") {
      WEIR_TRY(const TestedAlert* const alert, object_for(entry, "alert", pipeline.alerts));
      WEIR_TRY(expect.firings.emplace_back(), bind_expected(entry, firing_schema(alert->schema)));
      for (PartialRow& row : expect.firings.back().rows) add_firing_defaults(alert->schema, row);
    } else if (section == "messages") {
      WEIR_CHECK(object_for(entry, "alert", pipeline.alerts));
      WEIR_TRY(expect.messages.emplace_back(), bind_expected(entry, message_schema()));
    } else {
      std::map<std::string, bool> counted;
      for (const auto& [name, object] : pipeline.catalog.all()) {
        if (object->physical_plan != nullptr || pipeline.alerts.contains(name) || !object->dead_letter_topic.empty())
          counted[name] = true;
      }
      WEIR_CHECK(object_for(entry, "materialized view, sink or alert", counted));
      WEIR_TRY(const int64_t count, count_of(entry, INT32_MAX));
      expect.counters[{section, entry.key}] = count;
    }
    return {};
  }

  Result<Expect> bind_expect(const Yaml& node) const {
    std::vector<std::string> sections{"rows", "columns", "firings", "messages"};
    for (const std::string_view counter : kCounterNames) sections.emplace_back(counter);
    WEIR_CHECK(check_keys(node, sections));
    Expect expect;
    for (const Yaml& section : node.children) {
      WEIR_CHECK(check_names(section));
      for (const Yaml& entry : section.children) WEIR_CHECK(add_expectation(section.key, entry, expect));
    }
    return expect;
  }

  Result<void> add_actions(const Yaml& node, std::vector<Action>& actions) const {
    for (const Yaml& entry : node.children) {
      const auto add = [&](auto bound) -> Result<void> {
        if (!bound) return fail(bound.error());
        actions.push_back({entry.place, std::move(*bound)});
        return {};
      };
      if (entry.key == "given") WEIR_CHECK(add(bind_given(entry)));
      if (entry.key == "execute") WEIR_CHECK(add(bind_execute(entry)));
      if (entry.key == "advance") WEIR_CHECK(add(bind_advance(entry)));
      if (entry.key == "expect") WEIR_CHECK(add(bind_expect(entry)));
      if (entry.key != "steps") continue;
      if (!entry.is_list()) return entry.error("\"steps\" must be a list");
      for (const Yaml& step : entry.children) {
        WEIR_CHECK(check_keys(step, {"given", "execute", "advance", "expect"}));
        WEIR_CHECK(add_actions(step, actions));
      }
    }
    return {};
  }

  Result<TestCase> bind_test(const Yaml& node) const {
    WEIR_CHECK(check_keys(node, {"name", "start", "steps", "given", "execute", "advance", "expect"}));
    if (node.find("name") == nullptr) return node.error("the test has no \"name\"");
    TestCase test;
    WEIR_TRY(test.name, string_of(*node.find("name")));
    WEIR_CHECK(add_actions(node, test.actions));
    if (test.actions.empty() || !std::holds_alternative<Expect>(test.actions.back().what))
      return node.error(fmt::format("test \"{}\" must end with \"expect\"", test.name));
    test.start_ms = default_start_ms(test);
    if (const Yaml* const start = node.find("start")) {
      WEIR_TRY(test.start_ms, time_ms_of(*start));
    }
    WEIR_TRY(test.duration_ms, duration_ms_of(test));
    return test;
  }

  const std::string& path_;
  ReadFile read_file_;
  TestFile file_;
};

}  // namespace

std::string test_file_path(const std::string& path) {
  return path.ends_with(".sql") ? path.substr(0, path.rfind('.')) + ".test.yaml" : path;
}

Result<TestFile> load_test_file(const std::string& path, ReadFile read_file) { return TestFileLoader(path, read_file).load(); }

}  // namespace weir::sqltest
