#include "weir/connect/sink/sink_factory.h"

#include <algorithm>
#include <string_view>

#include "weir/connect/options.h"
#include "weir/streams/sink/connector_sink_definition.h"
#include "weir/streams/sink/sink_definition.h"

namespace weir::connect {
namespace {

struct SinkKind {
  std::string_view connector;
  SinkFactory make;
  CommitPolicy defaults;
  bool can_delete;  // if false, the target keeps the rows that a replaced append-only view retracts
  Result<BatchLimits> (*read_limits)(Options& options) = nullptr;
};

constexpr SinkKind kSinkKinds[] = {
    {"postgres", &make_postgres_sink, {100ms, 16 << 20}, true},
    {"lake", &make_lake_sink, {10min, 128 << 20}, false},
    {"http", &make_http_sink, {100ms, 16 << 20}, false, &read_batch_limits},
};

constexpr Duration kCommitIntervalMax = std::chrono::hours(24);
constexpr int64_t kCommitBytesMin = 1 << 10;
constexpr int64_t kCommitBytesMax = int64_t{1} << 30;

const SinkKind* find_sink_kind(const streams::SinkDefinition& sink) {
  const auto* const kind = std::ranges::find(kSinkKinds, sink.connector->options.connector.value, &SinkKind::connector);
  return kind == std::end(kSinkKinds) ? nullptr : kind;
}

Result<CommitPolicy> read_commit_policy(const SinkKind* kind, Options& options) {
  if (kind == nullptr) {
    std::string names;
    for (const SinkKind& known : kSinkKinds) names.append(names.empty() ? "" : ", ").append(known.connector);
    return options.invalid("connector", "supported sink connectors: " + names + "; omit the parameter to write to a topic");
  }
  WEIR_TRY(const Duration interval, options.duration("commit_interval", kind->defaults.interval, {}, kCommitIntervalMax));
  WEIR_TRY(const int64_t bytes,
           options.bytes("commit_size", static_cast<int64_t>(kind->defaults.bytes), kCommitBytesMin, kCommitBytesMax));
  WEIR_TRY(const BatchLimits requests, kind->read_limits == nullptr ? BatchLimits() : kind->read_limits(options));
  return CommitPolicy{interval, static_cast<uint64_t>(bytes), requests};
}

bool reads_materialized_view(const streams::PlanNode& plan) {
  return plan.kind == streams::PlanNode::Kind::kView ||
         std::ranges::any_of(plan.inputs, [](const streams::PlanPtr& input) { return reads_materialized_view(*input); });
}

// A snapshot of a lake table with upserts cannot show the states within its commit.
bool writes_only_net_changes(const streams::SinkDefinition& sink) {
  Options options(sink.connector->options);
  return options.connector() == "lake" && options.text("mode").value_or("") == "upsert";
}

}  // namespace

std::string SinkRows::layout_text() const {
  std::string text = std::string(is_append_only ? " append" : "") + (can_resume ? " resume" : "") + (has_states ? " states" : "");
  if (keeps_deleted_rows) text += " keep";
  for (const size_t column : key.value_or(std::vector<size_t>())) text += " " + std::to_string(column);
  return text;
}

SinkRows rows_of(const streams::SinkDefinition& sink) {
  const SinkKind* const kind = find_sink_kind(sink);
  const bool follows_retractions = kind != nullptr && kind->can_delete && reads_materialized_view(*sink.plan);
  return {.name = sink.name,
          .schema = sink.plan->schema,
          .key = sink.key && !sink.key->empty() ? sink.key : std::nullopt,
          .is_append_only = sink.connector->is_append_only && !follows_retractions,
          .can_resume = sink.connector->can_resume,
          .has_states = sink.writes_expired_rows && !writes_only_net_changes(sink),
          .keeps_deleted_rows = sink.keeps_deleted_rows};
}

Result<CommitPolicy> commit_policy_of(const streams::SinkDefinition& sink) {
  Options options(sink.connector->options);
  return read_commit_policy(find_sink_kind(sink), options);
}

Result<std::unique_ptr<SinkConnector>> make_sink_connector(Context& context, const streams::SinkDefinition& sink) {
  const SinkKind* const kind = find_sink_kind(sink);
  Options options(sink.connector->options);
  WEIR_CHECK(read_commit_policy(kind, options));
  WEIR_TRY(std::unique_ptr<SinkConnector> connector, kind->make(context, rows_of(sink), options));
  WEIR_CHECK(options.check_all_read());
  return connector;
}

}  // namespace weir::connect
