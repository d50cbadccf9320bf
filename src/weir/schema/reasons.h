// Collects the results of one compatibility check, and limits its work.
//
// Invariants: a check that reached a limit has a reason that says so; it never passes.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace weir::schema {

class Reasons {
 public:
  // Adds "where: what".
  void add(std::string_view where, std::string_view what);
  // Counts `steps` of work. Returns false if the check must stop.
  bool spend(size_t steps);
  // Counts the work of copying or comparing a text, which is none for a short one.
  bool spend_bytes(size_t bytes) { return spend(bytes / kBytesPerStep); }
  std::vector<std::string> take();

 private:
  static constexpr size_t kBytesPerStep = 64;

  std::vector<std::string> reasons_;
  size_t omitted_ = 0;
  size_t steps_ = 0;
};

}  // namespace weir::schema
