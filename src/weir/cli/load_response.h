// The response to POST /sql (docs/http.md), and what `weir sql load` prints for it. Performs no I/O.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"

namespace weir::cli {

struct LoadResponse {
  struct Statement {
    std::string tag;
    std::string text;  // output of EXPLAIN and SHOW
  };
  struct Change {
    std::string name;
    std::string kind;
    std::string action;  // created, replaced, rebuilt, dropped, kept, continued, restored, waiting
    bool loses_records = false;
    bool has_effect = false;                    // outside Weir
    std::vector<std::string> description = {};  // empty from a server of release 0.4.0
  };
  std::vector<Statement> statements;
  std::vector<std::string> warnings;
  std::vector<std::string> notices;
  std::vector<Change> changes;
  bool is_dry_run = false;
};

// Errors: kMalformedFrame, or a JSON parse error.
Result<LoadResponse> parse_load_response(std::string_view json);

// Returns one line per statement or, for a dry run, per object. `created` has the names in the script's CREATE statements, in
// order; a statement whose object was kept is reported as unchanged instead of by its tag.
std::string output_of(const LoadResponse& response, std::span<const std::string> created);

// Describes the loss and the outside effects of a dry run. Empty unless an object would lose history.
std::string losses_of(const LoadResponse& response);

}  // namespace weir::cli
