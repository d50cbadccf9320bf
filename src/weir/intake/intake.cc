#include "weir/intake/intake.h"

#include <algorithm>
#include <deque>

#include <fmt/format.h>

#include "weir/base/node_state_topics.h"
#include "weir/base/parse_prefix.h"
#include "weir/base/text.h"
#include "weir/client/admin.h"
#include "weir/client/find_topic.h"
#include "weir/codec/csv_converter.h"
#include "weir/http/admission.h"
#include "weir/http/json_response.h"
#include "weir/http/text.h"
#include "weir/intake/cloud_events.h"
#include "weir/intake/delivery_tracker.h"
#include "weir/intake/record_array.h"
#include "weir/intake/record_splitter.h"
#include "weir/intake/record_text.h"
#include "weir/intake/written_dates.h"
#include "weir/runtime/shard_work.h"

namespace weir::intake {

namespace {

constexpr std::string_view kGeoJson = "application/geo+json";
constexpr std::string_view kLines[] = {"application/x-ndjson", "application/ndjson", "application/jsonl"};
constexpr std::string_view kCsvTypes[] = {"text/csv", "text/tab-separated-values"};
constexpr std::string_view kAnyType[] = {"*/*"};  // produce() checks the type
constexpr Duration kDeliveryTimeout = 30s;
constexpr Duration kSendTimeout = 30s;       // for the topic's leaders, or for buffer space
constexpr size_t kCsvStepBytes = 128 << 10;  // of the JSON that is converted at once
constexpr size_t kStepRecordsMax = 1024;     // that are parsed at once
constexpr size_t kJsonByteCost = 4;          // of parsing a byte, relative to writing it to a file
constexpr size_t kLargeRecordBytes = 64 << 10;

client::ProducerOptions producer_options() {
  client::ProducerOptions options;
  options.linger = 1ms;  // a client is waiting for the response
  options.batch_bytes = 128 << 10;
  options.delivery_timeout = kDeliveryTimeout;
  options.buffer_bytes = 64 << 20;
  options.on_deleted_topic = client::ProducerOptions::OnDeletedTopic::kCreate;
  return options;
}

bool is_in_lines(const http::Request& request) {
  const std::string* const type = request.field("Content-Type");
  return type != nullptr && std::ranges::find(kLines, http::media_type(*type)) != std::end(kLines);
}

// A cross-site page must not be able to store a record without a CORS preflight, which the node never grants. It can send a form,
// as curl -d does, but a real form is not valid JSON. The header of a binary event needs a preflight, so its data can be
// anything.
bool is_supported_type(std::string_view type, EventMode event_mode) {
  return event_mode != EventMode::kNone || type.empty() || type == "application/json" ||
         type == "application/x-www-form-urlencoded" || std::ranges::find(kLines, type) != std::end(kLines) ||
         std::ranges::find(kCsvTypes, type) != std::end(kCsvTypes) ||
         (type.ends_with("+json") && std::ranges::count(type, '/') == 1 && type.find_first_of(", \t") == std::string_view::npos);
}

// The options that the content type implies. Returns nullopt if the body is not CSV.
Result<std::optional<codec::CsvOptions>> csv_options_of(const http::Request& request) {
  const std::string* const field = request.field("Content-Type");
  const std::string type = field == nullptr ? "" : ascii_lower(*field);
  if (std::ranges::find(kCsvTypes, http::media_type(type)) == std::end(kCsvTypes)) return std::nullopt;
  codec::CsvOptions options;
  options.is_in_url = true;
  if (http::media_type(type) != "text/csv") options.delimiter = '\t';
  constexpr std::string_view kCharset = "charset=";
  if (const size_t at = type.find(kCharset); at != std::string::npos) {
    const std::string_view rest = std::string_view(type).substr(at + kCharset.size());
    WEIR_CHECK(options.set("encoding", trim(rest.substr(0, rest.find(';')), "\" ")));
  }
  const bool names_columns = std::ranges::find(request.parameters, "columns", &http::Field::name) != request.parameters.end();
  if (type.contains("header=absent") && !names_columns)
    return fail(ErrorCode::kInvalidArgument, "CSV without a header requires the parameter columns=NAME,NAME,...");
  return options;
}

// Also applies the CSV parameters to `csv`, and sets `array` if the records may be wrapped in a document.
Result<RecordRules> rules_of(const http::Request& request, std::optional<codec::CsvOptions>& csv,
                             std::optional<RecordArray>& array) {
  const std::string* const type = request.field("Content-Type");
  if (type != nullptr && http::media_type(*type) == kGeoJson) array.emplace("features");
  RecordRules rules;
  for (const auto& [name, value] : request.parameters) {
    if (name == "key") {
      rules.key_field = value;
    } else if (csv && std::ranges::find(codec::CsvOptions::kNames, name) != std::end(codec::CsvOptions::kNames)) {
      WEIR_CHECK(csv->set(name, value));
    } else if (name == "records" && !value.empty() && !csv && !is_in_lines(request)) {
      array.emplace(value);
    } else if (name == "envelope" && (value.empty() || value == "true" || value == "false")) {
      rules.uses_envelopes = value != "false";
    } else {
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("invalid parameter \"{}={}\"; supported parameters: key=FIELD, envelope=true, records=FIELD "
                              "for one JSON document, and with Content-Type: text/csv also delimiter, decimal, date-order, "
                              "encoding, skip-lines, columns and text-columns",
                              name, value));
    }
  }
  if (rules.key_field && rules.uses_envelopes)
    return fail(ErrorCode::kInvalidArgument, "key=FIELD cannot be used with envelope=true; an envelope has its own key");
  return rules;
}

Result<RecordRules> event_rules_of(const http::Request& request, EventMode mode) {
  RecordRules rules;
  rules.event_mode = mode;
  for (const auto& [name, value] : request.parameters) {
    if (name != "key") {
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("invalid parameter \"{}={}\"; CloudEvents support only key=FIELD", name, value));
    }
    rules.key_field = value;
  }
  WEIR_TRY(rules.headers, event_headers_of(request, mode));
  return rules;
}

