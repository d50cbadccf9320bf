#include "weir/backup/access.h"

#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/amounts.h"
#include "weir/base/crc32c.h"
#include "weir/runtime/private_file.h"

namespace weir::backup {
namespace {

constexpr uint64_t kAccessFileBytesMax = uint64_t{1} << 30;

template <typename Part>
bool is_part_denied(const Result<Part>& part) {
  return !part && part.error().code() == ErrorCode::kClusterAuthorizationFailed;
}

template <typename Part>
Result<void> take_access_part(Result<Part> part, std::string_view name, Part& to, ReadAccess& read) {
  if (part) {
    to = std::move(*part);
  } else if (is_part_denied(part)) {
    read.denied.emplace_back(name);
  } else if (part.error().code() == ErrorCode::kSecurityDisabled) {
    read.access.has_authorizer = false;
  } else if (part.error().code() != ErrorCode::kUnsupportedVersion) {
    return fail(part.error().within(fmt::format("cannot read the {}", name)));
  }
  return {};
}

}  // namespace

std::string Access::summary() const {
  std::string text;
  const auto add = [&text](size_t count, std::string_view what) {
    if (count > 0) text += ", " + counted(count, what);
  };
  add(directory.users.size(), "user");
  add(acls.size(), "ACL");
  add(quotas.size(), "quota");
  return text;
}

Task<Result<ReadAccess>> read_access(command::ClientContext* context, bool with_keys) {
  client::Cluster& cluster = context->cluster;
  ReadAccess read;
  Access& access = read.access;
  Result<client::UserDirectory> users = co_await client::describe_users(cluster, with_keys, context->patience());
  if (with_keys && is_part_denied(users)) {
    users = co_await client::describe_users(cluster, false, context->patience());
    if (users && !users->users.empty()) read.denied.emplace_back("credentials");
  }
  WEIR_CO_CHECK(take_access_part(std::move(users), "users", access.directory, read));
  auto acls = co_await client::describe_acls(cluster, client::AclFilter(), context->patience());
  WEIR_CO_CHECK(take_access_part(std::move(acls), "ACLs", access.acls, read));
  auto quotas = co_await client::describe_quotas(cluster, context->patience());
  WEIR_CO_CHECK(take_access_part(std::move(quotas), "quotas", access.quotas, read));
  if (!access.has_authorizer || (with_keys && access.is_empty())) co_return read;
  WEIR_CO_TRY(client::AuthorizerSettings settings, co_await client::describe_authorizer(cluster, context->patience()));
  access.super_users = std::move(settings.super_users);
  read.may_allow_without_acl = settings.may_allow_without_acl;
  co_return read;
}

Task<Result<Access>> back_up_access(command::ClientContext* context, std::string dir, Manifest* manifest) {
  WEIR_CO_TRY(ReadAccess read, co_await read_access(context, true));
  if (!read.denied.empty()) {
    manifest->omissions.push_back(
        fmt::format("{} are not included: the user may not read them; run the backup as a super user, or use --no-users",
                    fmt::join(read.denied, ", ")));
  }
  if (read.access.is_empty()) co_return Access();
  const std::string text = access_text(read.access);
  WEIR_CO_CHECK(parse_access(text));  // a name may not be UTF-8
  WEIR_CO_CHECK(co_await runtime::write_private_file(context->env.disk, fmt::format("{}/{}", dir, kAccessFile), to_bytes(text)));
  manifest->access_crc = crc32c(as_bytes(text));
  co_return std::move(read.access);
}

Task<Result<Access>> read_saved_access(runtime::Disk* disk, std::string dir, uint32_t crc) {
  WEIR_CO_TRY(const Bytes bytes, co_await runtime::read_file(*disk, fmt::format("{}/{}", dir, kAccessFile), kAccessFileBytesMax));
  if (crc32c(bytes) == crc) co_return parse_access(as_text(bytes));
  co_return fail(ErrorCode::kMalformedFile, fmt::format("{} does not have the checksum that backup.json records", kAccessFile));
}

}  // namespace weir::backup
