// The schema registry of one node: serves Confluent's REST API from the topic _schemas (docs/internals/registry.md).
//
// Owner: the node's HTTP component. All constructor arguments outlive it. `cluster` acts as the node itself.
//
// Shard: confined to the cluster's shard. Requests may overlap.
#pragma once

#include <memory>
#include <string_view>

#include "weir/auth/access_control.h"
#include "weir/http/message.h"

namespace weir::client {
class Cluster;
}

namespace weir::registry {

inline constexpr std::string_view kRootPath = "/registry";
inline constexpr std::string_view kContentType = "application/vnd.schemaregistry.v1+json";
inline constexpr uint64_t kRequestBytesMax = 4 << 20;

// Whether the path is kRootPath or below it.
bool is_registry_path(std::string_view path);
// {"error_code": ..., "message": ...}. The HTTP status is the first three digits of `code`.
http::Response error_response(int32_t code, std::string_view message);

class Registry {
 public:
  Registry(client::Cluster& cluster, const auth::AccessControl& access_control);
  // For the node's own use: every request is allowed, and none is audited.
  explicit Registry(client::Cluster& cluster);
  ~Registry();

  // The request's path must satisfy is_registry_path().
  runtime::Task<http::Response> handle(auth::Caller caller, http::Request request);
  // Makes current and later requests fail promptly.
  void request_stop();

 private:
  class Store;
  const auth::AccessControl* access_control_ = nullptr;
  std::unique_ptr<Store> store_;
};

}  // namespace weir::registry
