#include "weir/node/join/seeds.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include "weir/auth/digest.h"
#include "weir/base/text.h"
#include "weir/node/join/registration.h"
#include "weir/node/sql/frames.h"
#include "weir/protocol/api_versions.h"
#include "weir/protocol/frame.h"
#include "weir/runtime/close_timer.h"
#include "weir/runtime/wait_queue.h"

namespace weir::node {

namespace {

constexpr Duration kProbeTimeout = 2s;
constexpr Duration kProbeAcceptPause = 100ms;  // after a failed accept
constexpr size_t kProbeBytesMax = 64 << 10;
constexpr size_t kProbeConnectionsMax = 64;
constexpr std::string_view kProbeMark = "weir-seed";

std::vector<std::string> probe_lines(std::string_view text) {
  std::vector<std::string> lines;
  for (const auto line : std::views::split(text, '\n')) lines.emplace_back(line.begin(), line.end());
  return lines;
}

// Appends a line with the HMAC of `text`.
std::string signed_probe_text(const auth::Secret& secret, std::string_view text) {
  const Bytes key = auth::hmac(auth::Hash::kSha256, as_bytes(kProbeMark), as_bytes(secret.reveal()));
  return fmt::format("{}\n{}", text, base64url_encode(auth::hmac(auth::Hash::kSha256, key, as_bytes(text))));
}

std::string probe_request(const auth::Secret& secret, std::string_view nonce) {
  return signed_probe_text(secret, fmt::format("{}\n{}", kProbeMark, nonce));
}

std::string probe_response(const auth::Secret& secret, std::string_view nonce, const SeedStatus& status) {
  return signed_probe_text(secret, fmt::format("{}\n{}\n{}\n{}\n{}\n{}", kProbeMark, nonce, status.address, status.seeds,
                                               status.node_id, status.cluster_id));
}

std::string reason_text(const Error& error) { return error.message().empty() ? error.describe() : error.message(); }

}  // namespace

Result<std::string> check_seeds_agree(std::span<const SeedStatus> seeds) {
  const SeedStatus* formatted = nullptr;
  for (size_t i = 0; i < seeds.size(); ++i) {
    const SeedStatus& seed = seeds[i];
    if (seed.seeds != seeds.front().seeds) {
      return fail(ErrorCode::kInvalidConfig,
                  fmt::format("{} has the seeds {}, but {} has {}; use the same list in the same order on all nodes",
                              seed.address, seed.seeds, seeds.front().address, seeds.front().seeds));
    }
    if (i > 0 && seed.address == seeds.front().address) {
      return fail(ErrorCode::kInvalidConfig,
                  fmt::format("two nodes have the address {}; give each node its own --host", seed.address));
    }
    for (const SeedStatus& other : seeds.first(i)) {
      if (seed.node_id.empty() || other.node_id != seed.node_id || other.address == seed.address) continue;
      return fail(ErrorCode::kInvalidConfig, fmt::format("{} and {} both have node.id {}; give each node its own ID",
                                                         other.address, seed.address, seed.node_id));
    }
    if (seed.cluster_id.empty()) continue;
    if (formatted != nullptr && formatted->cluster_id != seed.cluster_id) {
      return fail(
          ErrorCode::kInconsistentClusterId,
          fmt::format("{} is formatted for cluster {}, but {} for cluster {}; format all nodes with the same --cluster-id",
                      formatted->address, formatted->cluster_id, seed.address, seed.cluster_id));
    }
    formatted = &seed;
  }
  return formatted == nullptr ? std::string() : formatted->cluster_id;
}

SeedStatus SeedWait::own_status() const {
  const NodeOptions& options = context_.options;
  SeedStatus status{.address = options.seeds.addresses.at(options.seeds.position).text(),
                    .seeds = {},
                    .node_id = options.has_node_id ? fmt::format("{}", options.server.node_id) : "",
                    .cluster_id = options.logs.cluster_id};
  for (const runtime::Endpoint& seed : options.seeds.addresses) status.seeds += (status.seeds.empty() ? "" : ",") + seed.text();
  return status;
}

Task<Result<void>> SeedWait::start() {
  if (context_.options.seeds.addresses.empty()) co_return Result<void>();
  for (const server::ListenerOptions& options : context_.options.server.listeners) {
    if (options.is_of_owner) continue;
    WEIR_CO_TRY(std::unique_ptr<runtime::Listener> listener, co_await context_.environment.network.listen(options.bind));
    tasks_.spawn(&SeedWait::accept_loop, this, listener.get());
    listeners_.push_back(std::move(listener));
  }
  co_return Result<void>();
}

Task<void> SeedWait::stop() {
  for (const auto& listener : listeners_) listener->close();
  (void)co_await tasks_.join();
  listeners_.clear();
}

Task<void> SeedWait::accept_loop(SeedWait* self, runtime::Listener* listener) {
  runtime::Executor& executor = self->context_.environment.executor;
  for (;;) {
    Result<std::unique_ptr<runtime::Stream>> stream = co_await listener->accept();
    if (stream) {
      if (self->tasks_.size() < kProbeConnectionsMax) self->tasks_.spawn(&SeedWait::respond, self, std::move(*stream));
      continue;
    }
    if (stream.error().code() != ErrorCode::kUnavailable) co_return;
    (void)co_await runtime::sleep_until(executor, executor.now() + kProbeAcceptPause);
  }
}

// Closes the connections of clients and of nodes that try to join.
Task<void> SeedWait::respond(SeedWait* self, std::unique_ptr<runtime::Stream> stream) {
  runtime::Executor& executor = self->context_.environment.executor;
  runtime::CloseTimer deadline(*stream);
  executor.arm(deadline, executor.now() + kProbeTimeout);
  const Result<std::string> frame = co_await receive_frame(stream.get(), kProbeBytesMax);
  if (!frame) co_return;
  const Result<protocol::RequestHead> head = protocol::read_request_head(as_bytes(*frame));
  const std::string request = head ? head->client_id.value_or("") : "";
  const std::vector<std::string> lines = probe_lines(request);
  if (lines.size() < 2 || lines[0] != kProbeMark) co_return;
  const auth::Secret& secret = self->context_.options.join_secret;
  const bool is_authentic = auth::constant_time_equal(as_bytes(probe_request(secret, lines[1])), as_bytes(request));
  const std::string response = is_authentic ? probe_response(secret, lines[1], self->own_status()) : std::string(kProbeMark);
  (void)co_await send_frame(stream.get(), as_bytes(response));
}

Task<Result<SeedStatus>> SeedWait::probe(runtime::Endpoint seed) {
  const runtime::Environment& environment = context_.environment;
  const auth::Secret& secret = context_.options.join_secret;
  const std::string nonce = environment.random.uuid().text();
  WEIR_CO_TRY(const std::vector<SharedBytes> request,
              protocol::request_frame(protocol::ApiVersionsRequest(), 0, 0, probe_request(secret, nonce)));
  std::vector<ByteView> parts;
  parts.reserve(request.size());
  for (const SharedBytes& slice : request) parts.push_back(slice.view());
  WEIR_CO_TRY(const std::unique_ptr<runtime::Stream> stream,
              co_await environment.network.connect(seed, Deadline::at(environment.executor.now() + kProbeTimeout)));
  runtime::CloseTimer deadline(*stream);
  environment.executor.arm(deadline, environment.executor.now() + kProbeTimeout);
  (void)co_await stream->write_all(parts);  // a failure ends the read too
  const Result<std::string> frame = co_await receive_frame(stream.get(), kProbeBytesMax);
  const std::vector<std::string> lines = probe_lines(frame.value_or(""));
  if (lines.empty() || lines[0] != kProbeMark) {
    co_return fail(ErrorCode::kInvalidRequest, fmt::format("{} is not a new node with a list of seeds", seed.text()));
  }
  constexpr size_t kResponseLines = 7;
  if (lines.size() == kResponseLines) {
    SeedStatus status{.address = lines[2], .seeds = lines[3], .node_id = lines[4], .cluster_id = lines[5]};
    if (auth::constant_time_equal(as_bytes(probe_response(secret, nonce, status)), as_bytes(*frame))) co_return status;
  }
  co_return fail(ErrorCode::kSaslAuthenticationFailed,
                 fmt::format("{} has a different join secret; use the same secret on all nodes", seed.text()));
}

Task<Result<void>> SeedWait::try_form(Error join_error) {
  NodeOptions& options = context_.options;
  const std::vector<runtime::Endpoint>& seeds = options.seeds.addresses;
  if (seeds.empty()) co_return fail(std::move(join_error));
  if (options.seeds.position > 0) {
    co_return fail(join_error.code(), fmt::format("{} (if all seeds are new, {} forms the cluster and logs what it waits for)",
                                                  reason_text(join_error), seeds.front().text()));
  }
  if (!options.quorum.wants_vote) {
    co_return fail(ErrorCode::kInvalidConfig,
                   fmt::format("{} (a node with process.roles=broker does not form a cluster; list a controller first)",
                               reason_text(join_error)));
  }
  std::vector<SeedStatus> statuses{own_status()};
  for (const runtime::Endpoint& seed : options.join) {
    Result<SeedStatus> status = co_await probe(seed);
    if (!status) {
      co_return fail(status.error().code(), fmt::format("{} (a new cluster forms only when all seeds are running and new: {})",
                                                        reason_text(join_error), reason_text(status.error())));
    }
    statuses.push_back(std::move(*status));
  }
  WEIR_CO_TRY(options.logs.cluster_id, check_seeds_agree(statuses));
  // Without a configured ID this node takes 1, unless another seed has it.
  const auto is_taken = [&](BrokerId id) {
    return std::ranges::find(statuses, fmt::format("{}", id), &SeedStatus::node_id) != statuses.end();
  };
  while (!options.has_node_id && is_taken(options.server.node_id))
    set_node_id(options, BrokerId(options.server.node_id.value() + 1));
  options.seeds.forms_cluster = true;
  context_.environment.log.info("all seeds are new; forming a cluster of {}", statuses.front().seeds);
  co_return Result<void>();
}

}  // namespace weir::node
