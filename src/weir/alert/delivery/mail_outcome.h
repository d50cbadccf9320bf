// Decides whether the failure of an e-mail is about the message, the account or the server. Performs no I/O.
//
// Invariants: only a failure of the message is permanent.
#pragma once

#include "weir/alert/delivery/send_outcome.h"
#include "weir/alert/delivery/transfer.h"

namespace weir::alert {

SendOutcome mail_outcome(const TransferResult& result);

}  // namespace weir::alert
