#include "weir/backup/verify.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/backup/access.h"
#include "weir/backup/batch_file.h"
#include "weir/backup/rewrite.h"
#include "weir/backup/sql_backup.h"
#include "weir/base/text_file.h"
#include "weir/record/record.h"
#include "weir/schema/schema.h"

namespace weir::backup {

namespace {

constexpr uint64_t kManifestBytesMax = 1 << 30;
constexpr size_t kUnpackedMax = 512 << 20;

// An upper bound for the size in which a restore sends the batch. Only a large one is built to find out.
Result<uint64_t> restored_batch_bytes(const record::BatchView& batch, size_t unpacked_bytes, int64_t first, codec::Codecs& codecs) {
  constexpr size_t kEstimatedBytesMax = 16 << 10;
  if (!needs_rebuilding(batch, first)) return batch.size_bytes();
  // The timestamp delta of a 7-byte record can grow by 9 bytes, and a codec adds its framing.
  if (unpacked_bytes <= kEstimatedBytesMax) return 3 * unpacked_bytes + 1024;
  OffsetMap unused;
  WEIR_TRY(const Rewritten rewritten, rewrite_batch(batch, first, 0, {ProducerId(0), ProducerEpoch(0)}, codecs, unused));
  return rewritten.bytes.size();
}

void add_schema_id(const std::optional<ByteView>& data, RecordSummary& summary) {
  constexpr size_t kSchemaIdsMax = 1000;  // other binary data can look like a prefix
  if (!data || summary.schema_ids.size() == kSchemaIdsMax) return;
  if (const auto prefix = schema::read_prefix(as_text(*data))) summary.schema_ids.insert(prefix->id);
}

// What is wrong with the file of a partition; nothing when it is whole.
Task<std::string> look_at_partition(runtime::Disk& disk, std::string dir, BackupPartition partition, RecordSummary* summary, runtime::StopToken stop) {
  if (partition.file.empty()) co_return partition.records == 0 ? "" : "has records but no file";
  auto file = co_await BatchFile::open(disk, fmt::format("{}/{}", dir, partition.file));
  if (!file) co_return file.error().message();
  codec::Codecs codecs;
  Bytes scratch;
  uint64_t count = 0;
  int64_t next = partition.start;
  for (;;) {
    if (stop.stop_requested()) co_return "";
    const auto batch = co_await file->next();
    if (!batch) co_return batch.error().message();
    if (!*batch) break;
    auto records = record::Records::open(**batch, codecs, kUnpackedMax, scratch);
    if (!records) co_return records.error().message();
    const Result<uint64_t> bytes = restored_batch_bytes(**batch, records->body().size(), partition.start, codecs);
    if (!bytes) co_return bytes.error().message();
    summary->batch_bytes_max = std::max(summary->batch_bytes_max, *bytes);
    for (;;) {
      const auto one = records->next();
      if (!one) co_return one.error().message();
      if (!*one) break;
      if ((*one)->offset.value() < partition.start) continue;  // of a batch that begins before the log's start
      if ((*one)->offset.value() < next) co_return fmt::format("offset {} is out of order after offset {}", (*one)->offset, next - 1);
      next = (*one)->offset.value() + 1;
      ++count;
      add_schema_id((*one)->key, *summary);
      add_schema_id((*one)->value, *summary);
      if (!(*one)->key) ++summary->without_key;
      if ((*one)->timestamp >= 0) summary->oldest_timestamp = std::min<int64_t>(summary->oldest_timestamp, (*one)->timestamp);
    }
  }
  if (file->position() != partition.bytes) co_return fmt::format("has {} bytes, but backup.json records {}", file->position(), partition.bytes);
  if (file->crc() != partition.crc) co_return fmt::format("has checksum {:08x}, but backup.json records {:08x}", file->crc(), partition.crc);
  if (count != partition.records) co_return fmt::format("has {} records, but backup.json records {}", count, partition.records);
  if (next > partition.end) co_return fmt::format("ends at offset {}, but backup.json records {}", next, partition.end);
  co_return "";
}

}  // namespace

Task<Result<Manifest>> read_manifest(runtime::Disk& disk, std::string dir) {
  const auto text = co_await runtime::read_file(disk, fmt::format("{}/{}", dir, kManifestName), kManifestBytesMax);
  if (!text) {
    if (text.error().code() != ErrorCode::kNotFound) co_return fail(text.error());
    const auto unfinished = co_await disk.stat(fmt::format("{}/{}", dir, kUnfinishedName));
    co_return fail(ErrorCode::kNotFound, unfinished ? fmt::format("the backup in {} is incomplete\nrun it again: weir backup --to {}", dir, dir)
                                                    : fmt::format("{} is not a backup: backup.json does not exist", dir));
  }
  const auto checksum = co_await runtime::read_file(disk, fmt::format("{}/{}", dir, kChecksumName), kManifestBytesMax);
  if (!checksum && checksum.error().code() != ErrorCode::kNotFound) co_return fail(checksum.error());
  if (checksum && is_damaged_manifest(as_text(*text), as_text(*checksum))) {
    co_return fail(ErrorCode::kCorruptMessage,
                   fmt::format("{0}/{1} is corrupt: its checksum does not match\nif you have edited it, delete {0}/{2}", dir, kManifestName, kChecksumName));
  }
  WEIR_CO_TRY(const std::string manifest, text_of_file(std::string(as_text(*text))));
  co_return parse_manifest(manifest);
}

Task<VerifyReport> verify_topics(runtime::Environment& env, std::string dir, const Manifest& manifest, Progress& progress, runtime::StopToken stop) {
  VerifyReport report;
  report.topics = manifest.topics.size();
  const uint64_t total = manifest.bytes();
  const MonoTime began = env.executor.now();
  for (const BackupTopic& topic : manifest.topics) {
    RecordSummary& summary = report.summaries[topic.name];
    for (const BackupPartition& partition : topic.partitions) {
      const std::string finding = co_await look_at_partition(env.disk, dir, partition, &summary, stop);
      if (!finding.empty()) report.findings.push_back(fmt::format("{}-{}: {}", topic.name, partition.index, finding));
      report.records += partition.records;
      report.bytes += partition.bytes;
      progress.show({.what = "verify", .done = report.bytes, .total = total, .counts_bytes = true, .elapsed = env.executor.now() - began}, env.executor.now());
    }
  }
  for (const BackupGroup& group : manifest.groups) {
    for (const BackupPosition& one : group.positions) {
      const auto topic = std::ranges::find(manifest.topics, one.topic, &BackupTopic::name);
      const bool is_known = topic != manifest.topics.end() && static_cast<size_t>(one.partition) < topic->partitions.size();
      if (!is_known) report.findings.push_back(fmt::format("group {} has a committed offset for {}-{}, which is not in the backup", group.name, one.topic, one.partition));
    }
  }
  co_return report;
}

Task<Result<VerifyReport>> verify_backup(runtime::Environment& env, std::string dir, Progress& progress) {
  WEIR_CO_TRY(const Manifest manifest, co_await read_manifest(env.disk, dir));
  VerifyReport report = co_await verify_topics(env, dir, manifest, progress);
  for (const std::string& omission : manifest.omissions) report.findings.push_back("the backup is incomplete: " + omission);
  if (manifest.access_crc) {
    const Result<Access> access = co_await read_saved_access(&env.disk, dir, *manifest.access_crc);
    if (!access) report.findings.push_back("users, ACLs and quotas: " + access.error().message());
  }
  if (!manifest.sql) co_return report;
  const Result<void> sql = co_await verify_sql(&env.disk, dir, &*manifest.sql);
  if (!sql) report.findings.push_back("SQL objects: " + sql.error().message());
  report.sql_objects = manifest.sql->objects;
  report.bytes = manifest.bytes();
  co_return report;
}

}  // namespace weir::backup
