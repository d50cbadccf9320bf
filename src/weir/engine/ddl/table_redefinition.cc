#include "weir/engine/ddl/table_redefinition.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/client/admin.h"
#include "weir/engine/catalog/topic_extent.h"
#include "weir/engine/ddl/stored_rows_check.h"
#include "weir/engine/query_error.h"
#include "weir/sql/binder/options/bind_options.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/resolution.h"
#include "weir/sql/stored_columns.h"
#include "weir/sql/table_alteration.h"
#include "weir/sql/text_edits.h"
#include "weir/streams/source/table_start.h"

namespace weir::engine {
namespace {

// Follows the statements of one text in their order.
class TableRedefiner {
 public:
  explicit TableRedefiner(const TableRedefinition& text) : text_(text) {}

  Task<Result<bool>> run() {
    const std::string original = choice_.sql;
    const sql::SourceText source(original);
    sql::TokenStream in(source);
    for (const sql::Prepared& one : text_.statements) {
      const auto parsed = sql::parse_statement(in);
      if (!parsed || !*parsed) break;
      if (!one.is_skipped) WEIR_CO_CHECK(co_await follow(&one, &**parsed));
    }
    if (is_unit()) WEIR_CO_CHECK(co_await leave_removed_tables());
    co_await note_topic_ids();
    co_await note_dropped_ends();
    choice_.sql = edits_.apply(original);
    co_return choice_.sql != original;
  }

 private:
  using Fact = TableTopic::Fact;
  struct Table {
    std::string statement;
    std::string topic;
  };
  // One CREATE TABLE.
  struct Definition {
    std::string name;
    sql::TableText next;
    TopicNotes notes;
    bool has_optional_fields = true;
    bool is_replacement = false;  // the table exists, and reads this topic
    bool is_new = false;          // no table of this name exists
    std::string previous = {};    // the last statement of this table on this topic; empty if there is none
    TopicExtent extent = {};
  };

  bool is_unit() const { return !text_.options.unit.empty(); }

  std::optional<Table> current(const std::string& name) const {
    if (const auto changed = tables_.find(name); changed != tables_.end()) return changed->second;
    const sql::ObjectPtr stored = text_.deployment.objects().catalog.find(name);
    return stored == nullptr || stored->table == nullptr ? std::nullopt : std::optional(Table{stored->text, stored->topic});
  }

  // The table stops reading its topic.
  void leave(const std::string& name, bool is_replaceable) {
    const std::optional<Table> table = current(name);
    if (!table) return;
    TopicNotes notes(choice_.topics, table->topic);
    notes.note_missing_values(sql::TableText(table->statement));
    notes.set(Fact::kDefinition, name, table->statement);
    notes.erase(Fact::kTopicId, "");
    if (is_replaceable) notes.set(Fact::kReplaceable, name);
    if (is_replaceable) dropped_.emplace(name, table->topic);
    // The table was renamed, and producers mean its successor.
    const sql::ObjectPtr successor = name == table->topic ? nullptr : text_.after.find(table->topic);
    if (successor != nullptr && successor->table != nullptr && notes.find(Fact::kCreated) != nullptr)
      choice_.abandoned.insert(table->topic);
    noted_topics_.insert(table->topic);
    tables_[name].reset();
  }

  Task<Result<void>> leave_removed_tables() {
    std::vector<sql::ObjectPtr> removed;
    for (const auto& [name, old] : text_.deployment.objects().catalog.all()) {
      const sql::ObjectPtr now = text_.after.find(name);
      if (old->table != nullptr && (now == nullptr || now->table == nullptr) && current(name)) removed.push_back(old);
    }
    for (const sql::ObjectPtr& table : removed) {
      WEIR_CO_TRY(const bool deletes_rows, co_await has_temporary_rows(table->topic));
      if (deletes_rows && !text_.options.accepts) {
        co_return fail(query_error(
            SqlState::kObjectNotInPrerequisiteState,
            fmt::format("the file lacks table \"{}\", whose rows would be deleted with their generated topic", table->name),
            "Add the table to the file, run DROP TABLE first, or load with --yes."));
      }
      leave(table->name, false);
    }
    co_return Result<void>();
  }

  // Whether the topic has records, and is deleted once no object uses it.
  Task<Result<bool>> has_temporary_rows(std::string topic) {
    const TableTopic* const created = find_table_topic(choice_.topics, {topic});
    if (created == nullptr || !created->is_generated) co_return false;
    WEIR_CO_TRY(const TopicExtent extent, co_await read_topic_extent(&context_, topic));
    co_return extent.has_records();
  }

