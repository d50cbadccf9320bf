// The controller's write path for one leader epoch: applies the records of each decision to the pending image, appends them to
// the quorum, and tracks them until they are committed and published.
//
// Owner: Controller::Leadership. An uncommitted change is discarded with the queue.
//
// Shard: the metadata shard.
//
// Invariants:
// - The pending image is the committed image at start() plus every change appended since, committed or not.
// - append() updates the pending image and passes the records to the quorum before it first suspends, so the log has the changes
//   in the order in which they were decided.
// - The first failure is permanent, and nothing is appended after it: the pending image may hold records that never commit.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/metadata/controller/decision.h"
#include "weir/metadata/image_publisher.h"
#include "weir/metadata/static_config.h"
#include "weir/raft/quorum.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/task.h"
#include "weir/runtime/wait_queue.h"

namespace weir::metadata {

class WriteQueue {
 public:
  // The arguments must outlive the queue. `static_config` is the configuration of `node`.
  WriteQueue(runtime::Environment& environment, raft::Quorum& quorum, ImagePublisher& images, const StaticConfig& static_config,
             BrokerId node);

  // Takes the committed image as the pending image. Must be called once, outside a metadata transaction, before the first
  // decision.
  void start();

  // References into the pending image, including those held by the results of configs() and context(), are valid until the next
  // append().
  const ImageRef& pending() const;
  ConfigContext configs() const;
  ControllerContext context() const;
  // `full` becomes part of each context(), and must outlive its use.
  void set_full_directories(const FullDirectories& full) { full_ = &full; }
  // Whether `broker` is registered and no uncommitted change affects its registration.
  bool is_registration_committed(BrokerId broker) const;

  // Appends `records` and waits until they and all earlier records are committed and published on this node. `records` must not
  // be empty. If `atomic` is true, they must fit in one batch.
  //
  // Errors: kPolicyViolation (too large for one batch); returns failure() if it is set, and propagates errors from
  // MetadataDelta::apply() and Quorum::append_all().
  runtime::Task<Result<void>> append(std::vector<MetadataRecord> records, bool atomic);
  // Waits until every change appended so far is committed and published. Returns failure() if the queue has failed.
  runtime::Task<Result<void>> wait_for_earlier_changes();

  // Fails all later appends and wakes the waiters. An earlier failure is kept.
  void close(Error error);
  const std::optional<Error>& failure() const { return failure_; }

 private:
  Result<std::vector<std::vector<Bytes>>> apply_and_encode(const std::vector<MetadataRecord>& records, bool atomic);

  runtime::Environment& environment_;
  raft::Quorum& quorum_;
  ImagePublisher& images_;
  const StaticConfig& static_config_;
  const BrokerId node_;

  ImageRef pending_;  // null before start()
  const FullDirectories* full_ = nullptr;
  std::optional<Error> failure_;
  uint64_t appends_started_ = 0;
  uint64_t appends_completed_ = 0;  // appends that were committed and published, or that failed
  runtime::WaitQueue completed_;
};

}  // namespace weir::metadata
