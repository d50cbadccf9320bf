#include "weir/raft/cluster_test.h"

#include <fmt/format.h>

#include "weir/base/endian.h"
#include "weir/protocol/api_versions.h"
#include "weir/protocol/frame.h"
#include "weir/raft/messages.h"
#include "weir/storage/testing/log_kit.h"

namespace weir::raft {

using protocol::ApiKey;

namespace {

constexpr uint16_t kFirstPort = 9093;
constexpr Duration kStepwise = 10s;  // the timeout of each blocking step

std::string host_of(int32_t id) { return fmt::format("node{}", id); }

Task<Result<Bytes>> read_frame(runtime::Stream* stream) {
  Bytes frame(protocol::kFrameSizeBytes);
  for (bool is_body : {false, true}) {
    if (is_body) frame.resize(static_cast<size_t>(load_be<int32_t>(frame.data())));
    for (MutableBytes into = frame; !into.empty();) {
      WEIR_CO_TRY(const size_t count, co_await stream->read_some(into));
      if (count == 0) co_return fail(ErrorCode::kConnectionClosed);
      into = into.subspan(count);
    }
  }
  co_return frame;
}

Result<std::vector<SharedBytes>> versions_frame(const protocol::RequestHead& head) {
  protocol::ApiVersionsResponse response;
  for (const ApiKey key :
       {ApiKey::kFetch, ApiKey::kApiVersions, ApiKey::kVote, ApiKey::kBeginQuorumEpoch, ApiKey::kEndQuorumEpoch,
        ApiKey::kFetchSnapshot, ApiKey::kAddRaftVoter, ApiKey::kRemoveRaftVoter, ApiKey::kUpdateRaftVoter}) {
    const protocol::VersionRange versions = protocol::api_info(key).versions;
    response.api_keys.push_back({static_cast<int16_t>(key), versions.first, versions.last});
  }
  response.supported_features.push_back({"kraft.version", 0, kKraftVersionMax});
  return protocol::response_frame(response, head.api_version, head.correlation_id);
}

template <typename Request>
Task<Result<std::vector<SharedBytes>>> handle_frame(Quorum* quorum, protocol::RequestHead head, ByteView body) {
  WEIR_CO_TRY(Request request, protocol::decode<Request>(body, head.api_version));
  WEIR_CO_TRY(const auto response, co_await quorum->answer(std::move(request), {}));
  co_return protocol::response_frame(response, head.api_version, head.correlation_id);
}

Task<Result<std::vector<SharedBytes>>> handle_one(Quorum* quorum, ByteView frame) {
  WEIR_CO_TRY(const protocol::RequestHead head, protocol::read_request_head(frame));
  const ByteView body = frame.subspan(head.body_at);
  switch (static_cast<ApiKey>(head.api_key)) {
    case ApiKey::kApiVersions: co_return versions_frame(head);
    case ApiKey::kFetch: co_return co_await handle_frame<protocol::FetchRequest>(quorum, head, body);
    case ApiKey::kFetchSnapshot: co_return co_await handle_frame<protocol::FetchSnapshotRequest>(quorum, head, body);
    case ApiKey::kVote: co_return co_await handle_frame<protocol::VoteRequest>(quorum, head, body);
    case ApiKey::kBeginQuorumEpoch: co_return co_await handle_frame<protocol::BeginQuorumEpochRequest>(quorum, head, body);
    case ApiKey::kEndQuorumEpoch: co_return co_await handle_frame<protocol::EndQuorumEpochRequest>(quorum, head, body);
    case ApiKey::kAddRaftVoter: co_return co_await handle_frame<protocol::AddRaftVoterRequest>(quorum, head, body);
    case ApiKey::kRemoveRaftVoter: co_return co_await handle_frame<protocol::RemoveRaftVoterRequest>(quorum, head, body);
    case ApiKey::kUpdateRaftVoter: co_return co_await handle_frame<protocol::UpdateRaftVoterRequest>(quorum, head, body);
    default: co_return fail(ErrorCode::kMalformedFrame);
  }
}

Task<void> serve_connection(Quorum* quorum, std::shared_ptr<runtime::Stream> stream) {
  for (;;) {
    const Result<Bytes> frame = co_await read_frame(stream.get());
    if (!frame) break;
    const auto reply = co_await handle_one(quorum, *frame);
    if (!reply) break;
    std::vector<ByteView> parts;
    for (const SharedBytes& slice : *reply) parts.push_back(slice);
    if (!co_await stream->write_all(parts)) break;
  }
  stream->close();
}

// Accepts connections until the listener is closed, then closes them.
Task<void> serve(runtime::Environment env, runtime::Listener* listener, Quorum* quorum) {
  runtime::TaskGroup connections(env.executor);
  std::vector<std::shared_ptr<runtime::Stream>> streams;
  for (;;) {
    auto accepted = co_await listener->accept();
    if (!accepted) break;
    streams.push_back(std::move(*accepted));
    connections.spawn(&serve_connection, quorum, streams.back());
  }
  for (const auto& stream : streams) stream->close();
  (void)co_await connections.join();
}

}  // namespace

Cluster::NodeState& Cluster::state_of(int32_t id) {
  for (const auto& one : nodes_) {
    if (one->node.id == id) return *one;
  }
  WEIR_UNREACHABLE(id);
}

QuorumOptions Cluster::options_of(const Node& node) {
  QuorumOptions options;
  options.dir = "/data";
  options.node_id = BrokerId(node.id);
  options.directory_id = directory_of(node.id);
  options.listeners = {{"CONTROLLER", host_of(node.id), node.port}};
  options.cluster_id = "one-cluster";
  for (const int32_t id : node.bootstrap) options.bootstrap.push_back({host_of(id), kFirstPort});
  options.wants_vote = node.wants_vote;
  options.retention_bytes = node.retention_bytes;
  return options;
}

void Cluster::add(Node node) {
  nodes_.push_back(std::make_unique<NodeState>(world.add_node(host_of(node.id))));
  nodes_.back()->node = std::move(node);
  begin(*nodes_.back());
}

void Cluster::begin(NodeState& state) {
  state.recorder = std::make_unique<Recorder>();
  state.stop = runtime::StopSource();
  state.machine.spawn(&Cluster::run_node, this, &state);
}

void Cluster::crash(int32_t id) {
  NodeState& gone = state_of(id);
  world.crash(gone.machine);
  gone.quorum = nullptr;
  gone.ready = false;
}

void Cluster::restart(int32_t id) {
  NodeState& back = state_of(id);
  if (!back.machine.is_up()) world.restart(back.machine);
  begin(back);
}

void Cluster::stop(int32_t id) {
  NodeState& leaving = state_of(id);
  leaving.stop.request_stop();
  world.run_until_true([&] { return leaving.quorum == nullptr; }, kStepwise);
}

Task<void> Cluster::run_node(Cluster* cluster, NodeState* state) {
  runtime::Environment env = state->machine.environment();
  storage::testing::LogKit kit(env);
  auto opened = co_await Quorum::open(kit.services(), cluster->options_of(state->node), *state->recorder);
  if (!opened) {
    cluster->errors_.push_back(fmt::format("node {}: {}", state->node.id, opened.error().describe()));
    co_return;
  }
  const std::unique_ptr<Quorum> quorum = std::move(*opened);
  auto listener = co_await env.network.listen({"", state->node.port});
  runtime::TaskGroup server(env.executor);
  server.spawn(&serve, env, listener->get(), quorum.get());
  state->quorum = quorum.get();
  const Result<void> ready = co_await quorum->ready({Deadline::never(), state->stop.token()});
  state->ready = ready.has_value();
  if (!ready && ready.error().code() != ErrorCode::kCancelled) {
    cluster->errors_.push_back(fmt::format("node {}: {}", state->node.id, ready.error().describe()));
  }
  (void)co_await runtime::sleep_until(env.executor, kFarFuture, state->stop.token());
  const Result<void> closed = co_await quorum->close();
  if (!closed) cluster->errors_.push_back(fmt::format("node {}: {}", state->node.id, closed.error().describe()));
  (*listener)->close();
  (void)co_await server.join();
  state->quorum = nullptr;
  state->ready = false;
}

int32_t Cluster::leader() {
  for (const auto& state : nodes_) {
    if (state->quorum != nullptr && state->quorum->leads()) return state->node.id;
  }
  return 0;
}

bool Cluster::append(const std::string& value) {
  const int32_t id = leader();
  if (id == 0) return false;
  std::vector<Bytes> values;
  values.push_back(to_bytes(value));
  const auto last = world.try_run(state_of(id).machine, quorum(id)->append(std::move(values)), kStepwise);
  return last && last->has_value();
}

Result<SnapshotId> Cluster::snapshot(int32_t id) {
  return world.run(state_of(id).machine,
                   quorum(id)->write_snapshot(recorder(id).content(), state_of(id).machine.clock().wall_ms()));
}

bool Cluster::agree() {
  const NodeState* first = nullptr;
  for (const auto& state : nodes_) {
    if (state->quorum == nullptr) continue;
    if (first == nullptr) first = state.get();
    if (state->recorder->values != first->recorder->values) return false;
  }
  return true;
}

}  // namespace weir::raft
