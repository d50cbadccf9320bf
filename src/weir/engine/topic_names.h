// The names of the topics and the group through which processes share their SQL objects.
#pragma once

#include <cstdint>
#include <string>

#include "weir/base/weir_topics.h"

namespace weir::engine {

class TopicNames {
 public:
  // `group` is that of `weir sql run --group`, or empty for the nodes of a Weir cluster.
  explicit TopicNames(const std::string& group)
      : group_(group.empty() ? kSqlGroup : group),
        prefix_(group.empty() ? std::string(kSqlTopicPrefix) : group + "-"),
        job_prefix_(prefix_ + (group.empty() ? "job_" : "job-")) {}

  const std::string& group() const { return group_; }
  std::string catalog() const { return prefix_ + "catalog"; }
  std::string status() const { return prefix_ + "status"; }
  // Exists only while a backup reads the directory of a single node (directory_export.h).
  std::string exports() const { return prefix_ + "export"; }
  const std::string& job_prefix() const { return job_prefix_; }
  std::string job(uint64_t id) const { return job_prefix_ + std::to_string(id); }

 private:
  std::string group_;
  std::string prefix_;
  std::string job_prefix_;
};

}  // namespace weir::engine
