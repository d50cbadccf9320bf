#include "weir/engine/ddl/topic_switch.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/engine/catalog/topic_notes.h"
#include "weir/engine/query_error.h"
#include "weir/sql/resolution.h"
#include "weir/sql/table_alteration.h"

namespace weir::engine {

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

Task<Result<void>> TopicSwitch::check_copy(EngineContext* context) const {
  if (!keeps_rows && !drained) co_return Result<void>();
  WEIR_ASSERT(replaced != nullptr && (drained || (rewrite != nullptr && rewrite->copied.has_value())));
  const TopicExtent& before = drained ? *drained : *rewrite->copied;
  WEIR_CO_TRY(const TopicExtent now, co_await read_topic_extent(context, replaced->topic));
  if (now.id != before.id || now.ends != before.ends) {
    co_return fail(query_error(SqlState::kObjectInUse,
                               fmt::format("cannot {} table \"{}\", because its topic received records during the {}",
                                           drained ? "truncate" : "alter", replaced->name, drained ? "statement" : "copy"),
                               "Stop its writers and end their transactions, then repeat the statement."));
  }
  if (keeps_rows) rewrite->may_be_stored = true;
  co_return Result<void>();
}

}  // namespace weir::engine
