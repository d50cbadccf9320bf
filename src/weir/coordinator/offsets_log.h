// Records of one partition of __consumer_offsets, in and out.
//
// Format   docs/formats/consumer-offsets.md
#pragma once

#include <span>
#include <variant>

#include "weir/coordinator/group/modern/modern_group.h"
#include "weir/coordinator/offsets.h"
#include "weir/protocol/internal/group_metadata.h"
#include "weir/record/builder.h"
#include "weir/storage/transaction_guard.h"

namespace weir::coordinator {

// What one record says.
struct OffsetRecord {
  std::string group;
  OffsetChange change;
};
struct GroupRecord {
  std::string group;
  std::optional<protocol::GroupMetadataValue> value;  // none: the group is gone
};
// Of a group of the new protocols.
struct ModernRecord {
  std::string group;
  modern::Kind kind;
  modern::Row row;
};
struct UnknownRecord {
  std::string why;  // a type or version of a later Kafka, or of a coordinator that we do not have: passed over
};
using LoggedRecord = std::variant<OffsetRecord, GroupRecord, ModernRecord, UnknownRecord>;

// Errors: kCorruptMessage. Views in the result lie in `record`.
Result<LoggedRecord> read_record(const record::Record& record);

// Key and value of a position's record. Errors: those of protocol::encode.
Result<SharedBytes> offset_key(const std::string& group, const OffsetPlace& place);
Result<SharedBytes> offset_value(const CommittedOffset& committed);

// The transaction that positions belong to.
struct InTransaction {
  ProducerId producer_id;
  ProducerEpoch producer_epoch;
  storage::TransactionGuard guard = storage::TransactionGuard::kNone;
};

// Collects records that are appended as one batch.
class OffsetsBatch {
 public:
  explicit OffsetsBatch(TimestampMs now, record::Compression compression = record::Compression::kNone,
                        const std::optional<InTransaction>& transaction = {});

  Result<void> add(const std::string& group, const OffsetChange& change);
  Result<void> add(const std::string& group, const protocol::GroupMetadataValue* value);  // nullptr: a tombstone
  void add(const modern::Row& row);
  bool empty() const { return builder_.empty(); }
  Result<SharedBytes> build(codec::Codecs& codecs) &&;

 private:
  TimestampMs now_;
  record::BatchBuilder builder_;
};

}  // namespace weir::coordinator
