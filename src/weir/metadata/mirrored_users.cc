#include "weir/metadata/mirrored_users.h"

namespace weir::metadata {

std::vector<MirroredUser> mirrored_users(const MetadataImage& image) {
  const ConfigMap& entries = image.config({ConfigResourceType::kBroker, ""});
  std::vector<MirroredUser> users;
  for (auto at = entries.lower_bound(kMirroredUserPrefix); at != entries.end() && at->key.starts_with(kMirroredUserPrefix); ++at)
    users.push_back(MirroredUser::decode(at->value));
  return users;
}

}  // namespace weir::metadata
