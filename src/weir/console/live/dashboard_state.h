// The definition and the results of one dashboard for one time range and set of variables, from which the changes for any browser
// are computed. No I/O.
//
// Owner: DashboardFeeds, or a request for a preview.
//
// Format: docs/http.md, "Dashboards".
//
// Invariants:
// - Revisions are Live's logical clock. A change is sent to every browser that last saw an earlier revision.
// - The last kEditsMax changes of each result are remembered. A browser whose revision is older than those gets all its rows.
// - A change is formatted once for all browsers that saw the same revision.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "weir/base/error.h"
#include "weir/engine/dashboard/dashboard_query.h"

namespace weir::console {

class DashboardState {
 public:
  static constexpr size_t kEditsMax = 8;

  // These two discard all results. The same error again changes nothing.
  void set_definition(const engine::DashboardRows& dashboard, uint64_t revision);
  void set_error(const Error& error, uint64_t revision);
  // `result.index` is that of a query of the definition.
  void update(engine::PanelRows result, uint64_t revision);

  // The changes after revision `seen`. Empty if there are none. The reference is valid until the next call.
  const std::string& changes_since(uint64_t seen);
  uint64_t revision() const { return changed_; }

 private:
  struct History {
    std::string id;
    engine::PanelRows last = {};
    std::deque<std::pair<uint64_t, std::string>> edits = {};  // with their revisions, oldest first
    uint64_t start = 0;                                       // changes up to this revision are unknown
    uint64_t changed = 0;                                     // 0 before the first result
  };
  void mark_changed(uint64_t revision);

  std::string definition_;
  Error error_{ErrorCode::kUnavailable};  // applies if there is no definition
  uint64_t defined_ = 0;                  // the revision of the definition or the error
  uint64_t changed_ = 0;
  std::vector<History> results_;
  std::map<uint64_t, std::string> formatted_;  // by the revision that a browser saw
};

}  // namespace weir::console
