// The work of a StateConverter, as passes over the old tables. Each takes a known number of bounded steps.
#pragma once

#include <deque>
#include <functional>
#include <set>

#include "weir/streams/takeover/takeover_plan.h"

namespace weir::streams {

class Dataflow;
class Graph;

class ConversionPasses {
 public:
  using Work = std::function<Result<void>(size_t step)>;

  void add(size_t steps, Work work);
  // Converts each row, and claims `into`. Without `convert`, the rows are copied.
  void add(const Table& from, Table& into, TableConversion convert = {});
  // A table that is not claimed gets a copy of the old table of its name.
  void claim(const Table& table) { claimed_.insert(&table); }
  bool is_claimed(const Table& table) const { return claimed_.contains(&table); }
  // Makes the first step fail.
  void fail(std::string reason);
  bool will_fail() const { return will_fail_; }

  Result<Step> step();

 private:
  struct Pass {
    size_t steps;
    Work work;
  };
  std::deque<Pass> passes_;
  size_t next_step_ = 0;
  bool will_fail_ = false;
  std::set<const Table*> claimed_;
};

// The arguments of these functions must outlive the passes.
// convert_groups.cc
void add_group_passes(const StepTakeover& step, OldAndNew<Operator*> operators, PlantedBug planted, ConversionPasses& passes);
// convert_rows.cc. Corrections and results must follow the passes of all tables that they read.
void add_schedule_passes(const StepTakeover& step, OldAndNew<Graph*> graphs, ConversionPasses& passes);
void add_schedule_corrections(const StepTakeover& step, OldAndNew<Graph*> graphs, ConversionPasses& passes);
void add_result_passes(const Takeover& takeover, OldAndNew<Dataflow*> dataflows, ConversionPasses& passes);
void add_copy_passes(const Takeover& takeover, const Table& old_rows, Table& rows, ConversionPasses& passes);

}  // namespace weir::streams
