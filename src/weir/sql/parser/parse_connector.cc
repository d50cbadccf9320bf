// Parses the statements of sources that have a connector.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "weir/sql/parser/grammar.h"
#include "weir/sql/statement_options.h"
#include "weir/streams/source_traits.h"

namespace weir::sql {
namespace {

// A source without tables is an ordinary source over the topic that its connector writes. Its default is one text column.
void split_connector_options(const streams::SourceTraits& traits, CreateConnectorStatement& statement) {
  CreateSourceStatement& source = statement.source;
  const Span at = source.options_at;
  for (Option& option : std::exchange(source.options, {})) {
    const std::string& name = option.name.text;
    const bool is_of_connector = name == "connector" || std::ranges::contains(traits.options, name);
    if (is_of_connector || (traits.reads_lines && name == "format")) statement.options.push_back(option);
    if (!is_of_connector) source.options.push_back(std::move(option));
  }
  // The end of a CSV record of several lines depends on where its fields start.
  const Option* const delimiter = find_option(source.options, "delimiter");
  if (delimiter != nullptr && find_option(statement.options, "multiline") != nullptr) statement.options.push_back(*delimiter);
  if (find_option(source.options, "topic") == nullptr) source.options.push_back({{"topic", at}, source.name});
  const Option* const format = find_option(source.options, "format");
  if (traits.reads_lines && format != nullptr && format->value.text == "text" &&
      find_option(statement.options, "invalid_utf8") == nullptr &&
      std::ranges::any_of(source.columns, [](const auto& column) { return column.type.name == "bytea"; }))
    statement.options.push_back({{"invalid_utf8", at}, {"keep", at}});
  if (!source.columns.empty() || (format != nullptr && format->value.text != "text")) return;
  source.columns.push_back({.name = {"line", at}, .type = {.name = "text", .parameters = {}, .at = at}});
  if (format != nullptr) return;
  source.options.push_back({{"format", at}, {"text", at}});
  if (traits.reads_lines) statement.options.push_back(source.options.back());
}

}  // namespace

Result<Statement> parse_any_source(TokenStream& in, ParseState& state, CreateMode creation) {
  WEIR_TRY(CreateSourceStatement source, parse_create_source(in, state, creation));
  const Option* const parent = find_option(source.options, "table_of");
  const Option* const connector = find_option(source.options, "connector");
  // Flink and RisingWave name Kafka as a connector; the binder explains that it is not needed.
  if (parent == nullptr && (connector == nullptr || connector->value.text.contains("kafka")))
    return Statement{.what = std::move(source)};
  CreateConnectorStatement wrapped{.name = source.name, .source = {}, .options = {}, .parent = {}, .creation = source.creation};
  const streams::SourceTraits* const traits = parent == nullptr ? streams::find_source_traits(connector->value.text) : nullptr;
  const bool has_one_topic = traits != nullptr && !traits->has_tables;
  if (parent != nullptr) {
    wrapped.parent = parent->value.text;
    source.options.erase(source.options.begin() + (parent - source.options.data()));
  } else if (!has_one_topic) {
    wrapped.options = std::exchange(source.options, {});
  }
  wrapped.source = std::move(source);
  if (has_one_topic) split_connector_options(*traits, wrapped);
  return Statement{.what = std::move(wrapped)};
}

Result<Statement> parse_snapshot(TokenStream& in) {
  WEIR_CHECK(in.expect_words("alter source"));
  SnapshotStatement snapshot;
  WEIR_TRY(snapshot.source, parse_object_name(in, "a source name"));
  WEIR_CHECK(in.expect_words("snapshot"));
  const Span begin = in.peek().at;
  do {
    WEIR_TRY(const Identifier part, in.expect_name("a table of the source"));
    snapshot.table.text += (snapshot.table.text.empty() ? "" : ".") + part.text;
  } while (in.take_symbol("."));
  snapshot.table.at = in.since(begin);
  return Statement{.what = std::move(snapshot)};
}

}  // namespace weir::sql
