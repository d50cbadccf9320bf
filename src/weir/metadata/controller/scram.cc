#include "weir/metadata/controller/request_decisions.h"

#include <algorithm>
#include <iterator>

#include "weir/auth/scram.h"
#include "weir/metadata/controller/tokens.h"
#include "weir/metadata/removed_users.h"

namespace weir::metadata {
namespace {

using Upsertion = protocol::AlterUserScramCredentialsRequest::ScramCredentialUpsertion;
using Removal = protocol::AlterUserScramCredentialsRequest::ScramCredentialDeletion;

Bytes as_owned(const SharedBytes& bytes) { return {bytes.view().begin(), bytes.view().end()}; }

std::optional<auth::Hash> hash_of(int8_t mechanism) {
  if (mechanism == 1) return auth::Hash::kSha256;
  if (mechanism == 2) return auth::Hash::kSha512;
  return std::nullopt;
}

Result<auth::Hash> check_user(const std::string& name, int8_t mechanism) {
  if (name.empty()) return fail(ErrorCode::kUnacceptableCredential, "Username must not be empty");
  // The name would be ambiguous with the ACL wildcard User:*.
  if (name == "*") return fail(ErrorCode::kUnacceptableCredential, "the user name * is reserved for the ACL wildcard");
  const std::optional<auth::Hash> hash = hash_of(mechanism);
  if (!hash) return fail(ErrorCode::kUnsupportedSaslMechanism, "Unknown SCRAM mechanism");
  return *hash;
}

Result<MetadataRecord> removal_record(const MetadataImage& image, const Removal& removal) {
  WEIR_CHECK(check_user(removal.name, removal.mechanism));
  if (!image.scram.contains(ScramKey{removal.mechanism, removal.name})) {
    return fail(ErrorCode::kResourceNotFound, "Attempt to delete a user credential that does not exist");
  }
  return MetadataRecord(protocol::RemoveUserScramCredentialRecord{.name = removal.name, .mechanism = removal.mechanism});
}

bool has_other_password(const MetadataImage& image, const Removal& removal) {
  return std::ranges::any_of(
      image.scram, [&](const auto& entry) { return entry.key.user == removal.name && entry.key.mechanism != removal.mechanism; });
}

// The ID of an existing user, or a new ID.
Uuid user_of(const ControllerContext& context, const std::string& name) {
  for (const int8_t mechanism : {int8_t{1}, int8_t{2}}) {
    const ScramCredential* const known = context.image.scram.find(ScramKey{mechanism, name});
    if (known != nullptr) return known->user;
  }
  return context.random.uuid();
}

// A restore replaces no password, and does not add one to another user of the same name. It can be repeated.
Result<auth::ScramKeys> restored_keys(const MetadataImage& image, auth::Hash hash, const Upsertion& upsertion) {
  auth::ScramKeys keys{as_owned(upsertion.salt), as_owned(upsertion.weir_stored_key), as_owned(upsertion.weir_server_key),
                       upsertion.weir_iterations};
  if (keys.stored_key.size() != auth::digest_bytes(hash) || keys.server_key.size() != auth::digest_bytes(hash))
    return fail(ErrorCode::kUnacceptableCredential, "the stored keys do not have the size of the mechanism's hash");
  for (const int8_t mechanism : {int8_t{1}, int8_t{2}}) {
    const ScramCredential* const known = image.scram.find(ScramKey{mechanism, upsertion.name});
    if (known == nullptr) continue;
    if (known->user != upsertion.weir_user || (mechanism == upsertion.mechanism && known->stored_key != keys.stored_key))
      return fail(ErrorCode::kDuplicateResource, "a user of that name already exists");
  }
  return keys;
}

Result<MetadataRecord> credential_record(const ControllerContext& context, const Upsertion& upsertion) {
  WEIR_TRY(const auth::Hash hash, check_user(upsertion.name, upsertion.mechanism));
  const bool is_restored = upsertion.weir_iterations != 0;
  const int32_t iterations = is_restored ? upsertion.weir_iterations : upsertion.iterations;
  if (iterations < kScramIterationsMin) return fail(ErrorCode::kUnacceptableCredential, "Too few iterations");
  if (iterations > kScramIterationsMax) return fail(ErrorCode::kUnacceptableCredential, "Too many iterations");
  auth::ScramKeys keys;
  if (is_restored) {
    WEIR_TRY(keys, restored_keys(context.image, hash, upsertion));
  } else {
    keys = auth::keys_from_salted_password(hash, upsertion.salted_password.view(), as_owned(upsertion.salt), iterations);
  }
  protocol::UserScramCredentialRecord record;
  record.name = upsertion.name;
  record.mechanism = upsertion.mechanism;
  record.salt = SharedBytes::copy_of(keys.salt);
  record.stored_key = SharedBytes::copy_of(keys.stored_key);
  record.server_key = SharedBytes::copy_of(keys.server_key);
  record.iterations = keys.iterations;
  record.weir_user = is_restored ? upsertion.weir_user : user_of(context, upsertion.name);
  return MetadataRecord(std::move(record));
}

}  // namespace

Decision<protocol::AlterUserScramCredentialsResponse> alter_user_scram_credentials(
    const ControllerContext& context, const protocol::AlterUserScramCredentialsRequest& request) {
  Decision<protocol::AlterUserScramCredentialsResponse> decision;
  Mentions<std::string> mentions;
  for (const Removal& removal : request.deletions) mentions.count(removal.name);
  for (const Upsertion& upsertion : request.upsertions) mentions.count(upsertion.name);
  const auto add_result = [&](const std::string& user, const auto& decide) {
    const Mention mention = mentions.next(user);
    if (mention == Mention::kRepeated) return;
    Result<MetadataRecord> record =
        mention == Mention::kFirstOfMany
            ? fail(ErrorCode::kDuplicateResource, "A user credential cannot be altered twice in the same request")
            : decide();
    auto& result = decision.response.results.emplace_back();
    result.user = user;
    result.error_message.reset();
    if (record)
      decision.records.push_back(std::move(*record));
    else
      set_error(result, record.error());
  };
  for (const Removal& removal : request.deletions) {
    const size_t before = decision.records.size();
    add_result(removal.name, [&] { return removal_record(context.image, removal); });
    if (decision.records.size() > before && !has_other_password(context.image, removal)) {
      std::ranges::move(remove_tokens_of(context.image, removal.name), std::back_inserter(decision.records));
      note_user_removed(context.image, removal.name, decision.records);
    }
  }
  for (const Upsertion& upsertion : request.upsertions) {
    const size_t before = decision.records.size();
    add_result(upsertion.name, [&] { return credential_record(context, upsertion); });
    if (decision.records.size() == before) continue;
    note_user_added(context.image, upsertion.name, decision.records);
    std::vector<MetadataRecord> tokens = remove_tokens_of(context.image, upsertion.name);
    decision.response.results.back().weir_tokens_left = upsertion.weir_ends_tokens ? 0 : static_cast<int32_t>(tokens.size());
    if (upsertion.weir_ends_tokens) std::ranges::move(tokens, std::back_inserter(decision.records));
  }
  return decision;
}

}  // namespace weir::metadata
