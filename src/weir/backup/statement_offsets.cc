#include "weir/backup/statement_offsets.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/engine/catalog/history_loss.h"
#include "weir/engine/catalog/objects.h"
#include "weir/engine/catalog/saved_versions.h"
#include "weir/sql/parser/lexer.h"
#include "weir/streams/source/error_policy.h"

namespace weir::backup {
namespace {

// Omits the records that are not in the backup.
std::string translated_skip_offsets(const streams::SourceDefinition& source, const OffsetMaps& offsets) {
  std::vector<std::string> positions;
  for (const auto& [partition, offset] : source.on_error->skipped) {
    const auto map = offsets.find({source.topic, partition.value()});
    if (map == offsets.end()) continue;
    const int64_t translated = map->second.to_new(offset.value());
    if (translated < map->second.to_new(INT64_MAX) && translated < map->second.to_new(offset.value() + 1))
      positions.push_back(fmt::format("{}:{}", partition, translated));
  }
  return fmt::format("'{}'", fmt::join(positions, ","));
}

std::string with_skip_offsets(std::string statement, std::string_view literal) {
  const std::vector<sql::Token> tokens = sql::tokens_of(statement);
  for (size_t i = tokens.size(); i-- > 2;) {
    if (tokens[i - 2].text != "skip_offsets" || !tokens[i - 1].is_symbol("=")) continue;
    return statement.replace(tokens[i].at.begin, tokens[i].at.end - tokens[i].at.begin, literal);
  }
  return statement;
}

void replace_in_recipe(engine::PlanRecipe& recipe, const std::string& old, const std::string& replacement) {
  for (engine::StoredStatement& statement : recipe.statements) {
    if (statement.sql == old) statement.sql = replacement;
  }
}

bool has_all_records(const BackupTopic& topic, const engine::TopicOffsets& first, bool needs_every_record) {
  const auto compacts = [](const auto& config) { return config.first == "cleanup.policy" && config.second.contains("compact"); };
  const bool is_compacted = std::ranges::any_of(topic.configs, compacts) ||
                            std::ranges::any_of(topic.inherited_configs.value_or(SavedConfigs()), compacts);
  return std::ranges::all_of(topic.partitions, [&](const BackupPartition& partition) {
    const bool has_gaps = std::cmp_less(partition.records, partition.end - partition.start);
    const auto index = static_cast<size_t>(partition.index);
    return partition.start <= (index < first.offsets.size() ? first.offsets[index] : 0) &&
           !(needs_every_record && is_compacted && has_gaps);
  });
}

void move_to_restored_topic(const OffsetMaps& offsets, Uuid id, engine::TopicOffsets& at) {
  at.id = id;
  at.compacted = 0;
  for (size_t i = 0; i < at.offsets.size(); ++i) {
    const auto map = offsets.find({at.topic, static_cast<int32_t>(i)});
    at.offsets[i] = map == offsets.end() ? 0 : map->second.to_new(at.offsets[i]);
  }
}

// A history keeps the old ID of a topic that has lost records, so that the loss remains known.
void translate_history(const BackupTopic& topic, const std::map<std::string, Uuid>& ids, const OffsetMaps& offsets,
                       bool needs_every_record, engine::StateHistory& history) {
  for (auto* const list : {&history.lookup_ends, &history.table_ends}) {
    for (engine::TopicOffsets& ends : *list) {
      if (ends.topic == topic.name && ends.id == topic.id) move_to_restored_topic(offsets, ids.at(topic.name), ends);
    }
  }
  const auto first = std::ranges::find(history.first, topic.name, &engine::TopicOffsets::topic);
  if (first == history.first.end()) return;
  if (first->id.is_zero()) first->id = topic.id;
  if (first->id == topic.id && has_all_records(topic, *first, needs_every_record))
    move_to_restored_topic(offsets, ids.at(topic.name), *first);
}

}  // namespace

void translate_skip_offsets(const OffsetMaps& offsets, engine::ObjectsFile& file) {
  const engine::Objects objects = engine::Objects::without_dataflows(file);
  for (engine::ObjectEntry& entry : file.objects) {
    const streams::SourceDefinition* const source = objects.definitions.source(entry.name);
    if (source == nullptr || source->on_error == nullptr || source->on_error->skipped.empty()) continue;
    const std::string old = std::exchange(entry.sql, with_skip_offsets(entry.sql, translated_skip_offsets(*source, offsets)));
    for (engine::ObjectEntry& saved : file.saved) replace_in_recipe(saved.recipe, old, entry.sql);
    for (engine::ObjectEntry& reader : file.objects) {
      replace_in_recipe(reader.recipe, old, entry.sql);
      if (reader.previous) replace_in_recipe(reader.previous->recipe, old, entry.sql);
    }
  }
}

void translate_histories(const std::vector<BackupTopic>& topics, const std::map<std::string, Uuid>& ids,
                         const OffsetMaps& offsets, engine::ObjectsFile& file) {
  engine::Objects objects = engine::Objects::of(std::move(file));
  for (engine::ObjectEntry* const entry : engine::all_versions(objects.file)) {
    const engine::DataflowDefinition* const dataflow = objects.dataflow(*entry);
    if (dataflow == nullptr) continue;
    for (const BackupTopic& topic : topics) {
      const bool needs_every_record = std::ranges::any_of(dataflow->sources, [&](const streams::SourceDefinition& source) {
        return source.topic == topic.name && engine::needs_every_record(*dataflow, source);
      });
      if (std::ranges::contains(dataflow->sources, topic.name, &streams::SourceDefinition::topic) &&
          !std::ranges::contains(entry->history.first, topic.name, &engine::TopicOffsets::topic))
        entry->history.first.push_back({topic.name});
      translate_history(topic, ids, offsets, needs_every_record, entry->history);
    }
  }
  for (engine::FormerSink& sink : objects.file.former_sinks) {
    for (auto& [name, history] : sink.histories) {
      // Its plan is unknown, and may have needed the records that compaction has removed.
      for (const BackupTopic& topic : topics) translate_history(topic, ids, offsets, true, history);
    }
  }
  file = std::move(objects.file);
}

bool may_use_offsets(std::string_view statement) {
  return std::ranges::any_of(sql::tokens_of(statement),
                             [](const sql::Token& token) { return token.text == "_offset" || token.text == "match_recognize"; });
}

}  // namespace weir::backup
