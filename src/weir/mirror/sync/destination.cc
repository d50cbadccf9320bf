#include "weir/mirror/sync/destination.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/admin/mirror_messages.h"
#include "weir/metadata/mirrors.h"
#include "weir/mirror/sync/source_reader.h"

namespace weir::mirror {

void visit_fields(auto& field, LeaderStatus& one) {
  field("topic", one.topic_id);
  field("epoch", one.leader_epoch);
  admin::visit_fields(field, one.status);
}

namespace {

constexpr size_t kChangesPerRequestMax = 100;
constexpr Duration kStateChangeTimeout = 20s;
constexpr Duration kLeaderReportTimeout = 3s;
constexpr Duration kImagePollInterval = 10ms;

struct LeaderReport {
  std::vector<LeaderStatus> partitions;
  std::vector<Uuid> read_only;  // according to the broker's image
};

void visit_fields(auto& field, LeaderReport& report) {
  field("partition", report.partitions);
  field("read_only", report.read_only);
}

struct LeaderReports {
  std::map<std::tuple<Uuid, PartitionIndex, LeaderEpoch>, admin::MirrorPartitionStatus> partitions;
  std::set<Uuid> read_only;
  std::map<BrokerId, std::string> errors;
};

Task<void> read_leader_report(const Destination* destination, BrokerId broker, std::string mirror, rpc::Patience patience,
                              LeaderReports* reports) {
  const auto response =
      co_await destination->peers.send_request(broker, admin::mirror_status_request(kMirrorLeaderResource, mirror), patience);
  const Result<std::string> text = response ? admin::mirror_outcome(*response) : fail(response.error());
  if (!text) {
    reports->errors[broker] = fmt::format("the local leader {} does not respond: {}", broker, failure_text(text.error()));
    co_return;
  }
  const auto report = from_field_text<LeaderReport>(*text);
  for (const LeaderStatus& one : report.partitions)
    reports->partitions[{one.topic_id, one.status.partition, one.leader_epoch}] = one.status;
  reports->read_only.insert(report.read_only.begin(), report.read_only.end());
}

}  // namespace

std::string encode_leader_report(const metadata::MetadataImage& image, std::string_view mirror,
                                 std::vector<LeaderStatus> partitions) {
  LeaderReport report{std::move(partitions), {}};
  if (const std::optional<MirrorDefinition> definition = metadata::find_mirror(image, mirror)) {
    for (const auto& [id, state] : metadata::topics_of_mirror(image, definition->id)) {
      if (state.is_read_only()) report.read_only.push_back(id);
    }
  }
  std::erase_if(report.partitions,
                [&](const LeaderStatus& one) { return !std::ranges::binary_search(report.read_only, one.topic_id); });
  return to_field_text(std::move(report));
}

std::vector<BrokerId> Destination::voters() const {
  std::vector<BrokerId> ids{service.image()->controller_id};
  for (const raft::Voter& voter : service.quorum().describe().voter_set) ids.push_back(voter.id);
  return ids;
}

Task<Result<std::vector<Result<void>>>> Destination::apply_each(std::vector<metadata::MirrorChange> changes,
                                                                runtime::StopToken stop) const {
  std::vector<Result<void>> outcomes;
  while (outcomes.size() < changes.size()) {
    if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
    protocol::IncrementalAlterConfigsRequest request;
    for (size_t i = outcomes.size(); i < changes.size() && request.resources.size() < kChangesPerRequestMax; ++i) {
      auto& resource = request.resources.emplace_back();
      resource.resource_type = kMirrorControllerResource;
      resource.resource_name = std::to_string(i);
      add_mirror_message(resource.configs, "change", changes[i].encode());
    }
    const rpc::Patience patience{Deadline::at(env.executor.now() + kStateChangeTimeout), stop};
    WEIR_CO_TRY(const auto response, co_await service.send(std::move(request), patience));
    if (response.responses.empty()) co_return fail(ErrorCode::kInvalidRequest, "the controller does not support mirrors");
    Offset visible_at = kNoOffset;
    for (const auto& result : response.responses) {
      const std::string message = result.error_message.value_or("");
      if (result.error_code == ErrorCode::kNone) FieldReader::parse(message, visible_at);
      outcomes.push_back(result.error_code == ErrorCode::kNone ? Result<void>() : fail(result.error_code, message));
    }
    while (service.image()->offset < visible_at) {
      if (env.executor.now() >= patience.deadline.when)
        co_return fail(ErrorCode::kDeadlineExceeded, "this broker's metadata is behind");
      WEIR_CO_CHECK(co_await runtime::sleep_until(env.executor, env.executor.now() + kImagePollInterval, stop));
    }
  }
  co_return outcomes;
}

Task<Result<void>> Destination::apply(metadata::MirrorChange change, runtime::StopToken stop) const {
  std::vector<metadata::MirrorChange> changes;
  changes.push_back(std::move(change));
  WEIR_CO_TRY(const auto outcomes, co_await apply_each(std::move(changes), stop));
  co_return outcomes.front();
}

Task<Result<void>> Destination::set_phases(const MirrorDefinition& mirror, metadata::ImageRef image,
                                           std::map<std::string, MirrorPhase> phases, runtime::StopToken stop) const {
  std::vector<metadata::MirrorChange> changes;
  int32_t partitions = 0;
  for (const auto& [name, phase] : phases) {
    if (image->topic(name) == nullptr) continue;
    const metadata::Topic& topic = *image->topic(name);
    const MirrorTopic state = metadata::find_mirror_topic(*image, topic.id).value_or(MirrorTopic());
    if (state.phase == phase) continue;
    if (changes.empty() || changes.back().phase != phase ||
        partitions + topic.partition_count() > metadata::kMirrorPartitionsMax) {
      changes.emplace_back(change_of(mirror, metadata::MirrorChange::Kind::kSetPhase)).phase = phase;
      partitions = 0;
    }
    changes.back().topics.emplace_back(state).is_clean = mirror.is_clean;
    partitions += topic.partition_count() + 1;
  }
  WEIR_CO_TRY(const auto outcomes, co_await apply_each(changes, stop));
  for (size_t i = 0; i < changes.size(); ++i) {
    WEIR_CO_CHECK(outcomes[i]);
    env.log.info("mirror {}: {} topics are now {}", mirror.name, changes[i].topics.size(), phase_name(changes[i].phase));
  }
  co_return Result<void>();
}

Task<std::vector<admin::MirrorTopicStatus>> Destination::read_topics(const MirrorDefinition& mirror, metadata::ImageRef image,
                                                                     runtime::StopToken stop) const {
  LeaderReports reports;
  reports.errors[kNoBroker] = "the partition has no local leader";
  runtime::TaskGroup requests(env.executor);
  const rpc::Patience patience{Deadline::at(env.executor.now() + kLeaderReportTimeout), stop};
  for (const auto& [id, broker] : image->brokers) {
    if (!broker->fenced) requests.spawn(&read_leader_report, this, id, mirror.name, patience, &reports);
  }
  (void)co_await requests.join();

  std::vector<admin::MirrorTopicStatus> topics;
  for (const auto& [id, state] : metadata::topics_of_mirror(*image, mirror.id)) {
    const metadata::Topic* const topic = image->topic(id);
    if (topic == nullptr) continue;
    topics.push_back(
        {topic->name, !state.is_read_only() && reports.read_only.contains(id) ? MirrorPhase::kStopping : state.phase, {}});
    if (!state.is_read_only()) continue;
    topics.back().is_orphaned = state.is_orphaned;
    for (const auto& [index, partition] : topic->partitions) {
      auto& status = topics.back().partitions.emplace_back(reports.partitions[{id, index, partition->leader_epoch}]);
      status.partition = index;
      status.leader = partition->leader;
      if (status.error.empty()) status.error = reports.errors[partition->leader];
    }
  }
  std::ranges::sort(topics, {}, &admin::MirrorTopicStatus::name);
  co_return topics;
}

}  // namespace weir::mirror
