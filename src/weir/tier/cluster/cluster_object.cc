#include "weir/tier/cluster/cluster_object.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/amounts.h"
#include "weir/base/reader.h"
#include "weir/base/text.h"
#include "weir/base/weir_topics.h"
#include "weir/base/writer.h"
#include "weir/metadata/delta.h"
#include "weir/metadata/records.h"
#include "weir/metadata/reserved_keys.h"
#include "weir/protocol/weir/balance_state.h"
#include "weir/protocol/weir/tier_state.h"
#include "weir/tier/cluster/generation.h"
#include "weir/tier/envelope.h"

namespace weir::tier {
namespace {

constexpr std::string_view kClusterMagic = "WTCL";

void write_saved_text(Writer& out, std::string_view text) {
  out.varlong(std::ssize(text));
  out.bytes(as_bytes(text));
}
std::string read_saved_text(Reader& in) { return std::string(as_text(in.bytes(static_cast<size_t>(in.varlong())))); }

void write_saved_id(Writer& out, Uuid id) {
  out.integer(id.high);
  out.integer(id.low);
}
Uuid read_saved_id(Reader& in) { return {in.integer<uint64_t>(), in.integer<uint64_t>()}; }

void write_saved_list(Writer& out, const auto& items, const auto& write) {
  out.varlong(std::ssize(items));
  for (const auto& item : items) write(item);
}
void read_saved_list(Reader& in, const auto& read) {
  for (int64_t count = in.varlong(); count > 0 && !in.failed(); --count) read();
}

void write_saved_offsets(Writer& out, const std::vector<SavedOffset>& offsets) {
  write_saved_list(out, offsets, [&](const SavedOffset& one) {
    write_saved_id(out, one.topic_id);
    out.varint(one.partition.value());
    out.varlong(one.offset.value());
    write_saved_text(out, one.metadata);
  });
}
std::vector<SavedOffset> read_saved_offsets(Reader& in) {
  std::vector<SavedOffset> offsets;
  read_saved_list(in, [&] {
    offsets.push_back({read_saved_id(in), PartitionIndex(in.varint()), Offset(in.varlong()), read_saved_text(in)});
  });
  return offsets;
}

// The offsets of a share group are nested in one offset of the zero topic ID, which earlier releases skip.
void write_saved_groups(Writer& out, const GroupOffsets& groups) {
  out.varlong(std::ssize(groups));
  for (const auto& [name, offsets] : groups.committed) {
    write_saved_text(out, name);
    write_saved_offsets(out, offsets);
  }
  for (const auto& [name, offsets] : groups.share) {
    Writer nested;
    write_saved_offsets(nested, offsets);
    write_saved_text(out, name);
    write_saved_offsets(out, {{Uuid(), PartitionIndex(0), Offset(0), std::string(as_text(nested.view()))}});
  }
}
void read_saved_group(Reader& in, GroupOffsets& groups) {
  const std::string name = read_saved_text(in);
  std::vector<SavedOffset> offsets = read_saved_offsets(in);
  if (offsets.size() != 1 || !offsets.front().topic_id.is_zero()) {
    groups.committed[name] = std::move(offsets);
    return;
  }
  Reader nested(as_bytes(offsets.front().metadata));
  groups.share[name] = read_saved_offsets(nested);
  if (nested.failed()) in.fail();
}

bool is_set_by_balancer(const metadata::MetadataImage& image, std::string_view topic, std::string_view option,
                        const std::string& value) {
  const std::string* const own =
      image.config({metadata::ConfigResourceType::kBroker, ""}).find(temporary_value_key(topic, option));
  return own != nullptr && *own == value;
}

metadata::ConfigMap saved_topic_config(const metadata::ConfigContext& context, const std::string& topic) {
  metadata::ConfigMap config = context.image.topic_config(topic);
  config.erase("leader.replication.throttled.replicas");
  config.erase("follower.replication.throttled.replicas");
  for (const auto& [name, value] : context.image.topic_config(topic)) {
    if (is_set_by_balancer(context.image, topic, name, value)) config.erase(name);
  }
  if (has_managed_replicas(topic)) return config;
  for (const std::string_view name :
       {"cleanup.policy", "retention.ms", "retention.bytes", "local.retention.ms", "local.retention.bytes"}) {
    if (name.starts_with("local.") && !has_tiering_enabled(context.image, topic)) continue;
    const auto value =
        metadata::effective_topic_value(context, config, *metadata::find_option(metadata::ConfigScope::kTopic, name));
    if (value) config.set(std::string(name), name.starts_with("retention.") && value->starts_with('-') ? "-1" : *value);
  }
  return config;
}

// An unknown option may be a secret. Those that begin with "weir." hold the state of the running cluster. That of mirrors is
// kept, because it describes the records.
void omit_broker_options(metadata::MetadataImage& image, std::set<std::string>& omitted) {
  const auto configs = image.configs;
  for (const auto& [resource, options] : configs) {
    if (resource.type != metadata::ConfigResourceType::kBroker) continue;
    metadata::ConfigMap kept;
    for (const auto& [name, value] : options) {
      if (resource.name.empty() && is_set_by_balancer(image, "", name, value)) continue;
      const metadata::ConfigOption* const option = metadata::find_option(metadata::ConfigScope::kBroker, name);
      if (resource.name.empty() && (option != nullptr ? !option->is_sensitive() : metadata::reserved_key(name).is_saved_to_tier))
        kept.set(name, value);
      else if (option != nullptr || !name.starts_with("weir."))
        omitted.insert(name);
    }
    image.configs.set(resource, kept);
  }
}

std::map<Uuid, TimestampMs> recorded_deletions(const metadata::MetadataImage& image) {
  std::map<Uuid, TimestampMs> deleted;
  for (const auto& [key, value] : image.config({metadata::ConfigResourceType::kBroker, ""})) {
    if (!key.starts_with(kDeletedTopicPrefix)) continue;
    if (const std::optional<Uuid> id = Uuid::parse(key.substr(kDeletedTopicPrefix.size())))
      deleted[*id] = parse_integer<TimestampMs>(value).value_or(0);
  }
  return deleted;
}

}  // namespace

bool has_tiering_enabled(const metadata::MetadataImage& image, std::string_view topic) {
  const std::string* const value = image.topic_config(topic).find("remote.storage.enable");
  return value != nullptr && equals_ignore_case(trim(*value), "true");
}

Result<void> ClusterObject::set_image(const metadata::ConfigContext& context) {
  const metadata::MetadataImage& current = context.image;
  const std::map<Uuid, TimestampMs> deleted = recorded_deletions(current);
  std::set<Uuid> current_directories;
  for (const auto& [id, broker] : current.brokers) current_directories.insert(broker->log_dirs.begin(), broker->log_dirs.end());
  // Containers have a fixed cluster ID, so they format an empty cluster with that ID after the loss of their volumes.
  const bool is_same_cluster =
      generation_of(current.offset) > 0 ||
      std::ranges::any_of(directories, [&](Uuid id) { return current_directories.contains(id); }) ||
      std::ranges::any_of(stored_topics, [&](Uuid id) { return current.topic(id) != nullptr || deleted.contains(id); });
  if (!is_same_cluster && !stored_topics.empty()) {
    return fail(ErrorCode::kInconsistentClusterId,
                "it belongs to another cluster with the same ID; run weir tier restore, or choose another weir.tier.url");
  }
  directories = std::move(current_directories);
  deleted_topics.insert(deleted.begin(), deleted.end());
  std::erase_if(deleted_topics, [&](const auto& mark) { return current.topic(mark.first) != nullptr; });
  std::erase_if(stored_topics, [&](Uuid id) { return current.topic(id) == nullptr; });

  metadata::MetadataImage saved = current;
  saved.brokers = {};
  saved.controllers = {};
  saved.delegation_tokens = {};
  omitted_options.clear();
  omit_broker_options(saved, omitted_options);
  for (const auto& [name, topic] : current.topics_by_name) {
    if (current.topic_config(name).contains("remote.storage.enable")) stored_topics.insert(topic->id);
    saved.configs.set({metadata::ConfigResourceType::kTopic, name}, saved_topic_config(context, name));
  }
  metadata_offset = current.offset;
  metadata_epoch = current.epoch;
  next_producer_id = current.next_producer_id;
  WEIR_TRY(metadata_records, metadata::encode_records(metadata::records_of(saved), saved.feature_level("metadata.version")));
  return {};
}

Result<metadata::MetadataImage> ClusterObject::image() const {
  metadata::MetadataDelta delta(std::make_shared<const metadata::MetadataImage>());
  for (const Bytes& value : metadata_records) {
    WEIR_TRY(const metadata::MetadataRecord record, metadata::decode_record(value));
    WEIR_CHECK(delta.apply(record, metadata_offset));
  }
  metadata::MetadataImage image = delta.after();
  image.next_producer_id = next_producer_id;
  return image;
}

std::vector<std::string> ClusterObject::outdated_parts() const {
  std::vector<std::string> warnings;
  const auto warn_if_old = [&](TimestampMs read_at, std::string_view name) {
    if (read_at == written_at) return;
    if (read_at == kNoTimestamp)
      warnings.push_back(fmt::format("the {} were never saved", name));
    else
      warnings.push_back(fmt::format("the {} are {} older than the metadata", name,
                                     duration_text(std::chrono::milliseconds(written_at - read_at))));
  };
  warn_if_old(groups.read_at, "committed offsets");
  warn_if_old(schemas.read_at, "schemas");
  warn_if_old(sql.read_at, "SQL definitions");
  return warnings;
}

std::string ClusterObject::encode() const {
  Writer out;
  out.varlong(metadata_offset.value());
  out.varint(metadata_epoch.value());
  for (const int64_t number : {serial, written_at, interval_ms, groups.read_at, schemas.read_at, sql.read_at})
    out.varlong(number);
  out.varlong(next_producer_id.value());
  write_saved_id(out, writer);
  write_saved_list(out, metadata_records, [&](const Bytes& value) { write_saved_text(out, as_text(value)); });
  write_saved_list(out, omitted_options, [&](const std::string& name) { write_saved_text(out, name); });
  write_saved_list(out, directories, [&](Uuid id) { write_saved_id(out, id); });
  write_saved_list(out, stored_topics, [&](Uuid id) { write_saved_id(out, id); });
  write_saved_list(out, deleted_topics, [&](const auto& mark) {
    write_saved_id(out, mark.first);
    out.varlong(mark.second);
  });
  write_saved_groups(out, groups.content);
  write_saved_list(out, schemas.content, [&](const SavedRecord& record) {
    write_saved_text(out, record.key);
    out.i8(record.value ? 1 : 0);
    if (record.value) write_saved_text(out, *record.value);
  });
  write_saved_text(out, sql.content);
  return seal(kClusterMagic, out.view());
}

Result<ClusterObject> ClusterObject::decode(std::string_view content) {
  WEIR_TRY(const ByteView body, unseal(kClusterMagic, as_bytes(content)));
  Reader in(body);
  ClusterObject object;
  object.metadata_offset = Offset(in.varlong());
  object.metadata_epoch = LeaderEpoch(in.varint());
  for (int64_t* number : {&object.serial, &object.written_at, &object.interval_ms, &object.groups.read_at,
                          &object.schemas.read_at, &object.sql.read_at})
    *number = in.varlong();
  object.next_producer_id = ProducerId(in.varlong());
  object.writer = read_saved_id(in);
  read_saved_list(in, [&] { object.metadata_records.push_back(to_bytes(read_saved_text(in))); });
  read_saved_list(in, [&] { object.omitted_options.insert(read_saved_text(in)); });
  read_saved_list(in, [&] { object.directories.insert(read_saved_id(in)); });
  read_saved_list(in, [&] { object.stored_topics.insert(read_saved_id(in)); });
  read_saved_list(in, [&] {
    const Uuid id = read_saved_id(in);
    object.deleted_topics[id] = in.varlong();
  });
  read_saved_list(in, [&] { read_saved_group(in, object.groups.content); });
  read_saved_list(in, [&] {
    SavedRecord& record = object.schemas.content.emplace_back();
    record.key = read_saved_text(in);
    if (in.i8() != 0) record.value = read_saved_text(in);
  });
  object.sql.content = read_saved_text(in);
  if (in.failed() || in.remaining() > 0) return fail(ErrorCode::kMalformedFile, "the object is corrupt");
  return object;
}

}  // namespace weir::tier
