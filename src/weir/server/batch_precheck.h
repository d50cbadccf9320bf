// Validates the batches of Produce requests on the shard that has read them, so that the control shard only appends them.
//
// It knows the validation rules of the topics that its connection has already produced to, and was therefore authorized for. The
// Produce handler uses a result only if the rules still hold; otherwise, and for an invalid batch, it validates the batch itself.
//
// Owner: RequestDecoder.
//
// Shard: check() runs on the connection's shard. note_rules() may run meanwhile on the control shard, and the other functions run
// there between two calls of check().
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "weir/base/uuid.h"
#include "weir/protocol/produce.h"
#include "weir/record/validate.h"

namespace weir::server {

struct PrecheckedBatch {
  record::ValidationRules rules;
  const std::byte* records;  // where they are in the request
  record::CheckedBatch checked;
};

class BatchPrecheck {
 public:
  static constexpr size_t kTopicsMax = 1024;  // beyond this, it forgets all of them
  // Recompressed batches are not in the budget of requests. Those of one read beyond this are left to the handler.
  static constexpr size_t kRecompressedBytesMax = 16 << 20;

  // A topic as a request names it: by ID, or by name.
  using Topic = std::pair<Uuid, std::string>;

  void note_rules(Topic topic, const record::ValidationRules& rules);
  // Must precede the calls of check() for one read.
  void prepare();
  // Returns the valid batches of the topics that it knows, in the order of the request.
  std::vector<PrecheckedBatch> check(const protocol::ProduceRequest& request, TimestampMs now);

 private:
  std::map<Topic, record::ValidationRules> noted_;  // since prepare()
  std::map<Topic, record::ValidationRules> rules_;
  size_t recompressed_bytes_ = 0;
};

}  // namespace weir::server
