#include "weir/engine/ddl/change_steps.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/engine/query/topic_columns.h"
#include "weir/engine/view_warnings.h"
#include "weir/sql/parser/nearest.h"
#include "weir/streams/source/source_fields.h"

namespace weir::engine {
namespace {

constexpr Duration kFieldCheckTimeMax = 2s;  // for all sources of a script

// The top-level fields that the source reads from a record's value, in lowercase.
std::set<std::string> declared_value_fields(const streams::SourceDefinition& source) {
  std::set<std::string> names;
  for (size_t i = 0; i < source.declared; ++i) {
    if (std::ranges::find(source.key, i) != source.key.end()) continue;
    if (source.fields == nullptr) {
      names.insert(ascii_lower(source.schema->fields[i].name));
      continue;
    }
    const columnar::JsonColumn& column = source.fields->layout[i];
    if (!column.parent && column.kind != columnar::JsonColumn::Kind::kNone) names.insert(ascii_lower(column.name));
  }
  return names;
}

Warnings missing_fields_notices(const streams::SourceDefinition& source, const std::vector<columnar::Field>& sampled) {
  const std::set<std::string> declared = declared_value_fields(source);
  // Such a source may read Kafka Connect's envelope, which the sample omits.
  if (declared.contains("schema") || declared.contains("payload")) return {};
  std::set<std::string> missing = declared;
  std::vector<std::string_view> unread;
  for (const columnar::Field& field : sampled) {
    const std::string name = ascii_lower(field.name);
    missing.erase(name);
    if (!declared.contains(name)) unread.push_back(field.name);
  }
  if (unread.empty()) return {};  // no field can have been misspelled
  Warnings notices;
  for (const std::string& name : missing) {
    const std::string_view similar = sql::nearest(name, unread);
    append_warning(notices, warning_line(fmt::format(
                                "source \"{}\" reads field \"{}\", which is not in the latest records of topic \"{}\"{}",
                                source.name, name, source.topic, similar.empty() ? "" : "; " + sql::did_you_mean(similar))));
  }
  return notices;
}

}  // namespace

Task<void> report_missing_fields(EngineContext* context, const ObjectStore* store, const ChangePlan* plan,
                                 const std::vector<sql::Prepared>* prepared, std::vector<StatementResult>* results) {
  const MonoTime until = context->env.executor.now() + kFieldCheckTimeMax;
  TopicColumns columns(*context);
  for (size_t i = 0; i < prepared->size() && context->env.executor.now() < until; ++i) {
    const sql::ObjectPtr object = sql::object_of((*prepared)[i]);
    if (object == nullptr || (*prepared)[i].is_skipped || object->kind != sql::ObjectKind::kSource) continue;
    if (object->source_connector != nullptr || !object->parent.empty()) continue;
    const ObjectEntry* const previous = store->objects().entry(object->name);
    if (previous != nullptr && previous->sql == object->text) continue;
    const streams::SourceDefinition* const source = plan->next.definitions.source(object->name);
    if (source == nullptr || source->format != nullptr || source->is_plain) continue;
    const Result<std::vector<columnar::Field>> sampled = co_await columns.json_fields(source->topic, until);
    if (sampled) (*results)[i].notices.append_range(missing_fields_notices(*source, *sampled));
  }
}

}  // namespace weir::engine
