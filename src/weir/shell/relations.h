// The relations of a server and their columns, as completion and \d want them.
#pragma once

#include <string>
#include <vector>

#include "weir/shell/client.h"

namespace weir::shell {

struct ColumnName {
  std::string name;
  std::string type;
};

struct Relation {
  std::string schema;  // empty for what needs none
  std::string name;
  std::string kind;  // "view"
  std::vector<ColumnName> columns;
};

// An answer as texts; NULL is empty.
class RowCollector final : public ResultHandler {
 public:
  void columns(std::vector<Column> /*columns*/) override {}
  void row(std::span<const Cell> row) override;
  void done(std::string_view /*tag*/) override {}
  void message(const ServerMessage& message) override;

  std::vector<std::vector<std::string>> rows;
  std::string error;  // of the server, as a sentence
};

// What there is, by its names. Errors: kInvalidRequest (the server's sentence), and those of Client::ask.
Result<std::vector<Relation>> fetch_relations(Client& client);
// The columns of one, which is written as in SQL.
Result<std::vector<ColumnName>> fetch_columns(Client& client, const std::string& name);

// As it must be written in SQL: in quotes where it would be another name without them.
std::string sql_name(std::string_view name);
// The same with its schema: topics.shop.events, where dots need no quotes; topics."my-topic".
std::string qualified_name(const Relation& relation);

}  // namespace weir::shell
