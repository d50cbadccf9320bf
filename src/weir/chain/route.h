// What the brokers report about the partition of one log, and which of their reports to believe. No I/O.
//
// Invariants:
// - The leader epoch never decreases, and the topic ID never changes once it is known.
// - One stale broker can neither confirm a leader nor declare the topic deleted, unless it knows of no other broker.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/time.h"
#include "weir/base/uuid.h"

namespace weir::chain {

struct Leader {
  BrokerId broker = kNoBroker;
  LeaderEpoch epoch = kNoLeaderEpoch;
  friend bool operator==(const Leader&, const Leader&) = default;
};

// What one Metadata response says about the topic.
struct TopicReport {
  BrokerId from = kNoBroker;  // kNoBroker for a bootstrap address, which may be an alias of any broker
  MonoTime requested_at = {};
  size_t live_brokers = 0;
  std::optional<Uuid> id = {};  // nullopt if the broker does not know the topic
  Leader leader = {};
};

class Route {
 public:
  // How long the brokers must deny a topic before it counts as missing. They learn of a new topic at different times.
  static constexpr Duration kDeletedAfter = 2s;
  static constexpr Duration kAbsentAfter = 300ms;  // the same if no ID is known

  // A zero `id` is replaced by the first one on which the brokers agree.
  Route(std::string name, Uuid id);

  void add(const TopicReport& report, MonoTime now);

  const std::string& name() const { return name_; }
  // Zero while it is unknown, and on brokers without topic IDs.
  Uuid id() const { return id_.value_or(Uuid()); }
  const Leader& leader() const { return leader_; }
  // The broker that reported last.
  BrokerId responder() const { return responder_; }
  // Whether enough brokers have reported the topic in response to requests sent at or after `since`.
  bool is_confirmed(MonoTime since) const { return id_ && has_quorum(id_, true, since); }
  // Errors: kUnknownTopicId, or kUnknownTopicOrPartition if no ID is known.
  Result<void> check_exists();

 private:
  // Counts the reports that match `id`, or those that do not. Without `id`, any topic matches.
  bool has_quorum(std::optional<Uuid> id, bool matching, MonoTime since) const;

  std::string name_;
  std::optional<Uuid> id_;
  Leader leader_;
  BrokerId responder_ = kNoBroker;
  std::vector<TopicReport> reports_;  // the latest of each broker
  std::optional<MonoTime> missing_since_;
};

}  // namespace weir::chain
