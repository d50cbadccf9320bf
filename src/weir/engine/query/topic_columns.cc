#include "weir/engine/query/topic_columns.h"

#include <algorithm>
#include <functional>
#include <memory>

#include <fmt/format.h>

#include "weir/client/admin.h"
#include "weir/client/consumer.h"
#include "weir/columnar/json/json_shape.h"
#include "weir/schema/protobuf/proto_file.h"
#include "weir/sql/parser/nearest.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/parser/syntax.h"
#include "weir/streams/decode/format_decoder.h"
#include "weir/streams/decode/resolved_schema.h"
#include "weir/streams/decode/schema_columns.h"
#include "weir/streams/schema_registries.h"

namespace weir::engine {

struct TopicSample {
  columnar::JsonShape shape;
  size_t objects = 0;
  size_t others = 0;
  size_t bytes = 0;
  std::pair<std::string, std::string> newest;  // a key and a value
  TimestampMs newest_at = kNoTimestamp;
  size_t prefixed = 0;                                        // of the others
  std::map<int32_t, std::string, std::greater<>> schema_ids;  // of those, with the start of a payload
  std::optional<MonoTime> until;                              // without it, reading continues as long as it makes progress

  bool is_enough() const { return objects + others >= TopicColumns::kSampleRecords || bytes >= TopicColumns::kSampleBytes; }
};

namespace {

constexpr Duration kSampleTimeout = 30s;
constexpr size_t kSampledSchemaIdsMax = 100;
constexpr size_t kMessageIndexBytesMax = 256;
constexpr Duration kSamplePoll = 100ms;  // a poll does not return for transaction markers

Task<Result<void>> read_newest(client::Consumer* consumer, std::string topic, std::vector<client::PartitionOffset> ends,
                               runtime::Executor* executor, TopicSample* sample) {
  const auto is_at_end = [&](const client::PartitionOffset& end) {
    const std::optional<Offset> position = consumer->position(topic, end.partition);
    return position && (*position >= end.offset || consumer->end_heard(topic, end.partition));
  };
  MonoTime progressed_at = executor->now();
  while (!sample->is_enough() && !std::ranges::all_of(ends, is_at_end)) {
    if (sample->until && executor->now() >= *sample->until) co_return fail(Error(ErrorCode::kDeadlineExceeded));
    WEIR_CO_TRY(const std::optional<client::ConsumedBatch> batch,
                co_await consumer->poll({Deadline::at(executor->now() + kSamplePoll), {}}));
    if (!batch && executor->now() - progressed_at < kSampleTimeout) continue;
    if (!batch) {
      const Error cause = consumer->stall(0s).value_or(consumer->trouble().value_or(Error(ErrorCode::kDeadlineExceeded)));
      co_return fail(cause.within(fmt::format("cannot sample topic \"{}\"", topic)));
    }
    progressed_at = executor->now();
    for (const record::Record& record : batch->records) {
      if (!record.value || sample->is_enough()) continue;
      const std::string_view key = as_text(record.key.value_or(ByteView()));
      if (std::pair(!key.empty(), record.timestamp) >= std::pair(!sample->newest.first.empty(), sample->newest_at)) {
        sample->newest = {std::string(key), std::string(as_text(*record.value))};
        sample->newest_at = record.timestamp;
      }
      sample->bytes += record.value->size();
      const bool is_object = sample->shape.add(as_text(*record.value));
      ++(is_object ? sample->objects : sample->others);
      const int32_t id = is_object ? 0 : streams::schema_id_of(as_text(*record.value));
      sample->prefixed += id > 0 ? 1 : 0;
      if (id > 0 && sample->schema_ids.size() < kSampledSchemaIdsMax)
        sample->schema_ids[id] = as_text(*record.value).substr(1 + sizeof id, kMessageIndexBytesMax);
    }
  }
  co_return Result<void>();
}

streams::SourceDefinition definition_of(std::string topic, const TopicSample& sample, const schema::Schema* newest,
                                        std::string_view payload = {},
                                        const std::vector<streams::RegisteredSchema>& earlier = {}) {
  std::vector<columnar::Field> fields = sample.shape.fields();
  streams::SourceDefinition definition;
  if (newest != nullptr) {
    fields.clear();
    std::string_view message;
    if (const schema::ProtoFile* const file = newest->proto()) {
      if (const Result<uint32_t> index = schema::take_message_type(*file, payload)) message = file->messages[*index].name;
    }
    streams::ReaderSchema reader;
    streams::SchemaVersions versions;
    for (const streams::RegisteredSchema& one : earlier) {
      if (reader.ids.insert(one.id).second) versions.push_back(one.schema);
    }
    const streams::ResolvedSchema resolved = streams::resolve_latest_schema(std::move(reader), versions, *newest);
    for (const streams::SchemaColumn& column :
         streams::columns_of_schema(*newest, message, "_value", false, &resolved).value_or(streams::SchemaColumns()).columns)
      fields.push_back({column.field.column, column.type});
    definition.format = std::make_shared<const streams::RecordFormat>(
        streams::RecordFormat{.value = {.kind = streams::FormatKind::kRegistry},
                              .value_reader = std::make_shared<const streams::ReaderSchema>(resolved.reader),
                              .follows_versions = true});
  }
  // Fields must not shadow the hidden columns.
  const columnar::SchemaPtr hidden = streams::source_schema({});
  std::erase_if(fields, [&](const columnar::Field& field) { return hidden->find(field.name).has_value(); });
  definition.is_plain = newest == nullptr && sample.objects == 0 && sample.others > 0;
  if (definition.is_plain) fields = {{"_value", {.kind = columnar::TypeKind::kText}}};
  definition.name = std::string(sql::kTopicsSchema) + topic;
  definition.topic = std::move(topic);
  definition.declared = fields.size();
  definition.schema = streams::source_schema(std::move(fields));
  return definition;
}

}  // namespace

Task<Result<streams::SourceDefinition>> TopicColumns::find(std::string topic) {
  const MonoTime now = context_.env.executor.now();
  std::erase_if(cache_, [&](const auto& one) { return one.second.until <= now; });
  if (const auto cached = cache_.find(topic); cached != cache_.end()) co_return cached->second.definition;
  WEIR_CO_TRY(streams::SourceDefinition found, co_await infer(topic));
  // The schema of an empty topic is not cached: its first records may arrive at any moment.
  if (found.declared > 0) cache_.insert_or_assign(std::move(topic), Cached{found, context_.env.executor.now() + kCacheTime});
  co_return found;
}

Error TopicColumns::unknown_topic_error(std::string_view topic, const std::vector<std::string_view>& topics) {
  const std::string_view nearest = sql::nearest(topic, topics);
  return {
      ErrorCode::kUnknownTopicOrPartition,
      fmt::format("topic \"{}\" does not exist{}", topic, nearest.empty() ? "" : fmt::format("; did you mean \"{}\"?", nearest))};
}

Task<Result<void>> TopicColumns::read_sample(std::string topic, TopicSample* sample, client::Patience patience) {
  WEIR_CO_TRY(const std::vector<client::TopicPtr> topics, co_await context_.cluster.all_topics(patience));
  if (std::ranges::find(topics, topic, &client::Topic::name) == topics.end()) {
    std::vector<std::string_view> names;
    for (const client::TopicPtr& one : topics) names.push_back(one->name);
    co_return fail(unknown_topic_error(topic, names));
  }
  client::Admin admin(context_.cluster);
  WEIR_CO_TRY(const std::vector<client::PartitionOffset> ends, co_await admin.list_offsets(topic, {}, client::kLatest, patience));
  if (std::ranges::all_of(ends, [](const client::PartitionOffset& end) { return end.offset.value() == 0; }))
    co_return Result<void>();
  client::Consumer consumer(context_.cluster, {.reset = client::Start::Kind::kBeginning});
  const auto each = static_cast<int64_t>(kSampleRecords / std::max<size_t>(1, ends.size()) + 1);
  for (const client::PartitionOffset& end : ends) {
    const int64_t first = std::max<int64_t>(0, end.offset.value() - each);
    consumer.assign(topic, end.partition, {.kind = client::Start::Kind::kOffset, .value = first});
  }
  const Result<void> read = co_await read_newest(&consumer, topic, ends, &context_.env.executor, sample);
  co_await consumer.close();
  co_return read;
}

Task<Result<std::pair<std::string, std::string>>> TopicColumns::newest_record(std::string topic) {
  TopicSample sample;
  WEIR_CO_CHECK(co_await read_sample(std::move(topic), &sample, context_.patience(kSampleTimeout)));
  co_return std::move(sample.newest);
}

Task<Result<std::vector<columnar::Field>>> TopicColumns::json_fields(std::string topic, MonoTime until) {
  TopicSample sample;
  sample.until = until;
  WEIR_CO_CHECK(co_await read_sample(std::move(topic), &sample, context_.patience(until - context_.env.executor.now())));
  co_return sample.shape.fields();
}

Task<Result<streams::SourceDefinition>> TopicColumns::infer(std::string topic) {
  const client::Patience patience{Deadline::at(context_.env.executor.now() + kSampleTimeout), {}};
  TopicSample sample;
  WEIR_CO_CHECK(co_await read_sample(topic, &sample, patience));
  if (2 * sample.prefixed <= sample.objects + sample.others) sample.schema_ids.clear();
  for (const auto& [id, payload] : sample.schema_ids) {
    const Result<streams::RegisteredSchema> found = co_await context_.schemas.by_id({}, id, patience);
    if (!found && found.error().code() == ErrorCode::kUnavailable) co_return fail(found.error());
    if (!found) continue;
    WEIR_CO_TRY(const auto earlier, co_await context_.schemas.earlier({}, topic + "-value", id, patience));
    co_return definition_of(std::move(topic), sample, found->schema.get(), payload, earlier);
  }
  co_return definition_of(std::move(topic), sample, nullptr);
}

std::string declaration_of(const streams::SourceDefinition& topic) {
  if (topic.declared == 0)
    return fmt::format("-- topic \"{}\" has no records with fields, so its columns are not known", topic.topic);
  std::string columns;
  for (size_t i = 0; i < topic.declared; ++i) {
    const columnar::Field& field = topic.schema->fields[i];
    columns += fmt::format("{}\n  {} {}", i == 0 ? "" : ",", sql::print_name(field.name), name_of(field.type));
  }
  return fmt::format("CREATE SOURCE {} ({}\n) WITH (topic = {}, format = '{}')", sql::print_name(topic.topic), columns,
                     sql::print_string(topic.topic),
                     topic.is_plain            ? "text"
                     : topic.format != nullptr ? name_of(topic.format->value.kind)
                                               : "json");
}

}  // namespace weir::engine
