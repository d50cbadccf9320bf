#include "weir/connect/sink/rejection_pacing.h"

#include <utility>

#include "weir/connect/retry.h"

namespace weir::connect {

void RejectionPacing::on_commit(const CommitOutcome& outcome, MonoTime now, runtime::Random& random) {
  const bool has_recovered = outcome.has_accepted && std::exchange(refused_commits_, 0) > 0;
  // A single commit may well have had only invalid rows.
  if (!outcome.is_retry && outcome.has_rejected && !outcome.has_accepted && ++refused_commits_ > 1)
    commit_at_ = now + Retry::delay_after(refused_commits_ - 1, random);
  if (has_recovered || !outcome.had_pending_rows || (outcome.is_retry && outcome.has_accepted)) retries_ = 0;
  if (has_recovered && !outcome.is_retry)
    retry_at_ = now;
  else if (outcome.has_rejected && (outcome.is_retry || !outcome.had_pending_rows))
    retry_at_ = now + Retry::delay_after(++retries_, random);
}

}  // namespace weir::connect
