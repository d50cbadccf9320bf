#include "weir/replication/fetched_checksums.h"

#include "weir/protocol/fetch.h"
#include "weir/protocol/frame.h"
#include "weir/record/batches.h"

namespace weir::replication {
namespace {

bool batch_checksums_match(const SharedBytes& records) {
  record::Batches batches(records.view());
  for (;;) {
    const Result<std::optional<record::AnyBatch>> batch = batches.next();
    if (!batch || !*batch) return batch.has_value();
    if (!(*batch)->crc_matches()) return false;
  }
}

}  // namespace

bool fetched_checksums_match(const SharedBytes& body, int16_t version) {
  const auto response = protocol::decode<protocol::FetchResponse>(body, version);
  if (!response) return false;
  for (const auto& topic : response->responses) {
    for (const auto& partition : topic.partitions) {
      if (!batch_checksums_match(partition.records.joined())) return false;
    }
  }
  return true;
}

}  // namespace weir::replication
