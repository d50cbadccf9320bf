#include "weir/engine/catalog/default_topics.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "weir/base/topic_name.h"
#include "weir/client/admin.h"
#include "weir/engine/catalog/topic_notes.h"
#include "weir/sql/binder/options/format_options.h"
#include "weir/sql/parser/lexer.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/statement_rewrite.h"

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

// If the brokers do not answer, creating the table fails too.
Task<DefaultTopics::Content> DefaultTopics::content_of(std::string topic) {
  const client::Patience patience = context_.patience(kDefaultTopicRequestMax);
  const Result<std::vector<client::TopicPtr>> found = co_await context_.cluster.refresh({topic}, patience);
  if (found && found->empty()) co_return Content::kNoTopic;
  if (!found) co_return Content::kRecords;
  client::Admin admin(context_.cluster);
  const auto starts = co_await admin.list_offsets(topic, {}, client::kEarliest, patience);
  const auto ends = co_await admin.list_offsets(topic, {}, client::kLatest, patience);
  constexpr auto kOffset = &client::PartitionOffset::offset;
  co_return starts&& ends&& std::ranges::equal(*starts, *ends, {}, kOffset, kOffset) ? Content::kEmpty : Content::kRecords;
}

Task<std::string> DefaultTopics::choose_new(std::string table, OldRows old_rows, Choice* choice) {
  const bool is_known = is_table_topic(store_.objects().file, table);
  const Content content = co_await content_of(table);
  const bool is_taken = old_rows == OldRows::kRenamed;
  const bool is_truncated = notes_of_topic(store_.objects().file.table_topics, table).is_truncated;
  if (is_known && (is_taken || (content == Content::kRecords && (is_truncated || old_rows == OldRows::kAvoid)))) {
    std::string topic = generate_topic_name(context_.env, table);
    choice->topics.push_back({topic, true});
    choice->notices[table] = as_warnings(fmt::format(
        "table \"{0}\" is stored in the new topic \"{1}\", because topic \"{0}\" has the rows of a {2} table. To use those rows, "
        "create it WITH (topic = '{0}')",
        table, topic,
        is_taken       ? "renamed"
        : is_truncated ? "truncated"
                       : "dropped"));
    co_return topic;
  }
  if (content == Content::kNoTopic || (is_known && content == Content::kEmpty)) choice->topics.push_back({table});
  if (content != Content::kRecords) co_return table;
  if (is_known && old_rows == OldRows::kWarn) {
    choice->warnings[table] = as_warnings(fmt::format(
        "table \"{}\" has the rows of the dropped table with this name, because they are still in its topic. To start empty, "
        "run TRUNCATE {}",
        table, sql::print_name(table)));
  } else {
    choice->notices[table] = as_warnings(fmt::format("table \"{0}\" contains the records that topic \"{0}\" already has", table));
  }
  co_return table;
}

Task<DefaultTopics::Choice> DefaultTopics::choose(std::string sql, const sql::Catalog* remaining, bool is_unit) {
  const sql::SourceText text(sql);
  sql::TokenStream in(text);
  Choice choice;
  size_t copied = 0;
  std::set<std::string> gone;                 // the names that the text has dropped or renamed so far
  std::map<std::string, std::string> topics;  // of the tables that it has created so far
  for (auto next = sql::parse_statement(in); next && *next; next = sql::parse_statement(in)) {
    const sql::Statement& statement = **next;
    if (const auto* const drop = std::get_if<sql::DropStatement>(&statement.what)) {
      for (const sql::Identifier& name : drop->names) gone.insert(name.text);
    }
    const auto* const table = std::get_if<sql::CreateTableStatement>(&statement.what);
    if (table == nullptr || statement.is_explain || sql::find_option(table->options, "topic") != nullptr) continue;
    const std::string& name = table->name.text;
    const sql::ObjectPtr old = gone.erase(name) > 0 ? nullptr : store_.objects().catalog.find(name);
    std::string& topic = topics[name];
    if (old != nullptr) {
      // A table that is replaced keeps a topic that it did not get by naming it.
      if (topic.empty()) topic = is_table_topic(store_.objects().file, old->topic) ? old->topic : name;
      if (table->creation != sql::CreateMode::kOrReplace && !is_unit) continue;
    } else if (topic.empty()) {
      const bool is_taken = std::ranges::any_of(remaining->all(), [&](const auto& other) {
        return other.value->kind == sql::ObjectKind::kTable && other.value->topic == name && other.key != name &&
               !gone.contains(other.key);
      });
      const OldRows old_rows = is_taken                             ? OldRows::kRenamed
                               : is_unit                            ? OldRows::kAdopt
                               : asks_for_empty_table(text, *table) ? OldRows::kAvoid
                                                                    : OldRows::kWarn;
      topic = co_await choose_new(name, old_rows, &choice);
    }
    if (topic == name) continue;
    choice.sql.append(sql, copied, statement.at.begin - copied).append(sql::with_table_topic(text.at(statement.at), topic));
    copied = statement.at.end;
  }
  choice.sql.append(sql, copied);
  co_return choice;
}

