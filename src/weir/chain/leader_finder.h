// Sends the Metadata requests of all logs of one client.
//
// Each lookup goes to up to three brokers at once, so that a paused or stale broker neither delays nor decides it. Each of the
// three probes has one request in flight, and combines the topics that are looked up meanwhile in its next one.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <vector>

#include "weir/chain/connections.h"

namespace weir::chain {

class LeaderFinder {
 public:
  explicit LeaderFinder(Connections& connections);

  // Requests new reports for the subscriber's route. It is notified of each.
  void look_up(const std::shared_ptr<Subscriber>& subscriber);
  // `broker` was named by a report.
  const runtime::Endpoint& endpoint_of(BrokerId broker) const;

 private:
  static constexpr size_t kProbes = 3;
  using Subscribers = std::vector<std::shared_ptr<Subscriber>>;
  struct Probe {
    Subscribers queue;
    size_t failures = 0;  // selects the address
    bool is_running = false;
  };

  static Task<void> run(LeaderFinder* self, size_t index);
  std::optional<client::Broker> target_of(size_t index) const;
  bool learn_brokers(const protocol::MetadataResponse& response);
  void report(const protocol::MetadataResponse& response, const TopicReport& blank, const Subscribers& subscribers) const;

  Connections& connections_;
  std::vector<client::Broker> brokers_;  // all that were ever listed
  std::array<Probe, kProbes> probes_;
};

}  // namespace weir::chain
