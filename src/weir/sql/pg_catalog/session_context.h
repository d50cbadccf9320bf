// The session state that an ad hoc statement can read, and the effects that it requests. One per statement.
//
// Owner: the session, which shares it with the engine. The session fills it before the call, the engine uses it until the
// statement ends, and then the session reads `effects`. Stored objects are planned without a SessionContext.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "weir/sql/pg_catalog/session_activity.h"
#include "weir/sql/schema_names.h"

namespace weir::sql {

// A row of pg_prepared_statements.
struct PreparedStatementRow {
  std::string name;
  std::string statement;
  int64_t prepare_time_us = 0;
  std::vector<int64_t> parameter_types;
  bool is_from_sql = false;
  int64_t generic_plans = 0;
  int64_t custom_plans = 0;
};

// Recorded while rows are evaluated, and applied only if the statement succeeds. An operator may emit a row and retract it later,
// so each effect is counted with the weights of its rows.
struct SessionEffects {
  struct SettingChange {
    std::string name;
    std::string value;
    bool is_local = false;
    friend bool operator==(const SettingChange&, const SettingChange&) = default;
  };
  static constexpr size_t kEffectsMax = 1000;  // of each kind

  std::map<std::pair<int32_t, SessionSignal>, int64_t> signals;  // by pid; applied if the count is positive
  std::vector<SettingChange> settings;
  std::vector<std::string> warnings;
  double sleep_seconds = 0;
  uint64_t sleeps = 0;
};

struct SessionContext {
  // Set by the session.
  int32_t pid = 0;
  int64_t server_start_us = 0;                               // 0 if it is not known
  std::map<std::string, std::string, std::less<>> settings;  // by lowercase name; they override the server's
  std::vector<std::shared_ptr<const SessionActivity>> sessions;
  std::vector<PreparedStatementRow> prepared;
  std::optional<SchemaLoad> load;                     // it replaces search_path
  std::vector<std::optional<std::string>> arguments;  // see SourceText::arguments()
  bool is_endpoint_call = false;                      // see optimizer/deferred_errors.h

  // Set by the binder.
  uint32_t sleep_calls = 0;
  bool has_signal_call = false;
  bool has_setting_call = false;
  // The smallest LIMIT plus OFFSET that applies to a call with an effect. Such calls are evaluated before LIMIT, so they may run
  // for more rows than the statement returns.
  std::optional<uint64_t> rows_max;
  bool has_offset = false;

  // Set by the engine before the statement runs.
  bool is_running = false;
  bool is_superuser = false;

  SessionEffects effects;

  bool has_effect_call() const { return sleep_calls > 0 || has_signal_call || has_setting_call; }
  // Whether `user` may see the details of `session`, and signal it.
  bool may_control(const SessionActivity& session, const std::string& user) const {
    return is_superuser || (session.user == user && !session.is_node_owner);
  }
};

}  // namespace weir::sql
