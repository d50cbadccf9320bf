// DescribeUserScramCredentials 0: lists users with their mechanisms and iteration counts.
// - A null or empty list means all users.
// - RESOURCE_NOT_FOUND for a user without credentials; DUPLICATE_RESOURCE for a user listed twice.
// - weir_details adds the IDs of the users, and the removed and the mirrored users. weir_keys adds the stored keys, and is
// audited.
#include <map>

#include "weir/metadata/mirrored_users.h"
#include "weir/metadata/removed_users.h"
#include "weir/protocol/describe_user_scram_credentials.h"
#include "weir/server/audit/changes.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {
namespace {

using protocol::DescribeUserScramCredentialsResponse;
using UserResult = DescribeUserScramCredentialsResponse::DescribeUserScramCredentialsResult;

UserResult describe_scram_user(const HandlerContext& context, const protocol::DescribeUserScramCredentialsRequest& request,
                               const std::string& user) {
  UserResult result;
  result.user = user;
  result.error_message.reset();
  for (const int8_t mechanism : {int8_t{1}, int8_t{2}}) {
    const metadata::ScramCredential* const credential = context.image().scram.find(metadata::ScramKey{mechanism, user});
    if (credential == nullptr) continue;
    auto& info = result.credential_infos.emplace_back();
    info.mechanism = mechanism;
    info.iterations = credential->iterations;
    if (request.weir_details) result.weir_user = credential->user;
    if (!request.weir_keys) continue;
    info.weir_salt = SharedBytes::copy_of(credential->salt);
    info.weir_stored_key = SharedBytes::copy_of(credential->stored_key);
    info.weir_server_key = SharedBytes::copy_of(credential->server_key);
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
  response.weir_has_details = request.weir_details;
  if (request.weir_details) {
    response.weir_removed_users = metadata::removed_users(context.image());
    for (const MirroredUser& user : metadata::mirrored_users(context.image()))
      response.weir_mirrored_users.push_back(user.encode());
  }
  if (request.weir_keys && context.services().audit.is_enabled())
    audit::AuditEntries(context, "DescribeUserScramCredentials").add("users", "stored keys read", ErrorCode::kNone);
  std::map<std::string, int> wanted;
  if (request.users) {
    for (const auto& user : *request.users) ++wanted[user.name];
  }
  if (wanted.empty()) {
    for (const auto& [key, credential] : context.image().scram) wanted[key.user] = 1;
  }
  for (const auto& [user, times] : wanted) {
    if (times == 1) {
      response.results.push_back(describe_scram_user(context, request, user));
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
