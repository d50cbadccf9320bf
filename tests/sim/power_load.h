// A load of scenario "power" that runs on its own machine and checks its own results. The object survives crashes of the machine.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "checkers/violation.h"
#include "scenario.h"
#include "weir/client/admin.h"
#include "weir/runtime/sim/world.h"

namespace weir::sim {

class PowerLoad {
 public:
  PowerLoad(std::string name, const RunRequest& request);
  virtual ~PowerLoad() = default;

  void start(runtime::SimWorld& world, std::vector<runtime::Endpoint> brokers);
  // Makes the load complete its pending operations and then check its results.
  void request_stop() { is_stopping_ = true; }

  const std::string& name() const { return name_; }
  virtual uint64_t acknowledged() const = 0;
  bool is_checked() const { return is_checked_; }
  const std::optional<Violation>& violation() const { return violation_; }

 protected:
  // Returns after the final check. It may retry without limit, because the scenario has a deadline.
  virtual runtime::Task<void> run(client::Cluster* cluster) = 0;
  // Crashes the machine, and calls run() again.
  void power_cycle();

  bool is_stopping() const { return is_stopping_; }
  bool is_planted(std::string_view bug) const { return planted_ == bug; }
  void violate(const char* checker, std::string message);
  void reached(std::string_view point) { world_->reached(point); }
  Prng& random() { return random_; }
  const std::string& random_host();
  runtime::Task<void> pause(Duration time_max);

  // Creates a topic with one partition, unless it exists.
  runtime::Task<void> ensure_topic(client::Cluster* cluster, std::string topic, bool is_flushed, std::string cleanup_policy);
  // Returns the values of the committed records.
  runtime::Task<std::vector<std::string>> read_values(client::Cluster* cluster, std::string topic);

  static constexpr Duration kRetryPauseMax = 400ms;
  static constexpr Duration kResponseTimeout = 3s;

 private:
  static runtime::Task<void> run_with_client(PowerLoad* self);

  std::string name_;
  std::string planted_;
  Prng random_;
  runtime::SimWorld* world_ = nullptr;
  runtime::SimNode* machine_ = nullptr;
  std::vector<runtime::Endpoint> brokers_;
  bool is_stopping_ = false;
  bool is_checked_ = false;
  std::optional<Violation> violation_;
};

}  // namespace weir::sim
