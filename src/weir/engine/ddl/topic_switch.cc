#include "weir/engine/ddl/topic_switch.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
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

Task<Result<void>> TopicSwitch::close_old_topic(EngineContext* context) {
  // A statement that must fail anyway does not interrupt the producers.
  WEIR_CO_CHECK(co_await check_no_new_records(context, this));
  if (replaced == nullptr) co_return Result<void>();
  WEIR_CO_TRY(const TopicAccess access, co_await read_topic_access(context, replaced->topic));
  if (access != TopicAccess::kUnknown) {
    has_closed_topic = access == TopicAccess::kWritable;
    const Result<void> closed = co_await make_read_only(context, replaced->topic);
    if (!closed) co_return fail(closed.error().within(fmt::format("cannot make topic \"{}\" read-only", replaced->topic)));
    WEIR_CO_CHECK(co_await check_no_new_records(context, this));
  }
  if (keeps_rows) rewrite->may_be_stored = true;
  co_return Result<void>();
}

Task<void> TopicSwitch::report_late_records(EngineContext* context, Warnings* warnings) const {
  if (replaced == nullptr || has_closed_topic || handled().empty()) co_return;
  const std::vector<int64_t> ends = handled().at(replaced->topic).ends;
  const Result<TopicExtent> now = co_await read_topic_extent(context, replaced->topic);
  if (!now || !now->exists() || now->ends == ends) co_return;
  append_warning(*warnings, fmt::format("topic \"{}\" has received records during the switch, which {}. They begin at offsets {}",
                                        replaced->topic, keeps_rows ? "the table lacks" : "sinks and alerts may lack",
                                        fmt::join(ends, ", ")));
}

}  // namespace weir::engine
