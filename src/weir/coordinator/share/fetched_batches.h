// Parses the result of a log read: finds the deliverable batches and extracts the bytes of the acquired ones.
#pragma once

#include <span>
#include <vector>

#include "weir/coordinator/share/share_partition.h"
#include "weir/replication/partition.h"

namespace weir::coordinator::share {

struct FetchedBatches {
  struct Location {
    size_t slice;
    size_t from;
    size_t size;
  };
  std::vector<LogBatch> batches;
  std::vector<Location> locations;  // parallel to `batches`
};

// Control batches and batches of the listed aborted transactions are not deliverable. Errors: kCorruptMessage.
Result<FetchedBatches> parse_batches(const replication::FetchedRecords& fetched);
// Returns the bytes of the batches that overlap `acquired`. Adjacent batches are returned as one slice.
std::vector<SharedBytes> bytes_of(const FetchedBatches& read, std::span<const SharedBytes> slices,
                                  std::span<const Acquired> acquired);

}  // namespace weir::coordinator::share
