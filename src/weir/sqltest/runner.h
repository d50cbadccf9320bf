// Runs one test on a node of its own. The outcome depends only on the arguments.
#pragma once

#include <string>
#include <vector>

#include "weir/sqltest/test_file.h"

namespace weir::sqltest {

struct TestOutcome {
  std::vector<std::string> failures;  // of the first action that failed; each begins with a file and a line
  std::vector<std::string> warnings;
};

// Errors: the node rejects the SQL files.
Result<TestOutcome> run_test(const Pipeline& pipeline, const TestCase& test);

}  // namespace weir::sqltest
