// Compares a node's views and alerts with the expected results.
#pragma once

#include <string>
#include <vector>

#include "weir/demo/expected_results.h"
#include "weir/http/fetch.h"

namespace weir::demo {

struct Verification {
  size_t users = 0;
  size_t carts = 0;
  size_t hours = 0;
  size_t recommendations = 0;
  size_t emails = 0;                     // emails that were sent
  size_t missed = 0;                     // emails that were listed but not sent because they were over an hour late
  std::vector<std::string> differences;  // messages; at most kDifferencesMax

  static constexpr size_t kDifferencesMax = 10;
  bool is_exact() const { return differences.empty(); }
};

// Fetches the views and firings from the node at `http` and compares them. Errors: any error from http::fetch(); kUnavailable for
// an error status; kMalformedFrame for an unexpected response.
runtime::Task<Result<Verification>> verify(runtime::Environment& env, runtime::Endpoint http, const ExpectedResults& expected,
                                           int64_t until_us, Deadline deadline);

}  // namespace weir::demo
