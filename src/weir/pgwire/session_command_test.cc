#include "weir/pgwire/session_command.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/base/sql_state.h"
#include "weir/pgwire/prepare_command.h"

namespace weir::pgwire {
namespace {

// "name=value ...", or the SQLSTATE.
std::string assignments_of(std::string_view text) {
  const Result<SessionCommand> command = parse_command(text);
  if (!command) return std::string(code_of(command.error().sql_state()));
  const auto* const set = std::get_if<SetCommand>(&command->what);
  std::string found = set != nullptr && set->is_local ? "local " : "";
  for (const auto& [name, value] : set != nullptr ? set->assignments : std::get<BeginCommand>(command->what).modes)
    found += name + "=" + value.value_or("DEFAULT") + " ";
  return found;
}

// Property: every spelling of a setting or transaction mode is parsed, and anything else is an error. Fails if a keyword is
// skipped, which could leave a transaction writable or a timeout unset.
TEST(PgSessionCommand, spellings) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"SET SESSION \"Statement_Timeout\" TO 1.5", "statement_timeout=1.5 "},
      {"set local my.own = -1", "local my.own=-1 "},
      {"SET application_name = 'default'", "application_name=default "},
      {"SET search_path TO a, 'b'", "search_path=a, b "},
      {"SET SCHEMA 'public'", "search_path=public "},
      {"SET TIME ZONE LOCAL", "timezone=DEFAULT "},
      {"SET TIME ZONE INTERVAL '+02:00' HOUR TO MINUTE", "timezone=INTERVAL '+02:00' "},
      {"SET SESSION AUTHORIZATION ann", "session_authorization=ann "},
      {"SET SESSION SESSION AUTHORIZATION DEFAULT", "session_authorization=DEFAULT "},
      {"RESET TIME ZONE", "timezone=DEFAULT "},
      {"SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY", "default_transaction_read_only=on "},
      {"SET TRANSACTION READ WRITE", "local transaction_read_only=off "},
      {"BEGIN WORK NOT DEFERRABLE READ ONLY", "transaction_deferrable=off transaction_read_only=on "},
      {"BEGIN READONLY", "42601"},
      {"BEGIN READ ONLY,", "42601"},
      {"SET statement_timeout = 5 s", "42601"},
      {"SET statement_timeout = $1", "42601"},
      {"SET statement_timeout = '5", "42601"},
      {"SET", "42601"},
      {"COMMIT PREPARED 'a'", "0A000"},
  };
  for (const auto& [text, wanted] : cases) EXPECT_EQ(assignments_of(text), wanted) << text;
}

// Property: types and arguments are split only at commas outside parentheses, brackets and strings.
TEST(PgSessionCommand, prepare_and_execute) {
  const PrepareCommand prepare = parse_prepare("PREPARE P (numeric(5, 2), double precision) AS SELECT $1").value();
  EXPECT_EQ(prepare.name, "p");
  EXPECT_THAT(prepare.types, testing::ElementsAre("numeric(5, 2)", "double precision"));
  EXPECT_EQ(prepare.statement, "SELECT $1");
  const ExecuteCommand execute = parse_execute("EXPLAIN EXECUTE p (ARRAY[1, 2] -- comment\n, ',')").value();
  EXPECT_EQ(execute.explain, "EXPLAIN ");
  EXPECT_THAT(execute.arguments, testing::ElementsAre("ARRAY[1, 2]", "','"));
  for (const char* const text : {"EXECUTE", "EXECUTE p (", "EXECUTE p ()", "EXECUTE p (1,)", "EXECUTE p (1) 2"})
    EXPECT_FALSE(parse_execute(text)) << text;
  for (const char* const text : {"PREPARE p", "PREPARE p AS", "PREPARE p AS EXECUTE p"})
    EXPECT_FALSE(parse_prepare(text)) << text;
}

}  // namespace
}  // namespace weir::pgwire
