// Deletes the records before a base, in the background, once a counted link has named that base for LogOptions::trim_delay.
//
// Any writer may trim, even a stale one: such a base stays valid whatever is appended later.
#pragma once

#include <vector>

#include "weir/chain/partition_client.h"

namespace weir::chain {

class Trimmer {
 public:
  // `log` provides the topic and is not used for requests.
  Trimmer(const PartitionClient& log, const LogOptions& options);

  // Call it for each link that counts, with the state after that link.
  void observe(const Link& link, const ChainState& state);
  // Trims to each base that was observed, when it is due. Only writers call it.
  void start();
  Task<void> close();

 private:
  struct NamedBase {
    Offset base;
    MonoTime due;
  };

  static Task<void> run(Trimmer* self);
  Task<Result<void>> delete_before(Offset base);
  // Drops the bases that a later one, which is due too, makes redundant.
  void drop_redundant();

  const PartitionClient& log_;
  const LogOptions& options_;
  std::vector<NamedBase> bases_;  // ascending
  Offset newest_ = Offset(0);
  bool is_deleting_ = false;
  runtime::WaitQueue deleted_;
  runtime::StopSource stop_;
  runtime::TaskGroup task_;
};

}  // namespace weir::chain
