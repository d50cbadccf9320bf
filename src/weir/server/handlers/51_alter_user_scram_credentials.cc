// AlterUserScramCredentials 0: sets and deletes SCRAM credentials, with a result for each user. Forwarded to the controller
// (metadata/controller/scram.h).
#include <set>

#include "weir/protocol/alter_user_scram_credentials.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {

Task<protocol::AlterUserScramCredentialsResponse> alter_user_scram_credentials(
    HandlerContext& context, const protocol::AlterUserScramCredentialsRequest& request) {
  auto decided = co_await context.controller().send(request, context.for_controller());
  if (decided) co_return std::move(*decided);
  std::set<std::string> users;
  for (const auto& removal : request.deletions) users.insert(removal.name);
  for (const auto& upsertion : request.upsertions) users.insert(upsertion.name);
  protocol::AlterUserScramCredentialsResponse rejected;
  for (const std::string& user : users) {
    rejected.results.push_back({.user = user, .error_code = decided.error().code(), .error_message = decided.error().message()});
  }
  co_return rejected;
}

}  // namespace weir::server
