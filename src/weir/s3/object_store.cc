#include "weir/s3/object_store.h"

#include <fmt/core.h>

#include "weir/s3/client.h"

namespace weir::s3 {
namespace {

Result<void> expect_conflict(const ObjectStore& store, const Result<std::string>& written, std::string_view header) {
  if (!written) return written.error().code() == ErrorCode::kAlreadyExists ? Result<void>() : fail(written.error());
  return fail(ErrorCode::kUnsupportedFeature,
              fmt::format("the server of {} ignores {}; use a store that supports conditional writes", store.location(), header));
}

runtime::Task<Result<void>> try_conditional_writes(ObjectStore& store, const std::string& key) {
  WEIR_CO_TRY(const std::string first, co_await store.replace(key, "probe 1", ""));
  const Result<std::string> duplicate = co_await store.replace(key, "probe 2", "");
  WEIR_CO_CHECK(expect_conflict(store, duplicate, "If-None-Match"));
  WEIR_CO_CHECK(co_await store.replace(key, "probe 3", first));
  const Result<std::string> stale = co_await store.replace(key, "probe 4", first);
  co_return expect_conflict(store, stale, "If-Match");
}

}  // namespace

runtime::Task<Result<void>> ObjectStore::probe(std::string key) {
  WEIR_CO_CHECK(co_await remove(key));
  const Result<void> verified = co_await try_conditional_writes(*this, key);
  const Result<void> removed = co_await remove(key);
  co_return verified ? removed : verified;
}

Result<Location> parse_location(std::string_view url) {
  if (url.starts_with("file:///")) return Location{"", std::string(url.substr(url.find('/') + 2))};
  if (url.starts_with('/') || (url.starts_with("file:/") && !url.starts_with("file://")))
    return Location{"", std::string(url.substr(url.find('/')))};
  if (!url.starts_with("s3://") && !url.starts_with("s3a://") && !url.starts_with("s3n://"))
    return fail(ErrorCode::kInvalidConfig, kExpectedLocation);
  url.remove_prefix(url.find('/') + 2);
  Location location{std::string(url.substr(0, url.find('/'))), ""};
  if (url.size() > location.bucket.size()) location.path = fmt::format("{}/", url.substr(location.bucket.size() + 1));
  const std::string path = '/' + location.path;
  if (location.bucket.empty() || path.contains("//") || path.contains("/./") || path.contains("/../"))
    return fail(ErrorCode::kInvalidConfig, "the bucket and each part of the prefix must be a name");
  WEIR_CHECK(bucket_address(location.bucket, "region", "", true));
  return location;
}

}  // namespace weir::s3
