#include "weir/sql/parser/unsupported_syntax.h"

namespace weir::sql {

namespace {

constexpr std::string_view kSourceHint = "use CREATE SOURCE name (column type, ...) WITH (topic = '...', format = 'json')";
constexpr std::string_view kClockSummary = "a view cannot use the current time here";
constexpr std::string_view kClockHint =
    "use the event time column, or compare it in WHERE or HAVING: at > now() - INTERVAL '5 minutes'";

constexpr UnsupportedSyntax kStatements[] = {
    {"table", "TABLE is not supported", "use SELECT * FROM name"},
    {"drop stream", "DROP STREAM is ksqlDB syntax and is not supported", "use DROP SOURCE name", SqlState::kSyntaxError},
    {"alter",
     "ALTER supports only the columns and keys of tables, RENAME TO, SET SCHEMA, OWNER TO, PAUSE, RESUME, RESEND, ACCEPT, "
     "REVERT, REBUILD, DISCARD, REFRESH and SNAPSHOT",
     "use CREATE OR REPLACE ..."},
    {"begin", "transactions are not supported", "statements sent in one request are applied together"},
    {"start", "transactions are not supported", "statements sent in one request are applied together"},
    {"commit", "transactions are not supported", "statements sent in one request are applied together"},
    {"rollback", "transactions are not supported", "statements sent in one request are applied together"},
    {"set", "SET is only supported in PostgreSQL sessions", "remove it"},
    {"use", "multiple databases are not supported", "remove it", SqlState::kSyntaxError},
    {"print", "PRINT is ksqlDB syntax and is not supported", "use weir consume TOPIC", SqlState::kSyntaxError},
};

// After CREATE.
constexpr UnsupportedSyntax kCreations[] = {
    {"stream", "CREATE STREAM is ksqlDB syntax and is not supported", kSourceHint, SqlState::kSyntaxError},
    {"unique index", "unique indexes are not supported", "remove UNIQUE; an index of a view only speeds up lookups"},
    {"topic", "CREATE TOPIC is not supported", "use weir topic create NAME", SqlState::kSyntaxError},
    {"connection", "CREATE CONNECTION is not supported", kSourceHint, SqlState::kSyntaxError},
    {"temporary", "temporary objects are not supported", "create an ordinary object, and drop it afterward"},
    {"temp", "temporary objects are not supported", "create an ordinary object, and drop it afterward"},
    {"unlogged", "unlogged tables are not supported", "remove UNLOGGED"},
    {"database", "multiple databases are not supported", "use CREATE SCHEMA"},
};

constexpr UnsupportedSyntax kClauses[] = {
    {"emit on", "EMIT ON WINDOW CLOSE is not allowed here", "write it after the query of a materialized view, a sink or an alert",
     SqlState::kSyntaxError},
    {"emit final", "EMIT FINAL is ksqlDB syntax and is not supported", "use EMIT ON WINDOW CLOSE", SqlState::kSyntaxError},
    {"emit", "EMIT is ksqlDB and Flink syntax and is not supported", "remove it; a view always emits its changes",
     SqlState::kSyntaxError},
    {"window tumbling", "this WINDOW clause is ksqlDB syntax and is not supported",
     "use FROM TUMBLE(relation, time_column, INTERVAL '1 hour') GROUP BY window_start", SqlState::kSyntaxError},
    {"window hopping", "this WINDOW clause is ksqlDB syntax and is not supported",
     "use FROM HOP(relation, time_column, INTERVAL '5 minutes', INTERVAL '1 hour') GROUP BY window_start",
     SqlState::kSyntaxError},
    {"window session", "this WINDOW clause is ksqlDB syntax and is not supported",
     "use FROM SESSION(relation, time_column, INTERVAL '30 minutes') GROUP BY key, window_start", SqlState::kSyntaxError},
    {"for system_time", "FOR SYSTEM_TIME is not allowed here",
     "write it after a table: JOIN b FOR SYSTEM_TIME AS OF a.time ON ...", SqlState::kSyntaxError},
    {"for", "row locking is not supported", "remove it"},
    {"partition by", "PARTITION BY is ksqlDB syntax and is not supported here", "remove it; GROUP BY works with any partitioning",
     SqlState::kSyntaxError},
    {"tablesample", "TABLESAMPLE is not supported", "sample by a column, as in WHERE user_id % 100 = 0"},
    {"format", "FORMAT and ENCODE are RisingWave syntax and are not supported", "use WITH (topic = '...', format = 'json')",
     SqlState::kSyntaxError},
    {"include", "INCLUDE is RisingWave syntax and is not supported",
     "remove it; _key, _partition, _offset and _timestamp are always available", SqlState::kSyntaxError},
};

constexpr UnsupportedSyntax kAliasClauses[] = {
    {"qualify", "QUALIFY is not supported",
     "filter a subquery: SELECT * FROM (SELECT *, row_number() OVER (...) AS place FROM ...) AS ranked WHERE place = 1",
     SqlState::kSyntaxError},
};

constexpr UnsupportedSyntax kExpressions[] = {
    {"row (", "row values are not supported", "list the columns individually"},
    {"current_timestamp", kClockSummary, kClockHint},
    {"current_date", kClockSummary, kClockHint},
    {"current_time", kClockSummary, kClockHint},
    {"localtimestamp", kClockSummary, kClockHint},
    {"localtime", kClockSummary, kClockHint},
    {"now (", kClockSummary, kClockHint},
    {"proctime (", "PROCTIME is a Flink function and is supported only in FOR SYSTEM_TIME AS OF", kClockHint,
     SqlState::kUndefinedFunction},
    {"grouping sets", "GROUPING SETS is not allowed here", "write it directly in GROUP BY", SqlState::kSyntaxError},
    {"rollup (", "ROLLUP is not allowed here", "write it directly in GROUP BY or in GROUPING SETS", SqlState::kUndefinedFunction},
    {"cube (", "CUBE is not allowed here", "write it directly in GROUP BY or in GROUPING SETS", SqlState::kUndefinedFunction},
};

bool begins_with(std::span<const Token> tokens, std::string_view words) {
  for (size_t i = 0; !words.empty(); ++i) {
    const std::string_view word = words.substr(0, words.find(' '));
    if (i >= tokens.size() || !(tokens[i].is_word(word) || tokens[i].is_symbol(word))) return false;
    words.remove_prefix(std::min(word.size() + 1, words.size()));
  }
  return true;
}

const UnsupportedSyntax* find(std::span<const UnsupportedSyntax> table, std::span<const Token> tokens) {
  for (const UnsupportedSyntax& entry : table) {
    if (begins_with(tokens, entry.words)) return &entry;
  }
  return nullptr;
}

}  // namespace

const UnsupportedSyntax* unsupported_statement(std::span<const Token> tokens) { return find(kStatements, tokens); }
const UnsupportedSyntax* unsupported_object_kind(std::span<const Token> tokens) { return find(kCreations, tokens); }
const UnsupportedSyntax* unsupported_clause(std::span<const Token> tokens) { return find(kClauses, tokens); }
const UnsupportedSyntax* unsupported_alias_clause(std::span<const Token> tokens) { return find(kAliasClauses, tokens); }
const UnsupportedSyntax* unsupported_expression(std::span<const Token> tokens) { return find(kExpressions, tokens); }

}  // namespace weir::sql
