// Which user of a mirror's source a local user stands for. Credentials are not copied, so the two have different IDs, and only
// this entry shows that one of them was removed and its name given to another user. See docs/formats/mirror.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "weir/base/uuid.h"

namespace weir {

// Followed by the source's cluster ID, '.' and the name.
inline constexpr std::string_view kMirroredUserPrefix = "weir.mirror.state.user.";
// A longer name gets no entry.
inline constexpr size_t kMirroredUserBytesMax = 1'000;

// The only cluster that has removed its user of a name, and may have added another.
enum class ReplacedOn : uint8_t { kNeither, kSource, kLocal };

struct MirroredUser {
  std::string source_cluster_id;
  std::string name;
  // Zero if the cluster has no user of that name.
  Uuid source_id = {};
  Uuid local_id = {};
  ReplacedOn replaced_on = ReplacedOn::kNeither;
  Uuid mirror_id = {};  // of the mirror that has stored the entry

  // Whether the two may be different people.
  bool is_stale() const { return replaced_on != ReplacedOn::kNeither; }
  bool is_needed() const { return is_stale() || !source_id.is_zero(); }
  std::string key() const;
  std::string encode() const;
  static MirroredUser decode(std::string_view text);
  friend bool operator==(const MirroredUser&, const MirroredUser&) = default;
};

void visit_fields(auto& field, MirroredUser& user) {
  field("cluster", user.source_cluster_id);
  field("name", user.name);
  field("source", user.source_id);
  field("local", user.local_id);
  field("replaced", user.replaced_on);
  field("mirror", user.mirror_id);
}

}  // namespace weir
