#include "weir/engine/failover/owner_requests.h"

#include <utility>

#include <fmt/core.h>

#include "weir/codec/json_writer.h"
#include "weir/connect/stored_json.h"
#include "weir/engine/catalog/source_definition.h"

namespace weir::engine {
namespace {

constexpr std::string_view kSourceRequestPrefix = "source request ";
constexpr std::string_view kOwnerReplyPrefix = "reply ";
// A reply is removed after this many changes of the objects, unless its statement has done so.
constexpr uint64_t kOwnerReplyRevisions = 1000;

}  // namespace

// A request that this release does not understand is left to a later one.
std::vector<SourceRequest> source_requests(const CatalogState& catalog) {
  std::vector<SourceRequest> requests;
  for (auto one = catalog.properties.lower_bound(kSourceRequestPrefix);
       one != catalog.properties.end() && one->first.starts_with(kSourceRequestPrefix); ++one) {
    connect::StoredJson json(one->second);
    const int64_t action = json.integer(json["action"], 0, static_cast<int64_t>(SourceRequest::Action::kCleanUp));
    SourceRequest request{.action = static_cast<SourceRequest::Action>(action),
                          .source = json.text(json["source"]),
                          .table = json.text(json["table"]),
                          .topics = json.texts(json["topics"]),
                          .revision = static_cast<uint64_t>(json.integer(json["revision"])),
                          .key = one->first};
    request.options.connector = {"connector", json.text(json["connector"])};
    const std::vector<std::string> options = json.texts(json["options"]);
    for (size_t i = 0; i + 1 < options.size(); i += 2) request.options.others.push_back({options[i], options[i + 1]});
    if (json.is_valid()) requests.push_back(std::move(request));
  }
  return requests;
}

void add_source_request(const SourceRequest& request, size_t index, CatalogState& catalog) {
  codec::JsonWriter json;
  json.begin_object().field("action", static_cast<int>(request.action)).field("source", request.source);
  json.field("revision", request.revision).field("table", request.table).key("topics").array(request.topics);
  json.field("connector", request.options.connector.value).key("options").begin_array();
  for (const streams::ConnectorOption& option : request.options.others) json.value(option.name).value(option.value);
  const std::string key = fmt::format("{}{:020} {:06} {}", kSourceRequestPrefix, request.revision, index, request.source);
  catalog.properties[key] = json.end_array().end_object().take();
}

void add_clean_up_requests(const Objects& before, const Objects& next, CatalogState& catalog) {
  for (const ObjectEntry& entry : before.file.objects) {
    if (!has_source_connector(&entry)) continue;
    SourceRequest request{.action = SourceRequest::Action::kCleanUp,
                          .source = entry.name,
                          .topics = obsolete_source_topics(before, next, entry.name).deleted,
                          .revision = catalog.objects_revision};
    const sql::ObjectPtr source = connector_source_in(before, entry.name);
    if (source != nullptr && !has_source_connector(next.entry(entry.name))) request.options = *source->source_connector;
    if (!request.topics.empty()) add_source_request(request, 0, catalog);
  }
  for (const OwnerReply& reply : owner_replies(catalog)) {
    if (reply.revision + kOwnerReplyRevisions < catalog.objects_revision) remove_owner_reply(reply, catalog);
  }
}

std::string sink_reply_subject(uint64_t job, std::string_view sink) { return fmt::format("sink {} {}", job, sink); }

std::vector<OwnerReply> owner_replies(const CatalogState& catalog) {
  std::vector<OwnerReply> replies;
  for (auto one = catalog.properties.lower_bound(kOwnerReplyPrefix);
       one != catalog.properties.end() && one->first.starts_with(kOwnerReplyPrefix); ++one) {
    connect::StoredJson json(one->second);
    replies.push_back({.subject = one->first.substr(kOwnerReplyPrefix.size()),
                       .text = json.text(json["text"]),
                       .is_error = json.flag(json["is_error"]),
                       .revision = static_cast<uint64_t>(json.integer(json["revision"]))});
  }
  return replies;
}

void add_owner_reply(const OwnerReply& reply, CatalogState& catalog) {
  codec::JsonWriter json;
  json.begin_object().field("revision", reply.revision).field("is_error", reply.is_error).field("text", reply.text);
  catalog.properties[std::string(kOwnerReplyPrefix) + reply.subject] = json.end_object().take();
}

void remove_owner_reply(const OwnerReply& reply, CatalogState& catalog) {
  catalog.properties.erase(std::string(kOwnerReplyPrefix) + reply.subject);
}

}  // namespace weir::engine
