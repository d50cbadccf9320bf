#include "weir/console/firing_routes.h"

#include <algorithm>
#include <charconv>
#include <tuple>

#include <fmt/format.h>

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

namespace weir::console {
namespace {

constexpr Duration kRecordsTimeout = 3s;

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

// Valid JSON is embedded as is; anything else becomes a string.
std::string json_of_value(const std::optional<std::string>& value) {
  if (!value) return "null";
  return intake::check_json(*value) ? *value : codec::json_string(http::sanitize_utf8(*value));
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
  co_return list_response(std::make_unique<FiringList>(std::move(*firings), next, has_messages), count);
}

Task<http::Response> FiringRoutes::get(http::Request request) {
  const std::string& text = request.path_value("id");
  uint64_t id = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), id, 16);
  if (error != std::errc() || end != text.data() + text.size()) {
    co_return http::json_error(404, fmt::format("firing \"{}\" does not exist; GET /api/firings lists the ids", text));
  }
  const auto firing = co_await engine_.firing(id);
  if (!firing) co_return http::json_error(firing.error());
  const std::string records = co_await records_of(*firing);
  std::string json;
  add_firing(json, *firing);
  codec::JsonWriter details;
  details.begin_object().key("records").raw(records).key("messages").raw(messages_of(*firing, true)).end_object();
  append_fields(json, details.take());
  co_return http::json_response(std::move(json));
}

// Oldest first.
Task<std::string> FiringRoutes::records_of(alert::Firing firing) {
  std::ranges::sort(firing.evidence, {},
                    [](const alert::Evidence& one) { return std::tuple(one.time, one.partition, one.offset); });
  std::vector<std::map<RecordPosition, std::optional<std::string>>> values(firing.topics.size());
  for (size_t topic = 0; topic < firing.topics.size(); ++topic) {
    std::vector<RecordPosition> places;
    for (const alert::Evidence& evidence : firing.evidence) {
      if (evidence.topic == topic) places.emplace_back(evidence.partition, evidence.offset);
    }
    if (firing.topics[topic].empty() || places.empty()) continue;
    values[topic] = co_await read_records(cluster_, firing.topics[topic], places, kRecordsTimeout);
  }
  codec::JsonWriter json;
  json.begin_array();
  for (const alert::Evidence& evidence : firing.evidence) {
    if (evidence.topic >= values.size()) continue;
    const auto value = values[evidence.topic].find({evidence.partition, evidence.offset});
    json.begin_object().field("topic", firing.topics[evidence.topic]).field("partition", evidence.partition);
    json.field("offset", evidence.offset).field("time", evidence.time / 1000);
    json.key("value").raw(value == values[evidence.topic].end() ? "null" : json_of_value(value->second)).end_object();
  }
  co_return json.end_array().take();
}

}  // namespace weir::console
