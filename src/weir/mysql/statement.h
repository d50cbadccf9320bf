// Finds out what a statement of the binary log does to transactions and to the rows of tables. It is no parser: the server has
// accepted the statement. A clause of ALTER TABLE that it does not know counts as a change of all rows. Pure.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace weir::mysql {

struct Token {
  // `words` are lowercase.
  bool is(std::initializer_list<std::string_view> words) const;

  std::string text;  // without quotes
  bool is_quoted = false;
};
// Omits comments, but not those that the server executes.
std::vector<Token> tokens_of(std::string_view sql);
// Whether a definition has a foreign key that changes its rows, which the log does not show.
bool has_cascade(std::span<const Token> definition);

// What DDL has done to a table without row events.
struct TableChange {
  enum class Kind : uint8_t { kColumns, kRows, kTruncate };
  Kind kind = Kind::kRows;
  std::string database = {};
  std::string table = {};  // empty for all tables of the database
  // The columns that may have other values, with their new names. All are lowercase, and a dropped column's new name is empty.
  std::map<std::string, std::string> columns = {};
};

struct Statement {
  // kRollback is logged if the transaction has changed something that cannot be rolled back.
  enum class Kind : uint8_t {
    kOther,
    kBegin,
    kCommit,
    kRollback,
    kRollbackToSavepoint,
    kXaStart,
    kXaEnd,
    kXaCommit,
    kXaRollback,
    kDml
  };
  Kind kind = Kind::kOther;
  std::string xid = {};                   // of an XA transaction
  std::vector<TableChange> changes = {};  // for kDml, its target if it has only one
};
// `database` is the session's default.
Statement analyze_statement(std::string_view sql, std::string_view database);

}  // namespace weir::mysql
