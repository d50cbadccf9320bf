// Finds and registers schemas through Confluent's REST API: in the process for the cluster's own registry, and over HTTP for an
// external one. The cluster's registry is used with the node's permissions, so callers authorize subjects themselves.
//
// Owner: EngineContext, on the engine's shard.
//
// Errors: as in streams/schema_registries.h.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "weir/codec/json.h"
#include "weir/http/client.h"
#include "weir/registry/registry.h"
#include "weir/streams/schema_registries.h"

namespace weir::engine {

struct EngineContext;

class RegistryClient final : public streams::SchemaRegistries {
 public:
  explicit RegistryClient(EngineContext& context);

  Task<Result<streams::RegisteredSchema>> by_id(streams::RegistryLocation registry, int32_t id,
                                                client::Patience patience) override;
  Task<Result<streams::RegisteredSchema>> latest(streams::RegistryLocation registry, std::string subject,
                                                 client::Patience patience) override;
  Task<Result<std::vector<streams::RegisteredSchema>>> earlier(streams::RegistryLocation registry, std::string subject,
                                                               int32_t id, client::Patience patience) override;
  Task<Result<int32_t>> add(streams::RegistryLocation registry, std::string subject, std::shared_ptr<const schema::Schema> schema,
                            client::Patience patience) override;

  // While a mirror copies the cluster's registry, that has the schemas of the source as of `time`. A record can arrive before its
  // schema, so by_id() fails with kOperationNotAttempted until `time` has passed the first request for an unknown ID.
  void set_mirrored_until(std::optional<MonoTime> time);

  void request_stop() {
    own_.request_stop();
    clients_.clear();
  }

 private:
  static constexpr size_t kCachedSchemasMax = 10'000;
  static constexpr size_t kClientsMax = 16;
  static constexpr size_t kCachedSubjectsMax = 100;

  struct SubjectHistory {
    std::string numbers;  // the list of versions, as the registry returned it
    std::vector<streams::RegisteredSchema> versions = {};
    std::set<int32_t> requested = {};  // the IDs that were in use before the versions were read
  };
  Task<Result<SubjectHistory>> read_history(const streams::RegistryLocation* registry, std::string subject, SubjectHistory cached,
                                            int32_t id, client::Patience patience);
  // Empties the caches if the cluster's registry has been replaced. Returns the first part of their keys.
  Task<std::string> cache_key(const streams::RegistryLocation* registry, client::Patience patience);

  // Sends GET, or POST if `body` is not empty.
  Task<Result<codec::JsonValue>> call(const streams::RegistryLocation* registry, std::string path, std::string body,
                                      client::Patience patience);
  Task<Result<http::Response>> send(const streams::RegistryLocation* registry, http::Request request, Deadline deadline);
  // Gets a schema and its references. The ID is 0 if the response has none.
  Task<Result<streams::RegisteredSchema>> fetch(const streams::RegistryLocation* registry, std::string path,
                                                client::Patience patience);

  EngineContext& context_;
  registry::Registry own_;
  // By URL and CA file. A request shares its client, so that an entry can be removed at any time.
  std::map<std::pair<std::string, std::string>, std::shared_ptr<http::Client>> clients_;
  Uuid own_topic_;
  std::optional<MonoTime> mirrored_until_;
  std::map<int32_t, MonoTime> missed_at_;                                                   // by ID
  std::map<std::pair<std::string, int32_t>, std::shared_ptr<const schema::Schema>> cache_;  // by URL and login, and ID
  std::map<std::pair<std::string, std::string>, SubjectHistory> histories_;                 // the same, by subject
};

}  // namespace weir::engine
