#include "weir/pgwire/session_command.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/pgwire/token_reader.h"

namespace weir::pgwire {
namespace {

using Assignments = std::vector<SettingAssignment>;

// A `prefix` of "default_" sets the modes of later transactions.
Result<Assignments> transaction_modes(TokenReader& tokens, std::string_view prefix) {
  struct Mode {
    std::string_view words, setting, value;
  };
  constexpr Mode kModes[] = {
      {"read only", "read_only", "on"},
      {"read write", "read_only", "off"},
      {"deferrable", "deferrable", "on"},
      {"not deferrable", "deferrable", "off"},
      {"isolation level serializable", "isolation", "serializable"},
      {"isolation level repeatable read", "isolation", "repeatable read"},
      {"isolation level read committed", "isolation", "read committed"},
      {"isolation level read uncommitted", "isolation", "read uncommitted"},
  };
  Assignments modes;
  do {
    const auto* const mode = std::ranges::find_if(kModes, [&](const Mode& one) { return tokens.take_keywords(one.words); });
    if (mode == std::end(kModes)) return tokens.unexpected("READ ONLY, READ WRITE, ISOLATION LEVEL or DEFERRABLE");
    const std::string name = fmt::format("{}transaction_{}", prefix, mode->setting);
    std::erase_if(modes, [&](const SettingAssignment& earlier) { return earlier.name == name; });
    modes.push_back({name, std::string(mode->value)});
  } while (tokens.take_symbol(",") || !tokens.is_at_end());
  return modes;
}

Result<std::string> setting_name(TokenReader& tokens) {
  constexpr std::pair<std::string_view, std::string_view> kSpellings[] = {
      {"time zone", "timezone"},
      {"transaction isolation level", "transaction_isolation"},
      {"session authorization", "session_authorization"},
      {"xml option", "xmloption"}};
  for (const auto& [words, name] : kSpellings) {
    if (tokens.take_keywords(words)) return std::string(name);
  }
  WEIR_TRY(std::string name, tokens.name("a parameter name"));
  while (tokens.take_symbol(".")) {
    WEIR_TRY(const std::string part, tokens.name("a parameter name"));
    name += "." + part;
  }
  return ascii_lower(name);
}

// Words, strings and signed numbers, separated by commas.
Result<std::string> setting_value(TokenReader& tokens) {
  std::string value;
  for (;; value += ", ") {
    if (tokens.take_symbol("-"))
      value += '-';
    else
      tokens.take_symbol("+");
    const sql::TokenKind kind = tokens.peek().kind;
    if (tokens.is_at_end() || kind == sql::TokenKind::kSymbol || kind == sql::TokenKind::kParameter)
      return tokens.unexpected("a value; a duration with a unit needs quotes, as in '5s'");
    value += tokens.take().text;
    if (!tokens.take_symbol(",")) return value;
  }
}

// INTERVAL '2:00' HOUR TO MINUTE is one value.
Result<std::string> time_zone_value(TokenReader& tokens) {
  if (!tokens.take_keywords("interval")) return setting_value(tokens);
  WEIR_TRY(const std::string value, setting_value(tokens));
  while (tokens.peek().kind == sql::TokenKind::kName) tokens.take();
  return fmt::format("INTERVAL '{}'", value);  // its sign is opposite to that of a POSIX offset
}

Result<SettingAssignment> setting_assignment(TokenReader& tokens) {
  SettingAssignment assignment;
  WEIR_TRY(assignment.name, setting_name(tokens));
  const bool has_operator = tokens.take_keywords("to") || tokens.take_symbol("=");
  if (!has_operator && assignment.name == "schema") assignment.name = "search_path";
  if (!has_operator && assignment.name == "names") assignment.name = "client_encoding";
  const bool is_time_zone = assignment.name == "timezone";
  if (tokens.take_keywords("default") || (is_time_zone && tokens.take_keywords("local"))) return assignment;
  WEIR_TRY(assignment.value, is_time_zone ? time_zone_value(tokens) : setting_value(tokens));
  return assignment;
}

Result<SessionCommand> parse_set(TokenReader& tokens) {
  SetCommand set{.assignments = {}, .is_local = tokens.take_keywords("local")};
  if (!tokens.peek(1).is_word("authorization")) tokens.take_keywords("session");
  if (tokens.take_keywords("constraints")) {
    while (!tokens.is_at_end()) tokens.take();
    return SessionCommand{"SET CONSTRAINTS", NoOpCommand{}};
  }
  if (tokens.take_keywords("characteristics as transaction") || tokens.take_keywords("session characteristics as transaction")) {
    WEIR_TRY(set.assignments, transaction_modes(tokens, "default_"));
  } else if (tokens.take_keywords("transaction")) {
    if (tokens.peek().is_word("snapshot")) return tokens.reject(SqlState::kFeatureNotSupported, "snapshots are not supported");
    set.is_local = true;
    WEIR_TRY(set.assignments, transaction_modes(tokens, ""));
  } else {
    WEIR_TRY(SettingAssignment assignment, setting_assignment(tokens));
    set.assignments.push_back(std::move(assignment));
  }
  return SessionCommand{"SET", std::move(set)};
}

Result<SessionCommand> parse_begin(TokenReader& tokens, std::string tag) {
  BeginCommand begin;
  if (!tokens.take_keywords("work")) tokens.take_keywords("transaction");
  if (!tokens.is_at_end()) {
    WEIR_TRY(begin.modes, transaction_modes(tokens, ""));
  }
  return SessionCommand{std::move(tag), std::move(begin)};
}

Result<SessionCommand> parse_savepoint(TokenReader& tokens, std::string tag, SavepointCommand::Action action) {
  if (tokens.peek(1).kind != sql::TokenKind::kEnd) tokens.take_keywords("savepoint");
  WEIR_TRY(std::string name, tokens.name("a savepoint name"));
  return SessionCommand{std::move(tag), SavepointCommand{action, std::move(name)}};
}

Result<SessionCommand> parse_end(TokenReader& tokens, bool commits) {
  if (tokens.peek().is_word("prepared"))
    return tokens.reject(SqlState::kFeatureNotSupported, "prepared transactions are not supported");
  if (!tokens.take_keywords("work")) tokens.take_keywords("transaction");
  if (!commits && tokens.take_keywords("to")) return parse_savepoint(tokens, "ROLLBACK", SavepointCommand::Action::kRollBack);
  const bool chains = !tokens.take_keywords("and no chain") && tokens.take_keywords("and chain");
  return SessionCommand{commits ? "COMMIT" : "ROLLBACK", EndTransactionCommand{.commits = commits, .chains = chains}};
}

Result<SessionCommand> parse_discard(TokenReader& tokens) {
  if (tokens.take_keywords("all")) return SessionCommand{"DISCARD ALL", DiscardAllCommand{}};
  if (tokens.take_keywords("plans")) return SessionCommand{"DISCARD PLANS", NoOpCommand{}};
  if (tokens.take_keywords("sequences")) return SessionCommand{"DISCARD SEQUENCES", NoOpCommand{}};
  if (tokens.take_keywords("temp") || tokens.take_keywords("temporary")) return SessionCommand{"DISCARD TEMP", NoOpCommand{}};
  return tokens.unexpected("ALL, PLANS, SEQUENCES or TEMP");
}

// The weakest mode delays only DDL. An application that asks for another one relies on it.
Result<SessionCommand> parse_lock(TokenReader& tokens) {
  tokens.take_keywords("table");
  do {
    tokens.take_keywords("only");
    WEIR_CHECK(tokens.name("a table name"));
  } while (tokens.take_symbol(".") || tokens.take_symbol(","));
  if (!tokens.take_keywords("in access share mode"))
    return tokens.reject(SqlState::kFeatureNotSupported, "table locks are not supported", "only ACCESS SHARE MODE is accepted");
  tokens.take_keywords("nowait");
  return SessionCommand{"LOCK TABLE", NoOpCommand{}};
}

Result<SessionCommand> parse_by_first_word(TokenReader& tokens) {
  if (tokens.take_keywords("lock")) return parse_lock(tokens);
  if (tokens.take_keywords("set")) return parse_set(tokens);
  if (tokens.take_keywords("reset all")) return SessionCommand{"RESET", ResetAllCommand{}};
  if (tokens.peek().is_word("reset") || tokens.peek().is_word("show")) {
    const bool shows = tokens.take().is_word("show");
    WEIR_TRY(std::string name, setting_name(tokens));
    if (shows) return SessionCommand{"SHOW", ShowCommand{std::move(name)}};
    return SessionCommand{"RESET", SetCommand{.assignments = {{std::move(name), std::nullopt}}}};
  }
  if (tokens.take_keywords("begin")) return parse_begin(tokens, "BEGIN");
  if (tokens.take_keywords("start")) return parse_begin(tokens, "START TRANSACTION");
  if (tokens.take_keywords("commit") || tokens.take_keywords("end")) return parse_end(tokens, true);
  if (tokens.take_keywords("rollback") || tokens.take_keywords("abort")) return parse_end(tokens, false);
  if (tokens.take_keywords("savepoint")) return parse_savepoint(tokens, "SAVEPOINT", SavepointCommand::Action::kCreate);
  if (tokens.take_keywords("release")) return parse_savepoint(tokens, "RELEASE", SavepointCommand::Action::kRelease);
  if (tokens.take_keywords("discard")) return parse_discard(tokens);
  if (tokens.take_keywords("deallocate")) {
    if (tokens.peek(1).kind != sql::TokenKind::kEnd) tokens.take_keywords("prepare");
    if (tokens.take_keywords("all")) return SessionCommand{"DEALLOCATE ALL", DeallocateCommand{}};
    WEIR_TRY(std::string name, tokens.name("a prepared statement name or ALL"));
    return SessionCommand{"DEALLOCATE", DeallocateCommand{std::move(name)}};
  }
  if (tokens.take_keywords("close")) {
    if (tokens.take_keywords("all")) return SessionCommand{"CLOSE CURSOR ALL", CloseCommand{}};
    WEIR_TRY(std::string name, tokens.name("a cursor name or ALL"));
    return SessionCommand{"CLOSE CURSOR", CloseCommand{std::move(name)}};
  }
  const bool listens = tokens.take_keywords("listen");
  if (!listens && !tokens.take_keywords("unlisten")) return tokens.unexpected("a statement");
  if (listens || !tokens.take_symbol("*")) WEIR_CHECK(tokens.name("a channel name"));
  return SessionCommand{listens ? "LISTEN" : "UNLISTEN", NoOpCommand{}};
}

}  // namespace

bool SessionCommand::is_allowed_after_error() const {
  const auto* const savepoint = std::get_if<SavepointCommand>(&what);
  return std::holds_alternative<EndTransactionCommand>(what) ||
         (savepoint != nullptr && savepoint->action == SavepointCommand::Action::kRollBack);
}

Result<SessionCommand> parse_command(std::string_view text) {
  TokenReader tokens(text);
  WEIR_TRY(SessionCommand command, parse_by_first_word(tokens));
  WEIR_CHECK(tokens.expect_end());
  return command;
}

}  // namespace weir::pgwire
