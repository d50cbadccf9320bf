#include "weir/mirror/sync/source_registry.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/parse_prefix.h"
#include "weir/base/text.h"
#include "weir/codec/json_members.h"
#include "weir/codec/percent.h"
#include "weir/registry/failover.h"
#include "weir/registry/registry.h"
#include "weir/tls/options.h"

namespace weir::mirror {
namespace {

constexpr Duration kSourceRegistryTimeout = 10s;
constexpr size_t kSourceRegistryBytesMax = 16 << 20;
constexpr std::string_view kAllSubjectsPath = "/subjects?deleted=true";

// 0 unless the source is Weir.
int32_t highest_id_in(const http::Response& response) {
  const std::string* const text = http::find_field(response.fields, registry::kHighestIdHeader);
  return text == nullptr ? 0 : parse_prefix<int32_t>(*text);
}

bool is_in_other_context(std::string_view subject) { return subject.starts_with(":."); }

}  // namespace

Task<Result<void>> SourceRegistry::open_client() {
  const std::optional<http::Url> url = http::Url::parse(mirror_.registry);
  if (!url) co_return fail(ErrorCode::kInvalidConfig, "invalid URL");
  WEIR_CO_TRY(const SourceConfig options, co_await sources_.registry_options(mirror_));
  if (const auto user = options.find("basic.auth.user.info"); user != options.end())
    authorization_ = "Basic " + base64_encode(as_bytes(user->second));
  if (const auto token = options.find("bearer.auth.token"); token != options.end()) authorization_ = "Bearer " + token->second;
  if (authorization_.find_first_of("\r\n") != std::string::npos)
    co_return fail(ErrorCode::kInvalidConfig, "bearer.auth.token contains a line break");
  WEIR_CO_TRY(tls::Settings settings, tls::settings_of(options));
  auto opened = std::make_unique<http::Client>(destination_.env, *url, destination_.http_options);
  WEIR_CO_CHECK(co_await opened->set_up_tls(std::move(settings)));
  client_ = std::move(opened);
  co_return Result<void>();
}

Task<Result<codec::JsonValue>> SourceRegistry::get(std::string path) {
  if (client_ == nullptr) WEIR_CO_CHECK(co_await open_client());
  const std::string& root = client_->url().target;
  http::Request request{
      .method = "GET", .target = root.substr(0, root.find_last_not_of('/') + 1) + path, .fields = {}, .body = {}};
  request.fields.push_back({"Accept", std::string(registry::kContentType)});
  if (!authorization_.empty()) request.fields.push_back({"Authorization", authorization_});
  const http::RequestLimits limits{.deadline = Deadline::at(destination_.env.executor.now() + kSourceRegistryTimeout),
                                   .response_bytes_max = kSourceRegistryBytesMax,
                                   .stop = stop_};
  const Result<http::Response> response = co_await client_->send_patiently(std::move(request), limits);
  if (response && path == kAllSubjectsPath) WEIR_CO_CHECK(subjects_.apply(registry::highest_id_record(highest_id_in(*response))));
  if (response && response->status == 200) co_return codec::parse_json(response->body);
  if (response && response->status == 404) co_return codec::JsonValue();
  client_.reset();
  if (!response) co_return fail(response.error());
  const bool is_denied = response->status == 401 || response->status == 403;
  co_return fail(ErrorCode::kUnavailable, fmt::format("GET {} returned HTTP status {}{}", path, response->status,
                                                      is_denied ? "; check the credentials of --registry-config" : ""));
}

Task<Result<void>> SourceRegistry::begin_scan() {
  WEIR_CO_TRY(const codec::JsonValue names, co_await get(std::string(kAllSubjectsPath)));
  if (names.kind != codec::JsonValue::Kind::kArray)
    co_return fail(ErrorCode::kUnavailable, "GET /subjects did not return a list");
  WEIR_CO_CHECK(co_await read_config(""));
  pending_.clear();
  skipped_.clear();
  for (const codec::JsonValue& name : names.items) (is_in_other_context(name.text) ? skipped_ : pending_).push_back(name.text);
  co_return Result<void>();
}

Task<void> SourceRegistry::probe_next_id() {
  const Result<codec::JsonValue> uses =
      co_await get(fmt::format("/schemas/ids/{}/versions", int64_t{subjects_.highest_id()} + 1));
  if (!uses) co_return;  // scans report errors
  for (const codec::JsonValue& use : uses->items) {
    const std::string subject(codec::string_member(use, "subject"));
    std::erase(pending_, subject);
    if (!subject.empty() && !is_in_other_context(subject)) pending_.push_back(subject);
  }
}

Task<Result<void>> SourceRegistry::read_pending(MonoTime limit) {
  for (; !pending_.empty() && destination_.env.executor.now() < limit; pending_.pop_back()) {
    Result<void> read = co_await read_versions(pending_.back());
    if (read) read = co_await read_config(pending_.back());
    if (read) continue;
    std::rotate(pending_.begin(), pending_.end() - 1, pending_.end());  // so that the others continue
    co_return read;
  }
  co_return Result<void>();
}

// Numbers are reused after a permanent deletion. The versions before one that is unchanged are not read again.
Task<Result<void>> SourceRegistry::read_versions(std::string subject) {
  const std::string path = "/subjects/" + codec::percent_encoded(subject) + "/versions";
  WEIR_CO_TRY(const codec::JsonValue all, co_await get(path + "?deleted=true"));
  WEIR_CO_TRY(const codec::JsonValue live, co_await get(path));
  std::vector<registry::SchemasRecord> changes;
  bool is_unchanged = false;
  for (auto item = all.items.rbegin(); item != all.items.rend(); ++item) {
    const auto number = static_cast<int32_t>(item->whole.value_or(0));
    const registry::SubjectVersion* const known = subjects_.find(subject, number);
    registry::SubjectVersion version = known != nullptr ? *known : registry::SubjectVersion{subject, number, 0, {}, false};
    if (known == nullptr || !is_unchanged) {
      WEIR_CO_TRY(const codec::JsonValue body, co_await get(fmt::format("{}/{}?deleted=true", path, number)));
      if (body.is_null()) continue;
      version.id = registry::int_member(body, "id").value_or(0);
      WEIR_CO_TRY(version.source, registry::read_source(body));
      is_unchanged = known != nullptr && known->id == version.id && known->source == version.source;
    }
    version.is_deleted = std::ranges::count(live.items, item->whole, &codec::JsonValue::whole) == 0;
    if (known == nullptr || !is_unchanged || known->is_deleted != version.is_deleted)
      changes.push_back(registry::version_record(version));
  }
  for (const registry::SchemasRecord& change : changes) WEIR_CO_CHECK(subjects_.apply(change));
  co_return Result<void>();
}

Task<Result<void>> SourceRegistry::read_config(std::string subject) {
  const std::string path = subject.empty() ? "/config" : "/config/" + codec::percent_encoded(subject);
  WEIR_CO_TRY(const codec::JsonValue body, co_await get(path));
  if (body.is_null()) co_return Result<void>();
  const registry::SubjectConfig config{std::string(codec::string_member(body, "compatibilityLevel")),
                                       registry::bool_member(body, "normalize")};
  co_return subjects_.apply(registry::config_record(subject, config));
}

}  // namespace weir::mirror
