// Deletes the state of closed groups from tables incrementally, so that a day's worth of groups does not stall an epoch.
//
// Owner: Group. The keys of the group's tables begin with the time that closes.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "weir/streams/frontier.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

// The least table key of a group that is open if the times up to `closed` have closed.
std::string first_key_after(TimestampUs closed);

class WindowSweep {
 public:
  // State lives for about `lifetime_us`. Large tables are scanned eight times in that time, so they keep it up to an eighth
  // longer.
  explicit WindowSweep(int64_t lifetime_us) : every_us_(lifetime_us / 8) {}

  // Must be called with the key of each new group.
  void add(std::string_view key) {
    if (key < least_) least_ = key;
  }
  // Whether run() would begin a new scan.
  bool is_due(TimestampUs closed, std::span<Table* const> tables) const;
  // Scans about `rows` rows of `tables`, which must be the same in every call, and deletes the times up to `closed`.
  void run(TimestampUs closed, std::span<Table* const> tables, size_t rows);

 private:
  int64_t every_us_;
  TimestampUs until_ = kNoTime;  // times up to this one are deleted, or being deleted
  std::string end_;              // the smallest key that is kept
  std::string least_;            // when idle, no key is below it
  size_t next_ = SIZE_MAX;       // the next range to scan, across all tables; past the end when idle
};

}  // namespace weir::streams
