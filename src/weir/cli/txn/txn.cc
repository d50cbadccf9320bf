// weir txn: the parent of the transaction commands.
#include "weir/cli/any_command.h"

namespace weir::cli {
namespace {

constexpr std::string_view kTxnPage = R"(weir txn: manage transactions

usage: weir txn list                         list transactional IDs and their states
       weir txn describe ID...               show the state, producer and partitions
       weir txn diagnose ID|TOPIC-PARTITION  show which transaction blocks read_committed consumers
       weir txn abort ID|TOPIC-PARTITION     abort an open transaction
)";

}  // namespace

extern constinit const Command kTxnCommand{"txn", kTxnPage, nullptr};

}  // namespace weir::cli
