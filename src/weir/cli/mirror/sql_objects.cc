#include "weir/cli/mirror/sql_objects.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/admin/findings.h"
#include "weir/admin/partitions.h"
#include "weir/backup/sql_reader.h"
#include "weir/base/text.h"
#include "weir/base/topic_name.h"
#include "weir/engine/catalog/default_topics.h"
#include "weir/sql/parser/print.h"

namespace weir::cli {
namespace {

Task<Result<engine::Objects>> read_destination_objects(ClientContext& context) {
  WEIR_CO_TRY(backup::SqlSnapshot snapshot, co_await backup::read_sql(&context, "", ""));
  co_return engine::Objects::without_dataflows(std::move(snapshot.catalog.objects));
}

// The objects that read one of the topics, directly or through others.
std::set<std::string> readers_of_topics(const engine::Objects& objects, const std::vector<admin::MirrorTopicStatus>& topics) {
  const auto is_copied = [&](const std::string& name) {
    return std::ranges::binary_search(topics, name, {}, &admin::MirrorTopicStatus::name);
  };
  std::set<std::string> readers;
  for (const engine::ObjectEntry& entry : objects.file.objects) {  // each follows those that it reads
    const sql::ObjectPtr object = objects.catalog.find(entry.name);
    if (object == nullptr || object->is_invalid || (!entry.is_output() && is_copied(object->topic)) ||
        std::ranges::any_of(object->topics, [&](const auto& source) { return is_copied(source->topic); }) ||
        std::ranges::any_of(object->reads, [&](const std::string& input) { return readers.contains(input); }))
      readers.insert(entry.name);
  }
  return readers;
}

}  // namespace

Task<Result<std::string>> read_sql_definitions(ClientContext& context) {
  const Result<backup::SqlSnapshot> snapshot = co_await backup::read_sql(&context, "", "");
  if (!snapshot && snapshot.error().code() == ErrorCode::kTopicAuthorizationFailed)
    co_return fail(ErrorCode::kPermissionDenied, "--sql needs a superuser of this cluster\nit replaces the SQL catalog");
  if (!snapshot) co_return fail(snapshot.error().within("cannot read the SQL objects of this cluster"));
  std::string text = snapshot->is_catalog_lost ? "-- the catalog was lost\n" : "";
  for (const engine::ObjectEntry& entry : snapshot->catalog.objects.objects) text += entry.sql + "\n;\n";
  for (const engine::ObjectEntry& entry : snapshot->catalog.objects.saved) text += "-- a saved version\n" + entry.sql + "\n;\n";
  co_return text;
}

Task<bool> warn_about_repeating_outputs(ClientContext& context, const admin::MirrorStatus* mirror) {
  const Result<engine::Objects> objects = co_await read_destination_objects(context);
  if (!objects) {
    command::report_warning(
        fmt::format("pause the alerts and sinks of this cluster, which would process the copied records\ncannot list them: {}",
                    admin::reason_of(objects.error())));
    co_return false;
  }
  const std::set<std::string> readers = readers_of_topics(*objects, mirror->topics);
  std::string statements;
  for (const engine::ObjectEntry& entry : objects->file.objects) {
    if (entry.is_output() && !entry.pause && readers.contains(entry.name))
      statements += fmt::format("\n  ALTER {} {} PAUSE;", ascii_upper(sql::name_of(entry.kind)), sql::print_name(entry.name));
  }
  if (statements.empty()) co_return false;
  const std::vector<client::ConfigEntry> options = co_await command::broker_options(context);
  const auto hold = std::ranges::find(options, "weir.sql.hold", &client::ConfigEntry::name);
  const bool is_held = hold != options.end() && hold->value == "true";
  command::report_warning(fmt::format(
      "alerts and sinks of this cluster would repeat what the source has sent for the copied records; pause or drop them:{}\n{}",
      statements,
      is_held ? "do so before you remove weir.sql.hold"
              : fmt::format("the mirror is paused until you run weir mirror resume {}", mirror->definition.name)));
  co_return !is_held;
}

Task<void> warn_about_moved_tables(ClientContext& context, const admin::MirrorStatus* promoted) {
  std::map<std::string, std::vector<std::string>> generated;  // by the prefix, which has the name of the table
  for (const admin::MirrorTopicStatus& topic : promoted->topics) {
    const std::string_view prefix = engine::generated_topic_prefix(topic.name);
    if (!prefix.empty() && !topic.is_orphaned) generated[std::string(prefix)].push_back(topic.name);
  }
  if (generated.empty()) co_return;
  const Result<engine::Objects> objects = co_await read_destination_objects(context);
  if (!objects) {
    command::report_warning("cannot check whether the source has moved tables to other topics: " +
                            admin::reason_of(objects.error()));
    co_return;
  }
  for (const auto& [name, table] : objects->catalog.all()) {
    if (table->kind != sql::ObjectKind::kTable) continue;
    std::string prefix = table->name;
    std::ranges::replace_if(prefix, [](char c) { return !is_topic_name_char(c); }, '_');
    std::vector<std::string> others = generated[prefix + '-'];
    std::erase(others, table->topic);
    if (others.empty()) continue;
    command::report_warning(fmt::format(
        "table {} reads topic {}, but the source has truncated or rewritten a table of this name into topic {}\n"
        "to get its current rows, repeat its definition with CREATE OR REPLACE TABLE ... WITH (topic = '{}')",
        sql::print_name(table->name), table->topic, admin::some_names(others), others.size() == 1 ? others.front() : "TOPIC"));
  }
}

}  // namespace weir::cli
