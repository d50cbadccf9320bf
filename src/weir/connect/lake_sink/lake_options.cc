#include "weir/connect/lake_sink/lake_options.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/codec/percent.h"
#include "weir/connect/context.h"
#include "weir/connect/options.h"
#include "weir/lake/table_metadata.h"
#include "weir/s3/client.h"

namespace weir::connect {
namespace {

constexpr char kDefaultS3Region[] = "us-east-1";

// Iceberg stores paths without escapes, and readers parse them as URLs or as patterns.
bool is_portable_table_path(std::string_view path) {
  const auto is_special = [](char c) { return static_cast<unsigned char>(c) < ' ' || std::string_view("?#%*\\").contains(c); };
  return is_utf8(path) && std::none_of(path.begin(), path.end(), is_special);
}

Result<void> read_lake_url(Options& options, LakeOptions& result) {
  WEIR_TRY(const std::string url, options.required("url"));
  std::string_view rest = url;
  while (rest.ends_with('/')) rest.remove_suffix(1);
  if (rest.starts_with("s3://")) {
    rest.remove_prefix(rest.find("//") + 2);
    result.bucket = rest.substr(0, rest.find('/'));
    if (rest.size() > result.bucket.size()) result.path = fmt::format("{}/", rest.substr(result.bucket.size() + 1));
    const std::string path = '/' + result.path;
    if (result.bucket.empty() || path.contains("//") || path.contains("/./") || path.contains("/../"))
      return options.invalid("url", "the bucket and each part of the prefix must be a name");
  } else if (rest.starts_with("file:///")) {
    rest.remove_prefix(rest.find("//") + 2);
    result.path = codec::percent_decoded(rest).value_or(std::string(rest));
  } else {
    return options.invalid("url", "expected s3://BUCKET/PREFIX or file:///DIRECTORY");
  }
  if (!is_portable_table_path(result.path))
    return options.invalid("url", "readers of Iceberg tables do not support ?, #, %, *, \\ or control characters in paths");
  return {};
}

Result<void> read_lake_partitioning(Options& options, const columnar::Schema& schema, LakeOptions& result) {
  using columnar::TypeKind;
  WEIR_TRY(const std::string text, options.text("partition_by"));
  if (!options.has("partition_by")) return {};
  constexpr std::string_view kCall = "day(";
  if (!ascii_lower(text).starts_with(kCall) || !text.ends_with(')'))
    return options.invalid("partition_by", "expected day(COLUMN)");
  const std::string_view name = trim(std::string_view(text).substr(kCall.size(), text.size() - kCall.size() - 1));
  result.partition_column = schema.find(name.starts_with('"') ? std::string(trim(name, "\"")) : ascii_lower(name));
  const TypeKind kind = result.partition_column ? schema.fields[*result.partition_column].type.kind : TypeKind::kUnknown;
  if (kind != TypeKind::kDate && kind != TypeKind::kTimestamp && kind != TypeKind::kTimestamptz)
    return options.invalid("partition_by", fmt::format("the sink has no column {} of type date, timestamp or timestamptz", name));
  if (schema.find(lake::kPartitionFieldName))
    return options.invalid("partition_by", fmt::format("the partitions are named \"{}\"; rename the column of that name",
                                                       lake::kPartitionFieldName));
  return {};
}

Result<void> read_s3_options(Options& options, LakeOptions& result) {
  WEIR_TRY(result.endpoint, options.text("endpoint"));
  WEIR_TRY(result.region, options.text("region"));
  WEIR_TRY(const bool is_path_style, options.boolean("path_style", false));
  if (options.has("path_style")) result.is_path_style = is_path_style;
  WEIR_TRY(result.access_key_id, options.secret("access_key_id"));
  WEIR_TRY(result.secret_access_key, options.secret("secret_access_key"));
  WEIR_TRY(result.session_token, options.secret("session_token"));
  WEIR_TRY(result.ca_file, options.text("ca_file"));
  if (!result.access_key_id.empty() || !result.secret_access_key.empty() || !result.session_token.empty()) {
    if (result.access_key_id.empty())
      return options.invalid("access_key_id", "it is required with secret_access_key or session_token");
    if (result.secret_access_key.empty()) return options.invalid("secret_access_key", "it is required with access_key_id");
  }
  // The parts are added one at a time, so that the error points to the right option.
  const std::string region = options.has("region") ? result.region : kDefaultS3Region;
  Result<s3::Address> address = s3::bucket_address(result.bucket, kDefaultS3Region, "", true);
  if (!address) return options.invalid("url", address.error().message());
  address = s3::bucket_address(result.bucket, region, "", true);
  if (!address) return options.invalid("region", address.error().message());
  address = s3::bucket_address(result.bucket, region, result.endpoint, true);
  if (!address) return options.invalid("endpoint", address.error().message());
  if (!address->url.is_secure && options.has("ca_file")) return options.invalid("ca_file", "the endpoint does not use https");
  return {};
}

// `value` unless it is empty; otherwise the first of the variables that is allowed and set, or an empty string.
Task<std::string> or_aws_variable(Context& context, std::string value, const char* first, const char* second = nullptr) {
  for (const char* name : {first, second}) {
    if (!value.empty() || name == nullptr) break;
    Result<std::string> found = co_await context.resolve_secret(fmt::format("${{env:{}}}", name));
    if (found) value = std::move(*found);
  }
  co_return value;
}

Task<Result<s3::Credentials>> resolve_s3_credentials(Context& context, const LakeOptions& options) {
  const bool uses_environment = options.access_key_id.empty();
  const std::string references[] = {uses_environment ? "${env:AWS_ACCESS_KEY_ID}" : options.access_key_id,
                                    uses_environment ? "${env:AWS_SECRET_ACCESS_KEY}" : options.secret_access_key,
                                    options.session_token};
  s3::Credentials credentials;
  auth::Secret* const secrets[] = {&credentials.access_key_id, &credentials.secret_access_key, &credentials.session_token};
  for (size_t i = 0; i < std::size(secrets); ++i) {
    Result<std::string> value = co_await context.resolve_secret(references[i]);
    // Unlike a file, a variable cannot appear later.
    if (!value && uses_environment)
      co_return fail(ErrorCode::kInvalidConfig,
                     "the sink has no access_key_id and secret_access_key: " + value.error().message());
    if (!value) co_return fail(value.error());
    *secrets[i] = auth::Secret(std::move(*value));
  }
  if (uses_environment) {
    std::string token = co_await or_aws_variable(context, "", "AWS_SESSION_TOKEN");
    credentials.session_token = auth::Secret(std::move(token));
  }
  co_return credentials;
}

}  // namespace

Result<LakeOptions> read_lake_options(Options& options, const columnar::Schema& schema) {
  LakeOptions result;
  WEIR_CHECK(read_lake_url(options, result));
  WEIR_TRY(const std::string if_exists, options.choice("if_exists", {"error", "append", "replace"}));
  if (if_exists != "error") result.if_exists = if_exists == "append" ? IfExists::kAppend : IfExists::kReplace;
  WEIR_CHECK(read_lake_partitioning(options, schema, result));
  if (!result.bucket.empty()) WEIR_CHECK(read_s3_options(options, result));
  return result;
}

Task<Result<std::unique_ptr<lake::ObjectStore>>> open_lake_store(Context& context, LakeOptions options, runtime::StopToken stop) {
  if (options.bucket.empty()) {
    WEIR_CO_TRY(std::string path, co_await context.allowed_path(options.path));
    co_return lake::make_directory_store(context.env().disk, std::move(path));
  }
  WEIR_CO_TRY(s3::Credentials credentials, co_await resolve_s3_credentials(context, options));
  const std::string region = co_await or_aws_variable(context, options.region, "AWS_REGION", "AWS_DEFAULT_REGION");
  const std::string endpoint = co_await or_aws_variable(context, options.endpoint, "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
  // Amazon's certificates do not cover bucket names with dots.
  const bool is_path_style = options.is_path_style.value_or(!endpoint.empty() || options.bucket.contains('.'));
  WEIR_CO_TRY(s3::Address address,
              s3::bucket_address(options.bucket, region.empty() ? kDefaultS3Region : region, endpoint, is_path_style));
  WEIR_CO_TRY(std::unique_ptr<http::Client> http, co_await context.open_http_client(address.url, options.ca_file));
  WEIR_CO_TRY(std::unique_ptr<s3::Client> client,
              s3::Client::open(context.env(), std::move(address), std::move(credentials), std::move(http), std::move(stop)));
  co_return lake::make_s3_store(std::move(client), std::move(options.path));
}

}  // namespace weir::connect
