// The limits of an HTTP listener: the weir.http.max.* options. Pure.
#pragma once

#include <cstdint>

namespace weir::http {

struct Limits {
  // Of the smaller listeners, and of any listener however few file descriptors there are.
  static constexpr int64_t kBaseConnections = 256;
  // Accepted above `connections`. Admitted requests cannot occupy these, so health checks find one.
  static constexpr int64_t kSpareConnections = 64;
  // The web console's concurrent reads from the SQL process.
  static constexpr int64_t kEngineReads = 256;

  int64_t connections = 20'000;
  int64_t streams = 10'000;
  int64_t requests = 512;
  int64_t uploads = 384;
  uint64_t upload_bytes = 128 << 20;
  int64_t user_percent = 75;
  bool lacks_descriptors = false;  // fit_descriptors() has lowered `connections`

  // The part of a pool that one user may hold; at least 1.
  int64_t share_of(int64_t pool) const;
  // For `open` connections. Includes the sockets to the SQL process.
  int64_t descriptors(int64_t open) const;
  // Lowers `connections` to fit, but not below kBaseConnections.
  void fit_descriptors(int64_t available);
};

}  // namespace weir::http
