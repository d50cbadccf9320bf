#include "weir/cli/mirror/schemas.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/admin/findings.h"
#include "weir/admin/mirror_skips.h"
#include "weir/admin/partitions.h"
#include "weir/backup/schema_restore.h"
#include "weir/base/amounts.h"
#include "weir/base/properties.h"
#include "weir/base/text.h"
#include "weir/codec/percent.h"
#include "weir/command/whole_file.h"
#include "weir/http/client.h"
#include "weir/registry/registry.h"
#include "weir/tls/options.h"

namespace weir::cli {
namespace {

constexpr size_t kRegistryConfigBytesMax = 1 << 20;

class SourceRegistry {
 public:
  SourceRegistry(ClientContext& context, http::Url url)
      : context_(context), client_(context.plain == nullptr ? context.env : *context.plain, std::move(url)) {}

  Task<Result<void>> configure(std::string path) {
    SourceConfig options;
    if (!path.empty()) {
      WEIR_CO_TRY(const std::string text, command::read_text_file(path, kRegistryConfigBytesMax));
      WEIR_CO_TRY(const auto properties, parse_property_lines(text));
      constexpr std::string_view kPrefix = "schema.registry.";
      for (const Property& one : properties)
        options[one.key.substr(one.key.starts_with(kPrefix) ? kPrefix.size() : 0)] = one.value;
    }
    if (const auto user = options.find("basic.auth.user.info"); user != options.end())
      authorization_ = "Basic " + base64_encode(as_bytes(user->second));
    if (const auto token = options.find("bearer.auth.token"); token != options.end()) authorization_ = "Bearer " + token->second;
    WEIR_CO_TRY(tls::Settings settings, tls::settings_of(options));
    co_return co_await client_.set_up_tls(std::move(settings));
  }

  Task<Result<registry::Subjects>> read() {
    WEIR_CO_TRY(const codec::JsonValue names, co_await get("/subjects?deleted=true", false));
    if (names.kind != codec::JsonValue::Kind::kArray)
      co_return fail(ErrorCode::kUnavailable, "GET /subjects did not return a list");
    WEIR_CO_CHECK(co_await read_config(""));
    for (const codec::JsonValue& name : names.items) {
      if (name.text.starts_with(":.")) {
        skipped_.push_back(name.text);
        continue;
      }
      WEIR_CO_CHECK(co_await read_versions(name.text));
      WEIR_CO_CHECK(co_await read_config(name.text));
    }
    co_return std::move(subjects_);
  }

  const std::vector<std::string>& skipped() const { return skipped_; }

 private:
  // With `is_optional`, status 404 is a JSON null.
  Task<Result<codec::JsonValue>> get(std::string path, bool is_optional) {
    const std::string& root = client_.url().target;
    http::Request request{.method = "GET", .target = root.substr(0, root.find_last_not_of('/') + 1) + path};
    request.fields.push_back({"Accept", std::string(registry::kContentType)});
    if (!authorization_.empty()) request.fields.push_back({"Authorization", authorization_});
    const http::RequestLimits limits{.deadline = context_.patience().deadline, .connect_timeout = command::kFirstContactTimeout};
    WEIR_CO_TRY(const http::Response response, co_await client_.send(std::move(request), limits));
    if (response.status == 200) co_return codec::parse_json(response.body);
    if (response.status == 404 && is_optional) co_return codec::JsonValue();
    const bool is_denied = response.status == 401 || response.status == 403;
    co_return fail(ErrorCode::kUnavailable,
                   fmt::format("GET {} returned HTTP status {}{}", path, response.status,
                               is_denied ? "\npass credentials that may read it with --registry-config FILE" : ""));
  }

  Task<Result<void>> read_versions(std::string subject) {
    const std::string path = "/subjects/" + codec::percent_encoded(subject) + "/versions";
    WEIR_CO_TRY(const codec::JsonValue all, co_await get(path + "?deleted=true", false));
    WEIR_CO_TRY(const codec::JsonValue live, co_await get(path, true));
    for (const codec::JsonValue& number : all.items) {
      WEIR_CO_TRY(const codec::JsonValue body,
                  co_await get(fmt::format("{}/{}?deleted=true", path, number.whole.value_or(0)), false));
      registry::SubjectVersion version{.subject = subject,
                                       .number = registry::int_member(body, "version").value_or(0),
                                       .id = registry::int_member(body, "id").value_or(0),
                                       .is_deleted = std::ranges::count(live.items, number.whole, &codec::JsonValue::whole) == 0};
      WEIR_CO_TRY(version.source, registry::read_source(body));
      WEIR_CO_CHECK(subjects_.apply(registry::version_record(version)));
    }
    co_return Result<void>();
  }

