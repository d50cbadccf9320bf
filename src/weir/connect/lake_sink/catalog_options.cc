#include "weir/connect/lake_sink/catalog_options.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/connect/context.h"
#include "weir/connect/header_options.h"
#include "weir/connect/lake_sink/lake_options.h"
#include "weir/connect/options.h"
#include "weir/lake/catalog/rest_client.h"

namespace weir::connect {
namespace {

Result<std::vector<std::string>> read_catalog_table(Options& options) {
  WEIR_TRY(const std::string text, options.required("table"));
  std::vector<std::string> parts(1);
  for (const char c : text) {
    if (static_cast<unsigned char>(c) < ' ' || c == '"' || c == '/')
      return options.invalid("table", "a name cannot contain quotes, slashes or control characters");
    if (c == '.')
      parts.emplace_back();
    else
      parts.back() += c;
  }
  if (parts.size() < 2 || std::ranges::any_of(parts, &std::string::empty))
    return options.invalid("table", "expected NAMESPACE.TABLE");
  return parts;
}

Result<void> read_catalog_login(Options& options, CatalogOptions& result) {
  WEIR_TRY(result.token, options.secret("catalog_token"));
  WEIR_TRY(result.credential, options.secret("catalog_credential"));
  // Not any name, because the node's role may have permissions for other services.
  WEIR_TRY(const std::string service, options.choice("catalog_signing_name", {"glue", "s3tables", "execute-api"}));
  if (options.has("catalog_signing_name")) result.signing_name = service;
  bool has_login = false;
  for (const char* name : {"catalog_token", "catalog_credential", "catalog_signing_name"})
    if (options.has(name) && std::exchange(has_login, true))
      return options.invalid(name, "use only one of catalog_token, catalog_credential and catalog_signing_name");

  WEIR_TRY(result.oauth_url, options.text("catalog_oauth_url", result.url + "/v1/oauth/tokens"));
  WEIR_TRY(result.scopes.emplace_back(), options.text("catalog_scope", "catalog"));
  if (!options.has("catalog_scope")) result.scopes.emplace_back("PRINCIPAL_ROLE:ALL");  // Apache Polaris
  WEIR_TRY(result.headers, read_header_options(options, "catalog_header_"));
  if (has_login && options.has("catalog_header_authorization"))
    return options.invalid("catalog_header_authorization", "the login sets this header");
  if (!http::Url::parse(result.oauth_url)) return options.invalid("catalog_oauth_url", "expected an http or https URL");
  for (const char* name : {"catalog_oauth_url", "catalog_scope"})
    if (options.has(name) && result.credential.empty()) return options.invalid(name, "it requires catalog_credential");
  return {};
}

class ReferencedSecret final : public lake::TokenProvider {
 public:
  ReferencedSecret(Context& context, std::string reference)
      : lake::TokenProvider(context.env()), context_(context), reference_(std::move(reference)) {}

 private:
  Task<Result<s3::Expiring<auth::Secret>>> fetch() override {
    WEIR_CO_TRY(std::string value, co_await context_.resolve_secret(reference_));
    co_return s3::Expiring<auth::Secret>{auth::Secret(std::move(value))};
  }

  Context& context_;
  std::string reference_;
};

// The sink's own options take precedence, because a catalog may reach the store under another address.
S3Options with_catalog_properties(S3Options options, const lake::CatalogProperties& properties) {
  const auto property = [&](const char* name) { return lake::text_property(properties, name); };
  if (options.endpoint.empty()) {
    options.endpoint = property("s3.endpoint");
    const std::string style = property("s3.path-style-access");
    if (!options.is_path_style && !style.empty()) options.is_path_style = equals_ignore_case(style, "true");
  }
  for (const char* name : {"s3.region", "client.region"})
    if (options.region.empty()) options.region = property(name);
  if (options.encryption.empty()) {
    options.encryption = ascii_lower(property("s3.sse.type"));
    if (options.encryption.ends_with("kms")) options.kms_key_id = property("s3.sse.key");
  }
  return options;
}

class CatalogStoreOpener final : public lake::StoreOpener {
 public:
  CatalogStoreOpener(Context& context, S3Options options, runtime::StopToken stop)
      : context_(context), options_(std::move(options)), stop_(std::move(stop)) {}

