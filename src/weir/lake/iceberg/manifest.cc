// The field IDs are those of the Apache Iceberg table specification.
#include "weir/lake/iceberg/manifest.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/codec/append_varint.h"
#include "weir/lake/iceberg/avro_file.h"

namespace weir::lake {
namespace {

using codec::append_signed_varint;

// Of the rows or bytes of a file or a manifest, so that sums cannot overflow.
constexpr int64_t kManifestCountMax = int64_t{1} << 42;
constexpr size_t kManifestRecordsMax = 1 << 20;
// The branches of a union of null and another type, and the end of an array.
constexpr char kAvroNull = 0;
constexpr char kAvroPresent = 2;
constexpr char kAvroEnd = 0;

// The functions for Avro schemas end each field with a comma.
std::string required_field(std::string_view name, int id, std::string_view type) {
  const std::string_view quote = type.starts_with('{') ? "" : "\"";
  return fmt::format(R"({{"name":"{0}","field-id":{1},"type":{2}{3}{2}}},)", name, id, quote, type);
}
std::string optional_field(std::string_view name, int64_t id, std::string_view type) {
  const std::string_view quote = type.starts_with('{') ? "" : "\"";
  return fmt::format(R"({{"name":"{0}","field-id":{1},"default":null,"type":["null",{2}{3}{2}]}},)", name, id, quote, type);
}
std::string record_type(std::string_view name, std::string fields) {
  if (!fields.empty()) fields.pop_back();
  return fmt::format(R"({{"type":"record","name":"{}","fields":[{}]}})", name, fields);
}
std::string column_map_field(std::string_view name, int id, int key_id, std::string_view value_type) {
  const std::string pair = record_type(fmt::format("k{}_v{}", key_id, key_id + 1),
                                       required_field("key", key_id, "int") + required_field("value", key_id + 1, value_type));
  return optional_field(name, id, fmt::format(R"({{"type":"array","logicalType":"map","items":{}}})", pair));
}

struct MetricField {
  std::string_view name;
  int id;
  int key_id;
  std::string_view type;
};
constexpr MetricField kMetricFields[] = {
    {"column_sizes", 108, 117, "long"},     {"value_counts", 109, 119, "long"},  {"null_value_counts", 110, 121, "long"},
    {"nan_value_counts", 137, 138, "long"}, {"lower_bounds", 125, 126, "bytes"}, {"upper_bounds", 128, 129, "bytes"},
};

std::string manifest_entry_schema(const PartitionSpec& spec, int64_t content) {
  const std::string day = optional_field(kPartitionFieldName, spec.field_id, R"({"type":"int","logicalType":"date"})");
  std::string file = required_field("content", 134, "int");
  file += required_field("file_path", 100, "string");
  file += required_field("file_format", 101, "string");
  file += required_field("partition", 102, record_type("r102", spec.column_id != 0 ? day : ""));
  file += required_field("record_count", 103, "long");
  file += required_field("file_size_in_bytes", 104, "long");
  for (const MetricField& metric : kMetricFields) file += column_map_field(metric.name, metric.id, metric.key_id, metric.type);
  if (content == Manifest::kDeletes)
    file += optional_field("equality_ids", 135, R"({"type":"array","element-id":136,"items":"int"})");
  std::string entry = required_field("status", 0, "int");
  entry += optional_field("snapshot_id", 1, "long");
  entry += optional_field("sequence_number", 3, "long");
  entry += optional_field("file_sequence_number", 4, "long");
  entry += required_field("data_file", 2, record_type("r2", file));
  return record_type("manifest_entry", entry);
}

// The numbers of a manifest list entry, in order.
struct ManifestListNumber {
  std::string_view name;
  int id;
  std::string_view type;
  int64_t Manifest::* member;
  std::string_view older_name = {};
};
constexpr ManifestListNumber kManifestListNumbers[] = {
    {"manifest_length", 501, "long", &Manifest::bytes},
    {"partition_spec_id", 502, "int", &Manifest::spec_id},
    {"content", 517, "int", &Manifest::content},
    {"sequence_number", 515, "long", &Manifest::sequence_number},
    {"min_sequence_number", 516, "long", &Manifest::min_sequence_number},
    {"added_snapshot_id", 503, "long", &Manifest::snapshot_id},
    {"added_files_count", 504, "int", &Manifest::added_files, "added_data_files_count"},
    {"existing_files_count", 505, "int", &Manifest::existing_files, "existing_data_files_count"},
    {"deleted_files_count", 506, "int", &Manifest::deleted_files, "deleted_data_files_count"},
    {"added_rows_count", 512, "long", &Manifest::added_rows},
    {"existing_rows_count", 513, "long", &Manifest::existing_rows},
    {"deleted_rows_count", 514, "long", &Manifest::deleted_rows},
};

std::string manifest_list_schema() {
  std::string summary = required_field("contains_null", 509, "boolean");
  summary += optional_field("contains_nan", 518, "boolean");
  summary += optional_field("lower_bound", 510, "bytes");
  summary += optional_field("upper_bound", 511, "bytes");
  std::string fields = required_field("manifest_path", 500, "string");
  for (const ManifestListNumber& number : kManifestListNumbers) fields += required_field(number.name, number.id, number.type);
  fields += optional_field("partitions", 507,
                           fmt::format(R"({{"type":"array","element-id":508,"items":{}}})", record_type("r508", summary)));
  return record_type("manifest_file", fields);
}

// An optional map from column IDs to counts or bounds.
class ColumnMap {
 public:
  void add_count(int64_t id, int64_t count) { append_signed_varint(add_key(id), count); }
  void add_bound(const FileColumn& column, const std::optional<Bound>& bound) {
    // Iceberg's implementations disagree about the order of UUIDs.
    if (!bound || column.type.kind == columnar::TypeKind::kUuid) return;
    std::string value = bound->value;
    if (column.type.precision != 0) {
      // A decimal is big-endian, without redundant sign bytes.
      if (column.type.physical != PhysicalType::kFixed) std::reverse(value.begin(), value.end());
      while (value.size() > 1 && value[0] == ((value[1] & 0x80) != 0 ? '\xff' : '\0')) value.erase(0, 1);
    }
    add_bytes(column.id, value);
  }
  void add_bytes(int64_t id, std::string_view value) { append_avro_bytes(add_key(id), value); }
  void append_to(std::string& out) const {
    out += kAvroPresent;
    if (size_ > 0) append_signed_varint(out, size_);
    out += pairs_;
    out += kAvroEnd;
  }

