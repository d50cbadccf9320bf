#include "weir/metadata/controller.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/metadata/controller/brokers.h"
#include "weir/metadata/controller/elections.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/controller/tokens.h"
#include "weir/metadata/controller_requests.h"
#include "weir/metadata/metadata_version.h"
#include "weir/metadata/records.h"
#include "weir/raft/snapshot.h"

namespace weir::metadata {

using runtime::Task;

namespace {

constexpr size_t kChangeBytesMax = raft::Quorum::kBatchBytesMax / 2;  // of record values: leaves room for record headers

// One batch, or as few as hold them.
Result<std::vector<std::vector<Bytes>>> in_batches(std::vector<Bytes> values, bool atomic) {
  std::vector<std::vector<Bytes>> batches(1);
  size_t bytes = 0;
  for (Bytes& value : values) {
    if (bytes + value.size() > kChangeBytesMax || batches.back().size() == kRecordsPerChangeMax) {
      if (atomic) {
        return fail(ErrorCode::kPolicyViolation,
                    fmt::format("the change needs more than {} bytes of metadata, more than one change may", kChangeBytesMax));
      }
      batches.emplace_back();
      bytes = 0;
    }
    bytes += value.size();
    batches.back().push_back(std::move(value));
  }
  return batches;
}

}  // namespace

// One leadership of this node. Changes and timers that it began hold it, and see that it is over.
struct Controller::Leadership {
  explicit Leadership(Duration session_timeout) : sessions(session_timeout) {}

  ImageRef pending;  // with every change decided, committed or not
  BrokerSessions sessions;
  bool begun = false;
  std::optional<Error> failure;  // nothing is decided any more
  uint64_t appends_begun = 0;
  uint64_t appends_settled = 0;  // committed and published, or failed; in the order begun
  runtime::WaitQueue settlement;
  runtime::WaitQueue sessions_changed;
  runtime::StopSource over;
};

// Counts a change while it is under way.
class Controller::Turn {
 public:
  explicit Turn(Controller& controller) : controller_(controller) { ++controller_.changes_; }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;
  ~Turn() {
    if (--controller_.changes_ == 0) controller_.idle_.notify_all();
  }