  Task<Result<std::unique_ptr<s3::ObjectStore>>> open(std::string location, lake::CatalogProperties properties,
                                                      std::unique_ptr<s3::CredentialProvider> vended) override {
    while (location.ends_with('/')) location.pop_back();
    Result<s3::Location> parsed = s3::parse_location(location);
    if (!parsed) co_return fail(parsed.error().within(fmt::format("cannot use the location \"{}\"", location)));
    if (parsed->bucket.empty()) {
      WEIR_CO_TRY(std::string path, co_await context_.allowed_path(parsed->path));
      co_return s3::make_directory_store(context_.env(), std::move(path), std::move(location));
    }
    WEIR_CO_TRY(std::unique_ptr<s3::Client> client,
                co_await open_s3_client(context_, parsed->bucket, with_catalog_properties(options_, properties),
                                        std::move(vended), stop_));
    co_return s3::make_s3_store(std::move(client), std::move(parsed->path), std::move(location));
  }

 private:
  Context& context_;
  S3Options options_;
  runtime::StopToken stop_;
};

}  // namespace

Result<CatalogOptions> read_catalog_options(Options& options) {
  CatalogOptions result;
  WEIR_TRY(result.url, options.required("catalog"));
  while (result.url.ends_with('/')) result.url.pop_back();
  if (!http::Url::parse(result.url) || result.url.find_first_of("?#") != std::string::npos)
    return options.invalid("catalog", "expected the URL of an Iceberg REST catalog: http[s]://HOST[:PORT][/PATH]");
  WEIR_TRY(result.warehouse, options.text("warehouse"));
  WEIR_TRY(result.table, read_catalog_table(options));
  WEIR_CHECK(read_catalog_login(options, result));
  WEIR_TRY(result.ca_file, options.text("catalog_ca_file"));
  if (!result.ca_file.empty() && !http::Url::parse(result.url)->is_secure && !http::Url::parse(result.oauth_url)->is_secure)
    return options.invalid("catalog_ca_file", "the catalog does not use https");
  WEIR_TRY(result.uses_vended_credentials, options.boolean("vended_credentials", true));
  return result;
}

Task<Result<std::unique_ptr<lake::RestCatalog>>> open_lake_catalog(Context& context, LakeOptions options,
                                                                   runtime::StopToken stop) {
  const CatalogOptions& catalog = *options.catalog;
  // The store of a new table is opened only after the statement has ended.
  if (options.s3.provider != "static") WEIR_CO_CHECK(context.check_credential_provider(options.s3.provider));
  lake::RestClientSettings settings;
  WEIR_CO_TRY(settings.http, co_await context.open_http_client(*http::Url::parse(catalog.url), catalog.ca_file));
  WEIR_CO_TRY(settings.headers, co_await resolve_headers(context, catalog.headers));
  settings.warehouse = catalog.warehouse;
  settings.table = catalog.table;
  settings.uses_vended_credentials = catalog.uses_vended_credentials;
  settings.stores = std::make_unique<CatalogStoreOpener>(context, options.s3, stop);
  if (!catalog.token.empty()) {
    settings.token = std::make_unique<ReferencedSecret>(context, catalog.token);
  } else if (!catalog.credential.empty()) {
    WEIR_CO_TRY(std::unique_ptr<http::Client> http,
                co_await context.open_http_client(*http::Url::parse(catalog.oauth_url), catalog.ca_file));
    settings.token =
        lake::make_oauth_login(context.env(), std::move(http), std::make_unique<ReferencedSecret>(context, catalog.credential),
                               catalog.scopes, settings.headers, stop);
  } else if (!catalog.signing_name.empty()) {
    WEIR_CO_TRY(settings.signing_credentials, co_await open_aws_credentials(context, options.s3, stop));
    settings.signing_name = catalog.signing_name;
    settings.signing_region = co_await resolve_aws_region(context, options.s3.region);
  }
  co_return co_await lake::open_rest_catalog(context.env(), std::move(settings), std::move(stop));
}

}  // namespace weir::connect
