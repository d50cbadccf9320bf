// Writes queued audit entries to the topic __weir_audit. Each record extends this node's hash chain.
//
// Owner: Node. The writer starts after the broker. While the topic is not writable, entries stay queued in the AuditTrail, up to
// its capacity.
//
// Format: STATE_DIR/access/audit.json is a checkpoint of the chain. At startup, the topic is read from the checkpoint's offset.
//
// Invariants: the hash chain continues across a restart, even after a crash with records in flight. At startup, the writer
// appends a marker (a record with a null value), and any in-flight records are committed before that marker.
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
  // Creates the topic if necessary and finds the end of this node's chain. Propagates errors from the client.
  Task<Result<void>> prepare();
  Task<Result<void>> ensure_topic();
  Task<Result<security::AuditLink>> find_chain_end();
  // Writes the marker record and returns its offset. All records of this node's previous runs precede the marker.
  Task<Result<Offset>> write_marker();
  // Writes all `values` in order, retrying until they are stored. Errors: kCancelled.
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
  Offset written_ = kNoOffset;  // offset of the last record written
  bool has_warned_ = false;     // a warning that the topic is not writable was logged
  runtime::StopSource stop_;    // stops waiting for new entries
  runtime::StopSource abort_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::node
