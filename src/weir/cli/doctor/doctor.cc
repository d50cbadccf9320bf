// weir doctor: looks at a cluster from outside and says what is wrong, or soon will be.
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include <fmt/format.h>

#include "weir/admin/checks.h"
#include "weir/admin/record_times.h"
#include "weir/base/internal_topics.h"
#include "weir/cli/cluster/sql_jobs.h"
#include "weir/cli/cluster/state.h"
#include "weir/cli/cluster_command.h"
#include "weir/cli/doctor/findings.h"
#include "weir/cli/doctor/security.h"
#include "weir/cli/doctor/served_certificate.h"
#include "weir/cli/doctor/views.h"
#include "weir/client/admin_brokers.h"
#include "weir/command/broker_probe.h"
#include "weir/command/json_text.h"
#include "weir/command/progress.h"

namespace weir::cli {

using command::BrokerProbe;
using command::Progress;
using command::kFirstContactTimeout;

namespace {

constexpr std::string_view kDoctorPage = R"(weir doctor: check a cluster for problems

usage: weir doctor [options]

Checks the controller quorum, advertised addresses, versions, clocks, offline and under-replicated partitions, disk
space, lost records, risky configuration, unauthenticated listeners and ACLs that can never match. For a local broker it
also checks resource limits and memory. It lists stalled groups, and the groups and views whose unread records retention
is about to delete. If tiered storage fails or falls behind, it estimates how long the disks will last. It reports the
errors and the lag of mirrors.

A view, sink, alert or connector is an error if it has stopped, has been retrying for five minutes, or has lost records
or notifications that no user has acknowledged. It is also an error if they cannot be checked. Every SQL job must have
an owner, and should have a standby and replicated state.

  --all, -a                   also show checks that passed
  --pid PID                   broker process to inspect (default: the local process on that port)
  --url URL                   HTTP address for checking a node's views (default: from the broker's configuration)
  --no-sql                    do not check SQL objects and jobs
  {connection options}
  --json                      print one JSON object per finding

exit codes: 0 no errors (there may be warnings), 1 errors found or the cluster is unreachable, 2 usage error

examples
  weir doctor
  weir doctor --bootstrap-server kafka1:9092 --json
)";

struct DoctorArgs {
  ClusterArgs cluster;
  bool all = false;
  bool no_sql = false;
  std::optional<int32_t> pid;
  std::string url;
};

constexpr size_t kTopicsLookedAtMax = 1000;
// A topic whose records cannot be read is asked again, but a cluster may have many of them.
constexpr Duration kTimestampTimeout = std::chrono::seconds(2);
// Without a quorum, dead brokers are still listed.
constexpr Duration kReachTimeoutWithoutQuorum = std::chrono::seconds(3);

class Doctor {
 public:
  Doctor(ClientContext& context, DoctorArgs args) : context_(context), args_(args) {}