 private:
  Controller& controller_;
};

Controller::Controller(runtime::Environment& environment, raft::Quorum& quorum, ImagePublisher& images, ControllerOptions options)
    : environment_(environment),
      quorum_(quorum),
      images_(images),
      options_(std::move(options)),
      incarnation_(environment.random.uuid()),
      restarted_(options_.node_id),
      tasks_(environment.executor) {}

Controller::~Controller() = default;

// --- leaderships -------------------------------------------------------------------------------------------------------------

void Controller::claim() {
  WEIR_ASSERT(leadership_ == nullptr);
  const ConfigContext configured{images_.committed(), options_.static_config, options_.node_id};
  const auto session_ms = effective_broker_number(configured, "broker.session.timeout.ms");
  leadership_ = std::make_shared<Leadership>(std::chrono::milliseconds(session_ms));
  tasks_.spawn(&Controller::begin, this, leadership_);
}

void Controller::renounce() {
  if (leadership_ == nullptr) return;
  const LeadershipPtr lead = std::exchange(leadership_, nullptr);
  if (!lead->failure) lead->failure.emplace(ErrorCode::kNotController, "this node does not lead the metadata quorum any more");
  lead->over.request_stop();
  lead->settlement.notify_all();
  beginning_.notify_all();
}

bool Controller::is_active() const { return leadership_ != nullptr && leadership_->begun && !leadership_->failure; }

Task<Result<void>> Controller::wait_until_active(rpc::Patience patience) {
  for (;;) {
    if (leadership_ == nullptr) co_return fail(ErrorCode::kNotController);
    if (leadership_->failure) co_return fail(*leadership_->failure);
    if (leadership_->begun) co_return Result<void>();
    WEIR_CO_CHECK(co_await beginning_.wait(environment_.executor, patience.deadline, patience.stop));
  }
}

Task<void> Controller::begin(Controller* self, LeadershipPtr lead) {
  const Result<void> taken = co_await self->take_over(*lead);
  if (taken && !lead->failure) {
    lead->sessions.begin(*lead->pending, self->environment_.executor.now(), self->restarted_);
    lead->begun = true;
    self->tasks_.spawn(&Controller::watch_sessions, self, lead);
    self->tasks_.spawn(&Controller::hold_elections, self, lead);
    if (!token_key(self->options_.static_config).empty()) self->tasks_.spawn(&Controller::end_tokens, self, lead);
  } else if (!lead->failure) {
    lead->failure = taken.error();
    self->environment_.log.error("this node leads the metadata quorum and cannot decide: {}", taken.error().describe());
  }
  self->beginning_.notify_all();
}

Task<Result<void>> Controller::take_over(Leadership& lead) {
  if (images_.in_transaction()) WEIR_CO_CHECK(co_await abort_open_transaction());
  lead.pending = std::make_shared<const MetadataImage>(images_.committed());
  if (lead.pending->feature_level("metadata.version") == 0) WEIR_CO_CHECK(co_await bootstrap(lead));
  WEIR_CO_CHECK(check_features(*lead.pending));
  WEIR_CO_CHECK(co_await register_self(lead));
  // The controller before this one may have left an unfencing half done.
  std::vector<MetadataRecord> leaders = elect_leaderless_partitions(context(lead));
  if (leaders.empty()) co_return Result<void>();
  co_return co_await append(lead, {std::move(leaders), false});
}

// A leader that died within a transaction cannot finish it.
Task<Result<void>> Controller::abort_open_transaction() {
  protocol::AbortTransactionRecord abort;
  abort.reason = "the controller stopped before the transaction ended";
  std::vector<MetadataRecord> records;
  records.emplace_back(std::move(abort));
  WEIR_CO_TRY(std::vector<Bytes> values, encode_records(records, kMetadataVersion));
  WEIR_CO_CHECK(co_await quorum_.append(std::move(values)));
  WEIR_ASSERT(!images_.in_transaction());
  co_return Result<void>();
}

// The first records of a cluster, from bootstrap.checkpoint.
Task<Result<void>> Controller::bootstrap(Leadership& lead) {
  const std::string& path = options_.bootstrap_path;
  WEIR_CO_TRY(const raft::LoadedSnapshot snapshot, co_await raft::load_snapshot_file(environment_.disk, path));
  std::vector<MetadataRecord> records;
  const Result<void> read = raft::visit_snapshot(snapshot, [&](const std::vector<ByteView>& values) -> Result<void> {
    for (const ByteView value : values) {
      WEIR_TRY(MetadataRecord record, decode_record(value));
      records.push_back(std::move(record));
    }
    return {};
  });
  if (!read) co_return fail(read.error().within(path));
  // Refuse before the log says that this cluster has features we do not serve.
  MetadataDelta trial(lead.pending);
  for (const MetadataRecord& record : records) WEIR_CO_CHECK(trial.apply(record, quorum_.next_offset()));
  if (trial.after().feature_level("metadata.version") == 0) {
    co_return fail(ErrorCode::kMalformedFile, fmt::format("{}: it does not say the metadata.version", path));
  }
  WEIR_CO_CHECK(check_features(trial.after()));
  co_return co_await append(lead, {std::move(records)});
}

// The controller's endpoints and features, when the log does not have them as they are.
Task<Result<void>> Controller::register_self(Leadership& lead) {
  if (is_registered(*lead.pending)) co_return Result<void>();
  WEIR_CO_TRY(auto decision, register_controller(context(lead), registration()));
  co_return co_await append(lead, {std::move(decision.records)});
}

protocol::ControllerRegistrationRequest Controller::registration() const {
  protocol::ControllerRegistrationRequest request;
  request.controller_id = options_.node_id;
  request.incarnation_id = incarnation_;
  for (const auto& listener : options_.listeners) request.listeners.push_back({listener.name, listener.host, listener.port, 0});
  const auto add = [&](std::string_view name, int16_t min, int16_t max) {
    request.features.push_back({std::string(name), min, max});
  };
  for (const SupportedFeature& feature : supported_features()) add(feature.name, feature.min, feature.max);
  add(kQuickSessions, 0, 1);  // the other nodes know by it that this controller is Weir's
  return request;
}

bool Controller::is_registered(const MetadataImage& image) const {
  if (image.feature_level("metadata.version") < kLevelControllers) return true;  // there is no place for it
  const auto* known = image.controllers.find(options_.node_id);
  if (known == nullptr) return false;
  const protocol::ControllerRegistrationRequest wanted = registration();
  std::vector<Endpoint> endpoints;
  for (const auto& listener : wanted.listeners) endpoints.push_back({listener.name, listener.host, listener.port, 0});
  PersistentMap<std::string, FeatureRange> features;
  for (const auto& feature : wanted.features) {
    features.set(feature.name, {feature.min_supported_version, feature.max_supported_version});
  }
  return (*known)->endpoints == endpoints && (*known)->features == features;
}

// --- sessions ----------------------------------------------------------------------------------------------------------------

Task<void> Controller::watch_sessions(Controller* self, LeadershipPtr lead) {
  runtime::Executor& executor = self->environment_.executor;
  const runtime::StopToken over = lead->over.token();
  while (!over.stop_requested()) {
    for (const BrokerSessions::Lost& lost : lead->sessions.expired(executor.now())) {
      const Result<void> fenced = co_await self->fence(lead, lost);
      if (!fenced) self->environment_.log.warning("cannot fence broker {}: {}", lost.id, fenced.error().describe());
    }
    (void)co_await lead->sessions_changed.wait(executor, Deadline::at(lead->sessions.wake_at()), over);
  }
}

// What only time brings: leaders for partitions whose topic allows unclean elections since, and leaderships back to preferred
// replicas.
Task<void> Controller::hold_elections(Controller* self, LeadershipPtr lead) {
  runtime::Executor& executor = self->environment_.executor;
  const ConfigContext configured{*lead->pending, self->options_.static_config, self->options_.node_id};
  const auto look = std::chrono::milliseconds(effective_broker_number(configured, "unclean.leader.election.interval.ms"));
  const auto balance = std::chrono::seconds(effective_broker_number(configured, "leader.imbalance.check.interval.seconds"));
  const bool may_balance = effective_broker_value(configured, "auto.leader.rebalance.enable") == "true";
  MonoTime next_look = executor.now() + look;
  MonoTime next_balance = may_balance ? executor.now() + balance : kFarFuture;
  while (co_await runtime::sleep_until(executor, std::min(next_look, next_balance), lead->over.token())) {
    const bool looks = next_look <= next_balance;
    std::vector<MetadataRecord> changes =
        looks ? elect_leaderless_partitions(self->context(*lead)) : rebalance_leaders(self->context(*lead));
    const bool has_more = !looks && changes.size() >= kElectionsPerPass;
    (looks ? next_look : next_balance) = executor.now() + (looks ? Duration(look) : has_more ? Duration(0) : Duration(balance));
    if (changes.empty()) continue;
    const Turn turn(*self);
    const Result<void> done = co_await self->append(*lead, {std::move(changes), false});
    if (!done) self->environment_.log.warning("cannot elect leaders: {}", done.error().describe());
  }
}

// Logins with them are refused as soon as they end; here they leave the log.
Task<void> Controller::end_tokens(Controller* self, LeadershipPtr lead) {
  runtime::Executor& executor = self->environment_.executor;
  const ConfigContext configured{*lead->pending, self->options_.static_config, self->options_.node_id};
  const auto look = std::chrono::milliseconds(effective_broker_number(configured, "delegation.token.expiry.check.interval.ms"));
  Duration pause = look;
  while (co_await runtime::sleep_until(executor, executor.now() + pause, lead->over.token())) {
    std::vector<MetadataRecord> ended = sweep_tokens(self->context(*lead));
    pause = ended.size() == kTokensPerSweep ? Duration(0) : Duration(look);
    if (ended.empty()) continue;
    const Turn turn(*self);
    const Result<void> done = co_await self->append(*lead, {std::move(ended), false});
    if (!done) self->environment_.log.warning("cannot take away delegation tokens that have ended: {}", done.error().describe());
  }
}

void Controller::lost_connection(BrokerId broker) {
  if (!is_active()) return;
  leadership_->sessions.closed_connection(broker, environment_.executor.now());
  leadership_->sessions_changed.notify_all();
}

Task<Result<void>> Controller::fence(LeadershipPtr lead, BrokerSessions::Lost lost) {
  const Turn turn(*this);
  WEIR_CO_TRY(std::vector<MetadataRecord> records, set_broker_fenced(context(*lead), lost.id, lost.epoch, true));
  if (records.empty()) co_return Result<void>();
  environment_.log.warning("broker {} is silent: others lead what it led", lost.id);
  co_return co_await append(*lead, {std::move(records), false});
}

// --- changes -----------------------------------------------------------------------------------------------------------------

std::optional<Error> Controller::refusal() const {
  if (stopping_) return Error(ErrorCode::kUnavailable, "this node is stopping");
  if (leadership_ == nullptr || !leadership_->begun) return Error(ErrorCode::kNotController);
  if (leadership_->failure) return leadership_->failure;
  if (changes_ >= kPendingChangesMax) return Error(ErrorCode::kThrottlingQuotaExceeded, "too many changes are waiting");
  return std::nullopt;
}

// What a decision rests on; good until the next one.
ControllerContext Controller::context(const Leadership& lead) const {
  return {*lead.pending,       options_.static_config, options_.node_id,
          environment_.random, quorum_.next_offset(),  environment_.clock.wall_ms()};
}

// What runs before the append suspends is one step, so decisions follow each other in order.
Task<Result<void>> Controller::handle(rpc::Call call) {
  const DecideFunction decide = find_controller_request(call.request_type.key);
  if (decide == nullptr) {
    co_return fail(ErrorCode::kUnsupportedVersion, fmt::format("{} is not for the controller", call.request_type.name));
  }
  if (const auto refused = refusal()) co_return fail(*refused);
  const Turn turn(*this);
  const LeadershipPtr lead = leadership_;
  const ControllerContext now = context(*lead);
  DecisionInputs inputs{now, lead->sessions, environment_.executor.now()};
  WEIR_CO_TRY(ControllerResult decided, decide(inputs, call.request, call.answer));
  if (call.request_type.key == static_cast<int16_t>(protocol::ApiKey::kBrokerRegistration))
    note_registration(call.request, decided);
  lead->sessions_changed.notify_all();
  // Without records it may rest on changes that are decided and not committed ("exists already"): answer only once they are.
  if (decided.records.empty() && changes_nothing_open(*lead, call)) co_return Result<void>();
  if (decided.records.empty()) co_return co_await settled(*lead);
  co_return co_await append(*lead, std::move(decided));
}

// A heartbeat that says what is committed already. It waits for nobody's change: while thousands of logs are made for one, all
// brokers would look dead.
bool Controller::changes_nothing_open(const Leadership& lead, const rpc::Call& call) const {
  if (call.request_type.key != static_cast<int16_t>(protocol::ApiKey::kBrokerHeartbeat)) return false;
  const BrokerId id = static_cast<const protocol::BrokerHeartbeatRequest*>(call.request)->broker_id;
  const Broker* decided = lead.pending->broker(id);
  const Broker* committed = images_.committed().broker(id);
  return decided != nullptr && committed != nullptr && *decided == *committed;
}

void Controller::note_registration(const void* request, const ControllerResult& decided) {
  const BrokerId broker = static_cast<const protocol::BrokerRegistrationRequest*>(request)->broker_id;
  if (decided.error) {
    environment_.log.info("broker {} cannot register: {}", broker, decided.error->describe());
  } else if (broker == restarted_) {
    restarted_ = kNoBroker;
  }
}

// Resolves when the records are committed, published here, and everything decided before them too.
Task<Result<void>> Controller::append(Leadership& lead, ControllerResult decided) {
  if (lead.failure) co_return fail(*lead.failure);
  WEIR_CO_TRY(std::vector<std::vector<Bytes>> batches, prepare(lead, decided));
  ++lead.appends_begun;
  const Result<Offset> last = co_await quorum_.append_all(std::move(batches));
  if (last) {
    co_await images_.publish_through(*last);
  } else if (!lead.failure) {
    // The pending image holds what will never be committed: nothing may be decided on it any more.
    lead.failure.emplace(ErrorCode::kNotController, "the metadata log failed: " + last.error().describe());
  }
  ++lead.appends_settled;
  lead.settlement.notify_all();
  if (!last) co_return fail(last.error());
  co_return Result<void>();
}

// Resolves when every change decided so far is committed and published. Errors: kNotController, when one never will be.
Task<Result<void>> Controller::settled(Leadership& lead) {
  const uint64_t begun = lead.appends_begun;
  while (lead.appends_settled < begun && !lead.failure) (void)co_await lead.settlement.wait(environment_.executor);
  if (lead.failure) co_return fail(*lead.failure);
  co_return Result<void>();
}

// The values of the records, which from now on count as decided.
Result<std::vector<std::vector<Bytes>>> Controller::prepare(Leadership& lead, const ControllerResult& decided) const {
  if (decided.atomic && decided.records.size() > kRecordsPerChangeMax) {
    return fail(ErrorCode::kPolicyViolation,
                fmt::format("the change needs {} metadata records, more than one change may", decided.records.size()));
  }
  MetadataDelta delta(lead.pending);
  for (const MetadataRecord& record : decided.records) WEIR_CHECK(delta.apply(record, quorum_.next_offset()));
  WEIR_TRY(std::vector<Bytes> values, encode_records(decided.records, delta.after().feature_level("metadata.version")));
  WEIR_TRY(auto batches, in_batches(std::move(values), decided.atomic));
  lead.pending = delta.finish();
  return batches;
}

Task<void> Controller::stop() {
  WEIR_ASSERT(stopping_);
  renounce();
  while (changes_ > 0) (void)co_await idle_.wait(environment_.executor);
  (void)co_await tasks_.join();
}

}  // namespace weir::metadata
