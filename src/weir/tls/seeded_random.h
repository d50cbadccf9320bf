// Makes OpenSSL's random numbers deterministic, so that two runs of a simulation send the same bytes.
//
// It affects the whole process for the lifetime of the object and makes all keys predictable. Use it only in simulations.
#pragma once

#include <cstdint>

namespace weir::tls {

class SeededRandom {
 public:
  explicit SeededRandom(uint64_t seed);
  ~SeededRandom();
  SeededRandom(const SeededRandom&) = delete;
  SeededRandom& operator=(const SeededRandom&) = delete;
};

}  // namespace weir::tls