  Task<Result<void>> run() {
    WEIR_CO_TRY(topics_, co_await context_.cluster.all_topics(context_.patience()));
    const std::vector<client::Broker> brokers = context_.cluster.brokers();
    const bool has_quorum = co_await look_at_quorum(brokers.size());
    if (has_quorum) admin::check_partitions(topics_, findings_);
    if (has_quorum) admin::check_single_replicas(topics_, std::max(registered_brokers_, brokers.size()), findings_);
    std::set<BrokerId> reachable;
    look_at_bootstrap(brokers);
    for (const client::Broker& broker : brokers) {
      const auto connection = co_await reach(broker, has_quorum ? kFirstContactTimeout : kReachTimeoutWithoutQuorum);
      if (!connection) continue;
      reachable.insert(broker.id);
      co_await look_at_versions(broker, *connection);
      const Options options = co_await look_at_options(broker, brokers.size());
      const std::optional<TimestampMs> ends = co_await served_certificate_expiry(context_.plain == nullptr ? context_.env : *context_.plain, options);
      if (ends) check_certificate(name_of_broker(broker), *ends, context_.env.clock.wall_ms(), findings_);
      const size_t before = findings_.size();
      co_await look_at_disks(broker, *connection, options);
      const auto is_error = [](const Finding& one) { return one.severity == Severity::kError; };
      if (std::any_of(findings_.begin() + static_cast<ptrdiff_t>(before), findings_.end(), is_error)) full_.insert(broker.id);
      options_[broker.id] = options;
      look_at_process(broker);
    }
    if (!has_quorum) {
      Findings lost;
      admin::report_lost_quorum(topics_, reachable, lost);
      findings_.insert(findings_.begin(), lost.begin(), lost.end());
    }
    const Findings of_tier = co_await admin::check_tiered_storage(&context_.cluster, options_);
    findings_.insert(findings_.end(), of_tier.begin(), of_tier.end());
    if (has_quorum) {
      const auto mirrors = co_await admin::read_mirrors_to_check(&context_.cluster, options_);
      admin::check_mirrors(mirrors, findings_);
    }
    compare_features();
    compare_partition_counts(kOffsetsTopic, "offsets.topic.num.partitions");
    compare_partition_counts(kTransactionsTopic, "transaction.state.log.num.partitions");
    compare_partition_counts(kShareStateTopic, "share.coordinator.state.topic.num.partitions");
    const auto log = std::ranges::find(topics_, kAuditTopic, [](const client::TopicPtr& topic) { return std::string_view(topic->name); });
    for (const auto& [id, options] : options_) {
      if (has_quorum) check_audit(fmt::format("broker {}", id), options, log == topics_.end() ? nullptr : log->get(), full_, findings_);
    }
    if (const auto rules = co_await client::describe_acls(context_.cluster, {}, context_.patience())) {
      check_acls(*rules, findings_);
      auto levels = co_await client::finalized_features(context_.cluster, context_.patience());
      if (levels) check_acl_ranges(*rules, (*levels)["metadata.version"], findings_);
    }
    if (has_quorum) co_await look_at_topics();
    const command::NodeArgs node{.url = args_.url, .config = args_.cluster.config, .data_dir = args_.cluster.data_dir};
    ViewReport views = co_await check_cluster_views(&context_, &options_, &topics_, node);
    findings_.insert(findings_.end(), views.findings.begin(), views.findings.end());
    if (args_.no_sql) views.readers.clear();
    else findings_.append_range(views.of_objects);
    if (has_quorum && !args_.no_sql) co_await check_sql_failover(std::move(views.jobs), reachable);
    if (has_quorum) co_await check_readers(std::move(views.readers));
    progress_.finish();
    print();
    const bool is_sick = std::ranges::any_of(findings_, [](const Finding& one) { return one.severity == Severity::kError; });
    if (is_sick) co_return fail(ErrorCode::kUnavailable, "the cluster has errors");
    co_return Result<void>();
  }

 private:
  void add(Severity severity, std::string about, std::string what, std::string advice = {}) {
    findings_.push_back({severity, std::move(about), std::move(what), std::move(advice)});
  }
  static std::string name_of_broker(const client::Broker& broker) { return fmt::format("broker {}", broker.id); }

  Task<void> check_sql_failover(std::optional<admin::SqlJobs> jobs, std::set<BrokerId> reachable) {
    const bool has_topics = admin::has_shared_sql(topics_);
    if (!jobs && has_topics) jobs = co_await read_jobs_from_group(&context_, &options_);
    if (jobs) admin::check_sql_jobs(*jobs, reachable.size(), findings_);
    if (!has_topics) co_return;
    admin::check_sql_topics(topics_, std::max(registered_brokers_, reachable.size()), findings_);
    const Result<placement::GroupDescription> group = co_await admin::describe_sql_group(&context_.cluster);
    admin::check_sql_members(group, reachable, findings_);
  }

  Task<void> check_readers(std::vector<TopicReader> views) {
    admin::RecordTimes times;
    const Result<admin::GroupsSnapshot> groups = co_await admin::read_groups(&context_.cluster, &times);
    if (groups) {
      const Findings of_retention = co_await admin::check_cluster_retention(&context_.cluster, &*groups, std::move(views), context_.stop);
      findings_.insert(findings_.end(), of_retention.begin(), of_retention.end());
    }
    admin::check_groups(groups, findings_);
  }

  // Returns false if there is no active controller.
  Task<bool> look_at_quorum(size_t brokers) {
    progress_.show_text("controller quorum", context_.env.executor.now());
    const Result<client::QuorumState> quorum = co_await fetch_quorum(context_, context_.patience());
    if (!quorum && quorum.error().code() == ErrorCode::kNotController) co_return false;
    if (!quorum) {
      add(Severity::kWarning, "cluster", fmt::format("cannot check the controller quorum: {}", quorum.error().describe()),
          "run weir doctor as a user with the Describe permission on the cluster");
    } else if (!quorum->voters.empty()) {
      admin::check_quorum(*quorum, brokers, findings_);
    } else if (context_.cluster.controller() == kNoBroker) {
      co_return false;
    }
    client::ClusterAdmin admin(context_.cluster);
    const auto registered = co_await admin.brokers(context_.patience());
    if (registered) registered_brokers_ = registered->size();
    if (registered) admin::check_fenced_brokers(*registered, findings_);
    co_return true;
  }

