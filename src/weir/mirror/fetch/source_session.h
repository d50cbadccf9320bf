// The connection and the fetch session for the partitions that one source broker leads.
//
// Owner: MirrorFetcher, for as long as its Source is open.
//
// Invariants:
// - It holds at most two responses: one that is being written, and the next.
// - A round is sorted by key, and a Fetch names at least one partition.
#pragma once

#include "weir/mirror/fetch/partition_copy.h"

namespace weir::mirror {

class SourceSession {
 public:
  using Copies = std::vector<std::shared_ptr<PartitionCopy>>;

  SourceSession(FetchContext& context, client::Cluster& cluster, BrokerId broker, runtime::StopToken stop)
      : context_(context), cluster_(cluster), broker_(broker), stop_(std::move(stop)) {}

  // `copies` is sorted by key.
  void assign(Copies copies) { copies_ = std::move(copies); }
  static Task<void> run(SourceSession* self);

 private:
  struct Requested {
    std::shared_ptr<PartitionCopy> copy;
    uint64_t attempt;
    OffsetRange offsets{kNoOffset, kNoOffset};
    Offset promotion_offset = kNoOffset;

    bool is_current() const { return copy->attempt() == attempt; }
  };
  using Round = std::vector<Requested>;

  Round select(PartitionCopy::Need need) const;
  // Null if the partition was not requested, or has started over since.
  static Requested* find(Round& round, std::string_view topic, PartitionIndex index);
  rpc::Patience patience() const { return cluster_.one_attempt({Deadline::never(), stop_}); }
  Task<Result<void>> step();
  Task<Result<void>> locate(Round round);
  Task<Result<void>> refresh_ends();
  Task<Result<void>> list_offsets(Round& round, int64_t timestamp);
  Task<Result<void>> find_promotion_offsets(Round& round);
  void limit_backlog(Round& round) const;
  protocol::FetchRequest make_request(const Round& round, int16_t version);
  Task<Result<void>> fetch(Round round);
  Task<size_t> apply(Round& round, protocol::FetchResponse response);

  FetchContext& context_;
  client::Cluster& cluster_;
  const BrokerId broker_;
  const runtime::StopToken stop_;
  Copies copies_;
  Copies unwritten_;
  rpc::ConnectionPtr connection_;
  client::FetchSession session_;
  int16_t version_ = 0;
  size_t behind_max_ = SIZE_MAX;
  size_t full_requests_ = 0;
  MonoTime next_ends_{};
  MonoTime next_step_{};
};

}  // namespace weir::mirror
