// How often a randomized unit test repeats. By default it runs a quarter of its rounds; WEIR_ROBUST_ROUNDS=1 runs all of them, as
// the tier `full` does, and WEIR_ROBUST_ROUNDS=20 twenty times as many.
#pragma once

#include <cstdint>
#include <cstdlib>

namespace weir {

inline uint64_t rounds(uint64_t all) {
  const char* const factor = std::getenv("WEIR_ROBUST_ROUNDS");  // NOLINT(concurrency-mt-unsafe)
  return factor == nullptr ? (all + 3) / 4 : all * std::strtoull(factor, nullptr, 10);
}

// For a lower bound on what all rounds together reach.
inline bool runs_all_rounds() { return rounds(4) >= 4; }

}  // namespace weir
