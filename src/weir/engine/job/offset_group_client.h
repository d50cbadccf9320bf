// Reads and writes the groups in which views, sinks and alerts publish their offsets (offset_groups.h).
//
// Several deployments can use one cluster, and have objects of the same name. The metadata of each offset therefore names its
// publisher. The first to commit gets the group weir-sql.NAME, and any other uses weir-sql.NAME@PUBLISHER.
//
// Owner: OffsetGroups, on the engine's shard.
//
// Errors: those of client::GroupAdmin.
#pragma once

#include <string>
#include <vector>

#include "weir/client/coordinator.h"
#include "weir/engine/context.h"

namespace weir::engine {

// How new offsets are combined with those that the group has.
enum class OffsetMerge : uint8_t { kReplace, kKeepLower, kKeepExisting };

class OffsetGroupClient {
 public:
  explicit OffsetGroupClient(EngineContext& context) : context_(context) {}

  // Empty if the object has no group.
  Task<Result<client::CommittedOffsets>> read(std::string object, client::Patience patience);
  // Writes nothing if the group already has the result.
  Task<Result<void>> write(std::string object, client::CommittedOffsets offsets, OffsetMerge merge, client::Patience patience);
  Task<Result<void>> remove(std::string object, client::Patience patience);
  // The names of the objects that may have a group of this publisher.
  Task<Result<std::vector<std::string>>> list(client::Patience patience);

 private:
  struct Group {
    std::string id;
    client::CommittedOffsets offsets;
  };

  bool is_own(const client::CommittedOffsets& offsets) const;
  Task<Result<Group>> find(std::string object, client::Patience patience);

  EngineContext& context_;
  // A commit waits for replication, and must not delay other requests.
  const rpc::Lane lane_ = context_.cluster.own_lane();
};

}  // namespace weir::engine
