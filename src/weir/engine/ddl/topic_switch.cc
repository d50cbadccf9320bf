#include "weir/engine/ddl/topic_switch.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/engine/catalog/output_effects.h"
#include "weir/engine/catalog/read_only_topic.h"
#include "weir/engine/catalog/topic_notes.h"
#include "weir/engine/query_error.h"
#include "weir/engine/view_warnings.h"
#include "weir/sql/resolution.h"
#include "weir/sql/table_alteration.h"

namespace weir::engine {
namespace {

Task<Result<void>> check_no_new_records(EngineContext* context, const TopicSwitch* change) {
  for (const auto& [topic, before] : change->handled()) {
    WEIR_CO_TRY(const TopicExtent now, co_await read_topic_extent(context, topic));
    if (now.id == before.id && now.ends == before.ends) continue;
    const std::string action =
        change->replaced == nullptr
            ? "drop a table"
            : fmt::format("{} table \"{}\"", change->keeps_rows ? "alter" : "truncate", change->replaced->name);
    co_return fail(query_error(SqlState::kObjectInUse,
                               fmt::format("cannot {}, because its topic received records during the {}", action,
                                           change->keeps_rows ? "copy" : "statement"),
                               "Stop its writers and end their transactions, then repeat the statement."));
  }
  co_return Result<void>();
}

bool is_written(const std::string& topic, const sql::Catalog& catalog) {
  return std::ranges::any_of(catalog.all(), [&](const auto& entry) {
    return entry.value->topic == topic && (entry.value->kind == sql::ObjectKind::kTable || writes_to_its_topic(*entry.value));
  });
}

}  // namespace

void TopicSwitch::configure(sql::Catalog& catalog, const Request& request) const {
  if (rewrite == nullptr) return;
  catalog.resolutions()->copy_topic = generated;
  const auto session = std::make_shared<sql::SessionContext>();
  session->settings = request.session.settings;
  session->settings.erase("search_path");  // the names are resolved
  catalog.set_session(session);
}

Result<void> TopicSwitch::follow(const std::vector<sql::Prepared>& statements) {
  keeps_rows = std::ranges::any_of(statements, [](const sql::Prepared& one) {
    return sql::alteration_of(one) != nullptr && sql::alteration_of(one)->copies_rows();
  });
  if (keeps_rows && rewrite == nullptr)
    return fail(SqlState::kFeatureNotSupported,
                "an ALTER TABLE that copies the rows cannot be in a file or mixed with other statements; send it separately");
  if (keeps_rows) {
    rewrite->altered = std::get<sql::CreateSource>(statements.front().what);
    replaced = rewrite->altered->alteration->before;
  } else if (rewrite != nullptr) {
    generated.clear();
    rewrite->altered.reset();
  }
  return {};
}

void TopicSwitch::add_notes(std::vector<TableTopic>& entries) const {
  WEIR_ASSERT(replaced == nullptr || (!generated.empty() && generated != replaced->topic), generated);
  if (replaced != nullptr)
    TopicNotes(entries, replaced->topic).note_move(replaced->name, generated, keeps_rows);
  else if (!generated.empty())
    entries.push_back({generated, true});
}

std::map<std::string, TopicExtent> TopicSwitch::handled() const {
  if (keeps_rows) return {{replaced->topic, *rewrite->copied}};
  return drained;
}

Task<Result<void>> TopicSwitch::close_old_topics(EngineContext* context, const sql::Catalog* next) {
  // A statement that must fail anyway does not interrupt the producers.
  WEIR_CO_CHECK(co_await check_no_new_records(context, this));
  std::set<std::string> topics = abandoned;
  std::erase_if(topics, [&](const std::string& topic) { return is_written(topic, *next); });
  if (replaced != nullptr) topics.insert(replaced->topic);
  for (const std::string& topic : topics) {
    WEIR_CO_TRY(const TopicAccess access, co_await read_topic_access(context, topic));
    if (access == TopicAccess::kUnknown) continue;
    if (access == TopicAccess::kWritable) closed.insert(topic);
    const Result<void> done = co_await make_read_only(context, topic);
    if (!done) co_return fail(done.error().within(fmt::format("cannot make topic \"{}\" read-only", topic)));
    WEIR_CO_CHECK(co_await check_no_new_records(context, this));
  }
  if (keeps_rows) rewrite->may_be_stored = true;
  co_return Result<void>();
}

Task<void> TopicSwitch::reopen_topics(EngineContext* context, const sql::Catalog* current) const {
  const sql::ObjectPtr table = replaced == nullptr ? nullptr : current->find(replaced->name);
  std::set<std::string> used = closed;
  std::erase_if(used, [&](const std::string& topic) {
    return abandoned.contains(topic) ? !is_written(topic, *current) : table == nullptr || table->topic != topic;
  });
  for (const std::string& topic : used) co_await make_writable(context, topic);
}

Task<void> TopicSwitch::report_late_records(EngineContext* context, Warnings* warnings) const {
  if (replaced == nullptr || closed.contains(replaced->topic) || handled().empty()) co_return;
  const std::vector<int64_t> ends = handled().at(replaced->topic).ends;
  const Result<TopicExtent> now = co_await read_topic_extent(context, replaced->topic);
  if (!now || !now->exists() || now->ends == ends) co_return;
  append_warning(*warnings, fmt::format("topic \"{}\" has received records during the switch, which {}. They begin at offsets {}",
                                        replaced->topic, keeps_rows ? "the table lacks" : "sinks and alerts may lack",
                                        fmt::join(ends, ", ")));
}

}  // namespace weir::engine
