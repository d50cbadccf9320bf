#include "weir/coordinator/share/dead_letter_writer.h"

#include "weir/metadata/dead_letter_config.h"
#include "weir/protocol/create_topics.h"
#include "weir/protocol/produce.h"

namespace weir::coordinator::share {
namespace {

constexpr size_t kCopyReadBytes = 1 << 20;
constexpr Duration kDeadLetterTimeout = 30s;

}  // namespace

void DeadLetterWriter::update_group(const metadata::MetadataImage& image, const std::string& group) {
  if (metadata::dead_letter_config(image, group).topic.empty())
    groups_.erase(group);
  else
    groups_.try_emplace(group);
}

Task<Result<Offset>> DeadLetterWriter::write(ShareKey key, std::vector<Archiving> ranges, runtime::StopToken stop) {
  runtime::Environment& environment = services_.environment;
  WEIR_CO_CHECK(co_await writes_.acquire(environment.executor, 1, Deadline::never(), stop));
  const runtime::HeldPermit held(writes_);
  const metadata::Topic* const topic = services_.metadata.image()->topic(key.topic);
  if (topic == nullptr) co_return fail(ErrorCode::kUnknownTopicId);
  const std::string source = fmt::format("{}-{}", topic->name, key.partition);
  const std::string& group = key.group;
  const Offset first = ranges.front().first;
  const metadata::DeadLetterConfig config = metadata::dead_letter_config(*services_.metadata.image(), group);
  if (config.topic.empty()) {
    environment.log.warning(
        "share group {} no longer has a dead-letter topic; discarding the pending dead letters of {} between offsets {} and {}",
        group, source, first, ranges.back().last);
    co_return ranges.back().last;
  }
  // These records are in the dead-letter topic already. The group would receive their dead letters too, without end.
  if (config.topic == topic->name) co_return ranges.back().last;
  const rpc::Patience patience{Deadline::at(environment.executor.now() + kDeadLetterTimeout), stop};
  WEIR_CO_TRY(const Target target, co_await find_target(config.topic, key.partition, patience));
  const Result<DeadLetterBatch> built = co_await build(key, ranges, config.copies_records, target.bytes_max);
  if (!built) co_return fail(built.error().within(fmt::format("offset {} of {}", first, source)));
  const DeadLetterBatch& batch = *built;
  const Result<void> produced = co_await produce(target, SharedBytes::copy_of(batch.bytes), patience);
  count(group, batch, produced.has_value());
  if (!produced) co_return fail(produced.error().within(fmt::format("{}-{}", target.topic, target.partition)));
  if (batch.omitted_copies > 0) {
    environment.log.warning(
        "share group {}: wrote {} dead letters of {} between offsets {} and {} without key and value; see their header "
        "__weir.dlq.copy.error in topic {}",
        group, batch.omitted_copies, source, first, batch.last, target.topic);
  }
  co_return batch.last;
}

// The partition is referenced only during the read, because a reference delays its deletion.
Task<Result<DeadLetterBatch>> DeadLetterWriter::build(ShareKey key, std::span<const Archiving> ranges, bool copies_records,
                                                      size_t bytes_max) {
  WEIR_CO_TRY(const replication::PartitionRef source, find_led_partition(services_, key));
  DeadLetterParams params{key.group, source->name().topic, key.partition, services_.environment.clock.wall_ms(), bytes_max};
  replication::FetchedRecords fetched;
  if (copies_records) {
    const Offset first = ranges.front().first;
    params.source = SourceRecords{{}, source->log_start_offset(), source->rules().decompressed_bytes_max};
    if (first >= params.source->log_start) {
      WEIR_CO_TRY(fetched, co_await source->fetch(first, replication::Isolation::kReadUncommitted, kCopyReadBytes, true));
      params.source->slices = fetched.slices;
    }
  }
  co_return build_dead_letters(params, ranges, services_.codecs);
}

void DeadLetterWriter::count(const std::string& group, const DeadLetterBatch& batch, bool is_written) {
  const auto found = groups_.find(group);
  if (found == groups_.end()) return;
  DeadLetterCounts& counts = found->second;
  ++counts.requests;
  if (is_written) {
    counts.records += batch.records;
    counts.omitted_copies += batch.omitted_copies;
  } else {
    ++counts.failed_requests;
  }
}

Task<Result<DeadLetterWriter::Target>> DeadLetterWriter::find_target(std::string name, PartitionIndex source,
                                                                     rpc::Patience patience) {
  const metadata::ImageRef image = services_.metadata.image();
  const metadata::ConfigContext context{*image, services_.static_config, services_.self};
  WEIR_CO_TRY(const metadata::Topic* const topic, metadata::find_dead_letter_topic(context, name));
  if (topic == nullptr) WEIR_CO_CHECK(co_await create_topic(name, patience));
  if (topic == nullptr || topic->partition_count() == 0)
    co_return fail(ErrorCode::kLeaderNotAvailable, "the topic is being created");
  const PartitionIndex index(source.value() % topic->partition_count());
  const BrokerId leader = topic->partition(index)->leader;
  if (leader == kNoBroker) co_return fail(ErrorCode::kLeaderNotAvailable, fmt::format("partition {} has no leader", index));
  const metadata::TopicConfig config = metadata::effective_topic_config(context, image->topic_config(name));
  co_return Target{name, topic->id, index, leader, static_cast<size_t>(std::min(config.max_message_bytes, config.segment_bytes))};
}

Task<Result<void>> DeadLetterWriter::create_topic(std::string name, rpc::Patience patience) {
  protocol::CreateTopicsRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = std::move(name);
  topic.num_partitions = -1;
  topic.replication_factor = -1;
  topic.configs.push_back({.name = std::string(metadata::kAcceptsDeadLettersOption), .value = "true"});
  topic.configs.push_back({.name = "message.timestamp.type", .value = "CreateTime"});
  WEIR_CO_TRY(const auto response, co_await services_.metadata.send(std::move(request), patience));
  for (const auto& result : response.topics) {
    if (result.error_code == ErrorCode::kNone || result.error_code == ErrorCode::kTopicAlreadyExists) continue;
    co_return fail(Error(result.error_code, result.error_message.value_or("")).within("cannot create the topic"));
  }
  co_return Result<void>();
}

Task<Result<void>> DeadLetterWriter::produce(Target target, SharedBytes batch, rpc::Patience patience) {
  protocol::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = static_cast<int32_t>(kDeadLetterTimeout / 1ms);
  request.weir_flush = true;  // as durable as the state that will mark the records as archived
  auto& topic = request.topic_data.emplace_back();
  topic.name = target.topic;
  topic.topic_id = target.topic_id;
  auto& partition = topic.partition_data.emplace_back();
  partition.index = target.partition;
  partition.records = protocol::Records(std::move(batch));
  WEIR_CO_TRY(const auto response, co_await services_.peers.send_request(target.leader, std::move(request), patience));
  if (response.responses.size() != 1 || response.responses[0].partition_responses.size() != 1)
    co_return fail(ErrorCode::kUnknownServerError, "the response does not contain exactly one partition");
  const auto& result = response.responses[0].partition_responses[0];
  if (result.error_code != ErrorCode::kNone) co_return fail(result.error_code, result.error_message.value_or(""));
  co_return Result<void>();
}

}  // namespace weir::coordinator::share
