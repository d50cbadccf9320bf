// Any bytes as a metadata file, a catalog's response, a manifest list, a manifest or a file name of a table. Property: no crash;
// whatever is accepted and written again is accepted.
#include <cstdint>
#include <string_view>

#include "weir/base/assert.h"
#include "weir/lake/iceberg/cleanup.h"
#include "weir/lake/iceberg/schema_evolution.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace weir::lake;
  const std::string_view content(reinterpret_cast<const char*>(data), size);
  if (const auto parsed = parse_metadata(content, 1)) WEIR_ASSERT(parse_metadata(metadata_json(*parsed), 1).has_value());
  if (auto shared = parse_catalog_metadata(content)) {
    expire_snapshots(*shared, std::nullopt, 1);
    for (const TableColumn& column : shared->schemas.back().columns) sql_type(column.type, column.is_list());
    (void)evolve_schema(*shared, {{{"n", {.kind = weir::columnar::TypeKind::kBigint}}}}, SchemaChange::kExtend);
  }

  TableMetadata metadata;
  metadata.schemas.emplace_back();
  metadata.snapshots.emplace_back().sequence_number = 2;
  Manifest earlier;
  earlier.added_files = 1;
  for (const int64_t kind : {Manifest::kData, Manifest::kDeletes}) {
    earlier.content = kind;
    const auto entries = read_manifest(earlier, content);
    if (!entries) continue;
    ManifestBuilder builder(metadata, kind);
    builder.add(entries->front(), EntryStatus::kExisting);
    WEIR_ASSERT(read_manifest(builder.manifest(), builder.content()).has_value());
  }
  if (const auto manifests = read_manifest_list(content)) {
    manifests_to_merge(*manifests, earlier);
    WEIR_ASSERT(read_manifest_list(write_manifest_list(metadata.snapshots.back(), *manifests)).has_value());
  }
  is_obsolete_metadata_file(metadata, {}, content);
  return 0;
}
