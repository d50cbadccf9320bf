#include "weir/console/engine_routes.h"

#include <algorithm>
#include <map>
#include <tuple>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"
#include "weir/console/firing_query.h"
#include "weir/console/json.h"
#include "weir/console/json_list.h"
#include "weir/console/record_reader.h"
#include "weir/console/view_routes.h"
#include "weir/http/json_response.h"
#include "weir/http/text.h"
#include "weir/intake/json_scan.h"
#include "weir/runtime/task_group.h"

namespace weir::console {
namespace {

constexpr Duration kRecordsTimeout = 3s;
constexpr size_t kFiringValuesBytesMax = 64 << 20;  // as JSON; each record has an equal share

void add_firing(std::string& out, const alert::Firing& firing) {
  const engine::ViewRows rows = rows_of_firings({&firing, 1});
  RowWriter(rows.schema).add(out, rows.rows.front());
}

std::string messages_of(const alert::Firing& firing, bool has_bodies) {
  codec::JsonWriter json;
  json.begin_array();
  for (const alert::Message& message : firing.messages) {
    json.begin_object().field("id", message.id).field("kind", message.is_email ? "email" : "webhook");
    json.field("to", message.to).field("subject", message.subject);
    if (has_bodies) json.field("body", message.body).field("html", null_if_empty(message.html));
    json.end_object();
  }
  return json.end_array().take();
}

class FiringList final : public JsonList {
 public:
  // `next` is the position of the following page, or empty if there is none.
  FiringList(std::vector<alert::Firing> firings, const std::string& next, bool has_messages)
      : JsonList("{\"firings\":[", next.empty() ? "]}" : fmt::format("],\"next\":\"{}\"}}", next)),
        firings_(std::move(firings)),
        has_messages_(has_messages) {}

 private:
  bool add_item(std::string& out) override {
    if (next_ == firings_.size()) return false;
    const alert::Firing firing = std::move(firings_[next_++]);
    add_firing(out, firing);
    if (has_messages_) append_fields(out, "{\"messages\":" + messages_of(firing, false) + "}");
    return true;
  }

