// The callback interface for query results. Connection calls it as each message arrives.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace weir::shell {

struct Column {
  std::string name;
  int32_t type = 0;  // PostgreSQL type OID
};

// Determines how a column is displayed.
enum class ColumnKind : uint8_t { kText, kNumber, kBoolean, kJson };
ColumnKind kind_of(const Column& column);

// A value in text format; nullopt for NULL.
using Cell = std::optional<std::string_view>;

// An error, a warning or a notice.
struct ServerMessage {
  std::string severity;  // ERROR, FATAL, WARNING, NOTICE ...
  std::string code;      // SQLSTATE
  std::string text;
  std::string detail;
  std::string hint;
  size_t position = 0;  // 1-based character position of the error in the query; 0 if unknown
  bool is_error() const { return severity == "ERROR" || severity == "FATAL" || severity == "PANIC"; }
};

// Formats `message` for display, with the error's position in `sql`.
std::string format_message(const ServerMessage& message, std::string_view sql);

class ResultHandler {
 public:
  virtual ~ResultHandler() = default;
  // Starts a result set. It is followed by on_row() for each row, then on_command_complete().
  virtual void on_columns(std::vector<Column> columns) = 0;
  virtual void on_row(std::span<const Cell> row) = 0;
  // Called before the connection waits for more messages.
  virtual void on_idle() {}
  virtual void on_command_complete(std::string_view tag) = 0;
  virtual void on_message(const ServerMessage& message) = 0;
};

}  // namespace weir::shell
