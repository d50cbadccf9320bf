// Measures each client's usage of this broker against its quotas and computes the throttle time. The response reports that time,
// and the connection reads no request until it has passed. KIP-13, 55, 124, 219, 599, 612.
//
// Nothing is measured while no quota is set. Each connection caches its client's accounts and looks them up again when quotas
// change.
//
// Owner: the node.
//
// Shard: runs on the broker shard.
//
// Bounds: kAccountsMax accounts. If all of them were used within the last window, further clients share one account per quota.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>

#include "weir/base/metrics.h"
#include "weir/metadata/client_limits.h"
#include "weir/server/quota/sample_window.h"
#include "weir/server/quota/token_bucket.h"
#include "weir/server/request.h"

namespace weir::server {

// The resources used by one request.
struct Usage {
  size_t produced_bytes = 0;  // size of a Produce request
  size_t fetched_bytes = 0;   // size of the response to a consumer's Fetch
  Duration cpu_time{0};       // CPU time on the broker's thread
};

struct QuotaAccount {
  double limit = 0;
  SampleWindow window;
  TokenBucket mutations;  // controller mutations
  MonoTime last_used;
};

// The accounts that a connection's client is charged to; null for a quota that does not apply.
struct QuotaAccounts {
  uint64_t version = 0;  // version of the quotas at the time of the lookup
  std::string client_id;
  std::array<std::shared_ptr<QuotaAccount>, metadata::kQuotaCount> by_quota;
};

class ClientQuotas {
 public:
  static constexpr size_t kAccountsMax = 100'000;

  struct Options {
    WindowConfig clients;    // quota.window.*
    WindowConfig mutations;  // controller.quota.window.*
    // The CPU time of the calling thread. If null, CPU time is not measured.
    Duration (*busy_clock)() = nullptr;
  };
  ClientQuotas(const Options& options, MetricRegistry& metrics);

  const WindowConfig& window() const { return options_.clients; }

  // Charges the usage of a request and returns the throttle time.
  Duration charge(const metadata::QuotaTable& quotas, const RequestInfo& request, const Usage& use, MonoTime now);
  // The throttle time that earlier usage of the same account imposes on a new request.
  Duration pending_throttle_time(const metadata::QuotaTable& quotas, const RequestInfo& request, metadata::Quota quota,
                                 MonoTime now);
  // The time that `amount` takes at the quota's rate; zero if no quota applies.
  Duration time_at_quota_rate(const metadata::QuotaTable& quotas, const RequestInfo& request, metadata::Quota quota,
                              double amount, MonoTime now);
  // The largest fetch size that does not exceed the client's quota in a single response.
  size_t fetch_bytes_max(const metadata::QuotaTable& quotas, const RequestInfo& request, MonoTime now);

  // Charges created or deleted partitions; a negative number is a refund. If the account is already overdrawn and `may_overdraw`
  // is false, nothing is charged. Returns the throttle time.
  Duration charge_mutations(const metadata::QuotaTable& quotas, const RequestInfo& request, double partitions, bool may_overdraw,
                            MonoTime now);

  // Returns zero if a connection from `address` may be accepted now, and otherwise the throttle time.
  Duration admit_connection(const metadata::QuotaTable& quotas, const std::string& address, MonoTime now);

  Duration thread_cpu_time() const { return options_.busy_clock == nullptr ? 0ns : options_.busy_clock(); }
  size_t accounts() const { return accounts_.size(); }

 private:
  struct ThrottleCounters {
    Counter* count = nullptr;
    Counter* ms = nullptr;
  };
  using AccountPtr = std::shared_ptr<QuotaAccount>;

  void refresh(const metadata::QuotaTable& quotas);
  const QuotaAccounts& accounts_of(const metadata::QuotaTable& quotas, const RequestInfo& request, MonoTime now);
  AccountPtr open(std::string key, double limit, MonoTime now);
  Duration charge_one(const QuotaAccounts& accounts, metadata::Quota quota, double amount, MonoTime now);
  void count(size_t quota, Duration throttle_time);

  Options options_;
  metadata::QuotaTable quotas_;  // retained so that a pointer comparison detects a change
  uint64_t version_ = 1;
  std::map<std::string, double, std::less<>> connection_limits_;
  std::unordered_map<std::string, AccountPtr> accounts_;  // by quota and sharing key
  size_t sweep_at_ = 1024;
  MonoTime next_sweep_;
  std::array<ThrottleCounters, metadata::kQuotaCount + 1> throttled_;  // indexed by quota; the last element is for connections
};

}  // namespace weir::server