  void look_at_bootstrap(const std::vector<client::Broker>& brokers) {
    for (const runtime::Endpoint& typed : context_.cluster.options().bootstrap) {
      const auto is_it = [&](const client::Broker& broker) { return broker.endpoint == typed; };
      if (std::ranges::any_of(brokers, is_it)) continue;
      std::string advertised;
      for (const client::Broker& broker : brokers) advertised += (advertised.empty() ? "" : ", ") + broker.endpoint.text();
      const bool goes_far = !typed.host.starts_with("127.") && typed.host != "localhost";
      const bool stays = std::ranges::all_of(brokers, [](const client::Broker& broker) { return broker.endpoint.host == "localhost" || broker.endpoint.host.starts_with("127."); });
      if (goes_far && stays) {
        add(Severity::kError, "cluster", fmt::format("connected through {}, but the brokers advertise {}, which is unreachable from other machines", typed.text(), advertised),
            "set advertised.listeners to addresses that clients can reach");
      } else {
        add(Severity::kOk, "cluster", fmt::format("{} is not an advertised address (it may be a proxy or an alias); the brokers advertise {}", typed.text(), advertised));
      }
    }
  }

  // At the address that it advertises, as any client would after its first question.
  Task<Result<client::ConnectionPtr>> reach(client::Broker broker, Duration timeout) {
    progress_.show_text(fmt::format("{} at {}", name_of_broker(broker), broker.endpoint.text()), context_.env.executor.now());
    const MonoTime began = context_.env.executor.now();
    const Deadline deadline = Deadline::at(began + timeout);
    const auto connection = co_await context_.cluster.broker(broker.id, rpc::Lane::kQuick, {deadline, context_.stop});
    if (!connection) {
      findings_.push_back(admin::unreachable_broker(broker.id, broker.endpoint.text(), connection.error()));
    } else {
      add(Severity::kOk, name_of_broker(broker), fmt::format("reachable at {}", broker.endpoint.text()));
    }
    co_return connection;
  }

  Task<void> look_at_versions(client::Broker broker, client::ConnectionPtr connection) {
    const auto told = co_await client::describe_versions(connection, context_.cluster.one_attempt(context_.patience()));
    if (!told) co_return;
    features_[broker.id] = told->features;
    add(Severity::kOk, name_of_broker(broker), fmt::format("supports {} APIs, features: {}", told->apis, told->features.empty() ? "none reported" : told->features));
  }
  void compare_features() {
    const auto differs = [&](const auto& one) { return one.second != features_.begin()->second; };
    if (features_.empty() || std::ranges::none_of(features_, differs)) return;
    std::string text;
    for (const auto& [id, features] : features_) text += fmt::format("{}broker {}: {}", text.empty() ? "" : "; ", id, features);
    add(Severity::kWarning, "cluster", fmt::format("the brokers report different feature levels: {}", text), "run the check again; if the difference persists, a broker is not receiving metadata from the controller");
  }

  // Weir maps keys to coordinators by the topic's partition count. Kafka uses `option` if it started before the topic existed.
  void compare_partition_counts(std::string_view name, const std::string& option) {
    const auto topic = std::ranges::find_if(topics_, [&](const client::TopicPtr& one) { return one->name == name; });
    std::string expected = topic == topics_.end() ? "" : fmt::to_string((*topic)->partitions.size());
    std::string origin = fmt::format("the partition count of {} is", name);
    for (const auto& [id, options] : options_) {
      const auto count = options.find(option);
      if (count == options.end() || options.contains("weir.state.dir")) continue;
      if (expected.empty()) {
        expected = count->second;
        origin = fmt::format("broker {} has", id);
      }
      if (count->second == expected) continue;
      add(Severity::kWarning, fmt::format("broker {}", id),
          fmt::format("{}={}, but {} {}; an Apache Kafka broker that started before the topic existed chooses the wrong coordinators",
                      option, count->second, origin, expected),
          fmt::format("set {}={} on this broker and restart it", option, expected));
    }
  }

  Task<void> look_at_disks(client::Broker broker, client::ConnectionPtr connection, Options options) {
    const auto dirs = co_await client::describe_log_dirs(connection, false, context_.cluster.one_attempt(context_.patience()));
    if (!dirs) findings_.push_back(admin::not_checked(name_of_broker(broker), "does not report its log directories: " + dirs.error().describe()));
    else for (const client::LogDir& dir : *dirs) admin::check_disk(name_of_broker(broker), dir, options, findings_);
  }

  Task<Options> look_at_options(client::Broker broker, size_t brokers) {
    Options options;
    const auto entries = co_await context_.admin.describe_configs({client::ResourceType::kBroker, fmt::to_string(broker.id)}, context_.patience());
    if (!entries) {
      add(Severity::kWarning, name_of_broker(broker), fmt::format("cannot read its configuration: {}", entries.error().describe()), "run weir doctor as a user with the DescribeConfigs permission on the cluster");
      co_return options;
    }
    options = options_of(*entries);
    admin::check_options(name_of_broker(broker), options_to_check(*entries), brokers, findings_);
    check_listeners(name_of_broker(broker), options, findings_);
    co_return options;
  }

