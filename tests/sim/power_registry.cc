#include "power_registry.h"

#include <fmt/core.h>

#include "cluster_node.h"
#include "weir/codec/json_members.h"
#include "weir/http/fetch.h"
#include "weir/registry/records.h"
#include "weir/registry/registry.h"

namespace weir::sim {

using runtime::Environment;
using runtime::Task;

namespace {

constexpr Duration kRegistrationPauseMax = 1500ms;

// The schemas are all different. Those of one subject are compatible, because the field has a default.
std::string avro_schema_of(std::string_view subject, int version) {
  return fmt::format(R"({{"type":"record","name":"{}","fields":[{{"name":"f{}","type":"int","default":0}}]}})", subject, version);
}

}  // namespace

Task<void> RegistryLoad::run(client::Cluster* cluster) {
  const Environment env = cluster->environment();
  if (is_planted("unflushed_schemas"))
    co_await ensure_topic(cluster, std::string(registry::kSchemasTopic), /*is_flushed=*/false, "compact");
  runtime::TaskGroup clients(env.executor);
  for (const char* const subject : {"invoices", "payments"}) clients.spawn(&register_versions, this, env, std::string(subject));
  (void)co_await clients.join();
  for (const auto& [id, schema] : schemas_) co_await check_schema(env, id);
}

// A subject has one client, which repeats each registration until it is acknowledged. The client therefore knows the version.
Task<void> RegistryLoad::register_versions(RegistryLoad* self, Environment env, std::string subject) {
  for (int version = 1; !self->is_stopping(); ++version) {
    const Schema schema{subject, version, avro_schema_of(subject, version)};
    codec::JsonWriter body;
    body.begin_object().field("schema", schema.text).end_object();
    const codec::JsonValue response = co_await self->call(env, fmt::format("/subjects/{}/versions", subject), body.take());
    const std::optional<int32_t> id = registry::int_member(response, "id");
    if (!id) co_return self->violate("rejected-schema", codec::json_text_of(response));
    if (const auto [first, is_new] = self->schemas_.emplace(*id, schema); !is_new) {
      co_return self->violate("reused-schema-id", fmt::format("ID {} was given to {} version {} and to {} version {}", *id,
                                                              first->second.subject, first->second.version, subject, version));
    }
    co_await self->pause(kRegistrationPauseMax);
    co_await self->check_schema(env, *id);
  }
}

Task<void> RegistryLoad::check_schema(Environment env, int32_t id) {
  const Schema& schema = schemas_.at(id);
  const codec::JsonValue found = co_await call(env, fmt::format("/subjects/{}/versions/{}", schema.subject, schema.version), "");
  if (registry::int_member(found, "id") == id && codec::string_member(found, "schema") == schema.text) co_return;
  violate("lost-schema", fmt::format("{} version {} was acknowledged with ID {}, but the registry returns {}", schema.subject,
                                     schema.version, id, codec::json_text_of(found)));
}

Task<codec::JsonValue> RegistryLoad::call(Environment env, std::string path, std::string body) {
  const http::Request request{.method = body.empty() ? "GET" : "POST",
                              .target = std::string(registry::kRootPath) + path,
                              .fields = {{"Content-Type", std::string(registry::kContentType)}},
                              .body = body};
  for (;;) {
    const Result<http::Response> response = co_await http::fetch(env, {random_host(), ClusterNode::kHttpPort}, request,
                                                                 Deadline::at(env.executor.now() + kResponseTimeout));
    if (response && response->status < 500) co_return codec::parse_json(response->body).value_or(codec::JsonValue());
    if (!body.empty() && !schemas_.empty()) reached("power: a schema registration was retried");
    co_await pause(kRetryPauseMax);
  }
}

}  // namespace weir::sim
