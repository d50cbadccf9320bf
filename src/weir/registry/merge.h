// Adds the schemas of one registry to another, with the same IDs and versions. Only write_records() does I/O.
#pragma once

#include "weir/client/cluster.h"
#include "weir/registry/subjects.h"

namespace weir::registry {

struct MergeOptions {
  bool follows_source = false;  // also copy soft deletes, and replace compatibility levels
  bool shares_history = false;  // an ID that the target has deleted permanently had the same meaning in both
};

struct MergePlan {
  std::vector<SchemasRecord> records;
  size_t versions = 0;
  // The first version that is omitted because it has another meaning in the target, such as "schema ID 7 stands for".
  std::string conflict;
};

// `source` must have the ID. Two registries can spell one schema differently.
bool has_same_schema(const Subjects& source, const Subjects& target, int32_t id);
MergePlan plan_merge(const Subjects& source, const Subjects& target, MergeOptions options);
// `timeout` applies to each record.
runtime::Task<Result<void>> write_records(client::Cluster& cluster, std::vector<SchemasRecord> records, Duration timeout,
                                          runtime::StopToken stop);

}  // namespace weir::registry
