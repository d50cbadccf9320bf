// Reads another schema registry through its REST API, a few subjects at a time.
//
// Owner: SchemaCopier. Calls must not overlap.
#pragma once

#include "weir/mirror/sync/destination.h"
#include "weir/registry/subjects.h"

namespace weir::mirror {

class SourceRegistry {
 public:
  SourceRegistry(const Destination& destination, SourceFactory& sources, MirrorDefinition mirror, runtime::StopToken stop)
      : destination_(destination), sources_(sources), mirror_(std::move(mirror)), stop_(std::move(stop)) {}

  bool is_for(const MirrorDefinition& mirror) const {
    return mirror.registry == mirror_.registry && mirror.source_config == mirror_.source_config;
  }

  // Lists all subjects for read_pending().
  Task<Result<void>> begin_scan();
  // Adds the subjects of the next ID, which a scan of a large registry would find much later.
  Task<void> probe_next_id();
  // Begins no subject after `limit`.
  Task<Result<void>> read_pending(MonoTime limit);
  bool has_pending() const { return !pending_.empty(); }

  const registry::Subjects& subjects() const { return subjects_; }
  // The subjects of other contexts.
  const std::vector<std::string>& skipped() const { return skipped_; }

 private:
  Task<Result<void>> open_client();
  // Status 404 is a JSON null.
  Task<Result<codec::JsonValue>> get(std::string path);
  Task<Result<void>> read_versions(std::string subject);
  Task<Result<void>> read_config(std::string subject);

  const Destination& destination_;
  SourceFactory& sources_;
  const MirrorDefinition mirror_;
  const runtime::StopToken stop_;
  std::unique_ptr<http::Client> client_;  // null after an error, so that the secrets are read again
  std::string authorization_;
  registry::Subjects subjects_;
  std::vector<std::string> pending_;  // the next one is last
  std::vector<std::string> skipped_;
};

}  // namespace weir::mirror
