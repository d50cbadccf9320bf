// Keeps weir.firings or weir.deliveries equal to the firings that the alerts store, wherever they run.
//
// Owner: SystemViews, on the engine's shard.
//
// Invariants:
// - A step reads one range of one alert, and decodes only the firings that have changed. An unchanged alert is not read.
// - The rows of one firing change together. The rows of an alert that cannot be read remain.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/alert/firing/firing_store.h"
#include "weir/engine/catalog/visible_objects.h"
#include "weir/engine/context.h"
#include "weir/engine/system/firing_source.h"
#include "weir/engine/system/sampled_view.h"

namespace weir::engine {

class FiringSampler {
 public:
  struct Outcome {
    bool is_loading = false;   // an alert will be readable soon
    std::string problem = {};  // empty if all alerts were read
  };

  // `only` restricts the rows to these alerts.
  FiringSampler(EngineContext& context, const FiringSource* firings, SampledView& rows, std::optional<Names> only)
      : context_(context), firings_(firings), rows_(rows), only_(std::move(only)) {}

  Task<Outcome> refresh();
  // Removes all rows.
  Task<void> clear() { return remove_alerts_except({}); }

 private:
  struct Published {
    uint64_t id;
    size_t hash;  // of the stored record
    size_t rows;
  };
  using Range = std::vector<Published>;  // sorted by ID
  struct Alert {
    alert::FiringStore::Revision revision;
    std::vector<Range> ranges = std::vector<Range>(streams::kRanges);
  };

  // Returns false if the alert cannot be read.
  Task<bool> refresh_alert(std::string name);
  Task<void> remove_alerts_except(Names kept);
  void refresh_range(const std::string& name, const alert::FiringStore& store, size_t number, Range& range);
  // Publishes `changed`, and removes the rows that `range` has and `next` lacks.
  void replace_range(const std::string& name, Range& range, Range next, std::vector<SampledRow> changed);

  EngineContext& context_;
  const FiringSource* const firings_;
  SampledView& rows_;
  const std::optional<Names> only_;
  std::map<std::string, Alert> alerts_;
};

// The newest firings of an alert that match a filter with a key. Yields after each range. Errors: kUnavailable.
Task<Result<std::vector<alert::Firing>>> search_firings(EngineContext* context, const FiringSource* firings, std::string name,
                                                        size_t limit, alert::FiringFilter filter);

}  // namespace weir::engine
