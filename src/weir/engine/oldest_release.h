// The oldest release among the processes that share the catalog. A rolling upgrade starts from the previous release.
#pragma once

#include <cstdint>

namespace weir::engine {

enum class OldestRelease : uint8_t {
  kUnsupported,  // SQL is on hold, so that this process writes nothing
  kPrevious,     // objects are neither created nor replaced, and jobs store only what that release reads
  kCurrent,
};

// What each member of the group announces as placement::Report::state_level. Each release has the next number.
inline constexpr uint64_t kMemberLevel = 3;

// `current` is what this release announces, and `lowest` the minimum over all members.
constexpr OldestRelease oldest_release_of(uint64_t lowest, uint64_t current) {
  if (lowest >= current) return OldestRelease::kCurrent;
  return lowest + 1 == current ? OldestRelease::kPrevious : OldestRelease::kUnsupported;
}

}  // namespace weir::engine
