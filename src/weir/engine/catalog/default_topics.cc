#include "weir/engine/catalog/default_topics.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "weir/base/topic_name.h"
#include "weir/client/admin.h"
#include "weir/engine/catalog/acl_set.h"
#include "weir/engine/catalog/output_effects.h"
#include "weir/engine/catalog/read_only_topic.h"
#include "weir/engine/catalog/topic_extent.h"
#include "weir/engine/catalog/topic_notes.h"
#include "weir/sql/parser/lexer.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/statement_options.h"
#include "weir/sql/statement_rewrite.h"
#include "weir/sql/table_text.h"

namespace weir::engine {
namespace {

constexpr Duration kDefaultTopicRequestMax = 10s;
constexpr Duration kUnusedTopicCheck = 5s;
constexpr size_t kTableTopicsMax = 100'000;  // beyond it, the oldest are forgotten

bool is_table_topic(const ObjectsFile& file, std::string_view topic) {
  return find_table_topic(file.table_topics, {std::string(topic)}) != nullptr;
}

// Tools such as dbt and ADBC qualify the name, and expect an empty table. The old rows would lack the IDs of append_only = false.
bool asks_for_empty_table(const sql::SourceText& text, const sql::CreateTableStatement& table) {
  const sql::Option* const append_only = sql::find_option(table.options, "append_only");
  return (append_only != nullptr && append_only->value.text == "false") ||
         std::ranges::any_of(sql::tokens_of(text.at(table.name.at)),
                             [](const sql::Token& token) { return token.is_symbol("."); });
}

// A generated name occurs in the statement of every object that uses it, even of one that cannot be planned.
bool is_named_in(const ObjectEntry& entry, std::string_view topic) {
  if (entry.has_dropped_input()) return entry.sql.contains(topic);
  const auto names_it = [&](const StoredStatement& statement) { return statement.sql.contains(topic); };
  return entry.sql.contains(topic) || std::ranges::any_of(entry.recipe.statements, names_it) ||
         (entry.previous && std::ranges::any_of(entry.previous->recipe.statements, names_it));
}

bool has_moved_from(const std::vector<TableTopic>& entries, const sql::Object& table, std::string_view topic) {
  return std::ranges::any_of(entries, [&](const TableTopic& one) {
    return one.fact == TableTopic::Fact::kMovedFrom && one.name == table.topic && one.value == topic;
  });
}

// The topic to which ALTER TABLE has moved the dropped table of this name from `stated`.
std::optional<std::string> moved_topic_of(const Objects& objects, const sql::CreateTableStatement& table,
                                          const std::string& stated, bool is_unit) {
  const std::vector<TableTopic>& entries = objects.file.table_topics;
  const std::string& name = table.name.text;
  const auto move = std::ranges::find_if(entries.rbegin(), entries.rend(), [&](const TableTopic& one) {
    return one.fact == TableTopic::Fact::kMovedFrom && one.column == name && one.value == stated;
  });
  const TableTopic* const created = move == entries.rend() ? nullptr : find_table_topic(entries, {move->name});
  if (created == nullptr || created->is_generated) return std::nullopt;
  const auto noted = std::ranges::find_if(entries, [&](const TableTopic& one) {
    return one.fact == TableTopic::Fact::kDefinition && one.name == move->name && one.column == name;
  });
  const sql::ObjectPtr dropped_now = objects.catalog.find(name);
  if (noted == entries.end() && (dropped_now == nullptr || dropped_now->topic != move->name)) return std::nullopt;
  // A script that creates a table, fills it and then adds its key must start empty when it runs again.
  const sql::TableText last(noted != entries.end() ? noted->value : dropped_now->text);
  return is_unit || last.syntax().key.empty() == table.key.empty() ? std::optional(move->name) : std::nullopt;
}

std::vector<sql::Statement> drops_and_tables_in(const sql::SourceText& text) {
  std::vector<sql::Statement> found;
  sql::TokenStream in(text);
  for (auto next = sql::parse_statement(in); next && *next; next = sql::parse_statement(in)) {
    const auto& what = (*next)->what;
    if (std::holds_alternative<sql::DropStatement>(what) || std::holds_alternative<sql::CreateTableStatement>(what))
      found.push_back(std::move(**next));
  }
  return found;
}

// Neither a grant on a schema nor a new table may open them unnoticed.
void note_former_outputs(const Objects& before, Objects& next) {
  for (const auto& [name, old] : before.catalog.all()) {
    const sql::ObjectPtr now = next.catalog.find(name);
    for (const auto topic : {&sql::Object::topic, &sql::Object::dead_letter_topic, &sql::Object::late_topic}) {
      const std::string& written = (*old).*topic;
      const bool is_output = topic != &sql::Object::topic || writes_to_its_topic(*old);
      if (is_output && !written.empty() && (now == nullptr || (*now).*topic != written))
        TopicNotes(next.file.table_topics, written).set(TableTopic::Fact::kFormerOutput);
    }
  }
}

// A generated name is never used again.
Task<Result<void>> delete_topic_acls(client::Cluster* cluster, std::string topic, client::Patience patience) {
  const client::AclFilter filter{.resource_type = kAclTopic, .resource = std::move(topic), .pattern_type = kAclLiteral};
  WEIR_CO_TRY(const std::vector<client::AclBinding> acls, co_await client::describe_acls(*cluster, filter, patience));
  if (!acls.empty()) WEIR_CO_CHECK(co_await client::delete_acls(*cluster, std::vector(1, filter), patience));
  co_return Result<void>();
}

}  // namespace

std::string generate_topic_name(runtime::Environment& env, std::string_view table) {
  constexpr size_t kStemBytesMax = 200;
  std::string stem(table.substr(0, kStemBytesMax));
  std::ranges::replace_if(stem, [](char c) { return !is_topic_name_char(c); }, '_');
  return fmt::format("{}-{:012x}", stem, env.random.word() >> 16);
}

std::string_view generated_topic_prefix(std::string_view topic) {
  constexpr size_t kDigits = 12;
  const size_t dash = topic.find_last_not_of("0123456789abcdef");
  const bool is_generated = dash != std::string_view::npos && topic[dash] == '-' && topic.size() - dash - 1 == kDigits;
  return is_generated ? topic.substr(0, dash + 1) : "";
}

Task<std::string> DefaultTopics::choose_new(std::string table, OldRows old_rows, Choice* choice) {
  // If the brokers do not answer, creating the table fails too.
  const Result<TopicExtent> extent = co_await read_topic_extent(&context_, table);
  const bool has_records = !extent || extent->has_records();
  const bool is_taken = old_rows == OldRows::kRenamed;
  TopicNotes notes(choice->topics, table);
  if (extent && !is_taken) notes.check_id(extent->id);
  const bool is_known = notes.find(TableTopic::Fact::kCreated) != nullptr;
  const bool is_truncated = notes.find(TableTopic::Fact::kTruncated) != nullptr;
  bool is_avoided = is_taken || (has_records && (is_truncated || old_rows == OldRows::kAvoid));
  if (is_known && !is_avoided) {
    const Result<TopicAccess> access = co_await read_topic_access(&context_, table);
    is_avoided = access && *access == TopicAccess::kReadOnly;
  }
  if (is_known && is_avoided) {
    std::string topic = generate_topic_name(context_.env, table);
    choice->topics.push_back({topic, true});
    if (!is_taken) choice->abandoned.insert(table);
    choice->notices[table] = as_warnings(fmt::format(
        "table \"{0}\" is stored in the new topic \"{1}\", because topic \"{0}\" has the rows of a {2} table. To use those rows, "
        "create a source WITH (topic = '{0}')",
        table, topic,
        is_taken       ? "renamed"
        : is_truncated ? "truncated or rewritten"
                       : "dropped"));
    co_return topic;
  }
  if (extent && !extent->exists()) notes.set(TableTopic::Fact::kCreated);
  if (has_records)
    choice->notices[table] = as_warnings(fmt::format("table \"{0}\" contains the records that topic \"{0}\" already has", table));
  co_return table;
}

Task<DefaultTopics::Choice> DefaultTopics::choose(std::string sql, const sql::Catalog* remaining, bool is_unit) {
  const sql::SourceText text(sql);
  std::vector<sql::Statement> statements;
  const auto parse = [&] { statements = drops_and_tables_in(text); };
  (void)co_await context_.query_pool.parse(kDdlLockHolder, sql, parse, {});
  Choice choice{.sql = {}, .topics = store_.objects().file.table_topics};
  size_t copied = 0;
  std::set<std::string> gone;                 // the names that the text has dropped or renamed so far
  std::map<std::string, std::string> topics;  // of the tables that it has created so far
  for (const sql::Statement& statement : statements) {
    if (const auto* const drop = std::get_if<sql::DropStatement>(&statement.what)) {
      for (const sql::Identifier& name : drop->names) {
        if (drop->kind != "schema") {
          gone.insert(name.text);
          continue;
        }
        for (const sql::ObjectPtr& object : remaining->objects_in(name.text)) gone.insert(object->name);
      }
    }
    const auto* const table = std::get_if<sql::CreateTableStatement>(&statement.what);
    if (table == nullptr || statement.is_explain) continue;
    const std::string& name = table->name.text;
    const sql::ObjectPtr old = gone.erase(name) > 0 ? nullptr : store_.objects().catalog.find(name);
    const sql::Option* const named = sql::find_option(table->options, "topic");
    const std::string& stated = named != nullptr ? named->value.text : name;
    if (named == nullptr) choice.unnamed.insert(name);
    std::string topic = named != nullptr ? stated : topics[name];
    const bool may_adopt = is_unit || (named == nullptr && !asks_for_empty_table(text, *table));
    if (old != nullptr && table->creation != sql::CreateMode::kOrReplace && !is_unit) continue;
    if (old != nullptr && has_moved_from(choice.topics, *old, stated)) {
      topic = old->topic;
    } else if (old != nullptr) {
      // A table that is replaced keeps a topic that it did not get by naming it.
      if (topic.empty()) topic = is_table_topic(store_.objects().file, old->topic) ? old->topic : name;
    } else if (const auto moved = moved_topic_of(store_.objects(), *table, stated, is_unit); moved && may_adopt) {
      topic = *moved;
      choice.notices[name] = as_warnings(
          fmt::format("table \"{}\" contains the records of topic \"{}\", to which ALTER TABLE has moved it", name, topic));
    } else if (topic.empty()) {
      const bool is_taken = std::ranges::any_of(remaining->all(), [&](const auto& other) {
        return other.value->kind == sql::ObjectKind::kTable && other.value->topic == name && other.key != name &&
               !gone.contains(other.key);
      });
      const OldRows old_rows = is_taken                                         ? OldRows::kRenamed
                               : !is_unit && asks_for_empty_table(text, *table) ? OldRows::kAvoid
                                                                                : OldRows::kStay;
      topic = co_await choose_new(name, old_rows, &choice);
    }
    if (named == nullptr) topics[name] = topic;
    if (topic == stated) continue;
    choice.sql.append(sql, copied, statement.at.begin - copied).append(sql::with_table_topic(text.at(statement.at), topic));
    copied = statement.at.end;
  }
  choice.sql.append(sql, copied);
  co_return choice;
}

void DefaultTopics::record(std::vector<TableTopic> chosen, Objects& next) {
  std::vector<TableTopic>& topics = next.file.table_topics = std::move(chosen);
  std::erase_if(topics, [&](const TableTopic& entry) { return deleted_.contains(entry.name); });
  std::erase_if(deleted_, [&](const std::string& topic) { return !is_table_topic(store_.objects().file, topic); });
  note_former_outputs(store_.objects(), next);
  if (topics.size() > kTableTopicsMax) topics.erase(topics.begin(), topics.end() - kTableTopicsMax);
  next_check_ = {};
}

Task<void> DefaultTopics::delete_unused(runtime::StopToken stopping) {
  runtime::Environment& env = context_.env;
  if (env.executor.now() < next_check_) co_return;
  next_check_ = env.executor.now() + kUnusedTopicCheck;
  const ObjectsFile& file = store_.objects().file;
  for (const TableTopic& topic : file.table_topics) {
    if (!topic.is_generated || deleted_.contains(topic.name)) continue;
    const auto uses_it = [&](const ObjectEntry& entry) { return is_named_in(entry, topic.name); };
    if (std::ranges::any_of(file.objects, uses_it) || std::ranges::any_of(file.saved, uses_it)) continue;
    client::Admin admin(context_.cluster);
    const client::Patience patience{Deadline::at(env.executor.now() + kDefaultTopicRequestMax), stopping};
    const Result<void> done = co_await admin.delete_topic(topic.name, patience);
    if (done || done.error().code() == ErrorCode::kUnknownTopicOrPartition) {
      deleted_.insert(topic.name);
      if (context_.options.authorizer != nullptr) (void)co_await delete_topic_acls(&context_.cluster, topic.name, patience);
      continue;
    }
    if (!stopping.stop_requested())
      env.log.warning("cannot delete topic \"{}\" of a dropped table; will retry: {}", topic.name, done.error().describe());
    next_check_ = env.executor.now() + 12 * kUnusedTopicCheck;
    co_return;
  }
}

}  // namespace weir::engine
