#include "weir/mirror/sync/sql_state.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/weir_topics.h"
#include "weir/chain/find_start.h"
#include "weir/chain/record_reader.h"
#include "weir/chain/topic_log.h"
#include "weir/client/recoveries.h"
#include "weir/metadata/recoveries.h"

namespace weir::mirror {
namespace {

constexpr uint32_t kReadOperationBit = 1U << 3;

// Follows the links without assembling their frames, which can be larger than a broker's memory.
Task<Result<void>> read_job_links(chain::PartitionClient* log, std::optional<chain::ChainState>* state, bool* is_released,
                                  rpc::Patience patience) {
  WEIR_CO_TRY(const Offset end, co_await log->end_offset(patience));
  if (!*state || (*state)->position > end) {
    WEIR_CO_TRY(const chain::LogStart start, co_await chain::find_start(log, Offset(0), {}, patience));
    *state = start.state;
  }
  chain::RecordReader reader(*log);
  for (chain::ChainState& links = **state; links.position < end;) {
    const chain::LogRecord* const record = reader.find(links.position);
    if (record == nullptr) {
      WEIR_CO_CHECK(co_await reader.fetch(links.position, patience));
    } else if (record->link && links.counts(*record->link)) {
      if (record->link->kind != chain::Link::kNoFrame)
        *is_released = record->link->kind == static_cast<uint8_t>(chain::FrameKind::kRelease);
      links.advance(*record->link);
    } else {
      links.skip();
    }
  }
  co_return Result<void>();
}

}  // namespace

Task<Result<void>> check_source_sql(client::Cluster& source, runtime::StopToken stop) {
  const Error denied(ErrorCode::kInvalidConfig, "--sql needs a superuser on the source; see super.users and --source-config");
  const Result<Recoveries> recoveries = co_await client::read_recoveries(source, request_patience(source, stop));
  if (!recoveries)
    co_return fail(recoveries.error().code() == ErrorCode::kClusterAuthorizationFailed ? denied : recoveries.error());
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.include_topic_authorized_operations = true;
  request.topics->push_back({.name = std::string(kSqlCatalogTopic)});
  WEIR_CO_TRY(const auto response, co_await source.call_any(std::move(request), request_patience(source, stop)));
  for (const auto& topic : response.topics) {
    if (topic.error_code == ErrorCode::kUnknownTopicOrPartition) break;
    const bool may_read = (static_cast<uint32_t>(topic.topic_authorized_operations) & kReadOperationBit) != 0;
    co_return may_read ? Result<void>() : fail(denied);
  }
  co_return fail(ErrorCode::kInvalidConfig,
                 "--sql needs a Weir cluster that has its SQL state in topics\n"
                 "run on the source: weir config set broker '' weir.sql.state=topics");
}

Result<void> check_local_sql(const metadata::MetadataImage& image, const std::vector<SourceTopic>& source,
                             const std::vector<MirrorTopic>& attached, bool has_no_objects) {
  const auto refuse = [](std::string message) { return fail(ErrorCode::kPolicyViolation, std::move(message)); };
  if (const std::string other = metadata::find_sql_mirror(image); !other.empty())
    return refuse(fmt::format("mirror \"{}\" already copies SQL objects, and a cluster has only one catalog", other));
  if (std::ranges::count(attached, kSqlCatalogTopic, &MirrorTopic::name) > 0) return {};
  const metadata::Topic* const local = image.topic(kSqlCatalogTopic);
  if (local != nullptr && std::ranges::any_of(source, [&](const SourceTopic& one) { return one.topic->id == local->id; }))
    return refuse("the source is a standby of this cluster's SQL objects; promote it first");
  if (has_no_objects) return {};
  return refuse("this cluster has SQL objects of its own, which --sql would replace; drop them first, or omit --sql");
}

Task<Result<void>> check_source_hold(client::Cluster& source, runtime::StopToken stop) {
  client::Admin configs(source);
  const std::vector<client::Broker> brokers = source.brokers();
  for (const client::Broker& broker : brokers) {
    const client::Resource resource{client::ResourceType::kBroker, std::to_string(broker.id.value())};
    WEIR_CO_TRY(const auto options, co_await configs.describe_configs(resource, request_patience(source, stop)));
    const auto hold = std::ranges::find(options, "weir.sql.hold", &client::ConfigEntry::name);
    if (hold != options.end() && hold->value == "true") continue;
    co_return fail(ErrorCode::kUnavailable,
                   "the SQL jobs of the source are not stopped; run there: weir config set broker '' weir.sql.hold=true");
  }
  co_return Result<void>();
}

Task<Result<void>> JobLogCheck::check_released(client::Cluster& local, metadata::ImageRef image, runtime::StopToken stop) {
  const rpc::Patience patience = request_patience(local, stop);
  const std::shared_ptr<chain::SharedClient> shared = chain::SharedClient::acquire(local);
  std::vector<std::string> owned;
  Result<void> done;
  for (const auto& [name, topic] : image->topics_by_name) {
    if (!done || !topic->name.starts_with(kSqlJobTopicPrefix)) continue;
    Progress& progress = logs_[topic->id];
    chain::PartitionClient log(*shared, {topic->name, topic->id});
    done = co_await read_job_links(&log, &progress.chain, &progress.is_released, patience);
    if (done && progress.chain && progress.chain->base != kNoOffset && !progress.is_released) owned.push_back(topic->name);
    if (!done && done.error().code() != ErrorCode::kDeadlineExceeded) progress = {};
  }
  co_await shared->release();
  if (!done) co_return fail(ErrorCode::kUnavailable, "the logs of the SQL jobs are not yet read: " + failure_text(done.error()));
  if (owned.empty()) co_return done;
  co_return fail(ErrorCode::kUnavailable,
                 "not yet released by its job, although the source has weir.sql.hold=true: " + abbreviated(owned) +
                     "; SHOW JOBS on the source lists the objects of each job, and the node that must run to release it");
}

}  // namespace weir::mirror
