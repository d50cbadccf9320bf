#include "weir/node/join/enrolment.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/reader.h"
#include "weir/node/join/waiting_line.h"
#include "weir/protocol/sasl_authenticate.h"
#include "weir/protocol/sasl_handshake.h"
#include "weir/rpc/network_connection.h"
#include "weir/runtime/private_file.h"
#include "weir/runtime/wait_queue.h"
#include "weir/tls/authority.h"
#include "weir/tls/dialer.h"

namespace weir::node {
namespace {

using runtime::Task;

constexpr size_t kSharedFileBytesMax = 64 << 10;
constexpr Duration kAnswerPatience = 10s;
constexpr Duration kPauseBetweenQuestions = 250ms;

void put_sized(Bytes& out, ByteView content) {
  std::byte size[4];
  store_be(size, static_cast<uint32_t>(content.size()));
  out.insert(out.end(), std::begin(size), std::end(size));
  out.insert(out.end(), content.begin(), content.end());
}

// Names that we do not know are from a newer node, and left alone.
Task<Result<void>> keep_shared_files(runtime::Disk& disk, std::string state_dir, SharedBytes shared) {
  WEIR_CO_CHECK(co_await disk.create_directories(state_dir));
  std::optional<Bytes> authority;
  Reader reader(shared.view());
  while (reader.remaining() > 0) {
    const std::string name(as_text(reader.bytes(reader.u32())));
    const ByteView content = reader.bytes(reader.u32());
    if (reader.failed()) co_return fail(ErrorCode::kMalformedFrame, "it does not tell what nodes share");
    if (std::ranges::find(kSharedFiles, name) == std::end(kSharedFiles)) continue;
    if (name == tls::Authority::kFile) {
      authority.emplace(content.begin(), content.end());  // last: who has it has all
      continue;
    }
    WEIR_CO_CHECK(
        co_await runtime::write_private_file(disk, fmt::format("{}/{}", state_dir, name), Bytes(content.begin(), content.end())));
  }
  if (!authority) co_return fail(ErrorCode::kMalformedFrame, "it does not tell the authority of its cluster");
  co_return co_await runtime::write_private_file(disk, fmt::format("{}/{}", state_dir, tls::Authority::kFile),
                                                 std::move(*authority));
}

Task<Result<SharedBytes>> show(rpc::ConnectionPtr there, std::string text, rpc::Patience patience) {
  protocol::SaslHandshakeRequest handshake;
  handshake.mechanism = auth::kJoinMechanism;
  WEIR_CO_TRY(const protocol::SaslHandshakeResponse chosen, co_await there->call(std::move(handshake), patience));
  if (chosen.error_code != ErrorCode::kNone) {
    co_return fail(ErrorCode::kSaslAuthenticationFailed,
                   "it takes in no new nodes by this port: name the one for its clients, and let it make its own certificate");
  }
  protocol::SaslAuthenticateRequest message;
  message.auth_bytes = SharedBytes::copy_of(as_bytes(text));
  WEIR_CO_TRY(protocol::SaslAuthenticateResponse answer, co_await there->call(std::move(message), patience));
  if (answer.error_code != ErrorCode::kNone) co_return fail(answer.error_code, answer.error_message.value_or("refused"));
  co_return std::move(answer.auth_bytes);
}

Task<Result<SharedBytes>> ask_node(runtime::Environment environment, runtime::Endpoint to, std::string text,
                                   runtime::StopToken stop) {
  runtime::TaskGroup loops(environment.executor);
  const rpc::Patience patience{Deadline::at(environment.executor.now() + kAnswerPatience), std::move(stop)};
  auto there = co_await rpc::NetworkConnection::open(environment, loops, to, {.client_id = "weir-join"}, patience);
  Result<SharedBytes> answer;
  if (there) {
    answer = co_await show(*there, std::move(text), patience);
    (*there)->close();
  } else {
    answer = fail(there.error());
  }
  (void)co_await loops.join();
  if (answer) co_return answer;
  const std::string why = answer.error().message().empty() ? answer.error().describe() : answer.error().message();
  co_return fail(answer.error().code(), why.find(to.text()) == std::string::npos ? fmt::format("{}: {}", to.text(), why) : why);
}

bool is_final(ErrorCode code) { return code == ErrorCode::kSaslAuthenticationFailed || code == ErrorCode::kCancelled; }

Task<Result<SharedBytes>> ask_somebody(Surroundings& around, const auth::Invitation& invitation) {
  tls::Dialer dialer(around.environment);
  WEIR_CO_CHECK(co_await dialer.secure({.pinned = invitation.authority}));
  const std::string text(invitation.text().reveal());
  WaitingLine line(around.environment);
  for (;;) {
    for (const runtime::Endpoint& node : around.options.join) {
      Result<SharedBytes> answer = co_await ask_node(dialer.environment(), node, text, around.stop);
      if (!answer && answer.error().code() == ErrorCode::kPermissionDenied) {
        co_return fail(
            ErrorCode::kInvalidConfig,
            fmt::format(
                "{}\nthe secret is of another cluster: `weir cluster invite`, on a node of the one to join, prints the right one",
                answer.error().message()));
      }
      if (answer || is_final(answer.error().code())) co_return answer;
      line.say(answer.error());
    }
    const MonoTime again = around.environment.executor.now() + kPauseBetweenQuestions;
    WEIR_CO_CHECK(co_await runtime::sleep_until(around.environment.executor, again, around.stop));
  }
}

// A node that has an authority already is asked again for its invitation when it is started with the same words.
Task<Result<void>> check_authority(Surroundings& around, const auth::Invitation& invitation) {
  const std::string& dir = around.options.state_dir;
  WEIR_CO_TRY(const auto own, co_await tls::Authority::open(around.environment, dir, ""));
  if (as_text(own->digest()).starts_with(invitation.authority)) co_return Result<void>();
  co_return fail(ErrorCode::kInvalidConfig,
                 fmt::format("{}/{} is of another cluster than the one that the secret names\n"
                             "choose an empty directory with --data-dir to join that one, or leave --join out",
                             dir, tls::Authority::kFile));
}

}  // namespace

Task<Result<Bytes>> read_shared_files(runtime::Disk& disk, std::string state_dir) {
  Bytes all;
  for (const std::string_view name : kSharedFiles) {
    const Result<Bytes> content = co_await runtime::read_file(disk, fmt::format("{}/{}", state_dir, name), kSharedFileBytesMax);
    if (!content && content.error().code() == ErrorCode::kNotFound) continue;
    if (!content) co_return fail(content.error());
    put_sized(all, as_bytes(name));
    put_sized(all, *content);
  }
  co_return all;
}

Task<Result<void>> enrol(Surroundings& around) {
  const NodeOptions& options = around.options;
  const std::string file = fmt::format("{}/{}", options.state_dir, tls::Authority::kFile);
  const Result<Bytes> own = co_await runtime::read_file(around.environment.disk, file, kSharedFileBytesMax);
  if (!own && own.error().code() != ErrorCode::kNotFound) co_return fail(own.error());
  if (options.join_secret.empty()) {
    if (own) co_return Result<void>();
    co_return fail(
        ErrorCode::kInvalidConfig,
        "a new node needs a secret to join: `weir cluster invite`, on a node that is there, prints one for --secret-file\n"
        "--insecure joins a cluster that was begun with it, and one of Apache Kafka that speaks PLAINTEXT");
  }
  auto invitation = auth::Invitation::parse(options.join_secret.reveal());
  if (!invitation)
    co_return fail(ErrorCode::kInvalidConfig, fmt::format("the secret to join is wrong: {}", invitation.error().message()));
  if (own) co_return co_await check_authority(around, *invitation);
  WEIR_CO_TRY(SharedBytes shared, co_await ask_somebody(around, *invitation));
  WEIR_CO_CHECK(co_await keep_shared_files(around.environment.disk, options.state_dir, std::move(shared)));
  around.environment.log.info("let in by a node of the cluster: {} is its authority's", file);
  co_return Result<void>();
}

}  // namespace weir::node
