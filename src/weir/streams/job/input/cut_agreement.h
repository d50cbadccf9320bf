// Chooses a version of each input of a job, so that all have the same cut of each captured database. Performs no I/O.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "weir/streams/job/input_progress.h"

namespace weir::streams {

struct InputVersions {
  std::vector<const InputProgress*> versions;  // the one that the job has, followed by those that it may take
  const void* job = nullptr;                   // inputs with the same job must have the same epoch
};

// Returns an index into the versions of each input, or nullopt if they agree nowhere. The choice is the newest one, except that
// with `stops_at_mark` it does not pass the newest marked cut that the job has not reached yet.
std::optional<std::vector<size_t>> agreeing_versions(std::span<const InputVersions> inputs, bool stops_at_mark);

}  // namespace weir::streams
