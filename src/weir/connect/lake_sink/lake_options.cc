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
#include "weir/lake/iceberg/table_metadata.h"
#include "weir/s3/client.h"

namespace weir::connect {
namespace {

// Iceberg stores paths without escapes, and readers parse them as URLs or as patterns.
bool is_portable_table_path(std::string_view path) {
  const auto is_special = [](char c) { return static_cast<unsigned char>(c) < ' ' || std::string_view("?#%*\\").contains(c); };
  return is_utf8(path) && std::none_of(path.begin(), path.end(), is_special);
}

Result<void> read_lake_url(Options& options, LakeOptions& result) {
  std::string& url = result.url;
  WEIR_TRY(url, options.required("url"));
  while (url.ends_with('/')) url.pop_back();
  if (url.starts_with("file:///"))
    url = codec::percent_decoded(url).value_or(url);
  else if (!url.starts_with("s3://"))
    return options.invalid("url", s3::kExpectedLocation);
  const Result<s3::Location> location = s3::parse_location(url);
  if (!location) return options.invalid("url", location.error().message());
  result.bucket = location->bucket;
  result.path = location->path;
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

}  // namespace

Result<LakeOptions> read_lake_options(Options& options, const columnar::Schema& schema) {
  LakeOptions result;
  WEIR_CHECK(options.text("catalog"));  // so that a misspelling gets a suggestion
  if (options.has("catalog")) {
    WEIR_TRY(result.catalog, read_catalog_options(options));
  }
  if (!result.catalog || options.has("url")) WEIR_CHECK(read_lake_url(options, result));
  WEIR_TRY(const std::string if_exists, options.choice("if_exists", {"error", "append", "replace"}));
  if (if_exists != "error") result.if_exists = if_exists == "append" ? IfExists::kAppend : IfExists::kReplace;
  WEIR_CHECK(read_lake_partitioning(options, schema, result));
  if (result.catalog || !result.bucket.empty()) {
    WEIR_TRY(result.s3, read_s3_options(options));
  }
  return result;
}

Task<Result<std::unique_ptr<s3::ObjectStore>>> open_lake_store(Context& context, LakeOptions options, runtime::StopToken stop) {
  if (options.bucket.empty()) {
    WEIR_CO_TRY(std::string path, co_await context.allowed_path(options.path));
    co_return s3::make_directory_store(context.env(), std::move(path));
  }
  WEIR_CO_TRY(std::unique_ptr<s3::Client> client,
              co_await open_s3_client(context, options.bucket, options.s3, nullptr, std::move(stop)));
  co_return s3::make_s3_store(std::move(client), std::move(options.path));
}

}  // namespace weir::connect
