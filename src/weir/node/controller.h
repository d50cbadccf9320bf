// The component that runs the metadata service: this node's member of the KRaft quorum and its metadata image.
#pragma once

#include <memory>

#include "weir/metadata/service.h"
#include "weir/node/component.h"
#include "weir/node/directories.h"

namespace weir::node {

class Controller final : public Component {
 public:
  Controller(NodeContext& context, const Directories& directories) : context_(context), directories_(directories) {}

  Task<Result<void>> open() override;
  Task<Result<void>> stop() override;

  metadata::MetadataService& metadata() const { return *metadata_; }

 private:
  Task<Result<void>> check_can_bootstrap() const;

  NodeContext& context_;
  const Directories& directories_;
  std::unique_ptr<metadata::MetadataService> metadata_;
};

}  // namespace weir::node
