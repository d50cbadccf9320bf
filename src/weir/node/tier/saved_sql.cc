#include "weir/node/tier/saved_sql.h"

#include <fmt/core.h>

#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/catalog/omitted_webhook.h"
#include "weir/engine/failover/catalog_state.h"
#include "weir/engine/job/job_layout.h"
#include "weir/sql/parser/lexer.h"

namespace weir::node {
namespace {

using engine::kOmittedWebhook;

std::string without_webhook_arguments(const std::string& statement) {
  const std::vector<sql::Token> tokens = sql::tokens_of(statement);
  std::string result;
  size_t copied = 0;
  int depth = 0;
  bool is_after_notify = false;
  bool is_omitting = false;
  for (size_t i = 1; i < tokens.size(); ++i) {
    const sql::Token& token = tokens[i];
    is_after_notify = is_after_notify || token.is_word("notify");
    if (token.is_symbol("(") && ++depth == 1 && is_after_notify && tokens[i - 1].text == "webhook") {
      result.append(statement, copied, token.at.begin - copied).append(kOmittedWebhook);
      is_omitting = true;
    }
    if (token.is_symbol(")") && --depth == 0 && std::exchange(is_omitting, false)) copied = token.at.begin;
  }
  return is_omitting ? result : result + statement.substr(copied);
}

Result<engine::ObjectsFile> parse_stored_objects(std::string_view text) {
  if (engine::is_import_marker(text)) return engine::parse_import_marker(text);
  if (!engine::is_catalog_copy(text)) return engine::parse_objects_file(text);
  WEIR_TRY(engine::CatalogState catalog, engine::parse_catalog(text));
  return std::move(catalog.objects);
}

}  // namespace

Result<std::string> sql_to_save(std::string_view stored) {
  WEIR_TRY(engine::ObjectsFile file, parse_stored_objects(stored));
  // These refer to state, which is not saved.
  file.saved.clear();
  for (engine::ObjectEntry& entry : file.objects) {
    if (entry.frozen && !entry.has_dropped_input()) entry.recipe = {};
    entry.frozen.reset();
    entry.history = {};
    entry.previous.reset();
    entry.resume.reset();
    if (entry.kind != sql::ObjectKind::kAlert) continue;
    entry.sql = without_webhook_arguments(entry.sql);
    for (engine::StoredStatement& statement : entry.recipe.statements) statement.sql = without_webhook_arguments(statement.sql);
  }
  return text_of(file);
}

Result<RestoredSql> sql_to_restore(std::string_view saved) {
  RestoredSql restored;
  if (saved.empty()) return restored;
  WEIR_TRY(engine::ObjectsFile file, engine::parse_objects_file(saved));
  engine::Objects objects = engine::Objects::of(std::move(file));
  for (engine::ObjectEntry& entry : objects.file.objects) {
    entry.has_lost_state = entry.job != 0;
    if (entry.kind != sql::ObjectKind::kAlert && entry.kind != sql::ObjectKind::kSink && !engine::has_source_connector(&entry))
      continue;
    if (entry.sql.contains(kOmittedWebhook)) restored.webhook_alerts.push_back(entry.name);
    restored.resume_statements.push_back(engine::resume_statement(entry));
    if (entry.pause && entry.pause->cause != engine::Pause::Cause::kMemory) continue;
    entry.pause = {engine::Pause::Cause::kUser, fmt::format("paused by weir tier restore; {} starts it without its former state",
                                                            restored.resume_statements.back())};
    entry.pause->awaits_choice = true;
  }
  engine::normalize_jobs(objects);
  restored.objects = objects.file.objects.size();
  restored.text = text_of(objects.file);
  return restored;
}

}  // namespace weir::node
