#include "weir/registry/schema_reader.h"

#include <map>
#include <optional>
#include <set>

#include <fmt/format.h>

#include "weir/registry/topic_reader.h"
#include "weir/runtime/semaphore.h"
#include "weir/schema/expanded_size.h"
#include "weir/schema/limits.h"

namespace weir::registry {
namespace {

constexpr Duration kErrorLifetime = 1s;
constexpr Duration kTopicCheckInterval = 1s;
constexpr Duration kTopicErrorLifetime = 5s;
// At most this many unknown IDs cause a read per kErrorLifetime. Binary data that only looks like a prefix has many.
constexpr size_t kUnknownIdsMax = 100;

}  // namespace

struct SchemaReader::State {
  explicit State(client::Cluster& cluster) : cluster(cluster), reader(cluster) {}

  client::Cluster& cluster;
  TopicReader reader;
  runtime::Semaphore lock{1};
  std::map<int32_t, Result<SchemaPtr>> parsed;
  size_t parsed_bytes = 0;    // their expanded size
  std::set<int32_t> unknown;  // IDs that caused a read
  MonoTime unknown_until;
  std::optional<Error> topic_error;
  MonoTime topic_error_until;
  Uuid topic_id;
  MonoTime topic_checked_until;
};

SchemaReader::SchemaReader(client::Cluster& cluster) : state_(std::make_unique<State>(cluster)) {}
SchemaReader::~SchemaReader() = default;

Task<Result<SchemaPtr>> SchemaReader::by_id(int32_t id, client::Patience patience) {
  State& state = *state_;
  runtime::Executor& executor = state.cluster.environment().executor;
  if (const auto cached = state.parsed.find(id); cached != state.parsed.end() && executor.now() < state.topic_checked_until)
    co_return cached->second;
  WEIR_CO_CHECK(co_await state.lock.acquire(executor, 1, patience.deadline, patience.stop));
  const runtime::HeldPermit held(state.lock);
  if (executor.now() >= state.topic_checked_until) {
    const bool is_replaced = co_await is_schemas_topic_replaced(&state.cluster, &state.topic_id, patience);
    state.topic_checked_until = executor.now() + kTopicCheckInterval;
    if (is_replaced) {
      state.reader.reset();
      state.parsed.clear();
      state.parsed_bytes = 0;
      state.unknown.clear();
    }
  }
  if (const auto cached = state.parsed.find(id); cached != state.parsed.end()) co_return cached->second;
  if (state.topic_error && executor.now() < state.topic_error_until) co_return fail(*state.topic_error);
  if (executor.now() >= state.unknown_until) {
    state.unknown.clear();
    state.unknown_until = executor.now() + kErrorLifetime;
  }
  const Subjects& subjects = state.reader.subjects();
  const bool is_missing = subjects.with_id(id).empty();
  if (state.topic_error || (is_missing && state.unknown.size() < kUnknownIdsMax && state.unknown.insert(id).second)) {
    const Result<client::TopicPtr> topic = co_await state.cluster.topic(std::string(kSchemasTopic), patience);
    Result<void> read;
    if (topic) read = co_await state.reader.catch_up(*topic, client::Isolation::kReadCommitted, patience);
    if (!topic) read = fail(topic.error());
    state.topic_error.reset();
    if (!read) {
      const bool is_absent = read.error().code() == ErrorCode::kUnknownTopicOrPartition;
      state.topic_error = is_absent ? Error(ErrorCode::kNotFound, "the schema registry has no schemas") : read.error();
      state.topic_error_until = executor.now() + (is_absent ? kTopicErrorLifetime : kErrorLifetime);
      co_return fail(*state.topic_error);
    }
  }
  const VersionList versions = subjects.with_id(id);
  if (versions.empty()) co_return fail(ErrorCode::kNotFound, fmt::format("schema {} does not exist", id));
  if (state.parsed_bytes > schema::kExpandedBytesMax) {
    state.parsed.clear();
    state.parsed_bytes = 0;
  }
  const auto parse = [&] { return subjects.parse(versions.front()->source); };
  Result<SchemaPtr> parsed = co_await state.cluster.environment().offload.run(executor, parse);
  state.parsed.emplace(id, parsed);
  if (parsed) state.parsed_bytes += schema::expanded_bytes_of(**parsed);
  co_return parsed;
}

}  // namespace weir::registry
