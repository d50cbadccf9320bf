// Keeps the schemas of two copies of a registry apart when both have accepted writes (docs/internals/mirror.md). Pure.
#pragma once

#include "weir/registry/subjects.h"

namespace weir::registry {

inline constexpr std::string_view kDivergedSuffix = ".diverged";
// A response header with Subjects::highest_id(), which includes reserved and permanently deleted IDs.
inline constexpr std::string_view kHighestIdHeader = "Weir-Highest-Schema-Id";

// The last of the IDs that are left to the original of `copy`, which has been through this many earlier promotions.
int32_t last_reserved_id(const Subjects& copy, int64_t promotions);
// New schemas get IDs above `last`. An import can use the others.
SchemasRecord reserved_ids_record(int32_t last);

// If a version of `target` has another ID in `source`, moves it and the later ones that differ to the subject with
// kDivergedSuffix. They keep their IDs. Leaves a subject alone if that would change the meaning of a reference.
std::vector<SchemasRecord> move_diverged_versions(const Subjects& source, const Subjects& target);

}  // namespace weir::registry