  std::vector<alert::Firing> firings_;
  bool has_messages_;
  size_t next_ = 0;
};

struct FiringRecord {
  std::string topic;
  alert::Evidence evidence;
  std::string value = "null";  // JSON
  std::string error = {};      // if a limit on size or time omits the value
};

// Valid JSON is embedded as is; anything else becomes a string.
Result<std::string> json_of_value(const VisitedRecord& visited, size_t bytes_max) {
  if (visited.error != nullptr) return fail(*visited.error);
  if (!visited.record.value) return "null";
  const std::optional<registry::DecodedData> decoded = visited.decode(visited.record.value);
  const std::string_view text = decoded && decoded->json ? std::string_view(*decoded->json) : as_text(*visited.record.value);
  if (text.size() <= bytes_max && intake::check_json(text)) return std::string(text);
  if (text.size() <= bytes_max && escaped_json_bytes(text) <= bytes_max) return codec::json_string(http::sanitize_utf8(text));
  return fail(record_limit_error("the JSON form of the value", bytes_max));
}

// Reads records of one partition.
Task<void> read_firing_values(RecordSource source, std::vector<FiringRecord*> records, size_t bytes_max) {
  RecordReader reader(source, records.front()->topic, kRecordsTimeout, kRecordsTimeout / 2);
  for (FiringRecord* record : records) {
    const RecordSelection selection{record->evidence.partition, {record->evidence.offset, record->evidence.offset.next()}};
    const auto convert = [&](const VisitedRecord& visited) -> Result<void> {
      WEIR_TRY(record->value, json_of_value(visited, bytes_max));
      return {};
    };
    const Result<void> read = co_await reader.read(selection, convert);
    if (read) continue;
    if (read.error().code() == ErrorCode::kOutputTooLarge) record->error = read.error().message();
    if (read.error().code() == ErrorCode::kDeadlineExceeded) record->error = "timed out; use weir consume";
  }
}

// Oldest first. Partitions are read concurrently, so that an unavailable one does not hide the others.
Task<std::vector<FiringRecord>> read_firing_records(RecordSource source, const alert::Firing* firing) {
  std::vector<FiringRecord> records;
  for (const alert::Evidence& evidence : firing->evidence) {
    if (evidence.topic < firing->topics.size()) records.push_back({firing->topics[evidence.topic], evidence});
  }
  std::ranges::sort(records, {}, [](const FiringRecord& one) {
    return std::tuple(one.evidence.time, one.evidence.partition, one.evidence.offset);
  });
  std::map<std::pair<size_t, PartitionIndex>, std::vector<FiringRecord*>> partitions;
  for (FiringRecord& record : records) {
    if (!record.topic.empty()) partitions[{record.evidence.topic, record.evidence.partition}].push_back(&record);
  }
  runtime::TaskGroup reads(source.cluster.environment().executor);
  for (const auto& [partition, some] : partitions)
    reads.spawn(&read_firing_values, source, some, kFiringValuesBytesMax / records.size());
  (void)co_await reads.join();
  co_return records;
}

std::string firing_details(const alert::Firing& firing, const std::vector<FiringRecord>& records) {
  codec::JsonWriter json;
  json.begin_object().key("records").begin_array();
  for (const auto& [topic, evidence, value, error] : records) {
    json.begin_object().field("topic", topic).field("partition", evidence.partition);
    json.field("offset", evidence.offset).field("time", evidence.time / 1000).key("value").raw(value);
    if (!error.empty()) json.field("error", error);
    json.end_object();
  }
  return json.end_array().key("messages").raw(messages_of(firing, true)).end_object().take();
}

}  // namespace

void FiringRoutes::add_routes(http::Router& router) {
  router.add("GET", "/api/firings", *this, &FiringRoutes::list);
  router.add("GET", "/api/firings/{id}", *this, &FiringRoutes::get);
}

Task<http::Response> FiringRoutes::list(http::Request request) {
  const std::string* const alert = request.parameter("alert");
  const std::string* const asked = request.parameter("limit");
  const Result<size_t> limit = asked == nullptr ? Result<size_t>(kFiringsDefault) : parse_limit(*asked, kFiringsMax);
  if (!limit) co_return http::json_error(limit.error());
  alert::FiringFilter filter;
  for (const std::string_view name : kFiringFilters) {
    const std::string* const value = request.parameter(name);
    const Result<void> set = value == nullptr ? Result<void>() : set_firing_filter(filter, name, *value);
    if (!set) co_return http::json_error(set.error());
  }
  auto firings = co_await engine_.firings(alert == nullptr ? "" : *alert, *limit + 1, filter);
  if (!firings) co_return http::json_error(firings.error());
  const bool has_more = firings->size() > *limit;
  if (has_more) firings->pop_back();
  const std::string next = has_more && !firings->empty() ? position_after(firings->back()) : "";
  const bool has_messages = filter.messages != alert::FiringFilter::Messages::kIgnored;
  const size_t count = firings->size();
  const size_t bytes = row_bytes(*firings);
  co_return list_response(std::make_unique<FiringList>(std::move(*firings), next, has_messages), count, bytes);
}

Task<http::Response> FiringRoutes::get(http::Request request) {
  const std::string& text = request.path_value("id");
  const auto id = parse_integer<uint64_t>(text, {.base = 16});
  if (!id) {
    co_return http::json_error(404, fmt::format("firing \"{}\" does not exist; GET /api/firings lists the ids", text));
  }
  const auto firing = co_await engine_.firing(*id);
  if (!firing) co_return http::json_error(firing.error());
  registry::SchemaReader schemas(cluster_);
  const RecordSource source{cluster_, schemas, budget_};
  const std::vector<FiringRecord> records = co_await read_firing_records(source, &*firing);
  std::string json;
  add_firing(json, *firing);
  const auto add_details = [&] {
    append_fields(json, firing_details(*firing, records));
    return Result<void>();
  };
  const Result<void> added = co_await budget_.offload(cluster_.environment(), add_details);
  co_return added ? budget_.respond(std::move(json)) : http::json_error(added.error());
}

}  // namespace weir::console
