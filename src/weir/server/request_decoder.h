// Decodes the Produce and Fetch requests of a connection on the shard that has read them. Any other frame, and a malformed one,
// is left to the control shard.
//
// Owner: Connection, once it has left the control shard.
//
// Shard: decode() runs on the connection's shard during a read. The other functions run on the control shard between two reads.
#pragma once

#include <memory>
#include <vector>

#include "weir/server/decoded_request.h"

namespace weir::server {

class RequestDecoder {
 public:
  // Decoded requests are not in the budget of requests. Those of one read beyond this are left to the control shard.
  static constexpr size_t kRequestsMax = 256;

  // Must precede every read, on whichever shard that runs.
  void prepare();
  void decode(const SharedBytes& frame, TimestampMs now);
  // Returns null if `frame` was not decoded. Frames are taken in the order in which they were read.
  std::shared_ptr<DecodedRequest> take(const SharedBytes& frame);

  BatchPrecheck& precheck() { return precheck_; }

 private:
  struct Entry {
    const std::byte* frame;
    std::shared_ptr<DecodedRequest> request;
  };

  BatchPrecheck precheck_;
  std::vector<Entry> entries_;  // of the last read
  size_t taken_ = 0;
};

}  // namespace weir::server
