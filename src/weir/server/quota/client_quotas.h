// What clients use of this broker, against the quotas that were set for them, and how long each must rest: the answer says it,
// and the connection takes no request meanwhile. KIP-13, 55, 124, 219, 599, 612.
//
// Without any quota nothing is counted. With some a connection knows the accounts that its client is charged to, and finds them
// anew when quotas change.
//
// Owner    node. Shard    the broker shard.
// Bounds   kAccountsMax accounts; clients beyond them, which all have used something within the last window, share one for each
//          quota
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

// What one request used.
struct Usage {
  size_t produced_bytes = 0;  // of a Produce request
  size_t fetched_bytes = 0;   // of the answer to a consumer's Fetch
  Duration busy{0};           // of the broker's thread
};

struct QuotaAccount {
  double limit = 0;
  SampleWindow window;
  TokenBucket changes;  // of metadata
  MonoTime last_used;
};

// Those that a connection's client is charged to; none where it has no limit.
struct QuotaAccounts {
  uint64_t version = 0;  // of the quotas they were found for
  std::string client_id;
  std::array<std::shared_ptr<QuotaAccount>, metadata::kQuotaCount> by_quota;
};

class ClientQuotas {
 public:
  static constexpr size_t kAccountsMax = 100'000;

  struct Options {
    WindowShape clients;  // quota.window.*
    WindowShape changes;  // controller.quota.window.*
    // Time on the thread that asks; null stands still.
    Duration (*busy_clock)() = nullptr;
  };
  ClientQuotas(const Options& options, MetricRegistry& metrics);

  // Charges what a request used. Returns how long its client must rest.
  Duration charge(const metadata::QuotaTable& quotas, const RequestInfo& request, const Usage& use, MonoTime now);
  // How long a client that comes only now must rest for what others used of the same quota.
  Duration pending_throttle_time(const metadata::QuotaTable& quotas, const RequestInfo& request, metadata::Quota quota,
                                 MonoTime now);
  // How long `amount` takes at the rate of the quota; zero where there is none.
  Duration time_for(const metadata::QuotaTable& quotas, const RequestInfo& request, metadata::Quota quota, double amount,
                    MonoTime now);
  // More than this at once would make any consumer of this client rest.
  size_t fetch_bytes_max(const metadata::QuotaTable& quotas, const RequestInfo& request, MonoTime now);

  // Partitions made or deleted, or (negative) not after all. Returns how long its client must rest already, and charges nothing
  // then unless it `may_overdraw`.
  Duration charge_mutations(const metadata::QuotaTable& quotas, const RequestInfo& request, double partitions, bool may_overdraw,
                            MonoTime now);

  // Zero: the connection may be served. Else it comes too soon after others from there.
  Duration admit_connection(const metadata::QuotaTable& quotas, const std::string& address, MonoTime now);

  Duration busy_time() const { return options_.busy_clock == nullptr ? 0ns : options_.busy_clock(); }
  size_t accounts() const { return accounts_.size(); }

 private:
  struct ThrottleCounters {
    Counter* times = nullptr;
    Counter* ms = nullptr;
  };
  using AccountPtr = std::shared_ptr<QuotaAccount>;

  void refresh(const metadata::QuotaTable& quotas);
  const QuotaAccounts& accounts_of(const metadata::QuotaTable& quotas, const RequestInfo& request, MonoTime now);
  AccountPtr open(std::string key, double limit, MonoTime now);
  Duration charge_one(const QuotaAccounts& accounts, metadata::Quota quota, double amount, MonoTime now);
  void count(size_t quota, Duration throttle_time);

  Options options_;
  metadata::QuotaTable known_;  // keeps the tree, so that another one is another
  uint64_t version_ = 1;
  std::map<std::string, double, std::less<>> connection_limits_;
  std::unordered_map<std::string, AccountPtr> accounts_;  // by quota and who shares it
  size_t sweep_at_ = 1024;
  MonoTime next_sweep_;
  std::array<ThrottleCounters, metadata::kQuotaCount + 1> throttled_;  // by quota; last: connections
};

}  // namespace weir::server
