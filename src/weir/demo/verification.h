// Compares what a node's views and alerts say with a ledger.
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
  size_t mails = 0;                      // sent
  size_t missed = 0;                     // due more than an hour before they could be sent: listed instead
  std::vector<std::string> differences;  // sentences; the first kDifferencesMax

  static constexpr size_t kDifferencesMax = 10;
  bool is_exact() const { return differences.empty(); }
};

// Asks the node at `http` for all of it. Errors: those of http::fetch; kMalformedFrame for an answer that is no JSON of ours.
runtime::Task<Result<Verification>> verify(runtime::Environment& env, runtime::Endpoint http, const ExpectedResults& expected,
                                           int64_t until_us, Deadline deadline);

}  // namespace weir::demo
