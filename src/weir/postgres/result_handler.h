// The callback interface for query results. Connection calls it as each message arrives.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/postgres/server_error.h"

namespace weir::postgres {

struct Column {
  std::string name;
  int32_t type = 0;  // PostgreSQL type OID
};

// A value in text format; nullopt for NULL.
using Cell = std::optional<std::string_view>;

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

}  // namespace weir::postgres