  // A table can be dropped even if its brokers do not answer. Notes without an ID apply to any topic of their name.
  Task<void> note_topic_ids() {
    if (noted_topics_.empty()) co_return;
    const std::vector<std::string> names(noted_topics_.begin(), noted_topics_.end());
    const auto found = co_await context_.cluster.refresh(names, context_.patience(kTopicExtentTimeMax));
    if (!found) co_return;
    for (const std::string& name : names) {
      const auto topic = std::ranges::find(*found, name, &client::Topic::name);
      TopicNotes notes(choice_.topics, name);
      if (topic != found->end())
        notes.set(Fact::kTopicId, "", fmt::format("{}", (*topic)->id));
      else if (!notes.all(Fact::kDefinition).empty())
        notes.forget_records();
    }
  }

  // A producer may go on writing. Those records belong to the next table of the name.
  Task<void> note_dropped_ends() {
    for (const auto& [name, topic] : dropped_) {
      TopicNotes notes(choice_.topics, topic);
      if (notes.find(Fact::kReplaceable, name) == nullptr || notes.find(Fact::kTopicId) == nullptr) continue;
      const Result<TopicExtent> extent = co_await read_topic_extent(&context_, topic);
      if (!extent || !extent->exists()) continue;
      const Result<streams::TableStart> end = co_await start_after(topic, &*extent);
      if (end) notes.set(Fact::kReplaceable, name, end->text());
    }
  }

  Task<Result<streams::TableStart>> start_after(std::string topic, const TopicExtent* extent) {
    client::Admin admin(context_.cluster);
    streams::TableStart start{.offsets = extent->ends, .topic = extent->id};
    const auto newest = co_await admin.list_offsets(topic, {}, client::kMaxTimestamp, context_.patience(kTopicExtentTimeMax));
    if (!newest && newest.error().code() != ErrorCode::kUnsupportedVersion) co_return fail(newest.error());
    start.until_ms = context_.env.clock.wall_ms();
    for (size_t i = 0; newest && i < newest->size(); ++i) start.until_ms = std::max(start.until_ms, (*newest)[i].timestamp);
    co_return start;
  }

  Task<Result<void>> follow(const sql::Prepared* prepared, const sql::Statement* statement) {
    if (const auto* const drop = std::get_if<sql::DropObjects>(&prepared->what)) {
      const auto* const written = std::get_if<sql::DropStatement>(&statement->what);
      for (const std::string& name : drop->names) leave(name, written != nullptr && !written->is_forced);
    }
    const auto* const create = std::get_if<sql::CreateSource>(&prepared->what);
    if (create == nullptr || create->object->table == nullptr) co_return Result<void>();
    const sql::Object& object = *create->object;
    const std::optional<Table> old = current(object.name);
    if (old && old->statement == object.text) co_return Result<void>();
    if (old && old->topic != object.topic) {
      if (!text_.switches_topic && !text_.options.accepts) WEIR_CO_CHECK(co_await check_other_topic(&object, old->topic));
      leave(object.name, false);
    }
    if (!old && !text_.options.accepts) WEIR_CO_CHECK(co_await check_not_left(&object));
    Definition table{object.name,
                     sql::TableText(object.text),
                     {choice_.topics, object.topic},
                     sql::has_optional_fields(create->source.format.get()),
                     old && old->topic == object.topic,
                     !old};
    if (table.is_replacement) table.previous = old->statement;
    if (create->alteration != nullptr) {
      note_alteration(table, *create->alteration);
    } else {
      WEIR_CO_CHECK(co_await define(&table));
      edits_.replace(statement->at, table.next.text());
    }
    enter(table);
    co_return Result<void>();
  }

  Task<Result<void>> check_other_topic(const sql::Object* table, std::string old_topic) {
    std::string harm;
    if (TopicNotes(choice_.topics, table->topic).find(Fact::kTruncated) != nullptr) {
      WEIR_CO_TRY(const TopicExtent wanted, co_await read_topic_extent(&context_, table->topic));
      if (wanted.has_records()) harm = "it would get the rows that TRUNCATE or ALTER TABLE has left there";
    }
    if (choice_.unnamed.contains(table->name)) {
      WEIR_CO_TRY(const TopicExtent current, co_await read_topic_extent(&context_, old_topic));
      if (current.has_records()) {
        co_return fail(query_error(
            SqlState::kObjectNotInPrerequisiteState,
            fmt::format("table \"{}\" would lose its rows, because the statement does not name their topic", table->name),
            fmt::format("To keep them, add WITH (topic = '{}'). To move the table, name its new topic.", old_topic)));
      }
    }
    WEIR_CO_TRY(const bool deletes_rows, co_await has_temporary_rows(std::move(old_topic)));
    if (deletes_rows) harm = "its current rows would be deleted with their generated topic";
    if (harm.empty()) co_return Result<void>();
    co_return fail(
        query_error(SqlState::kObjectNotInPrerequisiteState,
                    fmt::format("cannot move table \"{}\" to topic \"{}\", because {}", table->name, table->topic, harm),
                    "Omit the option topic, or accept that with weir sql load --yes."));
  }

