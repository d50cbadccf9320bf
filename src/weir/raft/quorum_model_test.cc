#include "weir/raft/quorum_model_test.h"

#include <algorithm>

#include "weir/base/assert.h"

namespace weir::raft {
namespace {

constexpr int kStepsAtOnceMax = 1000;
constexpr size_t kFetchedBatchesMax = 3;  // small, so that a fetch can end before the first record of an epoch

SnapshotId id_after(const StoredBatch& batch) { return {batch.outline.end, batch.outline.epoch}; }

size_t batches_below(const StoredLog& log, Offset end) {
  const auto after = std::partition_point(log.begin(), log.end(), [&](const StoredBatch& one) { return one.outline.end <= end; });
  return static_cast<size_t>(after - log.begin());
}

VoterSet voters_below(const StoredLog& log, size_t batches, const VoterSet& formatted) {
  for (size_t i = batches; i-- > 0;) {
    if (log[i].outline.voters) return *log[i].outline.voters;
  }
  return formatted;
}

}  // namespace

Voter model_voter(int node) { return {BrokerId(node + 1), Uuid{1, static_cast<uint64_t>(node + 1)}, {}}; }

VoterSet model_voters(std::initializer_list<int> nodes) {
  VoterSet voters;
  for (const int node : nodes) voters = voters.with(model_voter(node));
  return voters;
}

QuorumModel::QuorumModel(Settings settings) : settings_(std::move(settings)), random_(settings_.seed) {
  nodes_.resize(static_cast<size_t>(settings_.nodes));
  cut_.assign(nodes_.size(), std::vector<char>(nodes_.size(), 0));
  for (int node = 0; node < settings_.nodes; ++node) {
    if (settings_.initial_voters.find(model_voter(node).id) != nullptr) nodes_[node].formatted = settings_.initial_voters;
    start(node);
  }
}

// ---- Time

void QuorumModel::after(Duration delay, std::function<void()> run) { due_.push({now_ + delay, order_++, std::move(run)}); }

void QuorumModel::after_in_process(int node, Duration delay, std::function<void()> run) {
  after(delay, [this, node, process = nodes_[node].process, run = std::move(run)] {
    if (up(node) && nodes_[node].process == process) run();
  });
}

void QuorumModel::run_until(MonoTime when) {
  while (violation().empty()) {
    const auto node =
        std::min_element(nodes_.begin(), nodes_.end(), [](const Node& a, const Node& b) { return a.wake_at < b.wake_at; });
    const MonoTime next = due_.empty() ? node->wake_at : std::min(node->wake_at, due_.top().when);
    if (next > when) break;
    steps_now_ = next > now_ ? 0 : steps_now_ + 1;
    if (steps_now_ > kStepsAtOnceMax) return checker_.fail("livelock: the cores keep stepping while time does not advance");
    now_ = std::max(now_, next);
    if (due_.empty() || node->wake_at < due_.top().when) {
      step(static_cast<int>(node - nodes_.begin()), Tick());
    } else {
      const std::function<void()> run = std::move(due_.top().run);
      due_.pop();
      run();
    }
  }
  now_ = std::max(now_, when);
}

Duration QuorumModel::delay() { return Duration(random_.between(200'000, random_.chance(5) ? 300'000'000 : 5'000'000)); }
Duration QuorumModel::disk_delay() {
  return Duration(random_.between(100'000, random_.chance(settings_.slow_sync_percent) ? 400'000'000 : 5'000'000));
}

// ---- Nodes

LogOutline QuorumModel::outline(const Node& node) const {
  const size_t begin = batches_below(node.log, node.snapshot.end);
  LogOutline outline(node.snapshot, voters_below(node.log, begin, node.formatted));
  for (size_t i = begin; i < node.log.size(); ++i) outline.append(node.log[i].outline);
  outline.mark_synced(outline.end());
  return outline;
}

void QuorumModel::start(int node) {
  Node& one = nodes_[node];
  WEIR_ASSERT(one.core == nullptr);
  CoreOptions options;
  options.self = model_voter(node);
  options.auto_join = settings_.auto_join;
  options.seed = random_.next();
  options.planted = settings_.planted;
  one.process = static_cast<int>(order_++);
  one.led = kNoLeaderEpoch;
  one.core = std::make_unique<Core>(options, one.election, outline(one));
  one.wake_at = now_;
}

void QuorumModel::crash(int node) {
  Node& one = nodes_[node];
  if (one.core == nullptr) return;
  one.core.reset();
  one.wake_at = kFarFuture;
  one.log.resize(static_cast<size_t>(random_.between(static_cast<int64_t>(one.synced), static_cast<int64_t>(one.log.size()))));
  one.synced = one.log.size();
  one.syncing = false;
  // An election state that was being written may or may not survive.
  if (!one.saves.empty() && random_.chance(30)) one.election = one.saves.front();
  one.saves.clear();
}

void QuorumModel::heal() {
  for (auto& row : cut_) std::fill(row.begin(), row.end(), 0);
  settings_.lost_percent = 0;
  settings_.slow_sync_percent = 0;
}

int QuorumModel::serving_leader() const {
  int leader = -1;
  for (int node = 0; node < nodes(); ++node) {
    if (!up(node) || !core(node).is_serving()) continue;
    if (leader < 0 || core(node).epoch() > core(leader).epoch()) leader = node;
  }
  return leader;
}

bool QuorumModel::append(int node) {
  if (!up(node) || core(node).role() != Role::kLeader) return false;
  const Offset end = core(node).log().end();
  const Offset next = end + random_.between(1, 3);
  write(node, {end, next, core(node).epoch(), std::nullopt}, next_content_++);
  step(node, Appended{next});
  return true;
}

void QuorumModel::request_voter_change(int node, VoterRequest::Kind kind, int voter) {
  if (up(node)) step(node, RequestReceived{next_request_++, VoterRequest{kind, model_voter(voter)}});
}

void QuorumModel::load_snapshot(int node) {
  if (!up(node)) return;
  Node& one = nodes_[node];
  const size_t last = std::min(one.synced, batches_below(one.log, core(node).high_watermark()));
  const size_t first = batches_below(one.log, one.snapshot.end);
  if (last <= first) return;
  one.snapshot =
      id_after(one.log[static_cast<size_t>(random_.between(static_cast<int64_t>(first), static_cast<int64_t>(last) - 1))]);
  step(node, SnapshotsChanged{one.snapshot, one.snapshot});
}

// ---- Steps

void QuorumModel::step(int node, const Event& event, const StoredLog& fetched) {
  Node& one = nodes_[node];
  Actions actions = one.core->step(event, now_);
  one.wake_at = one.core->wake_at();
  if (one.core->role() == Role::kLeader && one.led != one.core->epoch()) {
    one.led = one.core->epoch();
    checker_.leads(one.process, one.led, one.log);
  }
  carry_out(node, actions, fetched);
}

void QuorumModel::carry_out(int node, Actions& actions, const StoredLog& fetched) {
  Node& one = nodes_[node];
  if (actions.failure) return checker_.fail(actions.failure->message());
  if (actions.save) save(node, *actions.save);
  if (actions.install) {
    one.log = std::move(one.fetched_snapshot);
    one.snapshot = *actions.install;
    one.synced = one.sync_target = one.log.size();
  }
  if (actions.truncate) {
    one.log.resize(batches_below(one.log, *actions.truncate));
    one.synced = std::min(one.synced, one.log.size());
    one.sync_target = std::min(one.sync_target, one.log.size());
  }
  for (size_t i = 0; i < actions.append_fetched; ++i) write(node, fetched.at(i).outline, fetched.at(i).content);
  if (actions.append) write(node, actions.append->batch, next_content_++);
  sync(node);
  if (actions.fetch_snapshot) fetch_snapshot(node, *actions.fetch_snapshot);
  if (actions.commit) checker_.committed(one.log, *actions.commit, one.core->epoch());
  for (const Send& message : actions.send) send(node, message);
  for (const Reply& message : actions.reply) reply(node, message);
  // These come last because they may crash the node.
  if (actions.save && actions.save->voted != kNoBroker) on_moment(node, Moment::kSaves);
  if (actions.append && actions.append->batch.voters) on_moment(node, Moment::kNamesVoters);
  if (actions.commit) on_moment(node, Moment::kCommits);
}

// ---- Disk

void QuorumModel::write(int node, const BatchOutline& outline, uint64_t content) {
  StoredLog& log = nodes_[node].log;
  uint64_t state = (log.empty() ? 0 : log.back().chain) ^ (content * 0x9E3779B97F4A7C15ull);
  log.push_back({outline, content, split_mix(state)});
  checker_.appended(log);
}

void QuorumModel::save(int node, const ElectionState& election) {
  Node& one = nodes_[node];
  one.saves.push_back(election);
  one.saves_done = std::max(one.saves_done + 1us, now_ + disk_delay());
  after_in_process(node, one.saves_done - now_, [this, node] {
    Node& saved = nodes_[node];
    saved.election = saved.saves.front();
    saved.saves.erase(saved.saves.begin());
    step(node, ElectionStateSaved());
  });
}

void QuorumModel::sync(int node) {
  Node& one = nodes_[node];
  if (one.syncing || one.synced == one.log.size()) return;
  one.syncing = true;
  one.sync_target = one.log.size();
  after_in_process(node, disk_delay(), [this, node] {
    Node& synced = nodes_[node];
    synced.syncing = false;
    synced.synced = std::max(synced.synced, synced.sync_target);
    if (synced.synced > 0) step(node, Synced{synced.log[synced.synced - 1].outline.end});
    sync(node);
  });
}

// ---- Network

void QuorumModel::fetch_snapshot(int node, SnapshotId id) {
  const int leader = core(node).leader().value() - 1;
  after_in_process(node, delay() * 10, [this, node, leader, id] {
    const bool there =
        leader >= 0 && up(leader) && !cut_[leader][node] && !cut_[node][leader] && nodes_[leader].snapshot.end >= id.end;
    if (!there) return step(node, SnapshotFailed());
    const StoredLog& source = nodes_[leader].log;
    const size_t batches = batches_below(source, id.end);
    nodes_[node].fetched_snapshot.assign(source.begin(), source.begin() + static_cast<ptrdiff_t>(batches));
    step(node, SnapshotFetched{id, voters_below(source, batches, nodes_[leader].formatted)});
  });
}

void QuorumModel::send(int node, const Send& message) {
  // A bootstrap address may be any node, including the sender.
  const int to = message.to == kNoBroker ? static_cast<int>(random_.below(nodes_.size())) : message.to.value() - 1;
  const auto failed = [this, node, call = message.call] { step(node, RequestFailed{call}); };
  if (to == node || lost(node, to)) {
    if (random_.chance(50)) after_in_process(node, delay(), failed);
    return;
  }
  const auto* fetch = std::get_if<FetchRequest>(&message.message);
  const PendingRequest pending{node, nodes_[node].process, message.call, fetch == nullptr ? kNoOffset : fetch->offset};
  after(delay(), [this, to, pending, request = message.message, failed] {
    if (!up(to))
      return after_in_process(pending.from, Duration(1), [=, this] {
        if (nodes_[pending.from].process == pending.process) failed();
      });
    pending_requests_.emplace(next_request_, pending);
    step(to, RequestReceived{next_request_++, request});
  });
}

void QuorumModel::reply(int node, const Reply& reply) {
  const auto found = pending_requests_.find(reply.request);
  if (found == pending_requests_.end()) return;  // a voter change sent by the test
  const PendingRequest pending = found->second;
  pending_requests_.erase(found);
  if (lost(node, pending.from)) return;
  CoreResponse response = reply.response;
  StoredLog batches;
  if (response.fetch && !response.fetch->diverging && !response.fetch->snapshot) {
    const StoredLog& log = nodes_[node].log;
    const size_t first = batches_below(log, pending.offset);
    const size_t last = std::min(log.size(), first + 1 + random_.below(kFetchedBatchesMax));
    for (size_t i = first; i < last; ++i) {
      batches.push_back(log[i]);
      response.fetch->batches.push_back(log[i].outline);
    }
  }
  after(delay(), [this, node, pending, response = std::move(response), batches = std::move(batches)] {
    if (!up(pending.from) || nodes_[pending.from].process != pending.process) return;
    step(pending.from, ResponseReceived{pending.call, BrokerId(node + 1), response}, batches);
  });
}

}  // namespace weir::raft
