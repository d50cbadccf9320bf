// Any bytes as a metadata file, a manifest list, a manifest or a file name of a table. Property: no crash; metadata that is
// accepted and written again is accepted.
#include <cstdint>
#include <string_view>

#include "weir/base/assert.h"
#include "weir/lake/cleanup.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace weir::lake;
  const std::string_view content(reinterpret_cast<const char*>(data), size);
  if (const auto parsed = parse_metadata(content, 1)) WEIR_ASSERT(parse_metadata(metadata_json(*parsed), 1).has_value());

  TableMetadata metadata;
  metadata.schemas.emplace_back();
  metadata.snapshots.emplace_back().version = 2;
  Manifest earlier;
  earlier.bytes = static_cast<int64_t>(size);
  earlier.added_files = 1;
  (void)ManifestBuilder(metadata).merge(earlier, content);
  if (const auto manifests = read_manifest_list(content)) manifests_to_merge(*manifests, earlier);
  is_obsolete_metadata_file(metadata, {}, content);
  return 0;
}
