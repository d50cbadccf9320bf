// Finds schemas by ID for programs that decode records. It reads the topic _schemas over the Kafka protocol, so the client needs
// READ on that topic. It never creates the topic, and does nothing until the first call.
//
// Owner: the caller. Borrows the cluster, which outlives it. It needs no close().
//
// Shard: confined to the cluster's shard. Calls may overlap.
#pragma once

#include <cstdint>
#include <memory>

#include "weir/client/cluster.h"
#include "weir/schema/schema.h"

namespace weir::registry {

class SchemaReader {
 public:
  explicit SchemaReader(client::Cluster& cluster);
  ~SchemaReader();

  // Schemas are cached up to schema::kExpandedBytesMax, and an error for a second (five if the topic is missing).
  // Errors: kNotFound; kInvalidArgument if the stored schema cannot be parsed; kTopicAuthorizationFailed; those of Cluster.
  runtime::Task<Result<std::shared_ptr<const schema::Schema>>> by_id(int32_t id, client::Patience patience);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace weir::registry
