#include "weir/pgwire/settings.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "weir/base/sql_state.h"

namespace weir::pgwire {
namespace {

using Scope = Settings::Scope;

std::string outcome_of(std::string_view name, std::string_view value) {
  Settings settings;
  const Result<std::string> warning = settings.set(name, value);
  if (!warning) return std::string(code_of(sql_state_of(warning.error())));
  return settings.find(name).value_or("unset") + (warning->empty() ? "" : ", with a warning");
}

// Property: SET LOCAL hides SET until the transaction ends, and RESET returns to the value of the startup message.
TEST(PgSettings, layers) {
  Settings settings;
  ASSERT_TRUE(settings.start({.parameters = {{"application_name", "startup"}}}));
  ASSERT_TRUE(settings.set("Application_Name", "session"));
  ASSERT_TRUE(settings.set("application_name", "local", Scope::kLocal));
  ASSERT_TRUE(settings.set("my.own", "1"));
  EXPECT_EQ(settings.find("APPLICATION_NAME"), "local");
  settings.end_transaction();
  EXPECT_EQ(settings.find("application_name"), "session");
  ASSERT_TRUE(settings.set("application_name", std::nullopt));
  EXPECT_EQ(settings.find("application_name"), "startup");
  settings.reset_all();
  EXPECT_EQ(settings.find("my.own"), std::nullopt);
}

// Property: every form of the options parameter takes effect, a separate startup parameter overrides it, and a mistake is an
// error.
TEST(PgSettings, startup_parameters) {
  Settings settings;
  const auto warnings = settings.start({.parameters = {{"user", "me"},
                                                       {"lock_timeout", "7"},
                                                       {"options",
                                                        "-c statement_timeout=2s  -clock_timeout=1 -c my.own=a\\ b "
                                                        "--default-transaction-read-only=yes"},
                                                       {"client_encoding", "LATIN1"},
                                                       {"TimeZone", "Europe/Berlin"}}});
  ASSERT_TRUE(warnings);
  EXPECT_EQ(warnings->size(), 1u);
  EXPECT_EQ(settings.find("timezone"), "Europe/Berlin");
  EXPECT_EQ(settings.timeout("statement_timeout"), 2s);
  EXPECT_EQ(settings.timeout("lock_timeout"), 7ms);
  EXPECT_EQ(settings.find("my.own"), "a b");
  EXPECT_EQ(settings.find("client_encoding"), "UTF8");
  EXPECT_TRUE(settings.is_read_only());
  for (const char* const options :
       {"-c", "-c statement_timeout", "statement_timeout=1", "-c statement_timeout=soon", "-c typo=1"})
    EXPECT_FALSE(Settings().start({.parameters = {{"options", options}}})) << options;
}

// Property: a value that would change results is honored, rejected or warned about. Fails if one is silently ignored.
TEST(PgSettings, values_are_honored_or_rejected) {
  EXPECT_EQ(outcome_of("timezone", "Etc/UTC"), "UTC");
  EXPECT_EQ(outcome_of("timezone", "+00:00"), "UTC");
  EXPECT_EQ(outcome_of("timezone", "GMT+10"), "GMT+10");
  EXPECT_EQ(outcome_of("timezone", "europe/berlin"), "Europe/Berlin");
  EXPECT_EQ(outcome_of("timezone", "-7"), "<-07>+07");
  EXPECT_EQ(outcome_of("timezone", "INTERVAL '+05:30'"), "<+05:30>-05:30");
  EXPECT_EQ(outcome_of("timezone", "Europe/Atlantis"), "22023");
  EXPECT_EQ(outcome_of("timezone", "nan"), "22023");
  EXPECT_EQ(outcome_of("datestyle", "iso"), "ISO, MDY");
  EXPECT_EQ(outcome_of("datestyle", "German"), "0A000");
  EXPECT_EQ(outcome_of("datestyle", "European"), "ISO, DMY");
  EXPECT_EQ(outcome_of("datestyle", "DMY, MDY"), "22023");
  EXPECT_EQ(outcome_of("role", "reader"), "reader, with a warning");
  EXPECT_EQ(outcome_of("intervalstyle", "sql_standard"), "0A000");
  EXPECT_EQ(outcome_of("client_encoding", "'utf-8'"), "UTF8");
  EXPECT_EQ(outcome_of("client_encoding", "LATIN1"), "0A000");
  EXPECT_EQ(outcome_of("extra_float_digits", "0"), "0A000");
  EXPECT_EQ(outcome_of("standard_conforming_strings", "off"), "0A000");
  EXPECT_EQ(outcome_of("search_path", "topics, public"), "0A000");
  EXPECT_EQ(outcome_of("default_transaction_read_only", "maybe"), "22023");
  EXPECT_EQ(outcome_of("default_transaction_readonly", "on"), "42704");
  EXPECT_EQ(outcome_of("server_version", "9"), "55P02");
  EXPECT_EQ(outcome_of("work_mem", "64MB"), "64MB");
}

// Property: reported names have PostgreSQL's spelling. Fails if pgjdbc receives "datestyle", which it does not recognize.
TEST(PgSettings, reports_postgresql_spellings) {
  EXPECT_EQ(Settings::display_name("datestyle"), "DateStyle");
  EXPECT_TRUE(std::ranges::contains(Settings::reported(), "DateStyle"));
  EXPECT_FALSE(std::ranges::contains(Settings::reported(), "search_path"));
}

// Property: a timeout is read and displayed as PostgreSQL does; 0 disables it. Fails when an invalid value disables it, too.
TEST(PgSettings, statement_timeout) {
  EXPECT_EQ(Settings().timeout("statement_timeout"), Duration::max());
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"250", "250ms"},   {"2 min", "2min"}, {"1.5s", "1500ms"}, {" 0.5 h ", "30min"}, {"1e3", "1s"},
      {"0x10", "16ms"},   {"2400us", "2ms"}, {"1d", "1d"},       {"0", "0"},           {"-1", "22023"},
      {"5 sec", "22023"}, {"25d", "22023"},  {"", "22023"},      {"nan", "22023"}};
  for (const auto& [value, shown] : cases) EXPECT_EQ(outcome_of("statement_timeout", value), shown) << value;
}

}  // namespace
}  // namespace weir::pgwire
