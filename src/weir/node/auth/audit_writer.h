// Takes what the broker's handlers leave in the audit trail, and writes it to the topic __weir_audit, as links of this node's
// chain.
//
//   STATE_DIR/access/audit.json   where the chain had come to: from there on the topic is read again at the start
//
// Owner    Node, behind the broker. While the topic cannot be written, entries wait in the trail, as many as it takes.
// Holds    a life's first link is behind the last one of the life before, also when that one died with records under way: they
//          are committed before the mark is, a record without a value
#pragma once

#include <memory>
#include <optional>

#include "weir/client/producer.h"
#include "weir/node/broker.h"
#include "weir/node/component.h"
#include "weir/node/loopback_transport.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task_group.h"
#include "weir/security/audit_chain.h"

namespace weir::node {

class AuditWriter final : public Component {
 public:
  AuditWriter(NodeContext& context, const Broker& broker);

  Task<Result<void>> serve() override;
  Task<Result<void>> stop() override;

 private:
  static Task<void> run(AuditWriter* self);
  Task<void> write_loop();
  // The topic, and the end of our chain in it. Errors: those of the cluster.
  Task<Result<void>> prepare();
  Task<Result<void>> ensure_topic();
  Task<Result<security::AuditLink>> find_chain_end();
  // Writes a record that says nothing, and returns its offset: what this node wrote in an earlier life lies before it.
  Task<Result<Offset>> write_marker();
  // All of `values`, in order; again and again until they are stored. Errors: kCancelled.
  Task<Result<void>> store(const std::vector<std::string>* values);
  Task<Result<void>> store_once(const std::vector<std::string>* values);
  Task<void> write_checkpoint();
  client::Patience patience() const;

  NodeContext& context_;
  runtime::Environment environment_;
  const Broker& broker_;
  std::optional<LoopbackTransport> transport_;
  std::unique_ptr<client::Cluster> cluster_;
  std::unique_ptr<client::Producer> producer_;
  std::optional<security::AuditChain> chain_;
  Offset written_ = kNoOffset;  // of the last record
  bool has_warned_ = false;     // that the topic cannot be written
  runtime::StopSource stop_;    // of waiting for more
  runtime::StopSource give_up_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::node