// The next records of a body. Parsing them needs no state of the node, so it can run on any thread.
struct ParsedStep {
  std::vector<ParsedRecord> records;  // they point into the splitter or into `rows`
  std::deque<std::string> rows;       // of CSV, as JSON
  Result<bool> has_more = true;       // or the error after the records

  // Returns whether the step has room for another record.
  bool add(const Result<std::optional<std::string_view>>& json, const RecordRules& rules) {
    has_more = json && json->has_value();
    if (!json) has_more = fail(json.error());
    if (!has_more.value_or(false)) return false;
    Result<ParsedRecord> record = rules.event_mode == EventMode::kNone ? read_record(**json, rules) : read_event(**json, rules);
    if (!record) {
      has_more = fail(record.error());
      return false;
    }
    records.push_back(std::move(*record));
    return records.size() < kStepRecordsMax;
  }

  void parse(RecordSplitter& splitter, const RecordRules& rules) {
    records.clear();
    for (bool has_room = true; has_room;) has_room = add(splitter.next(), rules);
  }

  void parse_event(std::string_view body, const RecordRules& rules) {
    add(std::optional(body), rules);
    if (has_more) has_more = false;
  }

  void parse(codec::CsvConverter& csv, const RecordRules& rules) {
    records.clear();
    rows.clear();
    for (size_t bytes = 0; bytes < kCsvStepBytes; bytes += rows.back().size()) {
      Result<std::optional<std::string_view>> json = csv.next();
      if (json && *json) **json = rows.emplace_back(**json);
      if (!add(json, rules)) return;
    }
  }
};

