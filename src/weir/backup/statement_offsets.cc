#include "weir/backup/statement_offsets.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/engine/catalog/objects.h"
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

bool may_use_offsets(std::string_view statement) {
  return std::ranges::any_of(sql::tokens_of(statement),
                             [](const sql::Token& token) { return token.text == "_offset" || token.text == "match_recognize"; });
}

}  // namespace weir::backup
