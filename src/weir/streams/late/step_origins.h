// Gives origins to the rows that one step builds from its state. Such a row gets those of the epoch's input rows with the same
// key. An operator that forwards rows keeps their origins itself. Performs no I/O.
//
// Owner: OriginTracer.
#pragma once

#include <optional>
#include <vector>

#include "weir/streams/late/origin_index.h"
#include "weir/streams/ops/time/window_grid.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class StepOrigins {
 public:
  explicit StepOrigins(const PlanNode& step);

  void add_input(size_t input, const columnar::Batch& rows);
  // Does nothing if `rows` has origins.
  void set_origins(columnar::Batch& rows);
  void clear();

  size_t bytes() const;
  void limit(size_t bytes_max);

 private:
  struct Key {
    std::vector<size_t> columns = {};
    std::vector<ExpressionPtr> expressions = {};
  };
  struct Match {
    size_t input;
    Key of_input;
    Key of_output;
    OriginIndex index = {};
  };
  static std::vector<std::string> keys_of(const Key& key, const columnar::Batch& rows);
  // Matches the output rows that contain a row of `input`.
  void match_rows(const PlanNode& step, size_t input);
  void match_groups(const PlanNode& group);
  void match_join(const PlanNode& join);
  OriginIndex::TimeRange window_times(const columnar::Batch& rows, uint32_t row) const;

  std::vector<Match> matches_;  // the first one that finds an origin applies
  // For a group that computes the bounds of its windows itself.
  ExpressionPtr position_;  // the slice of an input row; its time if there is no grid
  std::optional<WindowGrid> grid_;
  std::optional<size_t> start_column_;
  std::optional<size_t> end_column_;
  int64_t window_us_ = 0;  // the size of a window, or the gap of a session
};

}  // namespace weir::streams
