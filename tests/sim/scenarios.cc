#include "arrivals_scenario.h"
#include "broker_scenario.h"
#include "chain_scenario.h"
#include "cluster_scenario.h"
#include "group_scenario.h"
#include "journal_scenario.h"
#include "power_scenario.h"
#include "scenario.h"
#include "topic_log_scenario.h"
#include "views_scenario.h"

namespace weir::sim {

namespace {
constexpr Scenario kScenarios[] = {
    {"journal", "acknowledged entries of a small write-ahead journal survive crashes (tests the simulator itself)", kJournalBugs,
     kJournalPoints, &run_journal},
    {"broker", "what one broker acknowledged survives crashes; offsets have no gap, no duplicate and one value for ever",
     kBrokerBugs, kBrokerPoints, &run_broker},
    {"cluster", "what three brokers acknowledged survives the loss of any of them, and of two at once while all had it",
     kClusterBugs, kClusterPoints, &run_cluster},
    {"groups", "a consumer group reads every record, keeps what it committed, and gives no partition to two members at once",
     kGroupBugs, kGroupPoints, &run_groups},
    {"chains", "records copied by transactions from topic to topic arrive exactly once, and no transaction is seen in part",
     kChainBugs, kChainPoints, &run_chains},
    {"views", "a view counts every record once, a sink copies it once, and nothing is told of records that a power cut can still take back", kViewsBugs,
     kViewsPoints, &run_views_scenario},
    {"topic_log", "racing writers and readers of a fenced log agree on its frames, and continue soon after a leader election",
     kTopicLogBugs, kTopicLogPoints, &run_topic_log},
    {"takeovers", "like views, with the state in a topic, while two processes take the job from each other", kTakeoverBugs,
     kTakeoverPoints, &run_takeovers_scenario},
    {"power", "transactions, a view, notifications, a sink, change capture, schemas and MQTT messages survive a power failure of all nodes",
     kPowerBugs, kPowerPoints, &run_power},
    {"arrivals", "views, sinks and alerts equal their queries, whenever the records arrive", kArrivalsBugs, kArrivalsPoints,
     &run_arrivals},
};
}  // namespace

std::span<const Scenario> scenarios() { return kScenarios; }

RunReport report_on(runtime::SimWorld& world, std::optional<Violation> violation, uint64_t acknowledged) {
  RunReport report;
  report.violation = std::move(violation);
  report.fingerprint = world.fingerprint();
  report.simulated = world.now() - MonoTime{};
  report.events = world.events();
  report.acknowledged = acknowledged;
  report.points = world.points();
  return report;
}

}  // namespace weir::sim
