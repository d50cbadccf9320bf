// One request to a route of ManagementRoutes, and the functions that handle such requests (docs/admin-api.md).
//
// A handler returns its JSON response. Errors: kInvalidArgument for a bad argument, and whatever the brokers return.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "weir/client/cluster.h"
#include "weir/codec/json.h"
#include "weir/http/message.h"

namespace weir::console {

struct ManagementCall {
  client::Cluster& cluster;  // acts as the caller
  const http::Request& request;
  codec::JsonValue arguments;  // an object: the body, or the query parameters of a request without one
  client::Patience patience;

  // A missing argument is an error unless it has a default.
  Result<std::string> text(std::string_view name, const char* otherwise = nullptr) const;
  // Accepts a number or a string of digits. A missing argument is -1.
  Result<int64_t> integer(std::string_view name, int64_t minimum, int64_t maximum) const;
  Result<bool> flag(std::string_view name) const;
  // A missing argument is an empty object.
  Result<const codec::JsonValue*> object(std::string_view name) const;
};

using ManagementResult = runtime::Task<Result<std::string>>;

// topic_management.cc
ManagementResult post_topic(const ManagementCall* call);
ManagementResult delete_topic(const ManagementCall* call);
ManagementResult get_topic_config(const ManagementCall* call);
ManagementResult patch_topic_config(const ManagementCall* call);
ManagementResult get_topic_partitions(const ManagementCall* call);
ManagementResult post_topic_partitions(const ManagementCall* call);
ManagementResult get_topic_groups(const ManagementCall* call);
ManagementResult delete_topic_records(const ManagementCall* call);

// security_management.cc
ManagementResult get_users(const ManagementCall* call);
ManagementResult post_user(const ManagementCall* call);
ManagementResult patch_user(const ManagementCall* call);
ManagementResult delete_user(const ManagementCall* call);
ManagementResult get_acls(const ManagementCall* call);
ManagementResult post_acls(const ManagementCall* call);
ManagementResult delete_acl(const ManagementCall* call);
ManagementResult get_quotas(const ManagementCall* call);
ManagementResult patch_quotas(const ManagementCall* call);

// audit_search.cc
ManagementResult get_audit_entries(const ManagementCall* call);

}  // namespace weir::console
