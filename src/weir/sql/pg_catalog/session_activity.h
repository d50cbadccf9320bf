// A client session as pg_stat_activity displays it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace weir::sql {

struct SessionActivity {
  int32_t pid = 0;
  std::string user;
  bool is_node_owner = false;  // connected through the owner-only Unix socket, with any user name
  std::string application_name = {};
  std::string client_address = {};  // empty for a Unix socket
  int32_t client_port = -1;
  // Microseconds since 1970; 0 is NULL.
  int64_t backend_start_us = 0;
  int64_t transaction_start_us = 0;
  int64_t query_start_us = 0;
  int64_t state_change_us = 0;
  std::string_view state = "idle";  // must point to a string literal
  std::string query = {};           // the current or last statement, truncated
};

enum class SessionSignal : uint8_t { kCancel, kTerminate };

}  // namespace weir::sql
