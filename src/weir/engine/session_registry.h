// The open client sessions, of the PostgreSQL protocol and of HTTP: the source of pg_stat_activity, and the way to cancel or
// terminate a session from outside.
//
// Owner    node. Shard    that of the sessions, which is not the engine's: queries get a snapshot.
// Holds    every open session has a distinct positive pid
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "weir/sql/session_activity.h"

namespace weir::engine {

class SessionRegistry {
 public:
  // Lists a session for as long as it exists. The registry outlives it.
  class Entry {
   public:
    // `secret`: the key that a CancelRequest must present. `on_signal` must not destroy an entry.
    Entry(SessionRegistry& registry, sql::SessionActivity activity, int32_t secret,
          std::function<void(sql::SessionSignal)> on_signal);
    Entry(const Entry&) = delete;
    Entry& operator=(const Entry&) = delete;
    ~Entry();

    int32_t secret() const { return secret_; }
    // The session keeps it up to date, except for the pid.
    sql::SessionActivity& activity() { return activity_; }

   private:
    friend class SessionRegistry;
    SessionRegistry& registry_;
    sql::SessionActivity activity_;
    const int32_t secret_;
    std::function<void(sql::SessionSignal)> on_signal_;
  };

  // A CancelRequest. Does nothing unless both numbers match.
  void cancel(int32_t pid, int32_t secret);
  // The caller has checked the permission. Does nothing if the session has ended.
  void signal(int32_t pid, sql::SessionSignal signal);
  // In the order of their pids.
  std::vector<sql::SessionActivity> snapshot() const;

 private:
  std::map<int32_t, Entry*> entries_;
  int32_t last_pid_ = 0;
};

}  // namespace weir::engine
