// Share sessions. A session holds the partitions that a member fetches from this broker, so that requests send only changes, and
// identifies the member as the holder of acquired records. No I/O.
//
// Epoch 0 opens a session, each further request increments the epoch, and -1 closes it.
//
// Owner: SharePartitionManager.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - A member has at most one session, which ends with its connection.
// - A holder ID is never reused for another member, and is kept when a member replaces its open session.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "weir/coordinator/group/modern/partitions.h"
#include "weir/coordinator/share/share_partition.h"
#include "weir/runtime/stop.h"

namespace weir::coordinator::share {

struct MemberKey {
  std::string group;
  std::string member;
  friend auto operator<=>(const MemberKey&, const MemberKey&) = default;
};

inline constexpr int32_t kInitialSessionEpoch = 0;
inline constexpr int32_t kFinalSessionEpoch = -1;

class Sessions;

class Session final : runtime::StopCallback {
 public:
  Session(MemberKey key, Holder holder, Sessions& owner) : key(std::move(key)), holder(holder), owner_(owner) {}

  const MemberKey key;
  const Holder holder;
  std::vector<modern::TopicPartition> partitions;  // in fetch order

  void add(const modern::TopicPartition& partition);
  void remove(const modern::TopicPartition& partition);
  // Starts the next fetch with another partition, so that none is starved.
  void rotate();
  // Whether the session was closed or replaced. Its requests must then acquire no more records.
  bool is_closed() const { return is_closed_; }

 private:
  friend class Sessions;
  void on_stop() override;

  int32_t next_epoch_ = 1;
  bool is_closed_ = false;
  Sessions& owner_;
};
using SessionRef = std::shared_ptr<Session>;

class Sessions {
 public:
  class Owner {
   public:
    // Called when the session's connection has closed. The owner must close the session.
    virtual void on_connection_closed(SessionRef session) = 0;

   protected:
    ~Owner() = default;
  };
  Sessions(size_t sessions_max, Owner& owner) : sessions_max_(sessions_max), owner_(owner) {}

  // Returns the session of a request and advances its epoch. Errors: kShareSessionNotFound, kInvalidShareSessionEpoch,
  // kShareSessionLimitReached; kCancelled if `epoch` is kInitialSessionEpoch and `connection` is already closed.
  Result<SessionRef> begin(const MemberKey& key, int32_t epoch, const runtime::StopToken& connection);
  // Returns false if the session was already closed or replaced.
  bool close(const Session& session);

  // Whether the member has any open session.
  bool has(const MemberKey& key) const { return sessions_.contains(key); }
  bool has_group(std::string_view group) const;
  size_t size() const { return sessions_.size(); }

 private:
  friend class Session;
  void on_disconnect(const Session& session);
  Result<SessionRef> open(const MemberKey& key, const runtime::StopToken& connection);

  size_t sessions_max_;
  Owner& owner_;
  Holder last_holder_ = kNoHolder;
  std::map<MemberKey, SessionRef> sessions_;
};

}  // namespace weir::coordinator::share
