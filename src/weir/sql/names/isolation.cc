#include "weir/sql/names/isolation.h"

#include <algorithm>
#include <set>
#include <string>

#include <fmt/core.h>

#include "weir/sql/binder/statement/dataflow_plan.h"
#include "weir/sql/schema_names.h"
#include "weir/sql/statement_options.h"
#include "weir/sql/statement_rewrite.h"
#include "weir/streams/dead_letter.h"
#include "weir/streams/source/table_start.h"

namespace weir::sql {
namespace {

// Whether the statement can affect only the objects that it names. A new kind of statement is rejected until it is listed here.
bool affects_only_its_names(const Statement& statement, std::string_view schema) {
  if (const auto* const create = std::get_if<CreateSchemaStatement>(&statement.what)) return create->name.text == schema;
  if (const auto* const rename = std::get_if<RenameStatement>(&statement.what)) return !rename->sets_schema;
  if (const auto* const owner = std::get_if<OwnerStatement>(&statement.what)) return owner->from.empty();
  if (const auto* const drop = std::get_if<DropStatement>(&statement.what)) {
    const auto is_own = [&](const Identifier& name) { return name.text == schema; };
    return drop->kind == "schema" ? std::ranges::all_of(drop->names, is_own) : !drop->is_cascade && !drop->is_forced;
  }
  return statement
      .is_one_of<SelectStatement, ShowStatement, SubscribeStatement, BacktestStatement, RefreshViewStatement,
                 CreateSourceStatement, CreateConnectorStatement, CreateTableStatement, CreateTableAsStatement,
                 CreateViewStatement, CreateSinkStatement, CreateAlertStatement, CreateIndexStatement, CreateDashboardStatement,
                 CreateFunctionStatement, InsertStatement, UpdateStatement, AlterTableStatement, CommentStatement, PauseStatement,
                 VersionStatement, RefreshStatement, SilenceStatement, CreateEndpointStatement, ResendStatement>();
}

class Isolation {
 public:
  Isolation(const SourceText& text, const Catalog& catalog, std::string_view schema, TextEdits& edits)
      : text_(text), catalog_(catalog), schema_(schema), prefix_(schema_prefix(schema)), edits_(edits) {}

  Result<void> redirect_outputs(const Statement& statement) {
    if (!affects_only_its_names(statement, schema_)) return isolation_error(text_, statement.at, schema_, "run this statement");
    const auto& what = statement.what;
    if (const auto* const connector = std::get_if<CreateConnectorStatement>(&what))
      return share_connector(*connector, statement.at);
    if (const auto* const source = std::get_if<CreateSourceStatement>(&what)) redirect_letters(source->name, source->options);
    if (const auto* const table = std::get_if<CreateTableStatement>(&what)) redirect_table(table->name, table->options);
    if (const auto* const table = std::get_if<CreateTableAsStatement>(&what)) redirect_table(table->name, table->options);
    if (const auto* const sink = std::get_if<CreateSinkStatement>(&what)) redirect_sink(*sink);
    if (const auto* const alert = std::get_if<CreateAlertStatement>(&what)) {
      for (const Span clause : alert->delivery_clauses) replace(clause, "");
    }
    return {};
  }

  void redirect_inputs(const IsolatedStatement& one) {
    for (const NameUse& use : one.names) {
      const std::string topic(use.name.bare());
      if (!use.name.text.starts_with(kTopicsSchema) || !use.name.is_qualified || !written_.contains(topic)) continue;
      // The name of the topic may qualify columns.
      rename_in_queries(text_.all(), one.statement, use.name.text, fmt::format("{}{}{}", kTopicsSchema, prefix_, topic),
                        use.name.schema(), edits_);
      replace(use.name.at, std::string(kTopicsSchema) + print_name(prefix_ + topic));
    }
    const auto* const source = std::get_if<CreateSourceStatement>(&one.statement.what);
    const Option* const topic = source == nullptr ? nullptr : find_option(source->options, "topic");
    if (topic == nullptr || !written_.contains(topic->value.text)) return;
    add_prefix(topic);
    for (const Option& option : source->options) {
      if (is_subject(option) && subjects_.contains(option.value.text)) add_prefix(&option);
    }
  }