  // For a new table. The topic from which its predecessor has moved has outdated rows.
  Task<Result<void>> check_not_left(const sql::Object* table) {
    const TopicNotes notes(choice_.topics, table->topic);
    if (notes.find(Fact::kTruncated) == nullptr || notes.find(Fact::kDefinition, table->name) == nullptr)
      co_return Result<void>();
    WEIR_CO_TRY(const TopicExtent extent, co_await read_topic_extent(&context_, table->topic));
    const TableTopic* const id = notes.find(Fact::kTopicId);
    if (!extent.has_records() || (id != nullptr && id->value != fmt::format("{}", extent.id))) co_return Result<void>();
    co_return fail(
        query_error(SqlState::kObjectNotInPrerequisiteState,
                    fmt::format("topic \"{}\" has outdated rows of table \"{}\", which was truncated, altered or dropped since",
                                table->topic, table->name),
                    "Omit the option topic. To read those rows, create a source or a table with another name on the topic."));
  }

  // The statement now says what the notes about the table and its fields did.
  void enter(const Definition& table) {
    const std::string topic = table.next.option("topic").value_or(table.name);
    tables_[table.name] = Table{table.next.text(), topic};
    TopicNotes notes(choice_.topics, topic);
    for (const Fact fact : {Fact::kDefinition, Fact::kReplaceable}) notes.erase(fact, table.name);
    if (!table.previous.empty()) note_present_columns(table.next, notes);
    // A later table of this name succeeds this one, not the one that was moved.
    if (!table.is_new) return;
    std::erase_if(choice_.topics, [&](const TableTopic& one) {
      return one.fact == Fact::kMovedFrom && one.column == table.name && one.name != topic;
    });
  }

  void report_field(const Definition& table, const std::string& name) {
    const sql::ColumnDeclaration* const column = table.next.column(name);
    if (column == nullptr || !column->field) return;
    append_warning(choice_.notices[table.name],
                   fmt::format("column \"{}\" is stored in the field \"{}\" of the records, which Kafka clients must use", name,
                               column->field->text));
  }

  void note_alteration(Definition& table, const sql::TableAlteration& change) {
    const sql::TableText old(table.previous);
    for (const std::string& name : change.dropped) {
      if (const sql::ColumnDeclaration* const column = old.column(name))
        table.notes.set(Fact::kDroppedField, sql::field_name_of(*column));
    }
    for (const std::string& name : change.added) report_field(table, name);
    for (const auto& [from, to] : change.renamed) report_field(table, to);
  }

  Task<Result<void>> define(Definition* table) {
    TopicNotes& notes = table->notes;
    WEIR_CO_TRY(table->extent, co_await read_topic_extent(&context_, notes.topic()));
    if (table->is_replacement) {
      WEIR_CO_CHECK(co_await declare_partitions(table));
      notes.note_missing_values(sql::TableText(table->previous));
      noted_topics_.insert(notes.topic());
      co_return co_await keep_rows(table);
    }
    notes.check_id(table->extent.id);
    if (!table->extent.has_records()) {
      notes.forget_records();
      co_return co_await declare_partitions(table);
    }
    if (const TableTopic* const noted = notes.find(Fact::kDefinition, table->name)) table->previous = noted->value;
    WEIR_CO_CHECK(co_await declare_partitions(table));
    WEIR_CO_TRY(const bool is_empty, should_start_empty(*table));
    if (is_empty) co_return co_await start_empty(table);
    co_return co_await keep_rows(table);
  }

  static bool depends_on_partitions(const sql::TableText& table) {
    return table.option(sql::kPartitionByOption) || table.option(sql::kOnConflictOption) == "error";
  }

