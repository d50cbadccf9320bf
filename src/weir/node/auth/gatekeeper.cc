#include "weir/node/auth/gatekeeper.h"

#include <algorithm>

#include "weir/base/internal_topics.h"
#include "weir/server/context.h"

namespace weir::node {
namespace {

security::Operation operation_of(auth::Right right) {
  switch (right) {
    case auth::Right::kDescribe: return security::Operation::kDescribe;
    case auth::Right::kRead: return security::Operation::kRead;
    case auth::Right::kWrite: return security::Operation::kWrite;
    case auth::Right::kCreate: return security::Operation::kCreate;
    case auth::Right::kDelete: return security::Operation::kDelete;
    case auth::Right::kAlter: return security::Operation::kAlter;
    case auth::Right::kDescribeConfigs: return security::Operation::kDescribeConfigs;
    case auth::Right::kAlterConfigs: return security::Operation::kAlterConfigs;
  }
  WEIR_ASSERT(false, static_cast<int>(right));
  return security::Operation::kAll;
}

}  // namespace

// One who takes what nobody signed may be reached from fewer places than the doors are, and that of controllers knows no users.
auth::BearerTokens* provider_for_doors(const std::vector<server::ListenerOptions>& listeners) {
  const auto is_for_all = [](const server::ListenerOptions& one) {
    return one.bearer != nullptr && !one.serves_controller && !one.bearer_rules->takes_unsecured;
  };
  const auto found = std::ranges::find_if(listeners, is_for_all);
  return found == listeners.end() ? nullptr : found->bearer;
}

Task<Result<void>> Gatekeeper::open() {
  const auto& listeners = around_.options.server.listeners;
  const auto asking = std::ranges::find_if(listeners, [](const auto& one) { return !one.mechanisms.empty(); });
  if (asking != listeners.end()) credentials_.emplace(broker_.services().credentials, asking->plain_users);
  co_return Result<void>();
}

// The broker knows by now who else is a user.
Task<Result<void>> Gatekeeper::serve() {
  if (!credentials_) co_return Result<void>();
  ConfiguredKeys looks = credentials_->looks_of_configured();
  if (looks.empty()) co_return Result<void>();
  const auth::PlainUsers& users = credentials_->configured();
  credentials_->set_keys(co_await around_.environment.offload.run(
      around_.environment.executor, [&users, &looks] { return keys_of_configured(users, std::move(looks)); }));
  co_return Result<void>();
}

const auth::Credentials& Gatekeeper::credentials() const {
  if (credentials_) return *credentials_;
  return broker_.services().credentials;
}

auth::BearerTokens* Gatekeeper::provider() const { return provider_for_doors(around_.options.server.listeners); }

std::optional<Uuid> Gatekeeper::user_id(std::string_view user) const {
  const std::optional<Uuid> known = credentials().user_id(user);
  const auto takes_tokens = [](const server::ListenerOptions& one) { return one.bearer_rules != nullptr; };
  if (known || std::ranges::none_of(around_.options.server.listeners, takes_tokens)) return known;
  return auth::kUserElsewhere;
}

bool Gatekeeper::may(const auth::Caller& caller, auth::Right right, std::string_view topic) const {
  // What SQL writes to topics is written by the node, which may write to its own.
  const bool reads = right == auth::Right::kRead || right == auth::Right::kDescribe || right == auth::Right::kDescribeConfigs;
  if (asks() && !reads && !caller.is_owner && (is_internal_topic(topic) || is_written_by_nodes(topic))) return false;
  // Who may create any topic may create this one.
  return may_on(caller, right, security::topic(topic)) ||
         (right == auth::Right::kCreate && may_on(caller, right, security::kCluster));
}

bool Gatekeeper::may_on_cluster(const auth::Caller& caller, auth::Right right) const {
  return may_on(caller, right, security::kCluster);
}

// Names that do not exist are not kept: people type passwords there.
void Gatekeeper::note_login(const auth::Caller& caller, std::string_view door, bool is_in) const {
  broker_.services().audit.count({.at = around_.environment.clock.wall_ms(),
                                  .who = is_in ? caller.who.text() : "",
                                  .from = caller.host,
                                  .did = "login",
                                  .to = std::string(door),
                                  .outcome = is_in ? "" : "refused"});
}

security::AuditEntry Gatekeeper::entry_of(const auth::Caller& caller, std::string did, std::string what,
                                          std::string outcome) const {
  return {.at = around_.environment.clock.wall_ms(),
          .who = caller.is_owner ? "owner" : caller.who.text(),
          .from = caller.is_owner ? "" : caller.host,
          .did = std::move(did),
          .to = std::move(what),
          .outcome = std::move(outcome)};
}

void Gatekeeper::note_change(const auth::Caller& caller, std::string did, std::string what, std::string refused) const {
  broker_.services().audit.note(entry_of(caller, std::move(did), std::move(what), std::move(refused)));
}

runtime::Task<Result<void>> Gatekeeper::begin_change(auth::Caller caller, std::string did, std::string what) const {
  security::AuditTrail& trail = broker_.services().audit;
  if (!trail.is_required()) co_return Result<void>();
  const std::string refused(name_of(ErrorCode::kPolicyViolation));
  const bool is_stuck = trail.is_stuck();  // then what is refused is only counted
  if (is_stuck) {
    trail.count(entry_of(caller, did, "", refused));
  } else {
    trail.note(entry_of(caller, did, what, security::AuditTrail::kIntentOutcome));
  }
  const Result<void> stored = co_await trail.stored(around_.environment.executor, around_.give_up.token());
  if (stored) co_return stored;
  if (!is_stuck) trail.note(entry_of(caller, std::move(did), std::move(what), refused));
  co_return fail(ErrorCode::kUnavailable, stored.error().message());
}

runtime::Task<void> Gatekeeper::end_change(auth::Caller caller, std::string did, std::string what, std::string refused) const {
  note_change(caller, std::move(did), std::move(what), std::move(refused));
  security::AuditTrail& trail = broker_.services().audit;
  if (trail.is_required()) (void)co_await trail.stored(around_.environment.executor, around_.give_up.token());
}

bool Gatekeeper::may_on(const auth::Caller& caller, auth::Right right, const security::Resource& resource) const {
  if (!asks() || caller.is_owner) return true;
  const security::Authorizer& authorizer = broker_.services().authorizer;
  return !authorizer.is_on() || authorizer.may(caller.who.text(), caller.host, operation_of(right), resource);
}

}  // namespace weir::node
