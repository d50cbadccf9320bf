// The active controller: decides about the cluster while this node leads the metadata quorum.
//
// A change is decided by a pure function of the pending image (controller/*.h), appended to the quorum, and answered when
// its records are committed, applied, and every subscriber here has seen them (image_publisher.h). Changes are decided one at
// a time, in the order in which they were asked for.
//
// Owner    MetadataService, which says when this node leads.
// Shard    the metadata shard.
// Holds    - what was decided in one leadership and not committed is forgotten with it
//          - once an append has failed no change is decided in that leadership any more: each is answered kNotController
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/metadata/controller_requests.h"
#include "weir/metadata/image_publisher.h"
#include "weir/metadata/static_config.h"
#include "weir/protocol/controller_registration.h"
#include "weir/raft/quorum.h"
#include "weir/rpc/connection.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task_group.h"

namespace weir::metadata {

struct ControllerOptions {
  BrokerId node_id;
  std::vector<raft::ListenerAddress> listeners;  // where this node's controller is reached
  StaticConfig static_config;
  std::string bootstrap_path;  // bootstrap.checkpoint: the first records of a cluster
};

class Controller {
 public:
  static constexpr size_t kPendingChangesMax = 1'000;  // waiting; more are answered kThrottlingQuotaExceeded

  Controller(runtime::Environment& environment, raft::Quorum& quorum, ImagePublisher& images, ControllerOptions options);
  ~Controller();

  // This node leads the quorum from now on, or does not any more.
  void claim();
  void renounce();
  // Resolves when the present leadership has begun: it decides. Errors: what kept it from beginning, with a sentence for the
  // person who starts us (kUnsupportedFeature, kMalformedFile, kDiskError), kNotController, kDeadlineExceeded, kCancelled.
  runtime::Task<Result<void>> wait_until_active(rpc::Patience patience);
  bool is_active() const;

  // Answers a request that is the controller's. Errors, which mean that nothing was decided: kNotController, kUnavailable (it
  // stops), kThrottlingQuotaExceeded, kUnsupportedVersion (no such request), and those of the decision.
  runtime::Task<Result<void>> handle(rpc::Call call);
  // What a controller tells the one that leads, and whether `image` has it as it is.
  protocol::ControllerRegistrationRequest registration() const;
  bool is_registered(const MetadataImage& image) const;
  // A broker has closed its connection: it may have died.
  void lost_connection(BrokerId broker);

  // Takes no more changes and waits for those accepted; the quorum is closed meanwhile, which ends them.
  void begin_shutdown() { stopping_ = true; }
  runtime::Task<void> stop();

 private:
  struct Leadership;
  using LeadershipPtr = std::shared_ptr<Leadership>;
  class Turn;

  static runtime::Task<void> begin(Controller* self, LeadershipPtr lead);
  static runtime::Task<void> watch_sessions(Controller* self, LeadershipPtr lead);
  static runtime::Task<void> hold_elections(Controller* self, LeadershipPtr lead);
  static runtime::Task<void> end_tokens(Controller* self, LeadershipPtr lead);
  runtime::Task<Result<void>> take_over(Leadership& lead);
  runtime::Task<Result<void>> abort_open_transaction();
  runtime::Task<Result<void>> bootstrap(Leadership& lead);
  runtime::Task<Result<void>> register_self(Leadership& lead);
  runtime::Task<Result<void>> fence(LeadershipPtr lead, BrokerSessions::Lost lost);

  std::optional<Error> refusal() const;
  bool changes_nothing_open(const Leadership& lead, const rpc::Call& call) const;
  void note_registration(const void* request, const ControllerResult& decided);
  ControllerContext context(const Leadership& lead) const;
  Result<std::vector<std::vector<Bytes>>> prepare(Leadership& lead, const ControllerResult& decided) const;
  runtime::Task<Result<void>> append(Leadership& lead, ControllerResult decided);
  runtime::Task<Result<void>> settled(Leadership& lead);

  runtime::Environment& environment_;
  raft::Quorum& quorum_;
  ImagePublisher& images_;
  ControllerOptions options_;
  Uuid incarnation_;
  BrokerId restarted_;        // this node's broker, until it has registered
  LeadershipPtr leadership_;  // while this node leads
  runtime::WaitQueue beginning_;
  size_t changes_ = 0;  // under way
  runtime::WaitQueue idle_;
  bool stopping_ = false;
  runtime::TaskGroup tasks_;  // last: its tasks use all of the above
};

}  // namespace weir::metadata
