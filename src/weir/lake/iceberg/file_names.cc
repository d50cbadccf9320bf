#include "weir/lake/iceberg/file_names.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/text.h"

namespace weir::lake {
namespace {

// By FileKind.
constexpr std::string_view kFileSuffixes[] = {".parquet", "-deletes.parquet", "-manifest.avro", "-snapshot.avro"};
constexpr size_t kVersionDigits = 10;
constexpr size_t kSnapshotIdDigits = 16;

std::optional<int64_t> parse_digits(std::string_view text, int base = 10) {
  return text.starts_with('-') ? std::nullopt : parse_integer<int64_t>(text, {.base = base});
}

// "/PATH" for each spelling of a local file, and "://BUCKET/KEY" for s3, s3a and s3n.
std::string_view without_url_scheme(std::string_view url) {
  for (const std::string_view scheme : {"file://", "file:", "s3a", "s3n", "s3"})
    if (url.starts_with(scheme)) return url.substr(scheme.size());
  return url;
}

}  // namespace

std::string metadata_file_name(int64_t version) { return fmt::format("v{}.metadata.json", version); }

std::optional<int64_t> metadata_file_version(std::string_view name) {
  if (!name.starts_with('v')) return std::nullopt;
  const std::optional<int64_t> version = parse_digits(name.substr(1, name.find('.') - 1));
  return version > 0 && name == metadata_file_name(*version) ? version : std::nullopt;
}

std::vector<std::string> version_prefixes(int64_t first, int64_t last) {
  std::vector<std::string> prefixes;
  for (int64_t hundreds = first / 100; hundreds <= last / 100; ++hundreds)
    prefixes.push_back(fmt::format("{:0{}}", hundreds, kVersionDigits - 2));
  return prefixes;
}

std::string file_name_prefix(const TableMetadata& metadata) { return metadata.is_shared ? metadata.uuid + '-' : ""; }

std::string file_key(const TableMetadata& metadata, const FileOrigin& origin, FileKind kind, int64_t number) {
  const bool is_parquet = kind == FileKind::kData || kind == FileKind::kDeletes;
  return fmt::format("{}/{}{:0{}}-{:0{}x}{}{}", is_parquet ? "data" : "metadata", file_name_prefix(metadata), origin.version,
                     kVersionDigits, origin.snapshot_id, kSnapshotIdDigits,
                     is_parquet || number > 0 ? fmt::format("-{:05}", number) : "", kFileSuffixes[static_cast<size_t>(kind)]);
}

std::optional<FileOrigin> file_origin(std::string_view name) {
  constexpr size_t kSuffixAt = kVersionDigits + 1 + kSnapshotIdDigits;
  if (name.ends_with(".tmp")) name.remove_suffix(4);
  if (name.size() <= kSuffixAt || name[kVersionDigits] != '-' || name[kSuffixAt] != '-') return std::nullopt;
  std::string_view suffix = name.substr(kSuffixAt);
  if (const size_t end = suffix.find_first_not_of("0123456789", 1); end > 1) suffix.remove_prefix(std::min(end, suffix.size()));
  const std::optional<int64_t> version = parse_digits(name.substr(0, kVersionDigits));
  const std::optional<int64_t> id = parse_digits(name.substr(kVersionDigits + 1, kSnapshotIdDigits), 16);
  if (!version || !id || std::ranges::find(kFileSuffixes, suffix) == std::end(kFileSuffixes)) return std::nullopt;
  return FileOrigin{*version, *id};
}

std::string_view base_name(std::string_view path) { return path.substr(path.rfind('/') + 1); }

bool is_own_file(const TableMetadata& metadata, std::string_view path) {
  const std::string prefix = file_name_prefix(metadata);
  const std::string_view name = base_name(path);
  return file_origin(name.substr(name.starts_with(prefix) ? prefix.size() : 0)).has_value();
}

Result<std::string> key_below(std::string_view location, std::string_view path) {
  const std::string_view root = without_url_scheme(location);
  const std::string_view file = without_url_scheme(path);
  const std::string_view rest = file.starts_with(root) ? file.substr(root.size()) : "";
  if (rest.starts_with('/') && !rest.contains("/../") && !rest.contains('\0')) return std::string(rest.substr(1));
  return fail(ErrorCode::kUnsupportedFeature,
              fmt::format("file {} is outside the table's location {}; rewrite it into that location", path, location));
}

}  // namespace weir::lake