Task<bool> DefaultTopics::keep_missing_values(const std::vector<sql::Prepared>* statements, Choice* choice) {
  const auto table_of = [](const sql::Prepared& one) -> sql::ObjectPtr {
    const auto* const create = std::get_if<sql::CreateSource>(&one.what);
    return create != nullptr && !one.is_skipped && create->object->table != nullptr ? create->object : nullptr;
  };
  std::vector<TableTopic> notes;
  for (const TableTopic& entry : store_.objects().file.table_topics) {
    if (entry.fact == TableTopic::Fact::kMissingValue) notes.push_back(entry);
  }
  for (const sql::Prepared& one : *statements) {
    const sql::ObjectPtr old = table_of(one) != nullptr ? store_.objects().catalog.find(table_of(one)->name) : nullptr;
    if (old != nullptr) note_missing_values(*old, notes);
  }
  const std::string original = choice->sql;
  const sql::SourceText text(original);
  sql::TokenStream in(text);
  for (const sql::Prepared& one : *statements) {
    const auto parsed = sql::parse_statement(in);
    if (!parsed || !*parsed) break;
    const sql::ObjectPtr table = table_of(one);
    if (table == nullptr) continue;
    sql::Object kept = *table;
    if (text.at((*parsed)->at) == table->text) kept.text = with_noted_values(*table, notes_of_topic(notes, table->topic));
    if (kept.text != table->text) {
      if (co_await content_of(table->topic) != Content::kRecords) continue;
      choice->sql.replace((*parsed)->at.begin + choice->sql.size() - original.size(), table->text.size(), kept.text);
      append_warning(choice->notices[table->name],
                     fmt::format("existing rows of table \"{}\" keep the values of added columns; SHOW CREATE displays them as "
                                 "WHEN MISSING",
                                 table->name));
    }
    note_missing_values(kept, notes);
  }
  co_return choice->sql != original;
}

void DefaultTopics::record(const std::vector<TableTopic>& created, Objects& next) {
  std::vector<TableTopic>& topics = next.file.table_topics;
  for (const ObjectEntry& entry : store_.objects().file.objects) {
    const sql::ObjectPtr old = entry.kind == sql::ObjectKind::kTable ? store_.objects().catalog.find(entry.name) : nullptr;
    if (old != nullptr && old->table != nullptr && old != next.catalog.find(entry.name)) note_missing_values(*old, topics);
  }
  std::erase_if(topics, [&](const TableTopic& entry) {
    // A topic that starts empty has none of the records that its notes are about.
    const bool is_obsolete_note = entry.fact != TableTopic::Fact::kCreated && find_table_topic(created, {entry.name}) != nullptr;
    return is_obsolete_note || deleted_.contains(entry.name);
  });
  std::erase_if(deleted_, [&](const std::string& topic) { return !is_table_topic(store_.objects().file, topic); });
  for (const TableTopic& topic : created) {
    if (find_table_topic(topics, topic) == nullptr) topics.push_back(topic);
  }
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
      continue;
    }
    if (!stopping.stop_requested())
      env.log.warning("cannot delete topic \"{}\" of a dropped table; will retry: {}", topic.name, done.error().describe());
    next_check_ = env.executor.now() + 12 * kUnusedTopicCheck;
    co_return;
  }
}

}  // namespace weir::engine