  Task<Result<void>> read_config(std::string subject) {
    const std::string path = subject.empty() ? "/config" : "/config/" + codec::percent_encoded(subject);
    WEIR_CO_TRY(const codec::JsonValue body, co_await get(path, true));
    if (body.is_null()) co_return Result<void>();
    const registry::SubjectConfig config{std::string(registry::text_member(body, "compatibilityLevel")),
                                         registry::bool_member(body, "normalize")};
    co_return subjects_.apply(registry::config_record(subject, config));
  }

  ClientContext& context_;
  http::Client client_;
  std::string authorization_;
  registry::Subjects subjects_;
  std::vector<std::string> skipped_;
};

}  // namespace

Task<Result<void>> import_schemas(ClientContext& context, SchemaImport from) {
  if (from.url.empty()) co_return Result<void>();
  const std::optional<http::Url> url = http::Url::parse(from.url);
  if (!url)
    co_return fail(ErrorCode::kInvalidArgument,
                   "--registry: expected http[s]://HOST[:PORT][/PATH]; pass credentials with --registry-config");
  SourceRegistry source(context, *url);
  if (const Result<void> configured = co_await source.configure(from.config); !configured)
    co_return fail(ErrorCode::kInvalidArgument, "--registry-config: " + admin::reason_of(configured.error()));
  Result<registry::Subjects> subjects = co_await source.read();
  if (!subjects)
    co_return fail(ErrorCode::kUnavailable,
                   fmt::format("cannot read the schema registry {}: {}", from.url, admin::reason_of(subjects.error())));
  if (subjects->all().empty() && !from.is_dry_run) command::report_warning(from.url + " has no schemas that this user may read");
  const backup::RestoreArgs args{.dry_run = from.is_dry_run};
  backup::SchemaRestore target(context, args);
  WEIR_CO_TRY(const size_t versions, co_await target.import_subjects(std::move(*subjects), from.is_repeated));
  if (from.is_dry_run) co_return Result<void>();
  if (versions > 0) command::report(fmt::format("imported {} from {}", counted(versions, "schema version"), from.url));
  if (!source.skipped().empty())
    command::report_warning("subjects in other contexts are not imported: " + admin::some_names(source.skipped()));
  co_return Result<void>();
}

Task<void> replace_unused_registry(ClientContext& context, admin::MirrorStatus* mirror) {
  const std::string topic(registry::kSchemasTopic);
  const auto is_conflict = [&](const admin::MirrorSkip& skip) {
    return skip.kind == "topic" && skip.name == topic && skip.needs_attention;
  };
  const auto conflict = std::ranges::find_if(mirror->skipped, is_conflict);
  if (conflict == mirror->skipped.end()) co_return;
  if (conflict->reason != admin::kUnrelatedLocalTopic) {
    command::report_warning("the source's topic _schemas is not copied: " + conflict->reason);
    co_return;
  }
  const auto ends = co_await context.admin.list_offsets(topic, {}, client::kLatest, context.patience());
  if (!ends) co_return;
  if (std::ranges::all_of(*ends, [](const client::PartitionOffset& end) { return end.offset == Offset(0); })) {
    if (const Result<void> deleted = co_await context.admin.delete_topic(topic, context.patience()); deleted) {
      command::report("the empty local topic _schemas is replaced by that of the source");
      std::erase_if(mirror->skipped, is_conflict);
      co_return;
    }
  }
  command::report_warning(
      "the source's schemas are not copied, because this cluster's registry is in use; mirrored records may be decoded "
      "incorrectly\n"
      "if no local topic needs its schemas, run weir topic delete _schemas\n"
      "otherwise, merge the registries: repeat this command with --replace --registry URL");
}

}  // namespace weir::cli