  // The statement records the number of partitions, because all nodes must send a key to the same one.
  Task<Result<void>> declare_partitions(Definition* table) {
    if (!depends_on_partitions(table->next) || table->next.option("partitions")) co_return Result<void>();
    std::string count = std::to_string(table->extent.ends.size());
    if (!table->extent.exists()) {
      client::Admin admin(context_.cluster);
      client::NewTopic topic{.name = table->notes.topic(), .configs = {}};
      WEIR_CO_TRY(const client::CreatedTopic trial,
                  co_await admin.create_topic(std::move(topic), true, context_.patience(kTopicExtentTimeMax)));
      count = std::to_string(std::max(trial.partitions, 1));
    }
    const sql::TableText old(table->previous);
    const std::string declared = old.option("partitions").value_or(count);
    if (table->is_replacement && table->extent.has_records() && depends_on_partitions(old) && declared != count) {
      co_return fail(query_error(
          SqlState::kObjectNotInPrerequisiteState,
          fmt::format("the topic of table \"{}\" has {} partitions instead of {}", table->name, count, declared),
          fmt::format("Copy the rows to a new table, or accept that keys change their partition with partitions = {}.", count)));
    }
    table->next.set_option("partitions", count);
    co_return Result<void>();
  }

  // The topic has records.
  Result<bool> should_start_empty(const Definition& table) const {
    if (!table.is_new || table.next.option(streams::kTableStartOption)) return false;
    const bool is_unnamed = choice_.unnamed.contains(table.name);
    const bool is_own_topic = is_unnamed && table.notes.find(Fact::kCreated) != nullptr;
    const bool was_dropped = table.notes.find(Fact::kReplaceable, table.name) != nullptr;
    const bool has_output = is_unnamed && table.previous.empty() && table.notes.find(Fact::kFormerOutput) != nullptr;
    if (is_unit() && !was_dropped && !has_output) return false;  // a file declares its tables again at every load
    const auto& settings = text_.options.request->session.settings;
    if (const auto setting = settings.find(kRecreateTablesEmpty); setting != settings.end() && setting->second == "on")
      return is_own_topic || has_output || !table.previous.empty();
    if (!is_unnamed || (table.previous.empty() && !has_output) || (is_own_topic && was_dropped)) return is_own_topic;
    // The records may be another program's, or a stopped reader may expect them.
    return fail(query_error(SqlState::kObjectNotInPrerequisiteState,
                            fmt::format("topic \"{}\" still has the rows of a dropped {}", table.notes.topic(),
                                        has_output ? "sink or source" : "table"),
                            fmt::format("To keep them, create the table WITH (topic = '{}'). To start empty, SET {} = on.",
                                        table.notes.topic(), kRecreateTablesEmpty)));
  }

  // The table stays in its topic, so that Kafka clients need no change, unless the cleanup policy or the schemas would not fit.
  bool needs_new_topic(const Definition& table) const {
    const Result<BoundTable> old = BoundTable::of(table.previous);
    const Result<BoundTable> next = BoundTable::of(table.next.text());
    if (!old || !next || old->source.key.empty() != next->source.key.empty()) return true;
    return next->source.format != nullptr && next->source.format->uses_registry() && !has_same_columns(*old, *next);
  }

  Task<Result<void>> start_empty(Definition* table) {
    const std::string& topic = table->notes.topic();
    Warnings& notices = choice_.notices[table->name];
    if (choice_.unnamed.contains(table->name) && needs_new_topic(*table)) {
      const std::string generated = generate_topic_name(context_.env, table->name);
      leave(table->name, false);
      table->notes.set(Fact::kTruncated);
      if (table->notes.find(Fact::kCreated) != nullptr) choice_.abandoned.insert(topic);
      choice_.topics.push_back({generated, true});
      table->next.set_option("topic", generated);
      notices =
          as_warnings(fmt::format("table \"{}\" starts empty, and is stored in the new topic \"{}\"", table->name, generated));
      co_return Result<void>();
    }
    const TableTopic* const dropped = table->notes.find(Fact::kReplaceable, table->name);
    std::optional<streams::TableStart> start = streams::TableStart::parse(dropped != nullptr ? dropped->value : "");
    if (!start) {
      WEIR_CO_TRY(start, co_await start_after(topic, &table->extent));
    }
    table->next.set_option(streams::kTableStartOption, start->text());
    notices = as_warnings(
        fmt::format("table \"{0}\" starts empty. To read the earlier records of its topic, create a source WITH (topic = '{1}')",
                    table->name, topic));
    co_return Result<void>();
  }

