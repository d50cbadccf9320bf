// Keeps the console's stored state in the metadata log, so that all nodes share it.
//
// Owner: any component; it has no state of its own.
//
// Shard: runs on the broker shard.
#pragma once

#include "weir/console/stored_state.h"
#include "weir/metadata/service.h"

namespace weir::node {

class MetadataState final : public console::StoredState {
 public:
  static constexpr Duration kTimeout = 5s;

  MetadataState(runtime::Executor& executor, metadata::MetadataService& metadata, runtime::StopToken stop)
      : executor_(executor), metadata_(metadata), stop_(std::move(stop)) {}

 private:
  runtime::Task<Result<Values>> load() override;
  runtime::Task<Result<void>> store(Changes changes) override;

  runtime::Executor& executor_;
  metadata::MetadataService& metadata_;
  runtime::StopToken stop_;
};

}  // namespace weir::node
