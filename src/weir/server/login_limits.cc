#include "weir/server/login_limits.h"

#include <algorithm>
#include <functional>

#include "weir/base/backoff.h"
#include "weir/security/stored_credentials.h"

namespace weir::server {
namespace {

uint64_t key_of(char kind, std::string_view address, std::string_view user) {
  std::string text(1, kind);
  text.append(address).append(1, '\n').append(user);
  return std::hash<std::string>()(text);
}

}  // namespace

FailedLogins::Failure& FailedLogins::failure(uint64_t key) {
  const auto known = previous_.find(key);
  return recent_.try_emplace(key, known == previous_.end() ? Failure() : known->second).first->second;
}

Duration FailedLogins::count(std::string_view address, std::string_view user, Duration initial_delay, MonoTime now) {
  if (now - since_ >= kRetention || recent_.size() >= kNamesMax) {
    previous_ = now - since_ < 2 * kRetention ? std::move(recent_) : Failures();
    recent_ = Failures();
    since_ = now;
  }
  int doublings = failure(key_of('a', address, "")).count++;
  if (!user.empty()) doublings = std::max(doublings, failure(key_of('u', "", user)).count++);
  const Duration wait = Backoff{initial_delay, std::max(initial_delay, kDelayMax)}.after(doublings + 1);
  if (!user.empty()) failure(key_of('b', address, user)).retry_at = now + wait;
  return wait;
}

MonoTime FailedLogins::next_attempt(std::string_view address, std::string_view user) const {
  const uint64_t key = key_of('b', address, user);
  for (const Failures* known : {&recent_, &previous_}) {
    if (const auto found = known->find(key); found != known->end()) return found->second.retry_at;
  }
  return {};
}

bool LoginLimits::is_still_valid(const auth::CredentialRef& credential) const {
  return latest_image == nullptr || credential.is_still_valid(security::ImageCredentials(*latest_image, token_key));
}

}  // namespace weir::server