  void look_at_process(const client::Broker& broker) {
    const auto probe = BrokerProbe::find(args_.pid, broker.endpoint);
    if (!probe) return;
    check_process(fmt::format("{}, {} (pid {})", name_of_broker(broker), probe->name(), probe->pid()), probe->limits(), findings_);
  }

  Task<void> look_at_topics() {
    const TimestampMs now = context_.env.clock.wall_ms();
    size_t looked_at = 0;
    const size_t before = findings_.size();
    for (const client::TopicPtr& topic : topics_) {
      if (topic->is_internal) continue;
      if (++looked_at > kTopicsLookedAtMax || context_.stop.stop_requested()) break;
      progress_.show({.what = "topics", .done = looked_at, .total = std::min(topics_.size(), kTopicsLookedAtMax)}, context_.env.executor.now());
      const auto entries = co_await context_.admin.describe_configs({client::ResourceType::kTopic, topic->name}, context_.patience());
      if (!entries) continue;
      const Options options = options_to_check(*entries);
      admin::check_topic_options(*topic, options, findings_);
      const bool is_led = std::ranges::all_of(topic->partitions, [](const client::Partition& one) { return one.leader != kNoBroker; });
      if (!is_led) continue;
      const client::Patience patience{Deadline::at(context_.env.executor.now() + kTimestampTimeout), context_.stop};
      const auto youngest = co_await context_.admin.list_offsets(topic->name, {}, client::kMaxTimestamp, patience);
      if (!youngest) {
        add(Severity::kWarning, fmt::format("topic {}", topic->name), fmt::format("cannot determine the timestamp of its newest record: {}", youngest.error().describe()),
            fmt::format("inspect the records with weir consume {} --from beginning", topic->name));
        continue;
      }
      TimestampMs most = kNoTimestamp;
      for (const client::PartitionOffset& one : *youngest) most = std::max(most, one.timestamp);
      check_timestamp(topic->name, most, now, options, findings_);
    }
    if (looked_at > kTopicsLookedAtMax) add(Severity::kWarning, "cluster", fmt::format("only {} of {} topics were checked", kTopicsLookedAtMax, topics_.size()), "");
    else if (findings_.size() == before) add(Severity::kOk, "cluster", fmt::format("no problems found in {} topic{}", looked_at, looked_at == 1 ? "" : "s"));
  }

  void print() const {
    constexpr std::string_view kWords[] = {"ok", "warning", "error"};
    constexpr std::string_view kColours[] = {"\x1b[32m", "\x1b[33m", "\x1b[31m"};
    const bool coloured = ::isatty(STDOUT_FILENO) == 1 && std::getenv("NO_COLOR") == nullptr;
    size_t counts[3] = {};
    for (const Finding& one : findings_) {
      const auto level = static_cast<size_t>(one.severity);
      ++counts[level];
      if (args_.cluster.json) {
        fmt::print("{{\"severity\":\"{}\",\"about\":{},\"what\":{},\"advice\":{}}}\n", kWords[level], json_string(one.about), json_string(one.what), json_string(one.advice));
        continue;
      }
      if (one.severity == Severity::kOk && !args_.all) continue;
      fmt::print("{}{:<8}{} {}: {}\n", coloured ? kColours[level] : "", kWords[level], coloured ? "\x1b[0m" : "", printable(one.about), printable(one.what));
      if (!one.advice.empty()) fmt::print("         {}\n", one.advice);
    }
    if (!args_.cluster.json) fmt::print("{} checks: {} passed, {} warnings, {} errors{}\n", findings_.size(), counts[0], counts[1], counts[2], args_.all || counts[0] == 0 ? "" : " (--all shows the checks that passed)");
  }

  ClientContext& context_;
  DoctorArgs args_;
  std::vector<client::TopicPtr> topics_;
  std::map<BrokerId, std::string> features_;
  std::map<BrokerId, Options> options_;
  std::set<BrokerId> full_;  // whose disks take no records
  size_t registered_brokers_ = 0;
  Findings findings_;
  Progress progress_;
};

Task<Result<void>> run_doctor(ClientContext& context, DoctorArgs args) {
  Doctor doctor(context, std::move(args));
  co_return co_await doctor.run();
}

void declare_doctor(OptionList& options, DoctorArgs& args) {
  options.cluster(args.cluster);
  options.flag("--all,-a", args.all);
  options.flag("--no-sql", args.no_sql);
  options.text("--url", args.url);
  options.number("--pid", args.pid, 1, INT32_MAX);
}

}  // namespace

extern constinit const Command kDoctorCommand{"doctor", kDoctorPage,
                                              &with_cluster<declare_doctor, run_doctor, OnInterrupt::kStop>};

}  // namespace weir::cli
