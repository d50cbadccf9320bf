// A memory limit for buffers that clients make a server hold.
//
// Shard: one. It outlives its reservations.
//
// Invariants: a user grows only to a share of what the other users leave, so that some memory always remains for the next one.
// The user with the empty name may take all of it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

namespace weir {

class FairMemory {
 public:
  // Returns its bytes when it is destroyed. A default-constructed one has no limit.
  class Reservation {
   public:
    Reservation() = default;
    Reservation(FairMemory* pool, std::string user) : pool_(pool), user_(std::move(user)) {}
    Reservation(Reservation&& other) noexcept { *this = std::move(other); }
    Reservation& operator=(Reservation&& other) noexcept;
    ~Reservation() { (void)resize(0); }

    // Returns false, and changes nothing, if the user may not grow by that much.
    [[nodiscard]] bool resize(uint64_t bytes);
    // An empty reservation of the same user.
    Reservation sibling() const { return {pool_, user_}; }
    uint64_t bytes() const { return bytes_; }

   private:
    FairMemory* pool_ = nullptr;
    std::string user_;
    uint64_t bytes_ = 0;
  };

  FairMemory(uint64_t bytes_max, uint64_t user_percent) : bytes_max_(bytes_max), user_percent_(user_percent) {}
  FairMemory(const FairMemory&) = delete;
  FairMemory& operator=(const FairMemory&) = delete;

  // Has no effect if the limit is already higher.
  void raise_limit(uint64_t bytes_max);

 private:
  bool replace(const std::string& user, uint64_t before, uint64_t after);

  uint64_t bytes_max_;
  const uint64_t user_percent_;
  uint64_t bytes_ = 0;
  std::map<std::string, uint64_t> users_;  // the bytes of those who hold any
};

}  // namespace weir
