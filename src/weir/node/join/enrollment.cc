#include "weir/node/join/enrollment.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "weir/base/reader.h"
#include "weir/base/writer.h"
#include "weir/node/join/join_wait_log.h"
#include "weir/node/join/seeds.h"
#include "weir/protocol/sasl_authenticate.h"
#include "weir/protocol/sasl_handshake.h"
#include "weir/rpc/network_connection.h"
#include "weir/runtime/private_file.h"
#include "weir/runtime/wait_queue.h"
#include "weir/tls/certificate_authority.h"
#include "weir/tls/dialer.h"

namespace weir::node {
namespace {

constexpr size_t kSharedFileBytesMax = 64 << 10;
constexpr Duration kEnrollmentTimeout = 10s;
constexpr Duration kEnrollmentRetryPause = 250ms;

void put_sized(Writer& out, ByteView content) {
  out.u32(static_cast<uint32_t>(content.size()));
  out.bytes(content);
}

// Unknown file names come from a newer node and are ignored.
Task<Result<void>> store_shared_files(runtime::Disk& disk, std::string state_dir, SharedBytes shared) {
  WEIR_CO_CHECK(co_await disk.create_directories(state_dir));
  std::optional<Bytes> authority;
  Reader reader(shared.view());
  while (reader.remaining() > 0) {
    const std::string name(as_text(reader.bytes(reader.u32())));
    const ByteView content = reader.bytes(reader.u32());
    if (reader.failed()) co_return fail(ErrorCode::kMalformedFrame, "malformed enrollment response");
    if (std::ranges::find(kSharedFiles, name) == std::end(kSharedFiles)) continue;
    if (name == tls::CertificateAuthority::kFile) {
      authority.emplace(content.begin(), content.end());  // written last: its presence marks enrollment as complete
      continue;
    }
    WEIR_CO_CHECK(
        co_await runtime::write_private_file(disk, fmt::format("{}/{}", state_dir, name), Bytes(content.begin(), content.end())));
  }
  if (!authority) co_return fail(ErrorCode::kMalformedFrame, "the enrollment response does not contain the cluster CA");
  co_return co_await runtime::write_private_file(disk, fmt::format("{}/{}", state_dir, tls::CertificateAuthority::kFile),
                                                 std::move(*authority));
}

Task<Result<SharedBytes>> present_invitation(rpc::ConnectionPtr there, std::string text, rpc::Patience patience) {
  protocol::SaslHandshakeRequest handshake;
  handshake.mechanism = auth::kJoinMechanism;
  WEIR_CO_TRY(const protocol::SaslHandshakeResponse chosen, co_await there->call(std::move(handshake), patience));
  if (chosen.error_code != ErrorCode::kNone) {
    co_return fail(ErrorCode::kSaslAuthenticationFailed,
                   "this listener does not enroll new nodes; use the node's client listener, which must use a certificate from "
                   "the cluster CA");
  }
  protocol::SaslAuthenticateRequest message;
  message.auth_bytes = SharedBytes::copy_of(as_bytes(text));
  WEIR_CO_TRY(protocol::SaslAuthenticateResponse response, co_await there->call(std::move(message), patience));
  if (response.error_code != ErrorCode::kNone)
    co_return fail(response.error_code, response.error_message.value_or("enrollment rejected"));
  co_return std::move(response.auth_bytes);
}

Task<Result<SharedBytes>> request_shared_files(runtime::Environment environment, runtime::Endpoint to, std::string text,
                                               runtime::StopToken stop) {
  runtime::TaskGroup loops(environment.executor);
  const rpc::Patience patience{Deadline::at(environment.executor.now() + kEnrollmentTimeout), std::move(stop)};
  auto there = co_await rpc::NetworkConnection::open(environment, loops, to, {.client_id = "weir-join"}, patience);
  Result<SharedBytes> response;
  if (there) {
    response = co_await present_invitation(*there, std::move(text), patience);
    (*there)->close();
  } else {
    response = fail(there.error());
  }
  (void)co_await loops.join();
  if (response) co_return response;
  const std::string why = response.error().message().empty() ? response.error().describe() : response.error().message();
  co_return fail(response.error().code(), why.find(to.text()) == std::string::npos ? fmt::format("{}: {}", to.text(), why) : why);
}

Task<Result<SharedBytes>> request_with_pin(runtime::Environment environment, std::string pin, runtime::Endpoint to,
                                           std::string text, runtime::StopToken stop) {
  tls::Dialer dialer(environment);
  WEIR_CO_CHECK(co_await dialer.secure({.pinned = std::move(pin)}));
  co_return co_await request_shared_files(dialer.environment(), std::move(to), std::move(text), std::move(stop));
}

// Errors: kSaslAuthenticationFailed and kInvalidConfig if the secret is not that of the node's cluster; others are retriable.
Task<Result<SharedBytes>> request_from_node(NodeContext* context, runtime::Endpoint node) {
  const auth::Secret& secret = context->options.join_secret;
  if (const std::optional<auth::SharedSecret> shared = auth::SharedSecret::parse(secret)) {
    WEIR_CO_TRY(const SharedBytes ca,
                co_await request_with_pin(context->environment, tls::kAnyCa, node, shared->ca_request(), context->stop));
    const std::optional<std::string> pin = shared->verify_ca(ca.view());
    if (!pin) co_return fail(ErrorCode::kSaslAuthenticationFailed, fmt::format("{} does not know the join secret", node.text()));
    co_return co_await request_with_pin(context->environment, *pin, node, shared->join_request(as_bytes(*pin)), context->stop);
  }
  WEIR_CO_TRY(const auth::Invitation invitation, auth::Invitation::parse(secret.reveal()));
  Result<SharedBytes> response = co_await request_with_pin(context->environment, invitation.ca_fingerprint, node,
                                                           std::string(invitation.text().reveal()), context->stop);
  if (response || response.error().code() != ErrorCode::kPermissionDenied) co_return response;
  co_return fail(
      ErrorCode::kInvalidConfig,
      fmt::format("{}\nthe join secret belongs to another cluster; run `weir cluster invite` on a node of the cluster to join",
                  response.error().message()));
}

// Returns nullopt if this node forms the cluster instead.
Task<Result<std::optional<SharedBytes>>> request_from_any_node(NodeContext* context, SeedWait* seeds) {
  WEIR_CO_CHECK(co_await seeds->start());
  JoinWaitLog line(context->environment);
  for (;;) {
    Error last(ErrorCode::kUnavailable);
    std::optional<Error> rejection;  // final only if no other node accepts: nodes differ while a shared secret is replaced
    for (const runtime::Endpoint& node : context->options.join) {
      Result<SharedBytes> response = co_await request_from_node(context, node);
      if (response) co_return std::optional(std::move(*response));
      last = response.error();
      if (last.code() == ErrorCode::kCancelled) co_return fail(last);
      if (last.code() == ErrorCode::kSaslAuthenticationFailed || last.code() == ErrorCode::kInvalidConfig) rejection = last;
    }
    if (rejection) co_return fail(*rejection);
    const Result<void> formed = co_await seeds->try_form(std::move(last));
    if (formed) co_return std::optional<SharedBytes>();
    line.report(formed.error());
    const MonoTime again = context->environment.executor.now() + kEnrollmentRetryPause;
    WEIR_CO_CHECK(co_await runtime::sleep_until(context->environment.executor, again, context->stop));
  }
}

// A node that is already enrolled may be restarted with the same options. Its CA must then match the invitation.
Task<Result<void>> check_ca_matches(NodeContext& context, const auth::Invitation& invitation) {
  const std::string& dir = context.options.state_dir;
  WEIR_CO_TRY(const auto own, co_await tls::CertificateAuthority::open(context.environment, dir, ""));
  if (as_text(own->digest()).starts_with(invitation.ca_fingerprint)) co_return Result<void>();
  co_return fail(ErrorCode::kInvalidConfig,
                 fmt::format("{}/{} belongs to a different cluster than the join secret\n"
                             "choose an empty directory with --data-dir to join that cluster, or omit --join",
                             dir, tls::CertificateAuthority::kFile));
}

}  // namespace

Task<Result<Bytes>> read_shared_files(runtime::Disk& disk, std::string state_dir) {
  Writer all;
  for (const std::string_view name : kSharedFiles) {
    const Result<Bytes> content = co_await runtime::read_file(disk, fmt::format("{}/{}", state_dir, name), kSharedFileBytesMax);
    if (!content && content.error().code() == ErrorCode::kNotFound) continue;
    if (!content) co_return fail(content.error());
    put_sized(all, as_bytes(name));
    put_sized(all, *content);
  }
  co_return std::move(all).take();
}

Task<Result<void>> enroll(NodeContext& context) {
  NodeOptions& options = context.options;
  const std::string file = fmt::format("{}/{}", options.state_dir, tls::CertificateAuthority::kFile);
  const Result<Bytes> own = co_await runtime::read_file(context.environment.disk, file, kSharedFileBytesMax);
  if (!own && own.error().code() != ErrorCode::kNotFound) co_return fail(own.error());
  if (options.join_secret.empty()) {
    if (own) co_return Result<void>();
    co_return fail(
        ErrorCode::kInvalidConfig,
        "a new node needs a secret to join; run `weir cluster invite` on an existing node and pass the secret with "
        "--secret-file, or start all nodes with the same secret of at least 32 characters\n"
        "use --insecure to join a cluster that was started with --insecure, or an Apache Kafka cluster that uses PLAINTEXT");
  }
  if (auth::SharedSecret::parse(options.join_secret)) {
    // A new seed may have the CA of an earlier cluster, so it enrolls again.
    if (own && options.seeds.addresses.empty()) co_return Result<void>();
  } else {
    const auto invitation = auth::Invitation::parse(options.join_secret.reveal());
    if (!invitation) {
      co_return fail(ErrorCode::kInvalidConfig,
                     fmt::format("invalid join secret: {}; a secret that all nodes share needs at least {} characters",
                                 invitation.error().message(), auth::SharedSecret::kCharactersMin));
    }
    if (!std::exchange(options.seeds.addresses, {}).empty()) {
      context.environment.log.info(
          "the join secret has the format of an invitation, so this node only joins an existing cluster; to form one, use a "
          "secret such as that of `openssl rand -hex 32`");
    }
    if (own) co_return co_await check_ca_matches(context, *invitation);
  }
  SeedWait seeds(context);
  Result<std::optional<SharedBytes>> response = co_await request_from_any_node(&context, &seeds);
  co_await seeds.stop();
  WEIR_CO_TRY(std::optional<SharedBytes> shared, std::move(response));
  if (!shared) co_return Result<void>();
  options.seeds.addresses.clear();  // the cluster exists
  WEIR_CO_CHECK(co_await store_shared_files(context.environment.disk, options.state_dir, std::move(*shared)));
  context.environment.log.info("enrolled in the cluster; stored the cluster CA in {}", file);
  co_return Result<void>();
}

}  // namespace weir::node
