// Produces the messages of all connections of one caller as records, with acks=all.
//
// Owner: Server, which shares it with those connections and calls close() after the last has ended.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "weir/client/producer.h"
#include "weir/mqtt/backend.h"
#include "weir/mqtt/packet.h"
#include "weir/mqtt/topic_mapping.h"
#include "weir/runtime/task_group.h"

namespace weir::mqtt {

// Messages under $SYS/ describe a broker, such as the state of a bridge. They are acknowledged and not stored.
inline bool is_system_message(const Message& message) { return message.topic.starts_with("$SYS/"); }

// The status for an error of Publisher::send or of a delivery. It is kServerBusy if a retry can succeed.
Status status_of(const Error& error);

class Publisher {
 public:
  static constexpr Duration kTimeout = 30s;  // to find a topic, and to store a record
  // Looking up a missing topic takes several attempts, during which the connection reads nothing else.
  static constexpr Duration kMissingTopicTtl = 2s;
  static constexpr size_t kMissingTopicsMax = 1000;

  // `mapping` must outlive the publisher.
  Publisher(const runtime::Environment& environment, const TopicMapping& mapping, std::unique_ptr<BrokerAccess> access);

  Task<Result<client::Delivery>> send(const Message* message, runtime::StopToken stop);
  BrokerAccess& access() const { return *access_; }
  Task<void> close();

 private:
  // Creates the topic if it is missing.
  Task<Result<void>> find_topic(std::string topic, client::Patience patience);

  const TopicMapping& mapping_;
  std::unique_ptr<BrokerAccess> access_;
  client::Cluster cluster_;
  std::shared_ptr<client::Producer> producer_;
  std::map<std::string, std::pair<MonoTime, Error>> missing_topics_;  // each error is valid until its time
  // The messages that arrive together for one topic share a lookup.
  std::string found_topic_;
  MonoTime found_at_ = kFarFuture;
  runtime::TaskGroup closing_;
};

}  // namespace weir::mqtt
