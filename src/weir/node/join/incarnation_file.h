// Keeps the file weir-incarnation in the first log directory. From the previous run's file, a broker learns whether it has been
// removed from the cluster, and which of its replicas still have every record that they acknowledged.
//
// Owner: Directories.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - It subscribes before the partitions, so a topic is listed as unflushed before any of its records is acknowledged unflushed.
// - A file that cannot be brought up to date is deleted.
// - A broker that has always been alone writes no file.
#pragma once

#include <optional>
#include <string>

#include "weir/metadata/service.h"
#include "weir/metadata/subscriber.h"
#include "weir/node/join/incarnation.h"
#include "weir/node/node_context.h"
#include "weir/protocol/broker_registration.h"
#include "weir/storage/log_manager.h"

namespace weir::node {

class IncarnationFile final : public metadata::MetadataSubscriber {
 public:
  IncarnationFile(NodeContext& context, const storage::LogManager& logs);

  // Reads the previous run's file. One that is malformed counts as missing.
  runtime::Task<void> open();
  // Marks all topics as unflushed if a directory has lost flushed records. The next start would no longer detect the loss.
  runtime::Task<void> record_damage();

  // Whether the node is a broker that has been registered before, and may have been removed since. Such a node asks for a vote
  // in the controller quorum only after it has registered again.
  bool may_be_removed() const { return previous_.has_value() && context_.options.is_broker; }
  // Errors: kBrokerIdNotRegistered.
  Result<void> check_not_removed(const metadata::MetadataImage& image) const;

  // Lists the topics whose replicas on this broker have lost no acknowledged record since its previous registration.
  void add_intact_topics(const metadata::MetadataImage& image, protocol::BrokerRegistrationRequest& request) const;

  // Call it after the registration, and then subscribe.
  void begin(BrokerEpoch epoch, raft::Quorum& quorum);
  runtime::Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override;

 private:
  runtime::Task<void> write(Incarnation incarnation);

  NodeContext& context_;
  const storage::LogManager& logs_;
  const std::string path_;
  std::optional<Incarnation> previous_;
  Incarnation current_;
  bool has_written_ = false;         // in this run
  raft::Quorum* vote_in_ = nullptr;  // set until the deferred vote has been requested
};

}  // namespace weir::node
