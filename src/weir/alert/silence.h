// A silence: a period in which the firings of an alert, or those with certain values, are recorded but not notified.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace weir::alert {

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

}  // namespace weir::alert
