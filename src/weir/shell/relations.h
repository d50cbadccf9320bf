// Fetches a server's relations, columns and functions, for completion and \d.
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
  std::string schema;  // empty for the public schema
  std::string name;
  std::string kind;  // such as "view"
  std::vector<ColumnName> columns;
};

// Collects a result as strings. NULL becomes "".
class RowCollector final : public ResultHandler {
 public:
  void on_columns(std::vector<Column> /*columns*/) override {}
  void on_row(std::span<const Cell> row) override;
  void on_command_complete(std::string_view /*tag*/) override {}
  void on_message(const ServerMessage& message) override;

  std::vector<std::vector<std::string>> rows;
  std::string error;  // the server's formatted error
};

// Returns all relations. Errors: kInvalidRequest with the server's message; any error from Client::execute().
Result<std::vector<Relation>> fetch_relations(Client& client);
// Returns the columns of the relation `name`, given in SQL syntax.
Result<std::vector<ColumnName>> fetch_columns(Client& client, const std::string& name);
// Returns the functions as they are completed: "abs(", or "now()" for one without arguments.
Result<std::vector<std::string>> fetch_functions(Client& client);

// Quotes an identifier if necessary.
std::string sql_name(std::string_view name);
// Returns the name with its schema. Dots in topic names need no quotes: topics.shop.events, but topics."my-topic".
std::string qualified_name(const Relation& relation);

}  // namespace weir::shell