  // Adds the clauses and options with which the statement reads the records as `known` does.
  Result<void> complete(Definition& table, const sql::TableText& known) {
    const std::optional<std::string> start = known.option(streams::kTableStartOption);
    if (start && !table.next.option(streams::kTableStartOption)) table.next.set_option(streams::kTableStartOption, *start);
    if (!known.columns().empty()) {
      for (const std::string& name : assign_fields(table.next, known, table.notes)) report_field(table, name);
    }
    // Without records there is nothing to complete, but a value that readers rely on stays as long as it fits.
    const bool has_records = table.extent.has_records();
    sql::TableText same(table.next.text());
    const sql::SourceText request("", nullptr, text_.after.resolutions()->now_us, text_.after.user());
    const Result<void> assigned = assign_missing_values(table.next, has_records ? known : same, table.notes, request);
    if (!has_records) return {};
    if (table.next.text() != same.text() && table.next.text() != table.previous)
      append_warning(
          choice_.notices[table.name],
          fmt::format("existing rows of table \"{}\" keep the values of added columns; SHOW CREATE displays them as WHEN MISSING",
                      table.name));
    return assigned;
  }

  static Result<void> check_no_omitted_column(const Definition& table) {
    const sql::TableText old(table.previous);
    for (const sql::ColumnDeclaration& column : old.columns()) {
      const auto succeeds_it = [&](const sql::ColumnDeclaration& next) {
        return next.name.text == column.name.text || sql::field_name_of(next) == sql::field_name_of(column);
      };
      if (std::ranges::any_of(table.next.columns(), succeeds_it)) continue;
      return fail(SqlState::kObjectNotInPrerequisiteState,
                  fmt::format("strict mode rejects this change, and nothing was changed:\ncolumn \"{}\" of table \"{}\" would be "
                              "dropped; first drop or rename it with ALTER TABLE",
                              column.name.text, table.name));
    }
    return {};
  }

  Task<Result<void>> keep_rows(Definition* table) {
    const sql::TableText known = with_omitted_columns(table->previous, table->notes);
    WEIR_CO_CHECK(complete(*table, known));
    if (table->next.text() == table->previous) co_return Result<void>();
    WEIR_CO_TRY(const BoundTable next, BoundTable::of(table->next.text()));
    if (!table->extent.has_records(next.source.table_start != nullptr ? next.source.table_start->offsets
                                                                      : std::vector<int64_t>()))
      co_return Result<void>();
    Result<BoundTable> old = BoundTable::of(known.text());
    if (!old) old = BoundTable::of(table->previous);
    if (old) old->omitted = old->text.columns().size() - sql::TableText(table->previous).columns().size();
    StoredRowsCheck check(context_, *text_.options.request, old ? &*old : nullptr, next, !table->is_replacement);
    const bool moves_keys = old && sql::partition_by_count(old->text.syntax()) != sql::partition_by_count(next.text.syntax());
    if (moves_keys || (old && !has_same_key(*old, next))) {
      WEIR_CO_TRY(const bool is_empty, co_await check.has_only_deleted_rows());
      if (is_empty) co_return co_await start_empty(table);
    }
    WEIR_CO_CHECK(co_await check.run());
    if (moves_keys) {
      co_return fail(query_error(SqlState::kObjectNotInPrerequisiteState,
                                 fmt::format("cannot change partition_by of table \"{}\", because it has rows", table->name),
                                 "Create a table on another topic, and copy the rows with INSERT ... SELECT."));
    }
    if (text_.options.is_strict && table->is_replacement) WEIR_CO_CHECK(check_no_omitted_column(*table));
    if (!table->has_optional_fields) co_return Result<void>();
    for (const std::string& name : note_omitted_columns(sql::TableText(table->previous), table->next, table->notes)) {
      append_warning(choice_.warnings[table->name],
                     fmt::format("table \"{}\" no longer has column \"{}\". A definition with that column brings its values "
                                 "back, except in rows that are written meanwhile",
                                 table->name, name));
    }
    co_return Result<void>();
  }

  const TableRedefinition& text_;
  EngineContext& context_ = text_.context;
  DefaultTopics::Choice& choice_ = text_.choice;
  std::map<std::string, std::optional<Table>> tables_;  // those that the text has changed so far
  std::set<std::string> noted_topics_;
  std::map<std::string, std::string> dropped_;  // the topics of the tables that DROP has removed
  sql::TextEdits edits_;
};

}  // namespace

Task<Result<bool>> redefine_tables(TableRedefinition text) {
  TableRedefiner redefiner(text);
  co_return co_await redefiner.run();
}

}  // namespace weir::engine