// The result points into the arguments.
client::OutRecord out_record_of(const ParsedRecord& record, std::string_view topic, std::vector<record::Header>& headers) {
  const auto bytes_of = [](const std::optional<std::string>& text) {
    return text ? std::optional(as_bytes(*text)) : std::nullopt;
  };
  headers.clear();
  for (const auto& [name, value] : record.headers) headers.push_back({name, bytes_of(value)});
  return {.topic = topic,
          .partition = record.partition,
          .key = bytes_of(record.key),
          .value = record.value ? std::optional(as_bytes(*record.value)) : bytes_of(record.decoded_value),
          .timestamp = record.timestamp,
          .headers = headers};
}

// Fails if a new topic would reject a record of this size. A user who may not read the broker's limit passes.
Task<Result<void>> check_default_size_limit(client::Cluster* cluster, size_t bytes, client::Patience patience) {
  if (bytes < kLargeRecordBytes || cluster->brokers().empty()) co_return Result<void>();
  client::Admin admin(*cluster);
  const client::Resource broker{client::ResourceType::kBroker, std::to_string(cluster->brokers().front().id.value())};
  const auto entries = co_await admin.describe_configs(broker, patience);
  for (const client::ConfigEntry& entry : entries.value_or(std::vector<client::ConfigEntry>())) {
    if (entry.name != "message.max.bytes" || !entry.value) continue;
    const auto limit = parse_prefix<size_t>(*entry.value, SIZE_MAX);
    if (bytes > limit) {
      co_return fail(ErrorCode::kMessageTooLarge,
                     fmt::format("the record has {} bytes, but a new topic's max.message.bytes is {}; if it is a document with "
                                 "an array of records, specify records=auto",
                                 bytes, limit));
    }
  }
  co_return Result<void>();
}

// The state of one request.
struct IngestRequest {
  client::Cluster& cluster;
  client::Producer& producer;
  runtime::Executor& executor;
  runtime::Offload& offload;
  runtime::ShardPool* shards;
  std::string topic;
  RecordRules rules;
  std::optional<RecordArray> array;  // if set, it precedes the splitter
  RecordSplitter splitter;
  std::unique_ptr<codec::CsvConverter> csv;  // if set, it replaces the splitter
  DeliveryTracker deliveries;
  bool has_topic = false;  // a missing one is created for the first valid record
  std::optional<Error> topic_error = {};
  bool knows_written_dates = false;
  ParsedStep step = {};
  size_t buffered_bytes = 0;  // received since the last record was sent
  bool has_sent = false;
  std::string event = {};  // the body so far, if it is one event

  bool is_one_event() const { return rules.event_mode == EventMode::kBinary || rules.event_mode == EventMode::kStructured; }

  client::Patience patience() const { return {Deadline::at(executor.now() + kSendTimeout), {}}; }

  Task<void> create_topic(size_t record_bytes) {
    Result<void> created = co_await check_default_size_limit(&cluster, record_bytes, patience());
    if (created) {
      created = co_await client::find_or_create_topic(cluster, topic, patience());
      if (!created) topic_error = created.error();
    }
    if (!created) deliveries.reject_next(created.error());
    has_topic = created.has_value();
  }

  Task<Result<std::string>> receive(http::Request* request) {
    WEIR_CO_TRY(std::string piece, co_await http::next_piece(*request));
    buffered_bytes = std::min(buffered_bytes + piece.size(), RecordSplitter::kRecordBytesMax);
    const Result<void> reserved = http::reserve_body(*request, buffered_bytes);
    if (reserved) co_return piece;
    // After 503, a client would send the stored records again.
    co_return fail(has_sent ? ErrorCode::kMessageTooLarge : reserved.error().code(), std::string(reserved.error().message()));
  }

  // Sends every record that `piece` completes, up to the first failure. An empty piece ends the body.
  Task<void> add(std::string_view piece) {
    if (is_one_event()) return add_event(piece);
    return csv != nullptr ? add_csv(piece) : add_json(piece);
  }

