// Finds open transactions for adopt.h. An open transaction blocks read_committed consumers until it ends.
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/codec/compression.h"
#include "weir/node/adopt_parts.h"
#include "weir/protocol/internal/transaction_log.h"
#include "weir/protocol/versioned.h"
#include "weir/record/batches.h"
#include "weir/record/record.h"
#include "weir/storage/segment_files.h"

namespace weir::node {
namespace {

constexpr uint64_t kTransactionSegmentBytesMax = uint64_t{2} << 30;  // Kafka's maximum segment size
constexpr size_t kTransactionBatchBytesMax = 256 << 20;              // decompressed

// The values are Kafka's.
enum class TransactionStatus : int8_t { kOngoing = 1, kPrepareCommit = 2, kPrepareAbort = 3, kPrepareEpochFence = 7 };

bool is_open(int8_t status) {
  switch (static_cast<TransactionStatus>(status)) {
    case TransactionStatus::kOngoing:
    case TransactionStatus::kPrepareCommit:
    case TransactionStatus::kPrepareAbort:
    case TransactionStatus::kPrepareEpochFence: return true;
    default: return false;
  }
}

// Formats a transaction as: "transfer" (orders-0, orders-1)
std::string transaction_text(const std::string& id, const protocol::TransactionLogValue& value) {
  std::vector<std::string> partitions;
  if (value.transaction_partitions) {
    for (const auto& topic : *value.transaction_partitions) {
      for (const PartitionIndex index : topic.partition_ids) partitions.push_back(fmt::format("{}-{}", topic.topic, index));
    }
  }
  return partitions.empty() ? fmt::format("\"{}\"", id) : fmt::format("\"{}\" ({})", id, fmt::join(partitions, ", "));
}

// Open transactions by transactional ID. The last record for each ID wins.
class OpenTransactions {
 public:
  Result<void> take_segment(ByteView bytes) {
    record::Batches batches(bytes);
    for (;;) {
      // The last batch may be torn. Such a batch was never acknowledged.
      const Result<std::optional<record::AnyBatch>> batch = batches.next();
      if (!batch || !*batch || (*batch)->v2() == nullptr || !(*batch)->crc_matches()) return {};
      const record::BatchView& v2 = *(*batch)->v2();
      if (v2.is_control()) continue;
      WEIR_TRY(record::Records records, record::Records::open(v2, codecs_, kTransactionBatchBytesMax, scratch_));
      for (;;) {
        WEIR_TRY(const auto record, records.next());
        if (!record) break;
        WEIR_CHECK(take(*record));
      }
    }
  }
  std::vector<std::string> texts() const {
    std::vector<std::string> texts;
    for (const auto& [id, text] : open_) texts.push_back(text);
    return texts;
  }

 private:
  Result<void> take(const record::Record& record) {
    if (!record.key) return {};
    Reader reader(*record.key);
    if (reader.i16() != protocol::TransactionLogKey::kType || reader.failed()) return {};
    WEIR_TRY(const auto key, protocol::decode<protocol::TransactionLogKey>(reader.rest(), 0));
    open_.erase(key.transactional_id);
    if (!record.value) return {};
    WEIR_TRY(const auto value, protocol::decode_value<protocol::TransactionLogValue>(*record.value));
    if (is_open(value.transaction_status)) open_.emplace(key.transactional_id, transaction_text(key.transactional_id, value));
    return {};
  }

  codec::Codecs codecs_;
  Bytes scratch_;
  std::map<std::string, std::string> open_;
};

}  // namespace

Task<Result<std::vector<std::string>>> find_open_transactions(runtime::Disk& disk, std::string log_dir) {
  WEIR_CO_TRY(const std::vector<runtime::DirEntry> files, co_await disk.list(log_dir));
  OpenTransactions open;
  for (const runtime::DirEntry& entry : files) {  // name order is offset order
    const auto name = storage::parse_segment_file_name(entry.name);
    if (!name || name->suffix != storage::kLogSuffix || !name->mark.empty()) continue;
    const std::string path = fmt::format("{}/{}", log_dir, entry.name);
    WEIR_CO_TRY(const Bytes bytes, co_await runtime::read_file(disk, path, kTransactionSegmentBytesMax));
    const Result<void> taken = open.take_segment(bytes);
    if (!taken) co_return fail(taken.error().within(path));
  }
  co_return open.texts();
}

}  // namespace weir::node
