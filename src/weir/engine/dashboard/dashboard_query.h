// A request for the definition of a dashboard or for the results of its queries, and its response. Both are plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "weir/base/time.h"
#include "weir/engine/warning.h"
#include "weir/engine/warnings.h"

namespace weir::engine {

struct DashboardQuery {
  // One of the dashboard's queries. It does not run if its inputs still have `version`.
  struct Wanted {
    size_t index = 0;
    uint64_t version = 0;
  };
  // A row of a panel, whose source records are read instead of any query.
  struct Records {
    size_t panel = 0;
    std::vector<std::optional<std::string>> row = {};
    std::optional<size_t> column = {};
    uint64_t limit = 0;
  };

  std::string name = {};   // empty, without `draft`, to list the dashboards
  std::string draft = {};  // a CREATE DASHBOARD statement to use instead of a stored dashboard
  // The time range: either both bounds, or `last_ms`, of which 0 means all time. By default it is the dashboard's.
  std::optional<int64_t> from_ms = {};
  std::optional<int64_t> to_ms = {};
  std::optional<int64_t> last_ms = {};
  int64_t utc_offset_ms = 0;                                                       // of the viewer
  std::string time_zone = {};                                                      // of the viewer, if known
  std::vector<std::pair<std::string, std::optional<std::string>>> variables = {};  // nullopt is NULL
  uint64_t definition_version = 0;  // if the definition has another version, it is returned and no query runs
  std::vector<Wanted> wanted = {};
  bool checks_permissions = false;  // for the dashboard, even if no query runs
  bool omits_rows = false;          // a query runs only if the description of its columns depends on its rows
  Duration time_max{0};             // the queries that take longer are canceled
  std::optional<Records> records = {};
};

struct PanelRows {
  size_t index = 0;
  uint64_t version = 0;  // of its inputs
  bool is_timed_out = false;
  Duration time{0};                    // until it finished, concurrently with the others
  int64_t updated_ms = 0;              // when its newest input last changed; 0 if unknown
  std::string columns = {};            // JSON
  std::vector<std::string> rows = {};  // each a JSON array
  Warnings warnings = {};
  std::string error = {};
  std::vector<Warning> warning_objects = {};  // as in ViewRows
};

struct DashboardRows {
  struct Query {
    std::string id;  // the index of a panel, or ":name" for a variable
    bool reads_topics = false;
  };

  uint64_t definition_version = 0;
  std::string definition = {};          // JSON, also for the list; empty if the caller has this version
  std::vector<Query> queries = {};      // set with `definition`
  std::vector<PanelRows> results = {};  // of the queries that ran
  std::string records = {};             // JSON, for DashboardQuery::records
};

}  // namespace weir::engine
