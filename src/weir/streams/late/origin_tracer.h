// Follows the origins of rows through the graph of one dataflow, and turns its late rows into dead letters. Performs no I/O.
//
// Owner: LateRecords. The graph calls it, possibly on a worker thread.
//
// Invariants: between two calls of take_letters(), a record gives one letter, however many of its rows are late.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "weir/streams/late/late_spec.h"
#include "weir/streams/late/origin.h"
#include "weir/streams/late/origin_log.h"
#include "weir/streams/late/step_origins.h"
#include "weir/streams/operator.h"

namespace weir::streams {

class OriginTracer {
 public:
  struct Input {
    bool is_traced = false;
    // Only for a view.
    OriginLog* log = nullptr;
    std::vector<size_t> key = {};
    OriginIndex index = {};
    int64_t read = 0;      // the last chunk of `log` that is in `index`
    int64_t consumed = 0;  // the last chunk whose changes the graph has finished
  };
  struct Letter {
    size_t route;  // index into routes()
    std::string packed;
  };

  // `key`: that of the result, if `reader` is a view.
  OriginTracer(std::string reader, LateSpec spec, std::vector<Input> inputs, std::vector<size_t> key);

  // For the graph. Steps are numbered in the order in which they are added.
  void add_step(const PlanNode& step, bool feeds_state);
  Batch with_origins(size_t input, Batch rows);
  void on_input(size_t step, size_t input, const Batch& rows);
  // `input` is null for finish_epoch().
  void on_output(size_t step, const Batch* input, Output& output);
  // Moves the origins of `rows` to log().
  void on_result(Batch& rows);
  void end_epoch(const Frontier& at);
  size_t pending_bytes() const;

  const std::vector<LateRoute>& routes() const { return routes_; }
  std::vector<Input>& inputs() { return inputs_; }
  OriginLog& log() { return log_; }
  const OriginLog& log() const { return log_; }
  std::vector<Letter> take_letters();
  void limit(size_t bytes_max);

 private:
  struct TracedStep {
    StepOrigins origins;
    bool is_traced;  // it reads an input that is
    bool is_join;
    bool feeds_state;  // a later step may find its rows late
  };
  bool reads_traced_input(const PlanNode& step) const;
  std::optional<size_t> route_of(const OriginRecord& record) const;
  void report_records(const RowOrigin& origin, std::string_view reason);
  void report_row(const Batch& rows, uint32_t row, std::string_view reason);
  void add_to_all_topics(const std::string& packed);
  void add_letter(size_t route, std::string packed);

  const std::string reader_;
  const LateSpec spec_;
  const std::vector<LateRoute> routes_;
  const std::vector<size_t> key_;
  const RowOrigin untraced_ = std::make_shared<const std::string>();
  std::vector<Input> inputs_;
  std::vector<TracedStep> steps_;
  OriginLog log_;
  std::unordered_map<std::string, RowOrigin> logged_;  // in this epoch, by key: both rows of an update have one origin
  std::set<std::string, std::less<>> reported_;        // OriginRecord::identity
  std::vector<Letter> letters_;
  size_t letter_bytes_ = 0;
};

}  // namespace weir::streams
