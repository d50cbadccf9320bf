#include "weir/console/record_reader.h"

#include <set>

#include "weir/client/consumer.h"
#include "weir/registry/record_schemas.h"

namespace weir::console {
namespace {

// A record within this many offsets arrives with the next fetch anyway, so no seek is needed.
constexpr int64_t kSeekThreshold = 200;

client::ConsumerOptions record_reader_options() {
  client::ConsumerOptions options;
  options.wait_max = 100ms;
  options.partition_bytes_max = 16 << 10;  // the first batch is returned whatever its size
  options.prefetch_bytes = 1;
  options.reset = client::Start::Kind::kBeginning;  // if retention deleted a record, continue with the next
  return options;
}

client::Start at_offset(Offset offset) { return {.kind = client::Start::Kind::kOffset, .value = offset.value()}; }

}  // namespace

runtime::Task<std::map<RecordPosition, std::optional<std::string>>> read_records(client::Cluster& cluster, std::string topic,
                                                                                 std::vector<RecordPosition> positions,
                                                                                 Duration timeout) {
  std::map<RecordPosition, std::optional<std::string>> found;
  std::map<PartitionIndex, std::set<Offset>> wanted;
  for (const auto& [partition, offset] : positions) wanted[partition].insert(offset);

  const client::Patience patience{Deadline::at(cluster.environment().executor.now() + timeout), {}};
  registry::SchemaReader schema_reader(cluster);
  client::Consumer consumer(cluster, record_reader_options());
  for (const auto& [partition, offsets] : wanted) consumer.assign(topic, partition, at_offset(*offsets.begin()));
  while (!wanted.empty()) {
    const Result<std::optional<client::ConsumedBatch>> batch = co_await consumer.poll(patience);
    if (batch && !*batch) break;  // timed out
    if (!batch && batch.error().code() == ErrorCode::kCancelled) break;
    if (!batch) continue;  // one partition failed and is paused; the others continue
    const auto offsets = wanted.find((*batch)->partition);
    if (offsets == wanted.end() || (*batch)->records.empty()) continue;
    const registry::RecordSchemas schemas = co_await registry::RecordSchemas::find(&schema_reader, (*batch)->records, patience);
    for (const record::Record& record : (*batch)->records) {
      if (!offsets->second.contains(record.offset)) continue;
      auto value = record.value ? std::optional(std::string(as_text(*record.value))) : std::nullopt;
      if (const auto decoded = schemas.decode(record.value); decoded && decoded->json) value = *decoded->json;
      found.emplace(RecordPosition{(*batch)->partition, record.offset}, value);
    }
    const Offset last = (*batch)->records.back().offset;
    offsets->second.erase(offsets->second.begin(), offsets->second.upper_bound(last));
    if (offsets->second.empty()) {
      consumer.unassign(topic, offsets->first);
      wanted.erase(offsets);
    } else if (offsets->second.begin()->value() > last.value() + kSeekThreshold) {
      consumer.assign(topic, offsets->first, at_offset(*offsets->second.begin()));
    }
  }
  co_await consumer.close();
  co_return found;
}

}  // namespace weir::console
