#include "weir/sql/parser/unsupported_syntax.h"

namespace weir::sql {

namespace {

constexpr std::string_view kSourceHint = "write CREATE SOURCE name (column type, ...) WITH (topic = '...', format = 'json')";
constexpr std::string_view kClockHint =
    "a view changes with its records only; for a time that goes on take the column of event time";

constexpr UnsupportedSyntax kStatements[] = {
    {"table", "TABLE name is not there", "write SELECT * FROM name"},
    {"truncate", "TRUNCATE is not there", "write DELETE FROM name"},
    {"copy", "COPY is not there", "write INSERT INTO name VALUES (...), (...), or weir produce TOPIC < FILE"},
    {"drop stream", "DROP STREAM is ksqlDB's", "write DROP SOURCE name", SqlState::kSyntaxError},
    {"alter", "ALTER supports only OWNER TO, PAUSE and RESUME", "write CREATE OR REPLACE ..."},
    {"begin", "there are no transactions", "statements sent together are done together"},
    {"start", "there are no transactions", "statements sent together are done together"},
    {"commit", "there are no transactions", "statements sent together are done together"},
    {"rollback", "there are no transactions", "statements sent together are done together"},
    {"set", "there is nothing to SET", "leave it out"},
    {"use", "there are no databases", "leave it out", SqlState::kSyntaxError},
    {"print", "PRINT is ksqlDB's", "weir consume TOPIC", SqlState::kSyntaxError},
};

// Behind CREATE.
constexpr UnsupportedSyntax kCreations[] = {
    {"stream", "CREATE STREAM is ksqlDB's", kSourceHint, SqlState::kSyntaxError},
    {"index", "indexes are not there yet", "GROUP BY a column to look it up at once"},
    {"topic", "topics are not made with SQL", "weir topic create NAME", SqlState::kSyntaxError},
    {"connection", "there are no connections", kSourceHint, SqlState::kSyntaxError},
    {"function", "functions cannot be made", "write the expression in a view"},
    {"schema", "there are no schemas", "one name is enough"},
    {"database", "there are no databases", "one name is enough"},
};

constexpr UnsupportedSyntax kClauses[] = {
    {"emit", "EMIT is ksqlDB's and Flink's", "leave it out: a view always shows its changes", SqlState::kSyntaxError},
    {"window tumbling", "WINDOW is ksqlDB's", "write FROM TUMBLE(relation, time_column, INTERVAL '1 hour') GROUP BY window_start",
     SqlState::kSyntaxError},
    {"window hopping", "WINDOW is ksqlDB's",
     "write FROM HOP(relation, time_column, INTERVAL '5 minutes', INTERVAL '1 hour') GROUP BY window_start",
     SqlState::kSyntaxError},
    {"window session", "session windows are not there yet", "write FROM TUMBLE(relation, time_column, INTERVAL '1 hour')",
     SqlState::kSyntaxError},
    {"for system_time", "FOR SYSTEM_TIME is not there yet", "leave it out", SqlState::kSyntaxError},
    {"for", "there are no locks", "leave it out"},
    {"partition by", "PARTITION BY is ksqlDB's", "leave it out: GROUP BY works with any partitioning", SqlState::kSyntaxError},
    {"asof", "ASOF JOIN is not there yet", "join with the newest row: DISTINCT ON in a view", SqlState::kSyntaxError},
    {"tablesample", "TABLESAMPLE is not there", "take a part by a column: WHERE user_id % 100 = 0"},
    {"format", "FORMAT and ENCODE are RisingWave's", "write WITH (topic = '...', format = 'json')", SqlState::kSyntaxError},
    {"include", "INCLUDE is RisingWave's", "leave it out: _key, _partition, _offset and _timestamp are always there",
     SqlState::kSyntaxError},
};

constexpr UnsupportedSyntax kExpressions[] = {
    {"row (", "there are no rows as values", "name the columns one by one"},
    {"current_timestamp", "a view cannot ask the clock", kClockHint},
    {"current_date", "a view cannot ask the clock", kClockHint},
    {"current_time", "a view cannot ask the clock", kClockHint},
    {"localtimestamp", "a view cannot ask the clock", kClockHint},
    {"localtime", "a view cannot ask the clock", kClockHint},
    {"now (", "a view cannot ask the clock", kClockHint},
    {"proctime (", "PROCTIME is Flink's, and a view cannot ask the clock", kClockHint, SqlState::kUndefinedFunction},
    {"random (", "a view cannot use random numbers", "its rows must be the same after a restart"},
    {"grouping sets", "GROUPING SETS are not there yet", "make a view of each"},
    {"rollup (", "ROLLUP is not there yet", "make a view of each"},
    {"cube (", "CUBE is not there yet", "make a view of each"},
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
const UnsupportedSyntax* unsupported_expression(std::span<const Token> tokens) { return find(kExpressions, tokens); }

}  // namespace weir::sql
