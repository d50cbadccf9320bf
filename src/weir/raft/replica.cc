#include "weir/raft/replica.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/raft/control_records.h"

namespace weir::raft {

namespace {

constexpr size_t kApplyBytes = 1u << 20;         // per read
constexpr Duration kCallTimeout = 1s;            // for a request to another node
constexpr Duration kSnapshotTimeout = 5s;        // per chunk
constexpr Duration kResignationTimeout = 500ms;  // for EndQuorumEpoch to reach the other voters
constexpr Duration kMismatchWarningInterval = 60s;

}  // namespace

Replica::Replica(storage::LogServices services, QuorumOptions options, StateMachine& machine)
    : environment_(services.environment),
      options_(std::move(options)),
      machine_(machine),
      store_(services, options_),
      applier_(machine),
      peers_(services.environment, options_),
      tasks_(services.environment.executor) {}

// ---- Lifecycle

Task<Result<void>> Replica::start() {
  WEIR_CO_TRY(RecoveredLog found, co_await store_.open());
  if (found.snapshot) {
    const Result<void> taken = applier_.load_snapshot(found.snapshot_id, *found.snapshot);
    if (!taken) co_return fail(taken.error().within(fmt::format("{}/{}", store_.dir(), snapshot_file_name(found.snapshot_id))));
  }
  kraft_version_ = found.kraft_version;
  const VoterSet& voters = found.outline.voters();
  if (kraft_version_ == 0 && found.election.voters.empty()) {
    for (const Voter& voter : voters.voters()) found.election.voters.push_back(voter.id);
  }
  peers_.update_endpoints(voters);
  CoreOptions core;
  core.self = peers_.sender().self;
  core.auto_join = options_.wants_vote;
  core.kraft_version = kraft_version_;
  core.seed = environment_.random.word();
  core.incarnation_id = static_cast<uint32_t>(core.seed % Incarnation::kIdMax) + 1;
  core.call_timeout = kCallTimeout;
  core_ = std::make_unique<Core>(std::move(core), std::move(found.election), std::move(found.outline));
  tasks_.spawn(&Replica::sync_loop, this);
  tasks_.spawn(&Replica::apply_loop, this);
  post_event(Tick());
  co_return Result<void>();
}

Task<void> Replica::abandon() {
  closing_ = stopping_ = true;
  if (store_.is_open()) co_await store_.log().abandon();
}

Task<Result<void>> Replica::ready(rpc::Patience patience) {
  for (;;) {
    if (const auto error = unavailable_error()) co_return fail(*error);
    if (leader_epoch_ || caught_up_) co_return Result<void>();
    if (cluster_mismatch_ && core_->leader() == kNoBroker) co_return fail(*cluster_mismatch_);
    const Result<void> woken = co_await changed_.wait(environment_.executor, patience.deadline, patience.stop);
    if (woken || leader_epoch_ || caught_up_ || unavailable_error()) continue;
    if (woken.error().code() == ErrorCode::kCancelled) co_return fail(ErrorCode::kCancelled);
    co_return fail(ErrorCode::kDeadlineExceeded, describe_not_ready_reason());
  }
}

std::string Replica::describe_not_ready_reason() const {
  const BrokerId leader = core_->leader();
  if (leader == options_.node_id) return "the other voters of the metadata quorum have not confirmed this node as their leader";
  const std::string failure = last_failure_
                                  ? "; last error: " + (last_failure_->message().empty() ? last_failure_->describe()
                                                                                         : std::string(last_failure_->message()))
                                  : "";
  if (leader != kNoBroker)
    return fmt::format("this node has not caught up with node {}, the leader of the metadata quorum{}", leader, failure);
  std::string addresses;
  for (const runtime::Endpoint& at : peers_.addresses())
    addresses += fmt::format("{}{}", addresses.empty() ? "" : ", ", at.text());
  if (addresses.empty()) return "no controller of the metadata quorum is known";
  return fmt::format("no leader of the metadata quorum was found through {}{}", addresses, failure);
}

Task<void> Replica::hand_over() {
  closing_ = true;
  // This terminates: a leader without a majority resigns, which fails its appends.
  while (!pending_appends_.empty() && !failure_) (void)co_await operation_completed_.wait(environment_.executor);
  stop_core();
  const Deadline patience = Deadline::at(environment_.executor.now() + kResignationTimeout);
  while (pending_resignations_ > 0) {
    if (!co_await operation_completed_.wait(environment_.executor, patience)) break;
  }
}

Task<Result<void>> Replica::close() {
  if (stopping_) co_return Result<void>();
  co_await hand_over();
  stopping_ = true;
  disarm();
  stop_.request_stop();
  sync_needed_.notify_all();
  apply_needed_.notify_all();
  changed_.notify_all();
  pending_requests_.for_each([](PendingRequest& pending) { pending.waiter.notify_all(); });
  while (active_requests_ > 0) (void)co_await operation_completed_.wait(environment_.executor);
  co_await peers_.shut_down();
  const Result<void> joined = co_await tasks_.join();
  WEIR_ASSERT(joined.has_value());
  if (!failure_) co_return co_await store_.log().close();
  // No log task may be left running, even after a failure.
  co_await store_.log().abandon();
  co_return fail(*failure_);
}

std::optional<Error> Replica::unavailable_error() const {
  if (failure_) return failure_;
  if (closing_) return Error(ErrorCode::kUnavailable, "the metadata quorum is closed");
  return std::nullopt;
}

void Replica::fail_with(const Error& error) {
  if (failure_) return;
  failure_ = error;
  environment_.log.error("the metadata log failed; this node no longer takes part in the quorum: {}", error.describe());
  inputs_.clear();
  pending_appends_.for_each([&](PendingAppend& appending) { appending.finish(fail(error)); });
  pending_requests_.for_each([](PendingRequest& pending) { pending.waiter.notify_all(); });
  changed_.notify_all();
  operation_completed_.notify_all();
  apply_needed_.notify_all();
  stop_core();
}

// The core's last step. A leader resigns, so that the others need not wait for a timeout.
void Replica::stop_core() {
  if (core_stopped_) return;
  core_stopped_ = true;
  disarm();
  Actions last = core_->step(ShutdownRequested(), environment_.executor.now());
  for (Send& send : last.send) {
    if (!std::holds_alternative<EndEpochRequest>(send.message)) continue;
    ++pending_resignations_;
    tasks_.spawn(&Replica::send, this, std::move(send));
  }
  deliver_replies(last.reply);
  apply_needed_.notify_all();
}

// ---- Steps

void Replica::post_event(Event event, SharedBytes records) {
  if (core_stopped_) return;
  inputs_.push_back({std::move(event), std::move(records)});
  process_inputs();
}

void Replica::process_inputs() {
  while (!writing_ && !core_stopped_ && !inputs_.empty()) {
    Input input = std::move(inputs_.front());
    inputs_.pop_front();
    if (refresh_event(input.event)) step(std::move(input));
  }
  if (!writing_ && !core_stopped_ && core_->wake_at() != kFarFuture) environment_.executor.arm(*this, core_->wake_at());
}

// Updates a queued event to the current state of the log. Returns false if the event no longer applies.
bool Replica::refresh_event(Event& event) const {
  if (auto* synced = std::get_if<Synced>(&event)) synced->end = std::min(store_.log().durable_end(), core_->log().end());
  if (auto* changed = std::get_if<SnapshotsChanged>(&event)) {
    const auto present = store_.snapshots_from(core_->log().start());
    if (!present || present->newest.end > core_->log().end()) return false;
    *changed = *present;
  }
  return true;
}

void Replica::step(Input input) {
  fetched_records_ = std::move(input.records);
  Actions actions = core_->step(input.event, environment_.executor.now());
  if (core_->role() != Role::kLeader) {
    // It is unknown whether the next leader will commit these appends.
    pending_appends_.for_each([&](PendingAppend& appending) {
      if (appending.end <= core_->high_watermark()) return;
      appending.finish(fail(ErrorCode::kNotController, "this node is no longer the leader of the metadata quorum"));
      operation_completed_.notify_all();
    });
  }
  if (!actions.save && !actions.install && !actions.truncate) return perform_actions(std::move(actions));
  writing_ = true;
  tasks_.spawn(&Replica::persist_then_perform, this, std::move(actions));
}

Task<void> Replica::persist_then_perform(Replica* self, Actions actions) {
  const Result<void> written = co_await self->write_files(actions);
  self->writing_ = false;
  if (!written) co_return self->fail_with(written.error());
  if (self->core_stopped_) co_return;
  if (actions.save) self->inputs_.push_front({ElectionStateSaved(), {}});
  self->perform_actions(std::move(actions));
  self->process_inputs();
}

Task<Result<void>> Replica::write_files(const Actions& actions) {
  // A full disk often causes an election. The replica waits for space, as its log does.
  constexpr Duration kSpaceCheckInterval = 200ms;
  while (actions.save) {
    const Result<void> saved = co_await store_.save(*actions.save, kraft_version_);
    if (saved) break;
    if (saved.error().code() != ErrorCode::kNoSpace || closing_) co_return saved;
    WEIR_CO_CHECK(
        co_await runtime::sleep_until(environment_.executor, environment_.executor.now() + kSpaceCheckInterval, stop_.token()));
  }
  if (!actions.install && !actions.truncate) co_return Result<void>();
  ++truncation_count_;
  if (actions.install) {
    WEIR_ASSERT(downloaded_snapshot_ && downloaded_snapshot_->id == *actions.install);
    installed_snapshot_ = std::exchange(downloaded_snapshot_, std::nullopt);
    apply_needed_.notify_all();
    WEIR_CO_CHECK(co_await store_.reset_to_snapshot(*actions.install));
  }
  if (actions.truncate) WEIR_CO_CHECK(co_await store_.truncate(*actions.truncate));
  co_return Result<void>();
}

// Performs the actions that follow a step's file writes.
void Replica::perform_actions(Actions actions) {
  Result<void> appended;
  if (actions.append_fetched > 0) appended = append_fetched(actions.append_fetched);
  if (appended && actions.append) appended = append_control(*actions.append);
  fetched_records_ = {};
  if (!appended) return fail_with(appended.error());
  if (actions.failure) return fail_with(*actions.failure);
  if (actions.fetch_snapshot) tasks_.spawn(&Replica::fetch_snapshot, this, *actions.fetch_snapshot, ++snapshot_attempts_);
  for (Send& send : actions.send) tasks_.spawn(&Replica::send, this, std::move(send));
  deliver_replies(actions.reply);
  sync_needed_.notify_all();
  apply_needed_.notify_all();
}

Result<void> Replica::append_fetched(size_t batches) {
  const ByteView records = fetched_records_.view();
  for (size_t at = 0; batches > 0; --batches) {
    WEIR_TRY(const record::BatchView batch, record::BatchView::parse(records.subspan(at)));
    WEIR_CHECK(store_.append(batch.bytes()));
    at += batch.size_bytes();
  }
  peers_.update_endpoints(core_->log().voters());
  return {};
}

Result<void> Replica::append_control(const ControlAppend& control) {
  const BatchPlace place{control.batch.base_offset, control.batch.epoch, environment_.clock.wall_ms()};
  const VoterSet& voters = core_->log().voters();
  const std::vector<Voter>* named = control.batch.voters ? &control.batch.voters->voters() : nullptr;
  peers_.update_endpoints(voters);
  if (named != nullptr) kraft_version_ = kKraftVersionMax;
  if (!control.leader_change) {
    WEIR_TRY(const Bytes batch, voters_batch(place, *named));
    return store_.append(batch);
  }
  std::vector<BrokerId> ids;
  for (const Voter& voter : voters.voters()) ids.push_back(voter.id);
  WEIR_TRY(const Bytes batch, leader_change_batch(place, options_.node_id, ids, named));
  return store_.append(batch);
}

// ---- Other nodes

Task<void> Replica::send(Replica* self, Send send) {
  const rpc::Patience patience{Deadline::at(self->environment_.executor.now() + kCallTimeout), self->stop_.token()};
  const Result<DecodedResponse> decoded = co_await self->peers_.send_request(send, self->core_->log().voters(), patience);
  if (std::holds_alternative<EndEpochRequest>(send.message) && self->pending_resignations_ > 0) {
    --self->pending_resignations_;
    self->operation_completed_.notify_all();
  }
  self->on_response(send, decoded);
  const auto* vote = std::get_if<VoteRequest>(&send.message);
  if (vote == nullptr || !vote->pre_vote || self->core_stopped_) co_return;
  const bool is_reached = decoded && decoded->response.error != ErrorCode::kInvalidVoterKey &&
                          decoded->response.error != ErrorCode::kInconsistentClusterId;
  const Voter* voter = self->core_->log().voters().find(send.to);
  if (!is_reached && voter != nullptr) co_await self->peers_.locate(key_of(*voter), *vote, self->stop_.token());
}

// A member of a quorum keeps running: the other cluster has only taken the address of one of its nodes.
void Replica::on_cluster_mismatch(BrokerId peer) {
  if (core_->log().voters().size() == 0) {
    cluster_mismatch_ = Error(ErrorCode::kInconsistentClusterId,
                              fmt::format("the configured controllers belong to a different cluster than {}, the cluster "
                                          "of directory {}",
                                          options_.cluster_id, options_.dir));
    return changed_.notify_all();
  }
  const std::optional<runtime::Endpoint> at = peers_.find(peer);
  if (!at || environment_.executor.now() < next_mismatch_warning_) return;
  next_mismatch_warning_ = environment_.executor.now() + kMismatchWarningInterval;
  environment_.log.warning(
      "the node at {}, the address of voter {}, belongs to a different cluster than {}; stop it, and start it with an empty "
      "data directory and --join",
      at->text(), peer, options_.cluster_id);
}

void Replica::on_response(const Send& send, const Result<DecodedResponse>& decoded) {
  if (core_stopped_) return;
  if (!decoded) {
    last_failure_ = decoded.error();
    return post_event(RequestFailed{send.call, decoded.error().code() == ErrorCode::kConnectionRefused});
  }
  last_failure_.reset();
  peers_.update_endpoints(decoded->nodes);
  const CoreResponse& response = decoded->response;
  if (response.error == ErrorCode::kInconsistentClusterId) on_cluster_mismatch(send.to);
  const bool records = response.fetch && !response.fetch->diverging && !response.fetch->snapshot;
  if (records && !leader_high_watermark_) leader_high_watermark_ = response.fetch->high_watermark;
  post_event(ResponseReceived{send.call, send.to, response}, decoded->records);
}

Task<void> Replica::fetch_snapshot(Replica* self, SnapshotId id, uint64_t attempt) {
  Result<LoadedSnapshot> loaded = co_await self->receive_snapshot(id, attempt);
  if (attempt != self->snapshot_attempts_ || self->core_stopped_) co_return;
  if (!loaded) {
    self->environment_.log.warning("cannot fetch metadata snapshot {}: {}", snapshot_file_name(id), loaded.error().describe());
    co_return self->post_event(SnapshotFailed());
  }
  const std::vector<Voter>& voters = loaded->control.voters;
  SnapshotFetched fetched{id, voters.empty() ? self->core_->log().voters() : VoterSet(voters)};
  self->peers_.update_endpoints(fetched.voters);
  self->downloaded_snapshot_ = DownloadedSnapshot{id, std::move(*loaded)};
  self->post_event(std::move(fetched));
}

Task<Result<LoadedSnapshot>> Replica::receive_snapshot(SnapshotId id, uint64_t attempt) {
  WEIR_CO_TRY(std::unique_ptr<runtime::File> file, co_await store_.begin_snapshot_download(id));
  for (uint64_t position = 0, size = 1; position < size;) {
    const rpc::Patience patience{Deadline::at(environment_.executor.now() + kSnapshotTimeout), stop_.token()};
    auto request = make_fetch_snapshot_request(peers_.sender(), core_->epoch(), id, static_cast<int64_t>(position));
    WEIR_CO_TRY(const auto response, co_await peers_.fetch_snapshot(core_->leader(), std::move(request), patience));
    if (attempt != snapshot_attempts_ || core_stopped_) co_return fail(ErrorCode::kCancelled);
    WEIR_CO_TRY(const SnapshotChunk chunk, chunk_of(response, position));
    const ByteView parts[] = {chunk.bytes};
    WEIR_CO_CHECK(co_await file->write_at(position, parts));
    position += chunk.bytes.size();
    size = chunk.size_bytes;
    post_event(SnapshotProgress());
  }
  co_return co_await store_.finish_snapshot_download(id, std::move(file));
}

// ---- Loops

Task<void> Replica::sync_loop(Replica* self) {
  storage::Log& log = self->store_.log();
  while (!self->stopping_ && !self->failure_) {
    if (log.durable_end() >= log.end_offset()) {
      (void)co_await self->sync_needed_.wait(self->environment_.executor);
      continue;
    }
    const Result<void> durable = co_await log.durable(log.end_offset(), Deadline::never());
    if (!durable) co_return self->fail_with(durable.error());
    self->post_event(Synced());
  }
}

Task<void> Replica::apply_loop(Replica* self) {
  while (!self->stopping_) {
    const Result<bool> applied = co_await self->apply_next_batches();
    if (!applied) self->fail_with(applied.error().within(self->store_.dir()));
    if (applied && *applied) continue;
    (void)co_await self->apply_needed_.wait(self->environment_.executor);
  }
  self->notify_leadership();
}

// Returns false if there is nothing to apply.
Task<Result<bool>> Replica::apply_next_batches() {
  notify_leadership();
  if (failure_) co_return false;
  if (installed_snapshot_) {
    const DownloadedSnapshot installed = std::move(*std::exchange(installed_snapshot_, std::nullopt));
    if (installed.id.end > applier_.end()) WEIR_CO_CHECK(applier_.load_snapshot(installed.id, installed.snapshot));
    co_return true;
  }
  const Offset below = std::min(core_->high_watermark(), store_.log().durable_end());
  if (applier_.end() >= below) co_return false;
  const uint64_t truncations = truncation_count_;
  const Result<storage::ReadResult> read = co_await store_.log().read(applier_.end(), below, kApplyBytes, true);
  if (truncations != truncation_count_) co_return true;
  if (!read) co_return fail(read.error());
  if (read->slices.empty()) co_return fail(ErrorCode::kMalformedFile, fmt::format("no batch at offset {}", applier_.end()));
  for (const SharedBytes& slice : read->slices) WEIR_CO_CHECK(applier_.apply(slice));
  pending_appends_.for_each([&](PendingAppend& appending) {
    if (appending.end > applier_.end()) return;
    appending.finish({});
    operation_completed_.notify_all();
  });
  co_return true;
}

// Reports leadership changes to the state machine.
void Replica::notify_leadership() {
  const bool serving = core_->is_serving() && !failure_;
  if (leader_epoch_ && (!serving || *leader_epoch_ != core_->epoch())) {
    leader_epoch_.reset();
    machine_.on_leading_ended();
  }
  const std::pair<BrokerId, LeaderEpoch> leader(core_->leader(), core_->epoch());
  if (notified_leader_ != leader) {
    notified_leader_ = leader;
    if (leader.first == options_.node_id)
      environment_.log.info("became the leader of the metadata quorum in epoch {}", leader.second);
    else if (leader.first != kNoBroker)
      environment_.log.info("following node {} in epoch {} of the metadata quorum", leader.first, leader.second);
    machine_.on_leader(leader.first, leader.second);
  }
  const bool all = applier_.end() >= core_->high_watermark();
  if (!leader_epoch_ && serving && all) {
    leader_epoch_ = core_->epoch();
    machine_.on_leading(*leader_epoch_);
    changed_.notify_all();
  }
  // A record of the leader's own epoch follows everything that was committed before that epoch.
  const bool of_this_epoch = applier_.snapshot_id().epoch == core_->epoch();
  if (!caught_up_ && leader_high_watermark_ && of_this_epoch && applier_.end() >= *leader_high_watermark_) {
    caught_up_ = true;
    changed_.notify_all();
  }
}

// ---- Quorum::open

Task<Result<std::unique_ptr<Quorum>>> Quorum::open(storage::LogServices services, QuorumOptions options, StateMachine& machine) {
  auto replica = std::make_unique<Replica>(services, std::move(options), machine);
  const Result<void> started = co_await replica->start();
  if (!started) {
    co_await replica->abandon();
    co_return fail(started.error());
  }
  co_return std::unique_ptr<Quorum>(std::move(replica));
}

}  // namespace weir::raft