 private:
  std::string& add_key(int64_t id) {
    ++size_;
    append_signed_varint(pairs_, id);
    return pairs_;
  }

  int64_t size_ = 0;
  std::string pairs_;
};

// 0 for fewer than kManifestsPerMerge files, 1 for fewer than its square, and so on.
int manifest_size_class(int64_t files) {
  int size_class = 0;
  for (auto rest = static_cast<uint64_t>(files); rest >= kManifestsPerMerge; rest /= kManifestsPerMerge) ++size_class;
  return size_class;
}

std::string copy_metrics(const AvroValue& file, int64_t content) {
  std::string out;
  for (const MetricField& metric : kMetricFields) {
    ColumnMap map;
    for (const AvroValue& pair : file[metric.name].items) {
      if (metric.type == "long")
        map.add_count(pair["key"].number, pair["value"].number);
      else
        map.add_bytes(pair["key"].number, pair["value"].bytes);
    }
    map.append_to(out);
  }
  if (content == Manifest::kData) return out;
  const std::vector<AvroValue>& ids = file["equality_ids"].items;
  if (ids.empty()) return out + kAvroNull;
  out += kAvroPresent;
  append_signed_varint(out, std::ssize(ids));
  for (const AvroValue& id : ids) append_signed_varint(out, id.number);
  return out + kAvroEnd;
}

bool is_manifest_count(const AvroValue& value) {
  return !value.is_null && value.number >= 0 && value.number <= kManifestCountMax;
}

Result<ManifestEntry> read_manifest_entry(const Manifest& manifest, const AvroValue& record) {
  const auto number_or = [&](std::string_view name, int64_t inherited) {
    return record[name].is_null ? inherited : record[name].number;
  };
  const AvroValue& file = record["data_file"];
  const int64_t content = file["content"].number;
  const bool has_valid_content = manifest.content == Manifest::kData ? content == 0 : content == 1 || content == 2;
  if (!has_valid_content || !is_manifest_count(file["record_count"]) || !is_manifest_count(file["file_size_in_bytes"]))
    return fail(ErrorCode::kMalformedFile, "invalid entry in the manifest");
  if (!file["key_metadata"].bytes.empty()) return fail(ErrorCode::kUnsupportedFeature, "encrypted tables are not supported");
  const std::vector<AvroValue>& partition = file["partition"].items;
  const bool has_day = partition.size() == 1 && !partition[0].is_null;
  return ManifestEntry{.snapshot_id = number_or("snapshot_id", manifest.snapshot_id),
                       .file_sequence_number = number_or("file_sequence_number", manifest.sequence_number),
                       .file = {.content = static_cast<FileContent>(content),
                                .path = std::string(file["file_path"].bytes),
                                .format = ascii_upper(file["file_format"].bytes),
                                .spec_id = manifest.spec_id,
                                .day = has_day ? std::optional(static_cast<int32_t>(partition[0].number)) : std::nullopt,
                                .rows = file["record_count"].number,
                                .bytes = file["file_size_in_bytes"].number,
                                .sequence_number = number_or("sequence_number", manifest.sequence_number)},
                       .metrics = copy_metrics(file, manifest.content)};
}

Result<Manifest> read_manifest_list_entry(const AvroValue& record) {
  Manifest manifest;
  manifest.path = record["manifest_path"].bytes;
  for (const ManifestListNumber& number : kManifestListNumbers) {
    const AvroValue& value = record[number.name].is_null ? record[number.older_name] : record[number.name];
    // Format version 1 lacks the content and the sequence numbers, which are then 0.
    const bool is_count = number.name.ends_with("_count") || number.member == &Manifest::bytes;
    if (is_count && !is_manifest_count(value))
      return fail(ErrorCode::kMalformedFile, fmt::format("invalid {} in the manifest list", number.name));
    manifest.*number.member = value.number;
  }
  if (!record["key_metadata"].bytes.empty()) return fail(ErrorCode::kUnsupportedFeature, "encrypted tables are not supported");
  if (!record["partitions"].is_null) manifest.partitions.emplace();
  for (const AvroValue& field : record["partitions"].items) {
    PartitionSummary summary{field["contains_null"].number != 0};
    if (!field["contains_nan"].is_null) summary.has_nan = field["contains_nan"].number != 0;
    if (!field["lower_bound"].is_null) summary.lower = field["lower_bound"].bytes;
    if (!field["upper_bound"].is_null) summary.upper = field["upper_bound"].bytes;
    manifest.partitions->push_back(std::move(summary));
  }
  return manifest;
}

void append_partition_summaries(std::string& out, const std::vector<PartitionSummary>& summaries) {
  if (!summaries.empty()) append_signed_varint(out, std::ssize(summaries));
  for (const PartitionSummary& summary : summaries) {
    out += static_cast<char>(summary.has_null);
    out += summary.has_nan ? kAvroPresent : kAvroNull;
    if (summary.has_nan) out += static_cast<char>(*summary.has_nan);
    for (const std::optional<std::string>& bound : {summary.lower, summary.upper}) {
      out += bound ? kAvroPresent : kAvroNull;
      if (bound) append_avro_bytes(out, *bound);
    }
  }
  out += kAvroEnd;
}

}  // namespace

ManifestEntry new_entry(FileContent content, std::optional<int32_t> day, std::span<const FileColumn> columns,
                        const ParquetFile& file) {
  ManifestEntry entry;
  entry.file = {.content = content, .path = "", .day = day, .rows = file.rows, .bytes = std::ssize(file.content)};
  ColumnMap sizes, values, nulls, nans, lower, upper;
  for (size_t i = 0; i < columns.size(); ++i) {
    const FileColumn& column = columns[i];
    const ColumnChunk& chunk = file.chunks[i];
    sizes.add_count(column.type.is_list ? column.element_id : column.id, chunk.compressed_bytes);
    if (column.type.is_list) continue;
    values.add_count(column.id, chunk.values);
    nulls.add_count(column.id, chunk.nulls);
    if (columnar::is_float(column.type.kind)) nans.add_count(column.id, chunk.nans);
    lower.add_bound(column, chunk.lower);
    upper.add_bound(column, chunk.upper);
  }
  for (const ColumnMap* map : {&sizes, &values, &nulls, &nans, &lower, &upper}) map->append_to(entry.metrics);
  if (content != FileContent::kData) entry.metrics += kAvroNull;
  return entry;
}

ManifestBuilder::ManifestBuilder(const TableMetadata& metadata, int64_t content) : is_partitioned_(metadata.spec.column_id != 0) {
  const Snapshot& snapshot = metadata.snapshots.back();
  manifest_.spec_id = metadata.spec.id;
  manifest_.content = content;
  manifest_.sequence_number = manifest_.min_sequence_number = snapshot.sequence_number;
  manifest_.snapshot_id = snapshot.id;
  content_ = avro_header({{"avro.schema", manifest_entry_schema(metadata.spec, content)},
                          {"format-version", "2"},
                          {"schema", schema_json(metadata.schemas.back())},
                          {"schema-id", std::to_string(snapshot.schema_id)},
                          {"partition-spec", partition_fields_json(metadata.spec)},
                          {"partition-spec-id", std::to_string(metadata.spec.id)},
                          {"content", content == Manifest::kData ? "data" : "deletes"}});
}

void ManifestBuilder::add(const ManifestEntry& entry, EntryStatus status) {
  const TableFile& file = entry.file;
  const bool is_added = status == EntryStatus::kAdded;
  const bool is_existing = status == EntryStatus::kExisting;
  std::string record;
  append_signed_varint(record, static_cast<int>(status));
  for (const int64_t number :
       {is_existing ? entry.snapshot_id : manifest_.snapshot_id, is_added ? manifest_.sequence_number : file.sequence_number,
        is_added ? manifest_.sequence_number : entry.file_sequence_number}) {
    record += kAvroPresent;
    append_signed_varint(record, number);
  }
  append_signed_varint(record, static_cast<int>(file.content));
  append_avro_bytes(record, file.path);
  append_avro_bytes(record, file.format);
  if (is_partitioned_) record += file.day ? kAvroPresent : kAvroNull;
  has_null_day_ |= !file.day;
  if (is_partitioned_ && file.day) {
    append_signed_varint(record, *file.day);
    first_day_ = std::min(*file.day, first_day_.value_or(*file.day));
    last_day_ = std::max(*file.day, last_day_.value_or(*file.day));
  }
  append_signed_varint(record, file.rows);
  append_signed_varint(record, file.bytes);
  append_avro_block(content_, record + entry.metrics);

  ++(is_added ? manifest_.added_files : is_existing ? manifest_.existing_files : manifest_.deleted_files);
  (is_added ? manifest_.added_rows : is_existing ? manifest_.existing_rows : manifest_.deleted_rows) += file.rows;
  if (is_existing) manifest_.min_sequence_number = std::min(manifest_.min_sequence_number, file.sequence_number);
}

Manifest ManifestBuilder::manifest() const {
  const auto bound = [](std::optional<int32_t> day) {
    return day ? std::optional(std::string(reinterpret_cast<const char*>(&*day), sizeof *day)) : std::nullopt;
  };
  Manifest manifest = manifest_;
  manifest.bytes = std::ssize(content_);
  manifest.partitions.emplace();
  if (is_partitioned_) manifest.partitions->push_back({has_null_day_, std::nullopt, bound(first_day_), bound(last_day_)});
  return manifest;
}

Result<std::vector<ManifestEntry>> read_manifest(const Manifest& manifest, std::string_view content) {
  std::vector<ManifestEntry> entries;
  const auto add = [&](const AvroValue& record) -> Result<void> {
    if (record["status"].number == static_cast<int>(EntryStatus::kDeleted)) return {};
    if (entries.size() == kManifestRecordsMax) return fail(ErrorCode::kUnsupportedFeature, "the manifest has too many entries");
    WEIR_TRY(ManifestEntry entry, read_manifest_entry(manifest, record));
    entries.push_back(std::move(entry));
    return {};
  };
  WEIR_CHECK(read_avro_file(content, add));
  if (std::ssize(entries) != manifest.live_files())
    return fail(ErrorCode::kMalformedFile, "the manifest does not match the manifest list");
  return entries;
}

std::string write_manifest_list(const Snapshot& snapshot, std::span<const Manifest> manifests) {
  std::string out = avro_header({{"avro.schema", manifest_list_schema()},
                                 {"format-version", "2"},
                                 {"snapshot-id", std::to_string(snapshot.id)},
                                 {"parent-snapshot-id", snapshot.parent_id != 0 ? std::to_string(snapshot.parent_id) : "null"},
                                 {"sequence-number", std::to_string(snapshot.sequence_number)}});
  for (const Manifest& manifest : manifests) {
    std::string record;
    append_avro_bytes(record, manifest.path);
    for (const ManifestListNumber& number : kManifestListNumbers) append_signed_varint(record, manifest.*number.member);
    record += manifest.partitions ? kAvroPresent : kAvroNull;
    if (manifest.partitions) append_partition_summaries(record, *manifest.partitions);
    append_avro_block(out, record);
  }
  return out;
}

Result<std::vector<Manifest>> read_manifest_list(std::string_view content) {
  std::vector<Manifest> manifests;
  const auto add = [&](const AvroValue& record) -> Result<void> {
    if (manifests.size() == kManifestRecordsMax)
      return fail(ErrorCode::kUnsupportedFeature, "the snapshot has too many manifests");
    WEIR_TRY(Manifest manifest, read_manifest_list_entry(record));
    manifests.push_back(std::move(manifest));
    return {};
  };
  WEIR_CHECK(read_avro_file(content, add));
  return manifests;
}

size_t manifests_to_merge(std::span<const Manifest> earlier, const Manifest& added) {
  constexpr size_t kGroup = kManifestsPerMerge - 1;
  size_t count = 0;
  int64_t files = added.live_files();
  int64_t bytes = added.bytes;
  for (; count + kGroup <= earlier.size(); count += kGroup) {
    const int size_class = manifest_size_class(files);
    for (const Manifest& manifest : earlier.subspan(earlier.size() - count - kGroup, kGroup)) {
      const int64_t its_files = manifest.live_files();
      if (manifest_size_class(its_files) > size_class || manifest.bytes > kMergedManifestBytesMax - bytes) return count;
      files += its_files;
      bytes += manifest.bytes;
    }
  }
  return count;
}

}  // namespace weir::lake
