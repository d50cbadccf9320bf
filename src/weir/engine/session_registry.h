// The registry of open client sessions, both PostgreSQL and HTTP. It backs pg_stat_activity, and cancels or terminates sessions
// on request.
//
// Owner: node.
//
// Shard: runs on the sessions' shard, not on the engine's. Queries get a snapshot.
//
// Invariants: every open session has a distinct positive pid.
#pragma once

#include <map>
#include <optional>

#include "weir/engine/request.h"

namespace weir::engine {

class SignalTarget {
 public:
  // Must not destroy an entry of the registry.
  virtual void on_signal(sql::SessionSignal signal) = 0;

 protected:
  ~SignalTarget() = default;
};

class SessionRegistry {
 public:
  static constexpr size_t kQueryBytesMax = 1024;  // the maximum query length in pg_stat_activity, as in PostgreSQL

  // Lists a session for as long as it exists. The registry outlives it.
  class Entry {
   public:
    // `secret` is the key that a CancelRequest must present. Without it, CancelRequests are ignored. `target` outlives the entry.
    Entry(SessionRegistry& registry, sql::SessionActivity activity, std::optional<int32_t> secret, SignalTarget& target);
    Entry(const Entry&) = delete;
    Entry& operator=(const Entry&) = delete;
    ~Entry();

    int32_t secret() const { return secret_.value_or(0); }
    const sql::SessionActivity& activity() const { return activity_; }
    void set_application_name(std::string name);
    // `state` is a string literal.
    void set_idle(std::string_view state, bool is_in_transaction, int64_t now_us);
    // Marks the session as active since `now_us`.
    void begin_statement(std::string_view sql, int64_t now_us);
    // Creates the request for a statement of this session, with a snapshot of all sessions.
    RequestPtr new_request() const;

   private:
    friend class SessionRegistry;
    const std::shared_ptr<const sql::SessionActivity>& shared_activity() const;

    SessionRegistry& registry_;
    sql::SessionActivity activity_;
    mutable std::shared_ptr<const sql::SessionActivity> copy_;  // of activity_, shared by snapshots; null after a change
    const std::optional<int32_t> secret_;
    SignalTarget& target_;
  };

  // For pg_postmaster_start_time().
  void set_start_time(int64_t start_us) { start_us_ = start_us; }
  // Handles a CancelRequest. Does nothing unless `pid` and `secret` match a session.
  void cancel(int32_t pid, int32_t secret);
  // Sends the signals of a statement that has succeeded, to the sessions that still exist.
  void deliver(const sql::SessionEffects& effects);

 private:
  std::map<int32_t, Entry*> entries_;
  int32_t last_pid_ = 0;
  int64_t start_us_ = 0;
};

}  // namespace weir::engine
