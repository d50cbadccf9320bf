// A child process as a second node of the simulated world, with a disk of its own.
//
// Owner: a test. It outlives the code on the parent's node, and the world outlives it.
//
// Invariants: at most one child runs at a time.
#pragma once

#include <memory>

#include "weir/runtime/child_process.h"
#include "weir/runtime/sim/world.h"

namespace weir::runtime {

class SimProgram {
 public:
  virtual ~SimProgram() = default;
  // The child's main function. The child exits when it returns.
  virtual Task<void> run(Environment environment, ProcessLink* parent) = 0;
};

class SimChildLauncher final : public ChildLauncher {
 public:
  // Adds the child's node to the world. All three outlive the launcher.
  SimChildLauncher(SimWorld& world, SimNode& parent, SimProgram& program);

  Task<Result<std::unique_ptr<ChildProcess>>> launch() override;

  SimNode& node() { return node_; }
  bool is_running() const { return child_ != nullptr; }
  int64_t launches() const { return launches_; }
  // Ends the running child in the next event. An empty report is a SIGKILL.
  void crash(CrashReport report = {});

 private:
  class Child;
  static Task<void> run_program(SimChildLauncher* self, std::unique_ptr<ProcessLink> link);
  void end_child(ChildExit exit);

  SimWorld& world_;
  SimNode& parent_;
  SimProgram& program_;
  SimNode& node_;
  Child* child_ = nullptr;  // until it exits or is destroyed
  int64_t launches_ = 0;
};

}  // namespace weir::runtime
