#include "weir/server/quota/client_quotas.h"

#include <algorithm>

namespace weir::server {

using metadata::Quota;
using metadata::QuotaTable;

namespace {
constexpr size_t kConnections = metadata::kQuotaCount;  // the index after the client quotas
constexpr Duration kSweepPause = 1s;                    // limits full scans during a burst of new clients

std::string account_key(size_t quota, std::string_view sharing_key) {
  return static_cast<char>('0' + quota) + std::string(sharing_key);
}
}  // namespace

ClientQuotas::ClientQuotas(const Options& options, MetricRegistry& metrics) : options_(options) {
  for (size_t i = 0; i < throttled_.size(); ++i) {
    const std::string_view name = i == kConnections ? metadata::kConnectionRateQuota : metadata::name_of(static_cast<Quota>(i));
    const MetricLabels labels{{"quota", std::string(name)}};
    throttled_[i] = {
        .count = &metrics.counter("weir_quota_throttled_total", "Requests and connections throttled by a quota.", labels),
        .ms = &metrics.counter("weir_quota_throttle_time_ms_total",
                               "Time that clients were throttled by a quota, in milliseconds.", labels)};
  }
}

void ClientQuotas::count(size_t quota, Duration throttle_time) {
  if (throttle_time <= 0ms) return;
  throttled_[quota].count->add();
  throttled_[quota].ms->add(static_cast<uint64_t>(throttle_time / 1ms));
}

void ClientQuotas::refresh(const QuotaTable& quotas) {
  if (quotas_.same_tree(quotas)) return;
  quotas_ = quotas;
  connection_limits_ = metadata::connection_limits(quotas);
  ++version_;
}

ClientQuotas::AccountPtr ClientQuotas::open(std::string key, double limit, MonoTime now) {
  if (accounts_.size() >= sweep_at_ && now >= next_sweep_) {
    // An account that was idle for a whole window has no usage left.
    const Duration memory = std::max(options_.clients.total_length(), options_.mutations.total_length());
    std::erase_if(accounts_, [&](const auto& entry) { return now - entry.second->last_used > memory; });
    next_sweep_ = now + kSweepPause;
    ++version_;  // connections must drop their references to removed accounts
    sweep_at_ = std::clamp<size_t>(accounts_.size() * 2, 1024, kAccountsMax);
  }
  if (accounts_.size() >= kAccountsMax && !accounts_.contains(key)) key.resize(1);
  AccountPtr& account = accounts_[std::move(key)];
  if (account == nullptr) account = std::make_shared<QuotaAccount>();
  account->limit = limit;
  account->last_used = now;
  return account;
}

const QuotaAccounts& ClientQuotas::accounts_of(const QuotaTable& quotas, const RequestInfo& request, MonoTime now) {
  refresh(quotas);
  Session& session = *request.session;
  const std::string_view client_id = request.client_id ? std::string_view(*request.client_id) : std::string_view();
  if (session.accounts == nullptr) session.accounts = std::make_shared<QuotaAccounts>();
  QuotaAccounts& accounts = *session.accounts;
  if (accounts.version == version_ && accounts.client_id == client_id) return accounts;
  accounts.version = version_;
  accounts.client_id = client_id;
  for (size_t i = 0; i < accounts.by_quota.size(); ++i) {
    const auto limit = metadata::client_limit(quotas, static_cast<Quota>(i), session.user, client_id);
    accounts.by_quota[i] = limit ? open(account_key(i, limit->sharing_key), limit->rate, now) : nullptr;
  }
  return accounts;
}

Duration ClientQuotas::charge_one(const QuotaAccounts& accounts, Quota quota, double amount, MonoTime now) {
  QuotaAccount* const account = accounts.by_quota[static_cast<size_t>(quota)].get();
  if (account == nullptr) return 0ms;
  account->last_used = now;
  account->window.record(amount, now, options_.clients);
  Duration throttle_time = account->window.throttle_time(account->limit, now, options_.clients);
  if (quota == Quota::kRequest) throttle_time = std::min(throttle_time, options_.clients.length);
  count(static_cast<size_t>(quota), throttle_time);
  return throttle_time;
}

Duration ClientQuotas::charge(const QuotaTable& quotas, const RequestInfo& request, const Usage& use, MonoTime now) {
  const QuotaAccounts& accounts = accounts_of(quotas, request, now);
  Duration throttle_time{0};
  if (use.produced_bytes > 0) {
    throttle_time = std::max(throttle_time, charge_one(accounts, Quota::kProduce, static_cast<double>(use.produced_bytes), now));
  }
  if (use.fetched_bytes > 0) {
    throttle_time = std::max(throttle_time, charge_one(accounts, Quota::kFetch, static_cast<double>(use.fetched_bytes), now));
  }
  if (use.cpu_time > 0ns) {
    const double percent = std::chrono::duration<double>(use.cpu_time).count() * 100;
    throttle_time = std::max(throttle_time, charge_one(accounts, Quota::kRequest, percent, now));
  }
  return throttle_time;
}

Duration ClientQuotas::pending_throttle_time(const QuotaTable& quotas, const RequestInfo& request, Quota quota, MonoTime now) {
  QuotaAccount* const account = accounts_of(quotas, request, now).by_quota[static_cast<size_t>(quota)].get();
  if (account == nullptr) return 0ms;
  const Duration throttle_time = account->window.throttle_time(account->limit, now, options_.clients);
  return quota == Quota::kRequest ? std::min(throttle_time, options_.clients.length) : throttle_time;
}

Duration ClientQuotas::time_at_quota_rate(const QuotaTable& quotas, const RequestInfo& request, Quota quota, double amount,
                                          MonoTime now) {
  const QuotaAccount* const account = accounts_of(quotas, request, now).by_quota[static_cast<size_t>(quota)].get();
  if (account == nullptr) return 0ms;
  const double seconds = amount / std::max(account->limit, 1.0);
  return std::min(std::chrono::duration_cast<Duration>(std::chrono::duration<double>(std::min(seconds, 1e6))),
                  SampleWindow::kThrottleMax);
}

size_t ClientQuotas::fetch_bytes_max(const QuotaTable& quotas, const RequestInfo& request, MonoTime now) {
  const QuotaAccount* const account = accounts_of(quotas, request, now).by_quota[static_cast<size_t>(Quota::kFetch)].get();
  if (account == nullptr) return SIZE_MAX;
  const Duration counted = options_.clients.length * (options_.clients.samples - 1);
  const double capacity = account->limit * std::chrono::duration<double>(counted).count();
  return capacity >= static_cast<double>(INT32_MAX) ? SIZE_MAX : static_cast<size_t>(capacity);
}

Duration ClientQuotas::charge_mutations(const QuotaTable& quotas, const RequestInfo& request, double partitions,
                                        bool may_overdraw, MonoTime now) {
  QuotaAccount* const account = accounts_of(quotas, request, now).by_quota[static_cast<size_t>(Quota::kMutation)].get();
  if (account == nullptr) return 0ms;
  account->last_used = now;
  const Duration overdrawn = account->mutations.throttle_time(account->limit, now, options_.mutations);
  if (overdrawn > 0ms && !may_overdraw) {
    count(static_cast<size_t>(Quota::kMutation), overdrawn);
    return overdrawn;
  }
  account->mutations.take(partitions, account->limit, now, options_.mutations);
  if (!may_overdraw) return 0ms;
  const Duration throttle_time = account->mutations.throttle_time(account->limit, now, options_.mutations);
  if (partitions > 0) count(static_cast<size_t>(Quota::kMutation), throttle_time);
  return throttle_time;
}

Duration ClientQuotas::admit_connection(const QuotaTable& quotas, const std::string& address, MonoTime now) {
  refresh(quotas);
  if (connection_limits_.empty()) return 0ms;
  auto limit = connection_limits_.find(address);
  if (limit == connection_limits_.end()) limit = connection_limits_.find("");
  if (limit == connection_limits_.end()) return 0ms;
  const AccountPtr account = open(account_key(kConnections, address), limit->second, now);
  account->window.record(1, now, options_.clients);
  const Duration throttle_time =
      std::min(account->window.throttle_time(account->limit, now, options_.clients), options_.clients.length);
  if (throttle_time > 0ms) account->window.record(-1, now, options_.clients);
  count(kConnections, throttle_time);
  return throttle_time;
}

}  // namespace weir::server
