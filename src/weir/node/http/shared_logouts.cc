#include "weir/node/http/shared_logouts.h"

#include "weir/base/parse_prefix.h"
#include "weir/console/login/ticket.h"
#include "weir/metadata/reserved_keys.h"

namespace weir::node {

namespace {

constexpr int8_t kSet = 0;
constexpr int8_t kDelete = 1;

// A malformed value counts as expired.
TimestampMs expiry_of(const std::string& value) { return parse_prefix<TimestampMs>(value); }

}  // namespace

const metadata::ConfigMap& SharedLogouts::stored_entries() const {
  return metadata_.image()->config({metadata::ConfigResourceType::kBroker, ""});
}

bool SharedLogouts::has(std::string_view login) const {
  return stored_entries().contains(fmt::format("{}{}", metadata::kRevokedLoginPrefix, login));
}

Task<Result<void>> SharedLogouts::add(std::string login, TimestampMs until) {
  const bool has_room = has_capacity_for(login);
  if (has_room) pending_[login] = until;
  if (!std::exchange(is_publishing_, true)) tasks_.spawn(&SharedLogouts::publish, this);
  if (!has_room) {
    co_return fail(ErrorCode::kUnavailable,
                   "too many recent logouts: the session ended on this node only; change the password to end it on all nodes");
  }
  const Deadline deadline = Deadline::at(environment_.executor.now() + kPublishTimeout);
  while (pending_.contains(login)) {
    if (co_await published_.wait(environment_.executor, deadline, stop_.token())) continue;
    co_return fail(ErrorCode::kUnavailable,
                   "the session ended on this node; the controller is unavailable, so the other nodes will be updated later");
  }
  co_return Result<void>();
}

// True once every node rejects the login, allowing for clock skew.
bool SharedLogouts::is_expired(const std::string& value) const {
  return expiry_of(value) < environment_.clock.wall_ms() - console::Tickets::kClockSkewMs;
}

bool SharedLogouts::has_capacity_for(const std::string& login) const {
  const std::string user_prefix = fmt::format("{}{}", metadata::kRevokedLoginPrefix, login.substr(0, login.find('.') + 1));
  size_t all = pending_.size();
  size_t user_count = 0;
  for (const auto& [name, value] : stored_entries()) {
    if (!name.starts_with(metadata::kRevokedLoginPrefix) || is_expired(value)) continue;
    ++all;
    if (name.starts_with(user_prefix)) ++user_count;
  }
  return all < kEntriesMax && user_count < kPerUserMax;
}

SharedLogouts::Changes SharedLogouts::next_changes() const {
  Changes changes;
  auto& all_brokers = changes.resources.emplace_back();
  all_brokers.resource_type = static_cast<int8_t>(metadata::ConfigResourceType::kBroker);
  for (const auto& [login, until] : pending_) {
    if (all_brokers.configs.size() == kBatchMax) break;
    all_brokers.configs.push_back({fmt::format("{}{}", metadata::kRevokedLoginPrefix, login), kSet, fmt::format("{}", until)});
  }
  for (const auto& [name, value] : stored_entries()) {
    if (all_brokers.configs.size() == 2 * kBatchMax) break;
    if (name.starts_with(metadata::kRevokedLoginPrefix) && is_expired(value))
      all_brokers.configs.push_back({name, kDelete, std::nullopt});
  }
  return changes;
}

Task<void> SharedLogouts::publish(SharedLogouts* self) {
  runtime::Executor& executor = self->environment_.executor;
  while (!self->stop_.token().stop_requested()) {
    const Changes changes = self->next_changes();
    if (changes.resources.front().configs.empty()) break;
    const auto response =
        co_await self->metadata_.send(changes, {Deadline::at(executor.now() + kPublishTimeout), self->stop_.token()});
    if (response && !response->responses.empty() && response->responses.front().error_code == ErrorCode::kNone) {
      for (const auto& change : changes.resources.front().configs) {
        if (change.config_operation == kSet) self->pending_.erase(change.name.substr(metadata::kRevokedLoginPrefix.size()));
      }
      self->published_.notify_all();
      if (self->pending_.empty()) break;  // remaining expired entries are deleted with the next logout
      continue;
    }
    (void)co_await runtime::sleep_until(executor, executor.now() + kRetryBackoff, self->stop_.token());
  }
  self->is_publishing_ = false;
}

Task<void> SharedLogouts::close() {
  stop_.request_stop();
  (void)co_await tasks_.join();
}

}  // namespace weir::node
