#include "weir/coordinator/share/fetched_batches.h"

#include <algorithm>
#include <set>

#include "weir/record/batch.h"

namespace weir::coordinator::share {
namespace {

// Filters like a read_committed consumer: a transaction is aborted from its first offset to its marker.
class Aborted {
 public:
  explicit Aborted(const std::optional<std::vector<storage::AbortedTransaction>>& all) {
    if (!all) return;
    rows_ = *all;
    std::ranges::sort(rows_, {}, &storage::AbortedTransaction::first_offset);
  }
  bool holds(const record::BatchHeader& batch) {
    while (next_ < rows_.size() && rows_[next_].first_offset <= batch.last_offset()) open_.insert(rows_[next_++].producer_id);
    if (batch.is_control()) open_.erase(batch.producer_id());
    return batch.is_transactional() && !batch.is_control() && open_.contains(batch.producer_id());
  }

 private:
  std::vector<storage::AbortedTransaction> rows_;
  size_t next_ = 0;
  std::set<ProducerId> open_;
};

}  // namespace

Result<FetchedBatches> parse_batches(const replication::FetchedRecords& fetched) {
  FetchedBatches read;
  Aborted aborted(fetched.aborted);
  for (size_t slice = 0; slice < fetched.slices.size(); ++slice) {
    const ByteView bytes = fetched.slices[slice].view();
    for (size_t from = 0; from < bytes.size();) {
      WEIR_TRY(const record::BatchHeader batch, record::BatchHeader::parse(bytes.subspan(from)));
      const bool is_aborted = aborted.holds(batch);
      const bool is_deliverable = !batch.is_control() && batch.record_count() > 0 && !is_aborted;
      read.batches.push_back({batch.base_offset(), batch.last_offset(), is_deliverable});
      read.locations.push_back({slice, from, batch.size_bytes()});
      from += batch.size_bytes();
    }
  }
  return read;
}

std::vector<SharedBytes> bytes_of(const FetchedBatches& read, std::span<const SharedBytes> slices,
                                  std::span<const Acquired> acquired) {
  std::vector<SharedBytes> bytes;
  std::optional<FetchedBatches::Location> run;
  const auto end_run = [&] {
    if (run) bytes.push_back(slices[run->slice].slice(run->from, run->size));
    run.reset();
  };
  auto range = acquired.begin();
  for (size_t i = 0; i < read.batches.size(); ++i) {
    while (range != acquired.end() && range->last < read.batches[i].first) ++range;
    if (range == acquired.end()) break;
    if (read.batches[i].last < range->first) continue;
    const FetchedBatches::Location& location = read.locations[i];
    const bool is_contiguous = run && run->slice == location.slice && run->from + run->size == location.from;
    if (is_contiguous) {
      run->size += location.size;
    } else {
      end_run();
      run = location;
    }
  }
  end_run();
  return bytes;
}

}  // namespace weir::coordinator::share
