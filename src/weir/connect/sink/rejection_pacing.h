// When a sink sends its pending rows again, and how it slows down for a target that rejects every row. Performs no I/O.
//
// Owner: ConnectorSinkWriter.
//
// Invariants: pending rows never delay other rows. Only commits of new rows, of which the target accepts none, do.
#pragma once

#include "weir/base/time.h"
#include "weir/runtime/random.h"

namespace weir::connect {

struct CommitOutcome {
  bool is_retry = false;
  bool had_pending_rows = false;  // before the commit
  bool has_rejected = false;      // rows that are pending now
  bool has_accepted = false;
};

class RejectionPacing {
 public:
  void on_commit(const CommitOutcome& outcome, MonoTime now, runtime::Random& random);
  // The earliest times for the next retry, and for any commit.
  MonoTime retry_at() const { return retry_at_; }
  MonoTime commit_at() const { return commit_at_; }

 private:
  int retries_ = 0;          // in a row, without an accepted row
  int refused_commits_ = 0;  // of new rows, in a row
  MonoTime retry_at_ = {};
  MonoTime commit_at_ = {};
};

}  // namespace weir::connect
