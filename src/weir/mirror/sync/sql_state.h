// The conditions under which a mirror may copy SQL state (MirrorDefinition::copies_sql), and promote it without --force.
#pragma once

#include "weir/chain/link.h"
#include "weir/mirror/sync/source_reader.h"

namespace weir::mirror {

// Whether the source has its SQL state in topics, and the user may read it. Errors: kInvalidConfig, and those of the client.
Task<Result<void>> check_source_sql(client::Cluster& source, runtime::StopToken stop);
// Whether the source's catalog may take the place of the local one. Pure. Errors: kPolicyViolation.
Result<void> check_local_sql(const metadata::MetadataImage& image, const std::vector<SourceTopic>& source,
                             const std::vector<MirrorTopic>& attached, bool has_no_objects);

// Errors: kUnavailable unless each broker of the source has weir.sql.hold=true.
Task<Result<void>> check_source_hold(client::Cluster& source, runtime::StopToken stop);

// Reads the links of the local job logs. Each check continues where the last one has stopped.
class JobLogCheck {
 public:
  // Errors: kUnavailable unless each log ends with a release or was never initialized.
  Task<Result<void>> check_released(client::Cluster& local, metadata::ImageRef image, runtime::StopToken stop);

 private:
  struct Progress {
    std::optional<chain::ChainState> chain;
    bool is_released = false;
  };

  std::map<Uuid, Progress> logs_;
};

}  // namespace weir::mirror
