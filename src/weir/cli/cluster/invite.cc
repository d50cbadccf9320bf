// weir cluster invite.
#include <algorithm>

#include <fmt/format.h>

#include "weir/auth/invitation.h"
#include "weir/base/amounts.h"
#include "weir/cli/any_command.h"
#include "weir/codec/json_writer.h"
#include "weir/command/client_properties.h"
#include "weir/command/data_dir.h"
#include "weir/runtime/real/process.h"
#include "weir/tls/certificate_authority.h"

namespace weir::cli {

using command::report_hint;

namespace {

constexpr std::string_view kClusterInvitePage = R"(weir cluster invite: create a secret that lets new nodes join the cluster

usage: weir cluster invite [options]

Run this command on a node of the cluster, as the user that runs the node. Any number of nodes can join with the
secret until it expires. The secret identifies the cluster's CA, so a joining node sends it only to this cluster.
Anyone with the secret can join as a node: treat it like a password.

  --for DURATION              validity period, such as 30m or 8h (default 8h)
  --data-dir DIR              the node's data directory
  --json                      print one JSON object

example
  n1$ weir cluster invite > secret
  n2$ weir serve --host n2 --join n1 --secret-file secret
)";

constexpr int64_t kInviteDayMs = 86'400'000;
constexpr int64_t kLongestMs = 30 * kInviteDayMs;

struct ClusterInviteArgs {
  std::string data_dir;
  int64_t lasts_ms = kInviteDayMs / 3;
  bool is_json = false;
};

// Never creates a CA. Errors: kNotFound if the node does not use generated certificates.
Task<Result<auth::Secret>> make_invitation(runtime::Environment env, std::string state_dir, int64_t lasts_ms,
                                           TimestampMs* until) {
  WEIR_CO_TRY(const std::vector<runtime::DirEntry> found, co_await env.disk.list(state_dir));
  if (std::ranges::find(found, tls::CertificateAuthority::kFile, &runtime::DirEntry::name) == found.end()) {
    co_return fail(ErrorCode::kNotFound,
                   "this node does not use generated certificates; configure new nodes with Kafka's security options instead "
                   "(see docs/security.md)");
  }
  WEIR_CO_TRY(const std::unique_ptr<tls::CertificateAuthority> authority,
              co_await tls::CertificateAuthority::open(env, std::move(state_dir), ""));
  const auth::Invitation made =
      auth::invite(authority->secret_for(auth::kJoinMechanism), authority->digest(), env.clock.wall_ms() + lasts_ms);
  *until = made.expires_at;
  co_return made.text();
}

Task<int> print_invitation(runtime::Environment& env, const ClusterInviteArgs* args, std::string state_dir) {
  const auto as_node = command::read_client_security(command::node_properties_file(state_dir));
  const std::string address = as_node && !as_node->bootstrap.empty() ? as_node->bootstrap : "HOST";
  TimestampMs until = 0;
  const Result<auth::Secret> secret = co_await make_invitation(env, std::move(state_dir), args->lasts_ms, &until);
  if (!secret) {
    report(secret.error());
    co_return kFailed;
  }
  if (args->is_json) {
    command::print_json_line(codec::JsonWriter()
                                 .begin_object()
                                 .field("secret", secret->reveal())
                                 .field("until_ms", until)
                                 .field("join", address)
                                 .end_object());
    co_return kDone;
  }
  fmt::print("{}\n", secret->reveal());
  report_hint(
      fmt::format("the secret is valid for {}; save it to FILE on each new machine and run:\n"
                  "weir serve --host NAME --join {} --secret-file FILE",
                  duration_text(std::chrono::milliseconds(args->lasts_ms)), address));
  co_return kDone;
}

int invite_nodes(const ClusterInviteArgs& args) {
  std::optional<std::string> state_dir = command::running_node_state_dir(args.data_dir);
  if (!state_dir) {
    report(
        "no running local node with authentication enabled was found\n"
        "run this command on a node that was started with --host, as the user that runs it; use --data-dir DIR if its data is "
        "not in the default directory");
    return kUsage;
  }
  runtime::RealProcess process({.log_level = LogLevel::kError});
  return process.run(&print_invitation, &args, std::move(*state_dir));
}

void declare_cluster_invite(OptionList& options, ClusterInviteArgs& args) {
  options.duration("--for", args.lasts_ms, kLongestMs);
  options.text("--data-dir", args.data_dir);
  options.flag("--json", args.is_json);
}

}  // namespace

extern constinit const Command kClusterInviteCommand{"cluster invite", kClusterInvitePage,
                                                     &command::action<declare_cluster_invite, invite_nodes>};

}  // namespace weir::cli
