// DescribeUserScramCredentials 0: lists users with their mechanisms and iteration counts, never their secrets.
// - A null or empty list means all users.
// - RESOURCE_NOT_FOUND for a user without credentials; DUPLICATE_RESOURCE for a user listed twice.
#include <map>

#include "weir/protocol/describe_user_scram_credentials.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {
namespace {

using protocol::DescribeUserScramCredentialsResponse;
using UserResult = DescribeUserScramCredentialsResponse::DescribeUserScramCredentialsResult;

UserResult describe_scram_user(const HandlerContext& context, const std::string& user) {
  UserResult result;
  result.user = user;
  result.error_message.reset();
  for (const auto& [key, credential] : context.image().scram) {
    if (key.user == user) result.credential_infos.push_back({.mechanism = key.mechanism, .iterations = credential.iterations});
  }
  if (result.credential_infos.empty()) {
    result.error_code = ErrorCode::kResourceNotFound;
    result.error_message = fmt::format("Attempt to describe a user credential that does not exist: {}", user);
  }
  return result;
}

}  // namespace

Task<DescribeUserScramCredentialsResponse> describe_user_scram_credentials(
    HandlerContext& context, const protocol::DescribeUserScramCredentialsRequest& request) {
  DescribeUserScramCredentialsResponse response;
  response.error_message.reset();
  std::map<std::string, int> wanted;
  if (request.users) {
    for (const auto& user : *request.users) ++wanted[user.name];
  }
  if (wanted.empty()) {
    for (const auto& [key, credential] : context.image().scram) wanted[key.user] = 1;
  }
  for (const auto& [user, times] : wanted) {
    if (times == 1) {
      response.results.push_back(describe_scram_user(context, user));
      continue;
    }
    UserResult& result = response.results.emplace_back();
    result.user = user;
    result.error_code = ErrorCode::kDuplicateResource;
    result.error_message = fmt::format("Cannot describe SCRAM credentials for the same user twice in a single request: {}", user);
  }
  co_return response;
}

}  // namespace weir::server