  Task<void> add_event(std::string_view piece) {
    if (event.size() + piece.size() > RecordSplitter::kRecordBytesMax) {
      deliveries.reject_next(
          Error(ErrorCode::kMessageTooLarge, fmt::format("the event is larger than {} bytes", RecordSplitter::kRecordBytesMax)));
      co_return;
    }
    event.append(piece);
    if (!piece.empty()) co_return;
    const auto parse = [this] { step.parse_event(event, rules); };
    co_await runtime::run_on_shard(shards, kJsonByteCost * event.size(), parse);
    (void)co_await send_step(std::nullopt);
  }

  Task<void> add_json(std::string_view piece) {
    if (array) {
      const auto extract = [&] { return array->add(piece); };
      const Result<std::string> part = co_await offload.run(executor, extract);
      part ? splitter.add(*part) : deliveries.reject_line(part.error(), std::nullopt);
    } else {
      splitter.add(piece);
    }
    if (piece.empty()) splitter.end();
    const auto parse = [this] { step.parse(splitter, rules); };
    for (bool has_more = !deliveries.has_failed(); has_more;) {
      co_await runtime::run_on_shard(shards, kJsonByteCost * piece.size(), parse);
      has_more = co_await send_step(splitter.line());
    }
  }

  // Another thread converts CSV, because one piece can release all inspected rows, and each repeats the column names.
  Task<void> add_csv(std::string_view piece) {
    const auto inspect = [&] { return csv->add(piece); };
    const auto convert = [&] {
      step.parse(*csv, rules);
      return csv->line();
    };
    const Result<void> added = co_await offload.run(executor, inspect);
    if (!added) deliveries.reject_line(added.error(), csv->line());
    if (added && csv->infers_dates() && !std::exchange(knows_written_dates, true))
      csv->keep_dates(co_await find_written_dates(&cluster, topic, {}));
    for (bool has_more = !deliveries.has_failed(); has_more;) {
      const size_t line = co_await offload.run(executor, convert);
      has_more = co_await send_step(line);
    }
  }

  // Returns whether another step follows. `line` is where this one has ended.
  Task<bool> send_step(std::optional<size_t> line) {
    std::vector<record::Header> headers;
    for (const ParsedRecord& record : step.records) {
      const client::OutRecord out = out_record_of(record, topic, headers);
      if (!has_topic) co_await create_topic(out.value ? out.value->size() : 0);
      if (!has_topic) co_return false;
      buffered_bytes = 0;
      has_sent = true;
      Result<client::Delivery> delivery = co_await producer.send(out, patience());
      if (delivery)
        deliveries.add_in_flight(std::move(*delivery));
      else
        deliveries.reject_next(delivery.error());
      while (deliveries.in_flight_count() >= Intake::kInFlightMax) co_await deliveries.wait_for_oldest(executor);
      if (deliveries.has_failed()) co_return false;
    }
    if (!step.has_more) deliveries.reject_next(step.has_more.error(), line);
    co_return step.has_more.value_or(false);
  }
};

}  // namespace

Intake::Intake(client::Cluster& cluster, runtime::ShardPool* shards)
    : cluster_(cluster), shards_(shards), closing_(cluster.environment().executor) {}

void Intake::add_routes(http::Router& router) {
  router.add("POST", "/topics/{name}", *this, &Intake::produce,
             {.content_types = kAnyType, .body_bytes_max = kBodyBytesMax, .streams_body = true});
}

Task<void> Intake::close() {
  if (producer_ != nullptr) co_await producer_->close();
  (void)co_await closing_.join();
}

void Intake::replace_producer(const ProducerPtr& failed) {
  if (producer_ != failed) return;  // another request already replaced it
  producer_ = nullptr;
  closing_.spawn([](ProducerPtr failed) -> Task<void> { co_await failed->close(); }, failed);
}

