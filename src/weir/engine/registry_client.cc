#include "weir/engine/registry_client.h"

#include <algorithm>
#include <deque>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/codec/json_members.h"
#include "weir/codec/percent.h"
#include "weir/engine/context.h"
#include "weir/registry/records.h"
#include "weir/registry/topic_reader.h"
#include "weir/schema/limits.h"

namespace weir::engine {
namespace {

constexpr Duration kRegistryRequestTimeMax = 10s;
constexpr size_t kRegistryResponseBytesMax = 16 << 20;
constexpr size_t kEarlierVersionsMax = 100;

std::string subject_versions_path(std::string_view subject) {
  return "/subjects/" + codec::percent_encoded(subject) + "/versions";
}

std::string registry_name(const streams::RegistryLocation& registry) {
  return registry.url.empty() ? "schema registry" : "schema registry " + registry.url;
}

// Only the registry's own codes mean that something does not exist. Any server returns 404 for a wrong URL.
Error registry_error(int status, const Result<codec::JsonValue>& body) {
  constexpr int32_t kSubjectNotFound = 40401, kSchemaNotFound = 40403;
  const int32_t code = body ? registry::int_member(*body, "error_code").value_or(0) : 0;
  const std::string message(code != 0 ? codec::string_member(*body, "message") : "");
  if (code >= kSubjectNotFound && code <= kSchemaNotFound) return {ErrorCode::kNotFound, message};
  if (code != 0 && (status == 409 || status == 422)) return {ErrorCode::kInvalidArgument, message};
  return {status == 403 ? ErrorCode::kPermissionDenied : ErrorCode::kUnavailable,
          fmt::format("unexpected response with HTTP status {}{}{}", status, message.empty() ? "" : ": ", message)};
}

}  // namespace

RegistryClient::RegistryClient(EngineContext& context) : context_(context), own_(context.cluster) {}

Task<Result<http::Response>> RegistryClient::send(const streams::RegistryLocation* registry, http::Request request,
                                                  Deadline deadline) {
  const std::optional<http::Url> url = http::Url::parse(registry->url + request.target);
  if (!url) co_return fail(ErrorCode::kInvalidConfig, "the URL has no valid host");
  request.target = url->target;
  if (!registry->user.empty()) {
    WEIR_CO_TRY(const std::string password, co_await context_.connectors.resolve_secret(registry->password));
    request.fields.push_back({"Authorization", "Basic " + base64_encode(as_bytes(registry->user + ":" + password))});
  }
  const std::pair key(registry->url, registry->ca_file);
  std::shared_ptr<http::Client> client = clients_.contains(key) ? clients_.at(key) : nullptr;
  if (client == nullptr) {
    WEIR_CO_TRY(client, co_await context_.connectors.open_http_client(*url, registry->ca_file));
    if (clients_.size() >= kClientsMax) clients_.clear();
    if (!context_.stop.stop_requested()) clients_[key] = client;
  }
  Result<http::Response> response = co_await client->send_patiently(
      std::move(request), {.deadline = deadline, .response_bytes_max = kRegistryResponseBytesMax});
  if (!response) clients_.erase(key);  // the next attempt loads the CAs again, including the system's
  co_return response;
}

Task<Result<codec::JsonValue>> RegistryClient::call(const streams::RegistryLocation* registry, std::string path, std::string body,
                                                    client::Patience patience) {
  if (patience.stop.stop_requested()) co_return fail(ErrorCode::kCancelled, "the request to the schema registry was canceled");
  http::Request request{
      .method = body.empty() ? "GET" : "POST", .target = std::move(path), .fields = {}, .body = std::move(body)};
  request.fields.push_back({request.body.empty() ? "Accept" : "Content-Type", std::string(registry::kContentType)});
  Result<http::Response> response;
  if (registry->url.empty()) {
    request.target.insert(0, registry::kRootPath);
    response = co_await own_.handle(internal_caller(), std::move(request));
  } else {
    const Deadline deadline =
        Deadline::at(std::min(patience.deadline.when, context_.env.executor.now() + kRegistryRequestTimeMax));
    response = co_await send(registry, std::move(request), deadline);
  }
  if (!response) {
    const Error& error = response.error();
    co_return fail(ErrorCode::kUnavailable, fmt::format("cannot reach {}: {}", registry_name(*registry),
                                                        error.message().empty() ? error.describe() : error.message()));
  }
  Result<codec::JsonValue> json = codec::parse_json(response->body);
  if (response->status == 200 && json) co_return json;
  co_return fail(registry_error(response->status, json).within(registry_name(*registry)));
}

Task<Result<streams::RegisteredSchema>> RegistryClient::fetch(const streams::RegistryLocation* registry, std::string path,
                                                              client::Patience patience) {
  WEIR_CO_TRY(const codec::JsonValue reply, co_await call(registry, std::move(path), "", patience));
  if (reply.field("schema") == nullptr)
    co_return fail(ErrorCode::kUnavailable, fmt::format("the response of {} has no schema", registry_name(*registry)));
  WEIR_CO_TRY(const registry::SchemaSource source, registry::read_source(reply));
  std::vector<schema::Reference> references;
  size_t bytes = 0;
  // Breadth first, as in registry::Subjects::parse(), so that the nearest of several references with one name is used.
  for (std::deque<registry::SchemaReference> open(source.references.begin(), source.references.end());
       !open.empty() && references.size() <= schema::kReferencesMax && bytes <= schema::kReferenceBytesMax;) {
    const registry::SchemaReference next = std::move(open.front());
    open.pop_front();
    if (std::ranges::find(references, next.name, &schema::Reference::name) != references.end()) continue;
    std::string version = fmt::format("{}/{}?deleted=true", subject_versions_path(next.subject), next.version);
    WEIR_CO_TRY(const codec::JsonValue referenced, co_await call(registry, std::move(version), "", patience));
    WEIR_CO_TRY(registry::SchemaSource part, registry::read_source(referenced));
    bytes += part.text.size();
    references.push_back({next.name, std::move(part.text)});
    open.insert(open.end(), part.references.begin(), part.references.end());
  }
  WEIR_CO_TRY(auto parsed, schema::parse_schema(source.type, source.text, references));
  co_return streams::RegisteredSchema{registry::int_member(reply, "id").value_or(0), std::move(parsed)};
}

void RegistryClient::set_mirrored_until(std::optional<MonoTime> time) {
  constexpr Duration kMissLifetime = 60s;  // the source can still assign the ID
  if (time == mirrored_until_) return;
  std::erase_if(missed_at_, [&](const auto& miss) { return mirrored_until_ > miss.second + kMissLifetime; });
  mirrored_until_ = time;
}

Task<Result<streams::RegisteredSchema>> RegistryClient::by_id(streams::RegistryLocation registry, int32_t id,
                                                              client::Patience patience) {
  const std::string login = co_await cache_key(&registry, patience);
  const std::pair key(login, id);
  if (const auto cached = cache_.find(key); cached != cache_.end()) co_return streams::RegisteredSchema{id, cached->second};
  const std::optional<MonoTime> mirrored_until = registry.url.empty() ? mirrored_until_ : std::nullopt;
  Result<streams::RegisteredSchema> fetched = co_await fetch(&registry, fmt::format("/schemas/ids/{}", id), patience);
  if (!fetched && fetched.error().code() == ErrorCode::kNotFound && mirrored_until && missed_at_.size() < kCachedSchemasMax &&
      *mirrored_until <= missed_at_.try_emplace(id, context_.env.executor.now()).first->second)
    co_return fail(ErrorCode::kOperationNotAttempted, "the mirror has not copied the schema yet; see weir mirror status");
  WEIR_CO_TRY(streams::RegisteredSchema found, std::move(fetched));
  if (cache_.size() >= kCachedSchemasMax) cache_.clear();
  cache_[key] = found.schema;
  found.id = id;
  co_return found;
}

Task<Result<streams::RegisteredSchema>> RegistryClient::latest(streams::RegistryLocation registry, std::string subject,
                                                               client::Patience patience) {
  co_return co_await fetch(&registry, subject_versions_path(subject) + "/latest", patience);
}

Task<std::string> RegistryClient::cache_key(const streams::RegistryLocation* registry, client::Patience patience) {
  if (registry->url.empty()) {
    const bool is_replaced = co_await registry::is_schemas_topic_replaced(&context_.cluster, &own_topic_, patience);
    if (is_replaced) cache_.clear();
    if (is_replaced) histories_.clear();
  }
  co_return fmt::format("{} {} {}", registry->url, registry->user, registry->password);
}

// The versions before one that is cached do not change. Their numbers can be reused after a permanent deletion.
Task<Result<RegistryClient::SubjectHistory>> RegistryClient::read_history(const streams::RegistryLocation* registry,
                                                                          std::string subject, SubjectHistory cached, int32_t id,
                                                                          client::Patience patience) {
  if (std::ranges::count(cached.versions, id, &streams::RegisteredSchema::id) > 0) co_return cached;
  const std::string path = subject_versions_path(subject);
  const Result<codec::JsonValue> numbers = co_await call(registry, path + "?deleted=true", "", patience);
  if (!numbers && (numbers.error().code() == ErrorCode::kNotFound || numbers.error().code() == ErrorCode::kPermissionDenied))
    co_return SubjectHistory();
  if (!numbers) co_return fail(numbers.error());
  SubjectHistory history{codec::json_text_of(*numbers), {}, cached.requested};
  if (!history.requested.insert(id).second && history.numbers == cached.numbers) co_return cached;
  const size_t count = numbers->items.size();
  for (size_t i = count - std::min(count, kEarlierVersionsMax + 1); i < count; ++i) {
    std::string version = fmt::format("{}/{}?deleted=true", path, numbers->items[i].whole.value_or(0));
    const Result<streams::RegisteredSchema> found = co_await fetch(registry, std::move(version), patience);
    if (found) history.versions.push_back(*found);
    // No record can be read with a version that is missing or invalid.
    if (!found && found.error().code() != ErrorCode::kNotFound && found.error().code() != ErrorCode::kInvalidArgument)
      co_return fail(found.error());
  }
  co_return history;
}

Task<Result<std::vector<streams::RegisteredSchema>>> RegistryClient::earlier(streams::RegistryLocation registry,
                                                                             std::string subject, int32_t id,
                                                                             client::Patience patience) {
  const std::string login = co_await cache_key(&registry, patience);
  const std::pair key(login, subject);
  if (histories_.size() >= kCachedSubjectsMax && !histories_.contains(key)) histories_.clear();
  WEIR_CO_TRY(const SubjectHistory history, co_await read_history(&registry, subject, histories_[key], id, patience));
  histories_[key] = history;
  const auto end = std::ranges::find(history.versions, id, &streams::RegisteredSchema::id);
  co_return std::vector(history.versions.begin(), end == history.versions.end() ? history.versions.begin() : end);
}

Task<Result<int32_t>> RegistryClient::add(streams::RegistryLocation registry, std::string subject,
                                          std::shared_ptr<const schema::Schema> schema, client::Patience patience) {
  if (registry.url.empty() && !context_.options.may_register_schemas)
    co_return fail(ErrorCode::kInvalidArgument, "only a node can register schemas in the cluster's registry; set registry_url");
  codec::JsonWriter json;
  json.begin_object().field("schemaType", name_of_type(schema->type())).field("schema", schema->text()).end_object();
  WEIR_CO_TRY(const codec::JsonValue reply, co_await call(&registry, subject_versions_path(subject), json.take(), patience));
  if (const std::optional<int32_t> id = registry::int_member(reply, "id")) co_return *id;
  co_return fail(ErrorCode::kUnavailable, fmt::format("the response of {} has no schema ID", registry_name(registry)));
}

}  // namespace weir::engine
