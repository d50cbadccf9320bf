// The field IDs are those of the Apache Iceberg table specification.
#include "weir/lake/manifest.h"

#include <algorithm>
#include <cstring>

#include <fmt/core.h>

#include "weir/base/varint.h"
#include "weir/lake/thrift_writer.h"

namespace weir::lake {
namespace {

constexpr std::string_view kAvroMagic = "Obj\1";
constexpr std::string_view kAvroSyncMarker = "\x8f\x1c\xd3\x6a\x27\xb5\x49\xe0\x7d\x92\x0b\xc4\x5e\xa1\x38\xf6";
// The first byte of a manifest entry: its status.
constexpr char kExistingEntry = 0;
constexpr char kAddedEntry = 2;
// The branches of a union of null and another type, and the end of an array.
constexpr char kAvroNull = 0;
constexpr char kAvroPresent = 2;
constexpr char kAvroEnd = 0;

// The functions for Avro schemas end each field with a comma.
std::string required_field(std::string_view name, int id, std::string_view type) {
  const std::string_view quote = type.starts_with('{') ? "" : "\"";
  return fmt::format(R"({{"name":"{0}","field-id":{1},"type":{2}{3}{2}}},)", name, id, quote, type);
}
std::string optional_field(std::string_view name, int id, std::string_view type) {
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

std::string manifest_entry_schema(bool is_partitioned) {
  const std::string day = optional_field(kPartitionFieldName, kPartitionFieldId, R"({"type":"int","logicalType":"date"})");
  std::string file = required_field("content", 134, "int");
  file += required_field("file_path", 100, "string");
  file += required_field("file_format", 101, "string");
  file += required_field("partition", 102, record_type("r102", is_partitioned ? day : ""));
  file += required_field("record_count", 103, "long");
  file += required_field("file_size_in_bytes", 104, "long");
  file += column_map_field("column_sizes", 108, 117, "long");
  file += column_map_field("value_counts", 109, 119, "long");
  file += column_map_field("null_value_counts", 110, 121, "long");
  file += column_map_field("nan_value_counts", 137, 138, "long");
  file += column_map_field("lower_bounds", 125, 126, "bytes");
  file += column_map_field("upper_bounds", 128, 129, "bytes");
  std::string entry = required_field("status", 0, "int");
  entry += optional_field("snapshot_id", 1, "long");
  entry += optional_field("sequence_number", 3, "long");
  entry += optional_field("file_sequence_number", 4, "long");
  entry += required_field("data_file", 2, record_type("r2", file));
  return record_type("manifest_entry", entry);
}

// The numbers of a manifest list entry, in order. Those without a member are 0.
struct ManifestListNumber {
  std::string_view name;
  int id;
  std::string_view type;
  int64_t Manifest::* member;
};
constexpr ManifestListNumber kManifestListNumbers[] = {
    {"manifest_length", 501, "long", &Manifest::bytes},
    {"partition_spec_id", 502, "int", nullptr},
    {"content", 517, "int", nullptr},
    {"sequence_number", 515, "long", &Manifest::version},
    {"min_sequence_number", 516, "long", &Manifest::min_version},
    {"added_snapshot_id", 503, "long", &Manifest::snapshot_id},
    {"added_files_count", 504, "int", &Manifest::added_files},
    {"existing_files_count", 505, "int", &Manifest::existing_files},
    {"deleted_files_count", 506, "int", nullptr},
    {"added_rows_count", 512, "long", &Manifest::added_rows},
    {"existing_rows_count", 513, "long", &Manifest::existing_rows},
    {"deleted_rows_count", 514, "long", nullptr},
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

void append_avro_bytes(std::string& out, std::string_view bytes) {
  append_signed_varint(out, std::ssize(bytes));
  out += bytes;
}

void append_avro_block(std::string& out, std::string_view record) {
  append_signed_varint(out, 1);
  append_avro_bytes(out, record);
  out += kAvroSyncMarker;
}

std::string avro_header(Properties properties) {
  properties["avro.codec"] = "null";
  properties["format-version"] = "2";
  std::string out(kAvroMagic);
  append_signed_varint(out, std::ssize(properties));
  for (const auto& [name, value] : properties) {
    append_avro_bytes(out, name);
    append_avro_bytes(out, value);
  }
  out += kAvroEnd;
  out += kAvroSyncMarker;
  return out;
}

// After invalid input, `is_valid` is false and all values are empty.
struct AvroCursor {
  std::string_view rest;
  bool is_valid = true;

  void require(bool condition) {
    if (!condition) *this = {{}, false};
  }
  void expect(std::string_view text) {
    require(rest.starts_with(text));
    if (is_valid) rest.remove_prefix(text.size());
  }
  int64_t number() {
    const ByteView input = as_bytes(rest);
    uint64_t value = 0;
    const std::byte* end = get_unsigned_varint(input.data(), input.data() + input.size(), kVarlongBytesMax, value);
    require(end != nullptr);
    if (!is_valid) return 0;
    rest.remove_prefix(static_cast<size_t>(end - input.data()));
    return unzigzag(value);
  }
  std::string_view bytes() {
    const auto size = static_cast<uint64_t>(number());
    require(size <= rest.size());
    const std::string_view value = rest.substr(0, size);
    rest.remove_prefix(value.size());
    return value;
  }
  std::optional<int32_t> day_bound() {
    if (number() == 0) return std::nullopt;
    int32_t day = 0;
    const std::string_view value = bytes();
    require(value.size() == sizeof day);
    if (is_valid) std::memcpy(&day, value.data(), sizeof day);
    return day;
  }
};

Result<std::vector<std::string_view>> avro_records(std::string_view content) {
  AvroCursor cursor{content};
  cursor.expect(kAvroMagic);
  for (int64_t count = cursor.number(); count > 0 && cursor.is_valid; --count) {
    cursor.bytes();
    cursor.bytes();
  }
  cursor.require(cursor.number() == 0);
  cursor.expect(kAvroSyncMarker);
  std::vector<std::string_view> records;
  while (!cursor.rest.empty()) {
    cursor.require(cursor.number() == 1);
    records.push_back(cursor.bytes());
    cursor.require(!records.back().empty());
    cursor.expect(kAvroSyncMarker);
  }
  if (!cursor.is_valid) return fail(ErrorCode::kMalformedFile, "the file is not an Avro file that Weir wrote");
  return records;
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
    append_avro_bytes(add_key(column.id), value);
  }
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

}  // namespace

ManifestBuilder::ManifestBuilder(const TableMetadata& metadata) : is_partitioned_(metadata.partition_column_id != 0) {
  const Snapshot& snapshot = metadata.snapshots.back();
  manifest_.path = fmt::format("{}/metadata/{}", metadata.location, snapshot_file_name(snapshot, "manifest.avro"));
  manifest_.version = manifest_.min_version = snapshot.version;
  manifest_.snapshot_id = snapshot.id;
  content_ = avro_header({{"avro.schema", manifest_entry_schema(is_partitioned_)},
                          {"schema", schema_json(metadata.schemas.back())},
                          {"schema-id", std::to_string(snapshot.schema_id)},
                          {"partition-spec", partition_fields_json(metadata)},
                          {"partition-spec-id", "0"},
                          {"content", "data"}});
}

void ManifestBuilder::add_entry(std::string_view entry) {
  append_avro_block(content_, entry);
  manifest_.bytes = std::ssize(content_);
}

void ManifestBuilder::include_day(std::optional<int32_t> day) {
  if (!day) return;
  manifest_.first_day = std::min(*day, manifest_.first_day.value_or(*day));
  manifest_.last_day = std::max(*day, manifest_.last_day.value_or(*day));
}

void ManifestBuilder::add_file(std::string_view path, std::optional<int32_t> day, std::span<const FileColumn> columns,
                               const ParquetFile& file) {
  constexpr int kDataContent = 0;
  std::string entry(1, kAddedEntry);
  for (const int64_t number : {manifest_.snapshot_id, manifest_.version, manifest_.version}) {
    entry += kAvroPresent;
    append_signed_varint(entry, number);
  }
  append_signed_varint(entry, kDataContent);
  append_avro_bytes(entry, path);
  append_avro_bytes(entry, "PARQUET");
  if (is_partitioned_) {
    entry += day ? kAvroPresent : kAvroNull;
    if (day) append_signed_varint(entry, *day);
    manifest_.has_null_day |= !day;
    include_day(day);
  }
  append_signed_varint(entry, file.rows);
  append_signed_varint(entry, std::ssize(file.content));

  ColumnMap sizes, values, nulls, nans, lower, upper;
  for (size_t i = 0; i < columns.size(); ++i) {
    const FileColumn& column = columns[i];
    const ColumnChunk& chunk = file.chunks[i];
    sizes.add_count(column.type.is_list ? column.id + 1 : column.id, chunk.compressed_bytes);
    if (column.type.is_list) continue;
    values.add_count(column.id, chunk.values);
    nulls.add_count(column.id, chunk.nulls);
    if (columnar::is_float(column.type.kind)) nans.add_count(column.id, chunk.nans);
    lower.add_bound(column, chunk.lower);
    upper.add_bound(column, chunk.upper);
  }
  for (const ColumnMap* map : {&sizes, &values, &nulls, &nans, &lower, &upper}) map->append_to(entry);
  add_entry(entry);
  ++manifest_.added_files;
  manifest_.added_rows += file.rows;
}

Result<void> ManifestBuilder::merge(const Manifest& earlier, std::string_view content) {
  WEIR_TRY(const std::vector<std::string_view> entries, avro_records(content));
  if (std::ssize(content) != earlier.bytes || std::ssize(entries) != earlier.added_files + earlier.existing_files)
    return fail(ErrorCode::kMalformedFile, "the manifest does not match the manifest list");
  for (const std::string_view entry : entries) add_entry(kExistingEntry + std::string(entry.substr(1)));
  manifest_.min_version = std::min(manifest_.min_version, earlier.min_version);
  manifest_.existing_files += std::ssize(entries);
  manifest_.existing_rows += earlier.added_rows + earlier.existing_rows;
  manifest_.has_null_day |= earlier.has_null_day;
  include_day(earlier.first_day);
  include_day(earlier.last_day);
  return {};
}

std::string write_manifest_list(const TableMetadata& metadata, std::span<const Manifest> manifests) {
  const Snapshot& snapshot = metadata.snapshots.back();
  std::string out = avro_header({{"avro.schema", manifest_list_schema()},
                                 {"snapshot-id", std::to_string(snapshot.id)},
                                 {"parent-snapshot-id", snapshot.parent_id != 0 ? std::to_string(snapshot.parent_id) : "null"},
                                 {"sequence-number", std::to_string(snapshot.version)}});
  for (const Manifest& manifest : manifests) {
    std::string record;
    append_avro_bytes(record, manifest.path);
    for (const ManifestListNumber& number : kManifestListNumbers)
      append_signed_varint(record, number.member != nullptr ? manifest.*number.member : 0);
    record += kAvroPresent;
    if (metadata.partition_column_id != 0) {
      append_signed_varint(record, 1);
      record += manifest.has_null_day ? '\1' : '\0';
      record += kAvroNull;
      for (const std::optional<int32_t>& day : {manifest.first_day, manifest.last_day}) {
        record += day ? kAvroPresent : kAvroNull;
        if (day) append_avro_bytes(record, {reinterpret_cast<const char*>(&*day), sizeof *day});
      }
    }
    record += kAvroEnd;
    append_avro_block(out, record);
  }
  return out;
}

Result<std::vector<Manifest>> read_manifest_list(std::string_view content) {
  WEIR_TRY(const std::vector<std::string_view> records, avro_records(content));
  std::vector<Manifest> manifests;
  for (const std::string_view record : records) {
    AvroCursor cursor{record};
    Manifest& manifest = manifests.emplace_back();
    manifest.path = cursor.bytes();
    for (const ManifestListNumber& number : kManifestListNumbers) {
      const int64_t value = cursor.number();
      cursor.require(value >= 0 && (number.type == "long" || value <= INT32_MAX));
      if (number.member != nullptr) manifest.*number.member = value;
    }
    cursor.require(cursor.number() == 1);
    if (cursor.number() == 1) {
      manifest.has_null_day = cursor.number() != 0;
      cursor.require(cursor.number() == 0);
      manifest.first_day = cursor.day_bound();
      manifest.last_day = cursor.day_bound();
      cursor.require(cursor.number() == 0);
    }
    if (!cursor.is_valid || !cursor.rest.empty()) return fail(ErrorCode::kMalformedFile, "invalid entry in the manifest list");
  }
  return manifests;
}

size_t manifests_to_merge(std::span<const Manifest> earlier, const Manifest& added) {
  constexpr size_t kGroup = kManifestsPerMerge - 1;
  size_t count = 0;
  int64_t files = added.added_files;
  int64_t bytes = added.bytes;
  for (; count + kGroup <= earlier.size(); count += kGroup) {
    const int size_class = manifest_size_class(files);
    for (const Manifest& manifest : earlier.subspan(earlier.size() - count - kGroup, kGroup)) {
      const int64_t its_files = manifest.added_files + manifest.existing_files;
      if (manifest_size_class(its_files) > size_class || manifest.bytes > kMergedManifestBytesMax - bytes) return count;
      files += its_files;
      bytes += manifest.bytes;
    }
  }
  return count;
}

}  // namespace weir::lake
