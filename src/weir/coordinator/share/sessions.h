// Share sessions: what a member fetches from this broker, told once and then only what changes; and whose the records are that it
// has. Without I/O.
//
//   epoch 0 opens one, each request after it has the next number, -1 closes it
//
// Owner    SharedPartitions.
// Shard    the broker shard.
// Holds    - a member of a group has one session at most; a session ends with its connection
//          - a holder's number belongs to one session for ever, also when the member opens it anew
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

inline constexpr int32_t kOpensSession = 0;
inline constexpr int32_t kClosesSession = -1;

class Sessions;

class Session final : runtime::StopCallback {
 public:
  Session(MemberKey key, Holder holder, Sessions& owner) : key(std::move(key)), holder(holder), owner_(owner) {}

  const MemberKey key;
  const Holder holder;
  std::vector<modern::TopicPartition> partitions;  // in the order in which they are looked at

  void add(const modern::TopicPartition& partition);
  void forget(const modern::TopicPartition& partition);
  // The next request begins with another one, so that each gets its turn.
  void rotate();
  // It was closed, or opened anew: its requests take nothing any more.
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
    // Its connection has ended: close it.
    virtual void on_lost(SessionRef session) = 0;

   protected:
    ~Owner() = default;
  };
  Sessions(size_t sessions_max, Owner& owner) : sessions_max_(sessions_max), owner_(owner) {}

  // The session of a request with `epoch`, which is used up. Errors: kShareSessionNotFound, kInvalidShareSessionEpoch,
  // kShareSessionLimitReached; for kOpensSession also when `connection` has ended: kCancelled.
  Result<SessionRef> begin(const MemberKey& key, int32_t epoch, const runtime::StopToken& connection);
  // False when another one has taken its place.
  bool close(const Session& session);

  // Whether the member has a session, be it a later one.
  bool has(const MemberKey& key) const { return sessions_.contains(key); }
  bool has_group(std::string_view group) const;
  size_t size() const { return sessions_.size(); }

 private:
  friend class Session;
  void lose(const Session& session);
  Result<SessionRef> open(const MemberKey& key, const runtime::StopToken& connection);

  size_t sessions_max_;
  Owner& owner_;
  Holder last_holder_ = kNoHolder;
  std::map<MemberKey, SessionRef> sessions_;
};

}  // namespace weir::coordinator::share
