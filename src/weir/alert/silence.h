// Silences and withdrawals, with which a user keeps the firings of an alert, or those with certain values, from being notified.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace weir::alert {

// A period in which firings are only recorded.
struct Silence {
  struct Match {
    std::string column;
    std::vector<std::string> values;  // in PostgreSQL's text format, sorted; empty to match NULL
    friend bool operator==(const Match&, const Match&) = default;
  };
  std::vector<Match> matches;  // a row must satisfy all of them; sorted by column
  int64_t since_us = 0;        // wall clock time
  int64_t until_us = 0;        // wall clock time, exclusive
  std::string user;            // "User:alice"; empty for this process or its owner
  std::string comment;
  friend bool operator==(const Silence&, const Silence&) = default;
};

// Removes the messages that were pending or queued at `at_us`.
struct Withdrawal {
  std::vector<Silence::Match> matches;
  std::string firing;  // its ID; empty for any
  int64_t at_us = 0;   // wall clock time
  friend bool operator==(const Withdrawal&, const Withdrawal&) = default;
};

}  // namespace weir::alert