 private:
  static bool is_subject(const Option& option) { return option.name.text == "subject" || option.name.text == "key_subject"; }

  // The following lines keep their numbers.
  void replace(Span at, std::string text) {
    edits_.replace(at, std::move(text.append(static_cast<size_t>(std::ranges::count(text_.at(at), '\n')), '\n')));
  }
  void add_prefix(const Option* option) {
    if (!option->value.text.starts_with(prefix_)) replace(option->value.at, print_string(prefix_ + option->value.text));
  }
  // `topic` is the default. It gets the prefix with the name of its object.
  void redirect(const Option* option, std::string topic) {
    if (option != nullptr) {
      add_prefix(option);
      topic = option->value.text;
    }
    if (!topic.empty() && !topic.starts_with(prefix_)) written_.insert(std::move(topic));
  }

  void redirect_letters(const Identifier& name, const std::vector<Option>& options) {
    const Option* const on_error = find_option(options, "on_error");
    const bool has_dead_letters = on_error != nullptr && on_error->value.text == "dead_letter";
    redirect(find_option(options, "dead_letter_topic"), has_dead_letters ? streams::default_dead_letter_topic(name.text) : "");
    redirect(find_option(options, "late_topic"), "");
  }

  void redirect_table(const Identifier& name, const std::vector<Option>& options) {
    redirect(find_option(options, "topic"), name.text);
    redirect_letters(name, options);
    if (const Option* const start = find_option(options, streams::kTableStartOption)) replace(start->value.at, "'earliest'");
  }

  void redirect_sink(const CreateSinkStatement& sink) {
    const std::vector<Option>& options = sink.options;
    if (find_option(options, "connector") == nullptr) {
      redirect(find_option(options, "topic"), sink.name.text);
      for (const Option& option : options) {
        if (!is_subject(option)) continue;
        subjects_.insert(option.value.text);
        add_prefix(&option);
      }
      return;
    }
    std::string kept = "format = 'json'";
    for (const Option& option : options) {
      if (is_state_option(option) || option.name.text == "on_delete")
        kept += fmt::format(", {} = {}", option.name.text, print_string(option.value.text));
    }
    replace({options.front().name.at.begin, options.back().value.at.end}, std::move(kept));
  }

  Result<void> share_connector(const CreateConnectorStatement& statement, Span at) {
    const ObjectPtr existing = catalog_.find(statement.name.text);
    if (existing == nullptr || existing->source_connector == nullptr)
      return isolation_error(text_, statement.name.at, schema_,
                             fmt::format("create source \"{}\", which has a connector", statement.name.text));
    replace(at, "");
    return {};
  }

  const SourceText& text_;
  const Catalog& catalog_;
  std::string_view schema_;
  std::string prefix_;
  TextEdits& edits_;
  // Without the prefix.
  std::set<std::string> written_;
  std::set<std::string> subjects_;
};

}  // namespace

std::unexpected<Error> isolation_error(const SourceText& text, Span at, std::string_view schema, std::string_view action) {
  return text.error_at(at, SqlState::kInsufficientPrivilege,
                       fmt::format("an isolated load into schema \"{}\" cannot {}", schema, action),
                       "run it separately, or use --live to affect other objects and systems");
}

Result<void> isolate(const SourceText& text, std::span<const IsolatedStatement> statements, const Catalog& catalog,
                     std::string_view schema, TextEdits& edits) {
  Isolation isolation(text, catalog, schema, edits);
  for (const IsolatedStatement& one : statements) WEIR_CHECK(isolation.redirect_outputs(one.statement));
  for (const IsolatedStatement& one : statements) isolation.redirect_inputs(one);
  return {};
}

}  // namespace weir::sql