Task<http::Response> Intake::produce(http::Request request) {
  const EventMode event_mode = event_mode_of(request);
  const std::string* const type_field = request.field("Content-Type");
  const std::string type = type_field == nullptr ? "" : http::media_type(*type_field);
  if (!is_supported_type(type, event_mode)) {
    co_return http::json_error(415,
                               fmt::format("unsupported content type \"{}\"; use application/json, a type that ends in +json, "
                                           "application/x-ndjson, text/csv or text/tab-separated-values",
                                           type));
  }
  const bool has_events = event_mode != EventMode::kNone;
  Result<std::optional<codec::CsvOptions>> csv = std::optional<codec::CsvOptions>();
  if (!has_events) csv = csv_options_of(request);
  if (!csv) co_return http::json_error(csv.error());
  std::optional<RecordArray> array;
  const Result<RecordRules> rules = has_events ? event_rules_of(request, event_mode) : rules_of(request, *csv, array);
  if (!rules) co_return http::json_error(rules.error());
  const std::string topic = request.path_value("name");
  if (is_node_state_topic(topic))
    co_return http::json_error(403, fmt::format("topic \"{}\" is reserved for the state of SQL objects", topic));
  runtime::Executor& executor = cluster_.environment().executor;
  const client::Patience patience{Deadline::at(executor.now() + kSendTimeout), {}};
  const Result<void> found = co_await client::find_topic(cluster_, topic, patience);
  if (!found && found.error().code() != ErrorCode::kUnknownTopicOrPartition) co_return http::json_error(found.error());

  if (producer_ == nullptr) producer_ = std::make_shared<client::Producer>(cluster_, producer_options());
  const ProducerPtr producer = producer_;
  IngestRequest ingest{.cluster = cluster_,
                       .producer = *producer,
                       .executor = executor,
                       .offload = cluster_.environment().offload,
                       .shards = shards_,
                       .topic = topic,
                       .rules = *rules,
                       .array = std::move(array),
                       .splitter = RecordSplitter(!is_in_lines(request)),
                       .csv = *csv ? std::make_unique<codec::CsvConverter>(**csv) : nullptr,
                       .deliveries = DeliveryTracker(topic),
                       .has_topic = found.has_value()};
  bool is_empty = true;
  for (bool is_over = false; !is_over && !ingest.deliveries.has_failed();) {
    const Result<std::string> piece = co_await ingest.receive(&request);
    is_over = piece && piece->empty();
    is_empty = is_empty && is_over;
    if (piece)
      co_await ingest.add(*piece);
    else
      ingest.deliveries.reject_next(piece.error());
    co_await runtime::yield(executor);
  }
  if (*csv && is_empty) co_return http::json_error(400, "the request body is empty; send a header and rows");
  if (!*csv && !ingest.is_one_event() && ingest.splitter.is_blank() && !ingest.deliveries.has_failed()) {
    co_return http::json_error(400, "the request body is empty; send a JSON value, an array of values, or one value per line");
  }
  if (!ingest.has_topic && !ingest.deliveries.has_failed()) co_await ingest.create_topic(0);
  if (ingest.topic_error) co_return http::json_error(*ingest.topic_error);
  while (ingest.deliveries.in_flight_count() > 0) co_await ingest.deliveries.wait_for_oldest(executor);
  // A user without any write permission is denied a producer id, which is fatal for the producer. The permission may be granted
  // later.
  if (ingest.deliveries.failure() == ErrorCode::kClusterAuthorizationFailed) replace_producer(producer);
  std::vector<std::string> warnings;
  if (ingest.array) warnings = ingest.array->notes();
  if (*csv) warnings = ingest.csv->notes();
  if (std::optional<std::string> warning = event_warning_of(request)) warnings.push_back(std::move(*warning));
  co_return ingest.deliveries.response(warnings);
}

}  // namespace weir::intake
