// What a server answers to SQL, as it comes: connection.h calls, what prints listens.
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
  int32_t type = 0;  // PostgreSQL's number
};

// How a column is shown. The numbers are those of PostgreSQL's pg_type.
enum class ColumnKind : uint8_t { kText, kNumber, kBoolean, kJson };
ColumnKind kind_of(const Column& column);

// As text; none for NULL.
using Cell = std::optional<std::string_view>;

// An error, a warning or a notice.
struct ServerMessage {
  std::string severity;  // ERROR, FATAL, WARNING, NOTICE ...
  std::string code;      // SQLSTATE
  std::string text;
  std::string detail;
  std::string hint;
  size_t position = 0;  // of the wrong place in the text that was sent: characters from 1; 0: not told
  bool is_error() const { return severity == "ERROR" || severity == "FATAL" || severity == "PANIC"; }
};

// `message` for a person: what is wrong, and where in `sql`, which was sent.
std::string format_message(const ServerMessage& message, std::string_view sql);

class ResultHandler {
 public:
  virtual ~ResultHandler() = default;
  // Rows follow, and then done().
  virtual void columns(std::vector<Column> columns) = 0;
  virtual void row(std::span<const Cell> row) = 0;
  virtual void done(std::string_view tag) = 0;
  virtual void message(const ServerMessage& message) = 0;
};

}  // namespace weir::shell
