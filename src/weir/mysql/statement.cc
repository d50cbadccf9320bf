#include "weir/mysql/statement.h"

#include <algorithm>

#include "weir/base/text.h"

namespace weir::mysql {
namespace {

using Words = std::initializer_list<std::string_view>;
using ChangeKind = TableChange::Kind;

constexpr std::string_view kDigits = "0123456789";

bool is_word_byte(char c) {
  return static_cast<unsigned char>(c) >= 0x80 || (ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z') || kDigits.contains(c) ||
         c == '_' || c == '$';
}

void skip_past(std::string_view& sql, std::string_view end) {
  sql.remove_prefix(std::min(sql.find(end), sql.size() - end.size()) + end.size());
}

Token take_quoted(std::string_view& sql) {
  Token token{.text = {}, .is_quoted = true};
  size_t at = 1;
  for (; at < sql.size(); ++at) {
    const bool is_escape = at + 1 < sql.size() && (sql[at] == sql[0] ? sql[at + 1] == sql[0] : sql[at] == '\\' && sql[0] != '`');
    if (!is_escape && sql[at] == sql[0]) break;
    token.text += sql[is_escape ? ++at : at];
  }
  sql.remove_prefix(std::min(at + 1, sql.size()));
  return token;
}

class Tokens {
 public:
  Tokens(std::span<const Token> tokens, std::string_view database) : rest_(tokens), database_(database) {}

  bool is_empty() const { return rest_.empty(); }
  std::span<const Token> rest() const { return rest_; }
  bool has(Words words) const {
    return std::ranges::any_of(rest_, [&](const Token& token) { return token.is(words); });
  }
  bool take(Words words) {
    if (rest_.empty() || !rest_.front().is(words)) return false;
    take_name();
    return true;
  }
  void skip(Words words) {
    while (take(words)) continue;
  }
  // Returns whether one of the words was found.
  bool skip_past(Words words) {
    while (!rest_.empty()) {
      if (take(words)) return true;
      take_name();
    }
    return false;
  }
  std::string take_name() {
    if (rest_.empty()) return "";
    return std::exchange(rest_, rest_.subspan(1)).front().text;
  }
  std::string take_column() {
    skip({"column", "if", "exists"});
    return ascii_lower(take_name());
  }
  TableChange take_table(ChangeKind kind = ChangeKind::kRows) {
    skip({"table", "if", "exists"});
    TableChange change{kind, std::string(database_), take_name()};
    if (take({"."})) change.database = std::exchange(change.table, take_name());
    if (take({"wait"})) take_name();
    skip({"nowait"});
    return change;
  }
  // Up to the next comma outside of parentheses.
  Tokens take_clause() {
    size_t size = 0;
    for (int depth = 0; size < rest_.size() && (depth > 0 || !rest_[size].is({","})); ++size)
      depth += rest_[size].is({"("}) ? 1 : rest_[size].is({")"}) ? -1 : 0;
    const Tokens clause(std::exchange(rest_, rest_.subspan(size)).first(size), database_);
    take({","});
    return clause;
  }

 private:
  std::span<const Token> rest_;
  std::string_view database_;
};

// Returns false if the clause may add or remove rows, or change any column.
bool keeps_rows(Tokens& clause, TableChange& change) {
  if (clause.take({"add"})) return !has_cascade(clause.rest());
  if (clause.take({"engine"})) return clause.has({"innodb"});
  if (clause.take({"drop"})) {
    if (clause.take({"primary", "partition", "system"})) return false;
    if (clause.take({"index", "key", "constraint"})) return !equals_ignore_case(clause.take_column(), "primary");
    if (!clause.take({"foreign", "check"})) change.columns[clause.take_column()] = "";
  } else if (clause.take({"modify"})) {
    const std::string column = clause.take_column();
    change.columns[column] = column;
  } else if (const bool renames = clause.take({"rename"}); renames || clause.take({"change"})) {
    if (renames && !clause.take({"column"})) return clause.take({"index", "key"});
    const std::string column = clause.take_column();
    clause.skip({"to"});
    change.columns[column] = clause.take_column();
  } else {
    return clause.is_empty() ||
           clause.take({"alter", "algorithm", "lock", "comment", "auto_increment", "force", "row_format", "default", "character",
                        "charset", "collate", "enable", "disable", "analyze", "optimize", "rebuild", "reorganize"});
  }
  return true;
}

void analyze_alter(Tokens& in, std::vector<TableChange>& changes) {
  in.skip({"online"});
  const bool may_delete_duplicates = in.take({"ignore"});
  if (!in.take({"table"})) return;
  TableChange change = in.take_table(may_delete_duplicates ? ChangeKind::kRows : ChangeKind::kColumns);
  while (!in.is_empty()) {
    Tokens clause = in.take_clause();
    Tokens whole = clause;
    if (keeps_rows(clause, change)) continue;
    change.kind = ChangeKind::kRows;
    // The other table of RENAME TO, EXCHANGE PARTITION or CONVERT.
    const bool renames = whole.take({"rename"});
    whole.skip({"to", "as", "="});
    if (renames || whole.skip_past({"table"})) changes.push_back(whole.take_table());
  }
  changes.push_back(std::move(change));
}

void analyze_ddl(Tokens& in, std::vector<TableChange>& changes) {
  if (in.take({"alter"})) return analyze_alter(in, changes);
  if (in.take({"truncate"})) return changes.push_back(in.take_table(ChangeKind::kTruncate));
  // A table that is merely created did not exist, which an earlier statement has shown.
  const bool replaces = in.take({"create"}) && in.take({"or"}) && in.take({"replace"});
  if (!replaces && !in.take({"drop", "rename", "repair"})) return;
  if (in.take({"database", "schema"})) {
    in.skip({"if", "exists"});
    return changes.push_back({.database = in.take_name()});
  }
  if (!in.take({"table", "tables"})) return;
  do {
    changes.push_back(in.take_table());
  } while (!replaces && in.take({",", "to"}));
}

}  // namespace

bool Token::is(Words words) const {
  return !is_quoted && std::ranges::any_of(words, [&](std::string_view word) { return equals_ignore_case(text, word); });
}

std::vector<Token> tokens_of(std::string_view sql) {
  std::vector<Token> tokens;
  while (!sql.empty()) {
    if (sql.starts_with("/*!") || sql.starts_with("/*M!")) {
      sql.remove_prefix(std::min(sql.find_first_not_of(kDigits, sql.find('!') + 1), sql.size()));
    } else if (sql.starts_with("/*") || sql.starts_with("*/")) {
      skip_past(sql, "*/");
    } else if (sql[0] == '#' || (sql.starts_with("--") && (sql.size() == 2 || kAsciiWhitespace.contains(sql[2])))) {
      skip_past(sql, "\n");
    } else if (sql[0] == '`' || sql[0] == '\'' || sql[0] == '"') {
      tokens.push_back(take_quoted(sql));
    } else {
      const auto size = static_cast<size_t>(std::max<ptrdiff_t>(1, std::ranges::find_if_not(sql, is_word_byte) - sql.begin()));
      if (!kAsciiWhitespace.contains(sql[0])) tokens.push_back({std::string(sql.substr(0, size))});
      sql.remove_prefix(size);
    }
  }
  return tokens;
}

bool has_cascade(std::span<const Token> definition) {
  return std::ranges::adjacent_find(definition, [](const Token& event, const Token& action) {
           return event.is({"delete", "update"}) && action.is({"cascade", "set"});
         }) != definition.end();
}

Statement analyze_statement(std::string_view sql, std::string_view database) {
  using enum Statement::Kind;
  if (sql == "BEGIN") return {kBegin};
  constexpr size_t kAnalyzedBytesMax = 4 << 20;  // more than any DDL
  const std::vector<Token> tokens = tokens_of(sql.substr(0, kAnalyzedBytesMax));
  Tokens in(tokens, database);
  if (in.take({"set"}) && !(in.take({"statement"}) && in.skip_past({"for"}))) return {};
  if (in.take({"commit"})) return {kCommit};
  if (in.take({"rollback"})) return {in.has({"to"}) ? kRollbackToSavepoint : kRollback};
  if (in.take({"xa"})) {
    Statement statement{in.take({"start"})      ? kXaStart
                        : in.take({"end"})      ? kXaEnd
                        : in.take({"commit"})   ? kXaCommit
                        : in.take({"rollback"}) ? kXaRollback
                                                : kOther};
    for (const Token& token : in.rest()) statement.xid += token.text;
    return statement;
  }
  if (const bool inserts = in.take({"insert", "replace"}); inserts || in.take({"update", "delete"})) {
    in.skip({"low_priority", "high_priority", "delayed", "quick", "ignore", "into", "from"});
    const TableChange target = in.take_table();
    if (inserts || in.is_empty() || in.take({"set", "where", "order", "limit"})) return {.kind = kDml, .changes = {target}};
    return {kDml};
  }
  if (in.take({"select", "with", "do", "call", "load", "("})) return {kDml};
  Statement statement;
  analyze_ddl(in, statement.changes);
  return statement;
}

}  // namespace weir::mysql
