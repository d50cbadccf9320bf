#include "weir/console/topic/topic_routes.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/admin/partitions.h"
#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/client/admin.h"
#include "weir/codec/json_writer.h"
#include "weir/console/sql_error.h"
#include "weir/console/topic/record_filter.h"
#include "weir/console/view_routes.h"
#include "weir/http/json_response.h"
#include "weir/http/text.h"

namespace weir::console {
namespace {

constexpr Duration kTopicTimeout = 10s;
constexpr int64_t kEarliestLocalOffset = -4;  // for ListOffsets

Result<int64_t> parse_number(std::string_view name, std::string_view text) {
  if (const auto number = parse_integer<int64_t>(text, {.min = 0})) return *number;
  return fail(ErrorCode::kInvalidArgument, fmt::format("{} must be a nonnegative integer, not \"{}\"", name, text));
}

int64_t saturated_sum(int64_t value, int64_t positive) { return std::min(value, INT64_MAX - positive) + positive; }

// "0:120,1:77": partitions and offsets.
std::string format_offsets(const PartitionOffsets& offsets) {
  std::string text;
  for (const auto& [partition, offset] : offsets) text += fmt::format("{}{}:{}", text.empty() ? "" : ",", partition, offset);
  return text;
}

Result<PartitionOffsets> parse_offsets(std::string_view name, std::string_view text) {
  PartitionOffsets offsets;
  while (!text.empty()) {
    const std::string_view place = take_part(text, ',');
    const size_t colon = std::min(place.find(':'), place.size());
    const Result<int64_t> partition = parse_number(name, place.substr(0, colon));
    const Result<int64_t> offset = parse_number(name, place.substr(std::min(colon + 1, place.size())));
    if (!partition || !offset || *partition > INT32_MAX) {
      return fail(ErrorCode::kInvalidArgument, fmt::format("{} must be PARTITION:OFFSET,..., not \"{}\"", name, place));
    }
    offsets[PartitionIndex(static_cast<int32_t>(*partition))] = Offset(*offset);
  }
  return offsets;
}

std::optional<std::string> sanitized(const std::optional<std::string>& bytes) {
  return bytes && !is_utf8(*bytes) ? std::optional(http::sanitize_utf8(*bytes)) : bytes;
}

void add_decoding_fields(codec::JsonWriter& json, const std::string& name, const DataPreview& data) {
  if (data.schema_id) json.field(name + "_schema_id", *data.schema_id);
  if (!data.decode_error.empty()) json.field(name + "_decode_error", http::sanitize_utf8(data.decode_error));
}

void add_record_fields(codec::JsonWriter& json, const RecordPreview& record) {
  json.field("partition", record.partition).field("offset", record.offset);
  json.field("time", record.time == kNoTimestamp ? std::nullopt : std::optional(record.time));
  json.field("key", sanitized(record.key.text)).field("value", sanitized(record.value.text)).field("bytes", record.bytes);
  add_decoding_fields(json, "key", record.key);
  add_decoding_fields(json, "value", record.value);
  if (!record.error.empty()) json.field("error", record.error);
  if (!record.transaction.empty()) json.field("transaction", record.transaction);
  if (record.fields.empty()) return;
  json.key("fields").begin_array();
  for (const std::optional<std::string>& field : record.fields) json.value(sanitized(field));
  json.end_array();
}

void add_search_fields(codec::JsonWriter& json, const ScannedRecords& scanned, const RecordFilter& filter) {
  json.field("searched", scanned.searched).field("skipped", scanned.skipped);
  if (const std::optional<SkippedRecord>& first = scanned.first_skipped) {
    json.key("first_skipped").begin_object().field("partition", first->partition).field("offset", first->offset);
    json.field("reason", http::sanitize_utf8(first->reason)).end_object();
  }
  json.key("missing_fields").begin_object();
  for (const auto& [name, message] : filter.missing_fields()) json.field(name, http::sanitize_utf8(message));
  json.end_object();
}

struct RecordsQuery {
  ScanOptions scan{.limit = TopicRoutes::kRecordsDefault};
  std::optional<int64_t> partition, offset, since;
  PartitionOffsets before, from;
  std::string text, where;
};

Result<RecordsQuery> parse_records_query(const http::Request& request) {
  RecordsQuery query;
  for (const auto& [parameter, value] : request.parameters) {
    if (parameter == "limit") {
      WEIR_TRY(query.scan.limit, parse_limit(value, TopicRoutes::kRecordsMax));
    } else if (parameter == "partition") {
      WEIR_TRY(query.partition, parse_number(parameter, value));
    } else if (parameter == "offset") {
      WEIR_TRY(query.offset, parse_number(parameter, value));
    } else if (parameter == "since") {
      WEIR_TRY(query.since, parse_number(parameter, value));
    } else if (parameter == "before") {
      WEIR_TRY(query.before, parse_offsets(parameter, value));
    } else if (parameter == "from") {
      WEIR_TRY(query.from, parse_offsets(parameter, value));
    } else if (parameter == "text") {
      query.text = value;
    } else if (parameter == "where") {
      query.where = value;
    } else if (parameter == "field") {
      query.scan.fields.push_back(value);
    } else {
      return fail(
          ErrorCode::kInvalidArgument,
          fmt::format(
              "unknown parameter \"{}\"; supported parameters: limit, partition, before, from, offset, since, text, where, field",
              parameter));
    }
  }
  if (!is_utf8(query.where)) return fail(ErrorCode::kInvalidArgument, "where must be valid UTF-8");
  if (query.scan.fields.size() > TopicRoutes::kFieldsMax)
    return fail(ErrorCode::kInvalidArgument, fmt::format("at most {} fields can be requested", TopicRoutes::kFieldsMax));
  return query;
}

// Whether the text in the response differs from the stored bytes.
bool needs_base64(std::optional<ByteView> stored, bool is_decoded) {
  return stored && (is_decoded || !is_utf8(as_text(*stored)));
}

void add_headers(codec::JsonWriter& json, const record::Headers& headers) {
  json.key("headers").begin_array();
  for (const record::Header& header : headers.list()) {
    const auto value = header.value ? std::optional(std::string(as_text(*header.value))) : std::nullopt;
    json.begin_array().value(http::sanitize_utf8(header.key)).value(sanitized(value));
    if (needs_base64(header.value, false)) json.value(base64_encode(*header.value));
    json.end_array();
  }
  json.end_array();
}

// The size of the strings in the JSON of a record.
size_t record_json_bytes(const record::Record& record, const RecordPreview& preview) {
  size_t bytes = 0;
  const auto add = [&](std::string_view text, ByteView stored, bool is_decoded) {
    bytes += escaped_json_bytes(text) + (needs_base64(stored, is_decoded) ? (stored.size() + 2) / 3 * 4 : 0);
  };
  if (record.key) add(*preview.key.text, *record.key, preview.key.schema_id.has_value());
  if (record.value) add(*preview.value.text, *record.value, preview.value.schema_id.has_value());
  for (const record::Header& header : record.headers.list()) {
    bytes += escaped_json_bytes(header.key);
    if (header.value) add(as_text(*header.value), *header.value, false);
  }
  return bytes;
}

Result<std::string> whole_record_json(PartitionIndex partition, const VisitedRecord& visited) {
  const record::Record& record = visited.record;
  if (visited.error != nullptr) return fail(*visited.error);
  if (record.headers.count() > kRecordHeadersMax) return fail(record_limit_error("the record", kRecordHeadersMax, "headers"));
  const RecordPreview preview = preview_record(partition, visited, SIZE_MAX);
  if (record_json_bytes(record, preview) > kRecordJsonBytesMax)
    return fail(record_limit_error("the JSON form of the record", kRecordJsonBytesMax));
  codec::JsonWriter json;
  add_record_fields(json.begin_object(), preview);
  if (needs_base64(record.key, preview.key.schema_id.has_value())) json.field("key_base64", base64_encode(*record.key));
  if (needs_base64(record.value, preview.value.schema_id.has_value())) json.field("value_base64", base64_encode(*record.value));
  add_headers(json, record.headers);
  return json.end_object().take();
}

}  // namespace

void TopicRoutes::add_routes(http::Router& router) {
  router.add("GET", "/api/topics/{name}", *this, &TopicRoutes::topic);
  router.add("GET", "/api/topics/{name}/records", *this, &TopicRoutes::records);
  router.add("GET", "/api/topics/{name}/records/{partition}/{offset}", *this, &TopicRoutes::record);
  encoding_.add_routes(router);
}

client::Patience TopicRoutes::patience() const { return admin::within(cluster_, kTopicTimeout); }

Task<Result<OffsetRanges>> TopicRoutes::spans(std::string topic) {
  client::Admin admin(cluster_);
  WEIR_CO_TRY(const std::vector<client::PartitionOffset> begins,
              co_await admin.list_offsets(topic, {}, client::kEarliest, patience()));
  WEIR_CO_TRY(const std::vector<client::PartitionOffset> ends,
              co_await admin.list_offsets(topic, {}, client::kLatest, patience()));
  OffsetRanges spans;
  for (const client::PartitionOffset& begin : begins) spans[begin.partition] = {begin.offset, begin.offset};
  for (const client::PartitionOffset& end : ends) {
    const auto span = spans.find(end.partition);
    if (span != spans.end()) span->second.end = std::max(end.offset, span->second.begin);
  }
  co_return spans;
}

Task<Result<PartitionOffsets>> TopicRoutes::offsets_at(std::string topic, TimestampMs time, const OffsetRanges* spans) {
  client::Admin admin(cluster_);
  WEIR_CO_TRY(const std::vector<client::PartitionOffset> found, co_await admin.list_offsets(topic, {}, time, patience()));
  PartitionOffsets offsets;
  for (const auto& [partition, span] : *spans) offsets[partition] = span.end;
  for (const client::PartitionOffset& one : found) {
    const auto span = spans->find(one.partition);
    if (span == spans->end() || one.offset == kNoOffset) continue;
    offsets[one.partition] = std::clamp(one.offset, span->second.begin, span->second.end);
  }
  co_return offsets;
}

Task<Result<TimestampMs>> TopicRoutes::time_after_all(std::string topic, const OffsetRanges* spans) {
  client::Admin admin(cluster_);
  WEIR_CO_TRY(const std::vector<client::PartitionOffset> newest,
              co_await admin.list_offsets(topic, {}, client::kMaxTimestamp, patience()));
  TimestampMs until = 0;
  bool is_complete = true;
  for (const client::PartitionOffset& one : newest) {
    until = std::max(until, saturated_sum(one.timestamp, 1));
    const auto span = spans->find(one.partition);
    if (one.timestamp < 0 && span != spans->end() && span->second.begin < span->second.end) is_complete = false;
  }
  if (is_complete) co_return until;
  // A broker returns no largest timestamp while its record is above the high watermark, which is common in a busy partition.
  // So search for later records, in growing steps from the current time.
  until = std::max(until, cluster_.environment().clock.wall_ms() + 1);
  for (int64_t step_ms = 1; until < INT64_MAX; step_ms = saturated_sum(step_ms, step_ms)) {
    WEIR_CO_TRY(const std::vector<client::PartitionOffset> later, co_await admin.list_offsets(topic, {}, until, patience()));
    TimestampMs latest = kNoTimestamp;
    for (const client::PartitionOffset& one : later) {
      const auto span = spans->find(one.partition);
      if (span != spans->end() && one.offset < span->second.end) latest = std::max(latest, one.timestamp);
    }
    if (latest < until) break;
    until = saturated_sum(latest, step_ms);
  }
  co_return until;
}

// A histogram of record counts over equal time intervals. If the records cannot all be read, it is estimated from the first
// offset at or after each edge.
Task<Result<std::string>> TopicRoutes::records_over_time(std::string topic, const OffsetRanges* spans,
                                                         const http::Request* request) {
  const std::string* const requested = request->parameter("buckets");
  if (requested == nullptr) co_return "null";
  WEIR_CO_TRY(const size_t buckets, parse_limit(*requested, kBucketsMax));
  const RecordSource source = source_for(*request);
  const Result<std::vector<TimestampMs>> times = co_await scan_timestamps(source, topic, *spans);
  TimestampMs since = INT64_MAX;
  TimestampMs until = 0;
  if (!times) {
    client::Admin admin(cluster_);
    // Each edge would download a block of every partition, and fail while the object store is unavailable.
    const auto local_starts = co_await admin.list_offsets(topic, {}, kEarliestLocalOffset, patience());
    WEIR_CO_TRY(const auto starts, co_await admin.list_offsets(topic, {}, client::kEarliest, patience()));
    const auto is_local = [](const auto& local, const auto& start) { return local.offset <= start.offset; };
    if (local_starts && !std::ranges::equal(*local_starts, starts, is_local)) co_return "null";
    WEIR_CO_TRY(const std::vector<client::PartitionOffset> oldest, co_await admin.list_offsets(topic, {}, 0, patience()));
    WEIR_CO_TRY(until, co_await time_after_all(topic, spans));
    for (const client::PartitionOffset& one : oldest) since = one.timestamp >= 0 ? std::min(since, one.timestamp) : since;
  } else if (!times->empty()) {
    since = times->front();
    until = saturated_sum(times->back(), 1);
  }
  if (const std::string* const text = request->parameter("since")) {
    WEIR_CO_TRY(const int64_t time, parse_number("since", *text));
    since = std::max(since, time);
  }
  if (const std::string* const text = request->parameter("until")) {
    WEIR_CO_TRY(const int64_t time, parse_number("until", *text));
    until = std::min(until, time);
  }
  if (since >= until || buckets == 0) co_return "null";
  std::vector<int64_t> counts;
  int64_t before = 0;
  for (size_t bucket = 0; bucket <= buckets; ++bucket) {
    const TimestampMs edge = since + static_cast<int64_t>(__int128{until - since} * bucket / buckets);
    int64_t passed = 0;
    if (times) {
      passed = std::ranges::lower_bound(*times, edge) - times->begin();
    } else {
      WEIR_CO_TRY(const PartitionOffsets offsets, co_await offsets_at(topic, edge, spans));
      for (const auto& [partition, offset] : offsets) passed += offset.value() - spans->at(partition).begin.value();
    }
    if (bucket > 0) counts.push_back(std::max<int64_t>(passed - before, 0));
    before = passed;
  }
  codec::JsonWriter json;
  json.begin_object().field("since", since).field("until", until).key("records").array(counts);
  co_return json.field("is_approximate", !times).end_object().take();
}

Task<http::Response> TopicRoutes::topic(http::Request request) {
  const std::string& name = request.path_value("name");
  const Result<OffsetRanges> found = co_await spans(name);
  if (!found) co_return http::json_error(found.error());
  OffsetRanges counted = *found;
  if (const std::string* const only = request.parameter("partition")) {
    std::erase_if(counted, [&](const auto& one) { return fmt::format("{}", one.first) != *only; });
  }
  const Result<std::string> histogram = co_await records_over_time(name, &counted, &request);
  if (!histogram) co_return http::json_error(histogram.error());
  codec::JsonWriter json;
  json.begin_object().field("topic", name).key("partitions").begin_array();
  for (const auto& [partition, span] : *found) {
    json.begin_object().field("partition", partition).field("first", span.begin).field("next", span.end).end_object();
  }
  json.end_array().key("histogram").raw(*histogram);
  co_return http::json_response(json.end_object().take());
}

Task<Result<void>> TopicRoutes::offload(const http::Request& request, FunctionRef<Result<void>()> work) {
  runtime::Environment& environment = cluster_.environment();
  return budget_.offload(environment, work, {user_, request.gone, Deadline::at(environment.executor.now() + 2 * kTopicTimeout)});
}

// Newest first, unless the request gives a starting point.
Task<http::Response> TopicRoutes::records(http::Request request) {
  const std::string& name = request.path_value("name");
  Result<RecordsQuery> query = parse_records_query(request);
  if (!query) co_return http::json_error(query.error());
  auto& [scan, only, offset, since, before, from, text, where] = *query;

  Result<OffsetRanges> found = co_await spans(name);
  if (!found) co_return http::json_error(found.error());
  if (only) std::erase_if(*found, [&](const auto& one) { return one.first.value() != *only; });
  if (found->empty())
    co_return http::json_error(404, fmt::format("partition {} of topic \"{}\" does not exist", only.value_or(0), name));
  if (since) {
    Result<PartitionOffsets> offsets = co_await offsets_at(name, *since, &*found);
    if (!offsets) co_return http::json_error(offsets.error());
    from = std::move(*offsets);
  }
  const bool is_backward = from.empty() && !offset;
  PartitionOffsets ends;
  for (auto& [partition, span] : *found) {
    ends[partition] = span.end;
    const PartitionOffsets& offsets = is_backward ? before : from;
    const auto place = offsets.find(partition);
    if (place == offsets.end() && !offset) continue;
    const Offset at = std::clamp(place == offsets.end() ? Offset(*offset) : place->second, span.begin, span.end);
    (is_backward ? span.end : span.begin) = at;
  }
  RecordFilter filter(text, where, cluster_.environment().clock.wall_ms());
  if (!text.empty() || !where.empty()) {
    const auto prepare = [&] { return filter.prepare(); };
    const Result<void> prepared = co_await offload(request, prepare);
    if (!prepared) co_return sql_error(prepared.error());
    scan.filter = &filter;
  }
  const streams::ScanRange& range = filter.range();
  Result<PartitionOffsets> starts;
  if (range.since_ms) starts = co_await offsets_at(name, std::min(*range.since_ms, kSearchedTimeMax), &*found);
  if (!starts) co_return http::json_error(starts.error());
  for (auto& [partition, span] : *found) {
    const bool is_excluded = range.partition && *range.partition != partition.value();
    const Offset begin = is_excluded ? span.end : std::max((*starts)[partition], Offset(range.offset.value_or(0)));
    span.begin = std::clamp(begin, span.begin, span.end);
    span.end = std::clamp(Offset(range.end.value_or(INT64_MAX)), span.begin, span.end);
  }
  scan.is_backward = is_backward;
  const Result<ScannedRecords> scanned = co_await scan_records(source_for(request), name, std::move(*found), scan);
  if (!scanned) co_return http::json_error(scanned.error());
  codec::JsonWriter json;
  json.begin_object().key("records").begin_array();
  for (const RecordPreview& record : scanned->records) {
    codec::JsonWriter line;
    add_record_fields(line.begin_object(), record);
    json.raw("\n" + line.end_object().take());  // one record per line
    co_await runtime::yield(cluster_.environment().executor);
  }
  json.end_array();
  if (scan.filter != nullptr) {
    const auto summarize = [&] {  // compares each missing field with the names of all others
      add_search_fields(json, *scanned, filter);
      return Result<void>();
    };
    const Result<void> summarized = co_await offload(request, summarize);
    if (!summarized) co_return http::json_error(summarized.error());
  }
  const std::string next = format_offsets(scanned->next);
  if (is_backward) {
    json.field("before", scanned->is_exhausted ? std::nullopt : std::optional(next)).field("from", format_offsets(ends));
  } else {
    json.field("from", next).field("end_reached", scanned->is_exhausted);
  }
  co_return budget_.respond(json.end_object().take());
}

// One record, untruncated and with its headers.
Task<http::Response> TopicRoutes::record(http::Request request) {
  const std::string& name = request.path_value("name");
  const Result<int64_t> partition = parse_number("partition", request.path_value("partition"));
  const Result<int64_t> offset = parse_number("offset", request.path_value("offset"));
  if (!partition) co_return http::json_error(partition.error());
  if (!offset) co_return http::json_error(offset.error());
  const Result<OffsetRanges> found = co_await spans(name);
  if (!found) co_return http::json_error(found.error());
  const auto span = std::ranges::find(*found, *partition, [](const auto& one) { return one.first.value(); });
  const std::string gone = fmt::format("partition {} of topic \"{}\" has no record at offset {}", *partition, name, *offset);
  if (span == found->end() || *offset < span->second.begin.value() || *offset >= span->second.end.value())
    co_return http::json_error(404, gone);

  RecordReader reader({cluster_, schemas_, budget_, {}, user_}, name, 2 * kTopicTimeout, kTopicTimeout);
  const RecordSelection selection{span->first, {Offset(*offset), Offset(*offset + 1)}};
  std::string json;
  const auto convert = [&](const VisitedRecord& visited) -> Result<void> {
    WEIR_TRY(json, whole_record_json(selection.partition, visited));
    return {};
  };
  const Result<void> read = co_await reader.read(selection, convert);
  if (!read) co_return http::json_error(read.error());
  co_return json.empty() ? http::json_error(404, gone) : budget_.respond(std::move(json));
}

}  // namespace weir::console
