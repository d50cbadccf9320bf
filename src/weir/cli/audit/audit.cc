// weir audit.
#include <fmt/format.h>

#include "weir/base/internal_topics.h"
#include "weir/cli/cluster_command.h"
#include "weir/client/consumer.h"
#include "weir/codec/json_writer.h"
#include "weir/command/terminal_output.h"
#include "weir/security/audit_chain.h"

namespace weir::cli {
namespace {

constexpr std::string_view kAuditPage = R"(weir audit: show the audit log

usage: weir audit [options]
       weir audit verify      verify the integrity of the audit log

The audit log records each change to topics, configuration, groups, users and ACLs, with the user who made it.
Logins and denied requests are aggregated per minute. Nodes with authentication enabled write it to the topic
__weir_audit.

  --since WHEN                start at this time: -2h, 2026-11-28, 2026-11-28T10:00Z or beginning (default -1d)
  --user USER                 show only this user's actions
  --follow, -f                keep printing new records until Ctrl-C
  {connection options}
  --json                      print the stored JSON records, one per line

example
  weir audit --since -7d --user alice
)";

constexpr PartitionIndex kOnly{0};
constexpr Duration kPollTimeout = 500ms;  // an empty poll still updates the position

struct AuditArgs {
  ClusterArgs cluster;
  std::string since = "-1d";
  std::string user;
  bool follow = false;
};

// Calls `on_record` with each record's value, from `start` to the end offset at the time of the call, or until Ctrl-C if `follow`
// is set. Errors: kUnknownTopicOrPartition if the audit topic does not exist yet; any error from client::Cluster.
Task<Result<void>> read_audit(ClientContext* context, client::Start start, bool follow,
                              std::function<void(Offset, std::string_view)> on_record) {
  const std::string topic(kAuditTopic);
  const auto found = co_await context->cluster.topic(topic, context->patience());
  if (!found && found.error().code() == ErrorCode::kUnknownTopicOrPartition) {
    co_return fail(ErrorCode::kUnknownTopicOrPartition,
                   "the audit log does not exist or you lack permission to read it; it requires authentication to be enabled "
                   "(see docs/security.md)");
  }
  if (!found) co_return fail(found.error());
  WEIR_CO_TRY(const auto ends, co_await context->admin.list_offsets(topic, {kOnly}, client::kLatest, context->patience()));
  const Offset end = ends.empty() ? Offset(0) : ends.front().offset;
  client::Consumer consumer(context->cluster, {.reset = client::Start::Kind::kBeginning});
  consumer.assign(topic, kOnly, start);
  Result<void> outcome;
  while (!context->stop.stop_requested()) {
    const std::optional<Offset> at = consumer.position(topic, kOnly);
    if (!follow && (end == Offset(0) || (at && *at >= end))) break;
    auto batch = co_await consumer.poll({Deadline::at(context->env.executor.now() + kPollTimeout), context->stop});
    if (!batch) {
      if (!context->stop.stop_requested()) outcome = fail(batch.error());
      break;
    }
    if (!*batch) continue;
    for (const record::Record& record : (*batch)->records) {
      if (record.value && (follow || record.offset < end)) on_record(record.offset, as_text(*record.value));
    }
  }
  co_await consumer.close();
  co_return outcome;
}

client::Start start_of(const When& when) {
  switch (when.kind) {
    case When::Kind::kBeginning: return {.kind = client::Start::Kind::kBeginning};
    case When::Kind::kOffset: return {.kind = client::Start::Kind::kOffset, .value = when.value};
    case When::Kind::kTime: return {.kind = client::Start::Kind::kTimestamp, .value = when.value};
    case When::Kind::kEnd:
    case When::Kind::kLast: return {.kind = client::Start::Kind::kEnd};
  }
  return {};
}

bool is_about(const security::AuditRecord& record, const std::string& user) {
  return user.empty() || record.entry.principal == user || record.entry.principal == "User:" + user;
}

void print_record(const security::AuditRecord& record) {
  const security::AuditEntry& entry = record.entry;
  std::string line = fmt::format("{}  {}", record.at, entry.principal.empty() ? "unknown user" : entry.principal);
  if (!entry.address.empty()) line += " from " + entry.address;
  line += fmt::format(": {}", entry.action);
  if (!entry.resource.empty()) line += " " + entry.resource;
  if (!entry.details.empty()) line += fmt::format(" ({})", entry.details);
  if (entry.count > 1) line += fmt::format(", {} times", entry.count);
  if (!entry.outcome.empty()) line += ": " + entry.outcome;
  fmt::print("{}\n", printable(line));
}

Task<Result<void>> show_audit(ClientContext& context, AuditArgs args) {
  WEIR_CO_TRY(const When since, command::parse_when("--since", args.since, context.env.clock.wall_ms()));
  co_return co_await read_audit(&context, start_of(since), args.follow, [&](Offset offset, std::string_view value) {
    const auto record = security::parse_audit_record(value);
    if (!record) {
      fmt::print(stderr, "weir audit: invalid audit record at offset {}: {}\n", offset, printable(record.error().message()));
      return;
    }
    if (!is_about(*record, args.user)) return;
    if (args.cluster.json)
      fmt::print("{}\n", command::json_for_output(std::string(value)));
    else
      print_record(*record);
    if (args.follow) std::fflush(stdout);
  });
}

void declare_audit(OptionList& options, AuditArgs& args) {
  options.text("--since", args.since);
  options.text("--user", args.user);
  options.flag("--follow,-f", args.follow);
  options.cluster(args.cluster);
}

constexpr std::string_view kAuditVerifyPage =
    R"(weir audit verify: detect changed, removed or inserted records in the audit log

usage: weir audit verify [options]

Each record contains the hash of the previous record from the same node. The command prints each node's latest
hash. Store these hashes elsewhere to detect later whether the whole log was rewritten.

  {connection options}
  --json                      print one JSON object per line

exit codes: 0 the log is intact, 1 verification failed or the log cannot be read
)";

Task<Result<void>> verify_audit(ClientContext& context, ClusterArgs args) {
  security::AuditChainVerifier check;
  uint64_t faults = 0;
  const auto take = [&](Offset offset, std::string_view value) {
    const Result<void> taken = check.verify(value);
    if (taken) return;
    ++faults;
    if (args.json)
      command::print_json_line(
          codec::JsonWriter().begin_object().field("offset", offset).field("fault", taken.error().message()).end_object());
    else
      fmt::print("offset {}: {}\n", offset, printable(taken.error().message()));
  };
  WEIR_CO_CHECK(co_await read_audit(&context, {.kind = client::Start::Kind::kBeginning}, false, take));
  for (const auto& [node, end] : check.last_links()) {
    if (args.json)
      command::print_json_line(codec::JsonWriter()
                                   .begin_object()
                                   .field("node", node)
                                   .field("records", end.number)
                                   .field("hash", end.hash)
                                   .end_object());
    else
      fmt::print("node {}: record {}, {}\n", node, end.number, end.hash);
  }
  if (faults > 0) co_return fail(ErrorCode::kInvalidRecord, "audit log verification failed");
  if (!args.json) fmt::print("{} records verified\n", check.checked());
  co_return Result<void>();
}

}  // namespace

extern constinit const Command kAuditCommand{"audit", kAuditPage, &with_cluster<declare_audit, show_audit, OnInterrupt::kStop>};
extern constinit const Command kAuditVerifyCommand{"audit verify", kAuditVerifyPage,
                                                   &with_cluster<declare_connection, verify_audit, OnInterrupt::kStop>};

}  // namespace weir::cli
