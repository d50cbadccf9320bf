// The schema registry in scenario "power": two clients register versions of their own subjects over HTTP, at random nodes.
//
// Invariants: every acknowledged schema keeps its ID and version, and no ID is given to two schemas.
#pragma once

#include <map>

#include "power_load.h"
#include "weir/codec/json.h"

namespace weir::sim {

class RegistryLoad final : public PowerLoad {
 public:
  explicit RegistryLoad(const RunRequest& request) : PowerLoad("registry", request) {}

  uint64_t acknowledged() const override { return schemas_.size(); }

 private:
  struct Schema {
    std::string subject;
    int version = 0;
    std::string text;
  };

  runtime::Task<void> run(client::Cluster* cluster) override;
  static runtime::Task<void> register_versions(RegistryLoad* self, runtime::Environment env, std::string subject);
  runtime::Task<void> check_schema(runtime::Environment env, int32_t id);
  // Sends a GET, or a POST of `body`, until the response is not a server error. Returns the body of the response.
  runtime::Task<codec::JsonValue> call(runtime::Environment env, std::string path, std::string body);

  std::map<int32_t, Schema> schemas_;  // acknowledged, by ID
};

}  // namespace weir::sim
