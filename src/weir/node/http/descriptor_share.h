// Divides file descriptors between HTTP and the cache of log files, which works at any size. The cache has all that the open
// connections cannot need.
//
// Owner: Web. The cache outlives it.
//
// Shard: runs on the broker shard.
#pragma once

#include <algorithm>

#include "weir/http/server.h"
#include "weir/storage/file_cache.h"

namespace weir::node {

class DescriptorShare final : public http::ConnectionObserver {
 public:
  static constexpr int64_t kFilesMin = 2048;

  // The most that HTTP can get from a cache of `files`, which lends an eighth more than it keeps.
  static int64_t available_to_http(int64_t files) { return std::max<int64_t>(0, files - kFilesMin) / 8 * 9; }

  DescriptorShare(storage::FileCache& cache, int64_t files, const http::Limits& limits)
      : cache_(cache), files_(files), limits_(limits) {}

  void on_connection_count(size_t open) override {
    const int64_t taken = limits_.descriptors(static_cast<int64_t>(open)) * 8 / 9;
    cache_.set_limit(static_cast<size_t>(std::max(kFilesMin, files_ - taken)));
  }

 private:
  storage::FileCache& cache_;
  const int64_t files_;
  const http::Limits limits_;
};

}  // namespace weir::node
