#include "weir/sqltest/pipeline.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/sql/binder/options/format_options.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/prepare.h"
#include "weir/sql/statement_options.h"
#include "weir/sql/statement_rewrite.h"
#include "weir/streams/source_traits.h"

namespace weir::sqltest {
namespace {

using Options = std::vector<sql::Option>;

std::string option_text(const Options& options, std::string_view name) {
  const sql::Option* const option = sql::find_option(options, name);
  return option == nullptr ? "" : option->value.text;
}

std::string with_clause(const Options& options) {
  std::string list;
  for (const sql::Option& option : options)
    list += fmt::format("{}{} = {}", list.empty() ? "" : ", ", option.name.text, sql::print_string(option.value.text));
  return list.empty() ? "" : " WITH (" + list + ")";
}

bool is_binary_format(std::string_view name) {
  return name == "avro" || name == "protobuf" || name == "registry" || name == "long" || name == "integer";
}

size_t line_breaks(std::string_view text) { return static_cast<size_t>(std::count(text.begin(), text.end(), '\n')); }

std::string select_from(const std::string& relation, const columnar::Schema& schema) {
  std::string list;
  for (const columnar::Field& field : schema.fields) list += (list.empty() ? "" : ", ") + sql::print_quoted_name(field.name);
  return fmt::format("SELECT {} FROM {}", list, sql::print_quoted_name(relation));
}

// Reads the topic of a sink as a consumer would: every record, or the latest of each key.
Output sink_output(const streams::SinkDefinition& sink, const std::string& format) {
  const bool is_line = format == "csv" || format == "text";
  const columnar::Schema line_schema{{{"_value", {columnar::TypeKind::kText}}}};
  const columnar::Schema& schema = is_line ? line_schema : *sink.plan->schema;
  const bool has_events = format == "debezium";
  const std::string reader = "output of " + sink.name;
  // The fields are nested in a change event, and may have the names of metadata columns, so the value is read as a whole.
  std::string list;
  for (const columnar::Field& field : schema.fields) {
    const std::string object = has_events ? "(_value::jsonb -> 'after')" : "_value::jsonb";
    const std::string name = sql::print_string(field.name);
    std::string value = fmt::format("({} ->> {})", object, name);
    if (field.type.kind == columnar::TypeKind::kJsonb) value = fmt::format("nullif({} -> {}, 'null')", object, name);
    if (field.type.kind == columnar::TypeKind::kBytea) value = fmt::format("decode({}, 'base64')", value);
    if (field.type.kind == columnar::TypeKind::kArray) {
      value = fmt::format(
          "(CASE WHEN {0} IS NOT NULL THEN ARRAY(SELECT {1} FROM jsonb_array_elements{2}({0}::jsonb) WITH ORDINALITY AS a (e, i) "
          "ORDER BY i) END)",
          value, field.type.element == columnar::TypeKind::kBytea ? "decode(e, 'base64')" : "e",
          field.type.element == columnar::TypeKind::kJsonb ? "" : "_text");
    }
    list += fmt::format("{}{}::{}", list.empty() ? "" : ", ", is_line ? "_value" : value, columnar::name_of(field.type));
  }
  return {.schema = schema,
          .query = fmt::format("SELECT {} FROM {}", list, sql::print_quoted_name(reader)),
          .setup = fmt::format("CREATE SOURCE IF NOT EXISTS {} ({}_value text) WITH (topic = {}, format = 'text'{})",
                               sql::print_quoted_name(reader), sink.key ? "id bytea PRIMARY KEY, " : "",
                               sql::print_string(sink.topic), sink.key ? ", key_format = 'text'" : "")};
}

class PipelineBuilder {
 public:
  explicit PipelineBuilder(const Yaml& columns) : columns_(columns) {}

  Result<void> add_file(const SqlFile& file) {
    file_ = &file;
    pipeline_.files.push_back({file.path, ""});
    const sql::SourceText text(file.text);
    for (sql::TokenStream tokens(text);;) {
      const Result<std::optional<sql::Statement>> parsed = sql::parse_statement(tokens);
      if (!parsed) return fail(parsed.error().within(file.path));
      if (!*parsed) return {};
      at_ = (*parsed)->at;
      line_ = line_breaks(std::string_view(file.text).substr(0, at_.begin)) + 1;
      WEIR_CHECK(add_statement(**parsed));
    }
  }

  Result<Pipeline> finish() {
    for (const Yaml& entry : columns_.children) {
      if (!declared_.contains(entry.key))
        return entry.error(
            fmt::format("\"{}\" is neither a captured table, a topic that is read, nor a source without columns", entry.key));
    }
    for (const auto& [name, source] : pipeline_.sources) {
      for (const std::string& reader : pipeline_.catalog.dependents(name)) {
        if (const auto alert = pipeline_.alerts.find(reader); alert != pipeline_.alerts.end())
          alert->second.watermark_delay_us = std::max(alert->second.watermark_delay_us, source.delay_us);
      }
    }
    return std::move(pipeline_);
  }

 private:
  std::string text_until(uint32_t end) const { return file_->text.substr(at_.begin, std::min(end, at_.end) - at_.begin); }
  std::unexpected<Error> error(std::string_view message) const {
    return Yaml{.place = fmt::format("{}:{}", file_->path, line_)}.error(message);
  }
  std::unexpected<Error> needs_columns(std::string_view name, std::string_view origin = "another system") const {
    return error(
        fmt::format("the columns of \"{0}\" come from {1}; declare them in the test file:\n"
                    "columns:\n  {0}: id bigint, name text",
                    name, origin));
  }
  void note(std::string_view what, std::string_view name, std::string_view instead) {
    pipeline_.not_run.push_back(fmt::format("{} \"{}\"; {}", what, name, instead));
  }

  Result<void> add_statement(const sql::Statement& statement) {
    sink_format_.clear();
    if (const auto* const dashboard = std::get_if<sql::CreateDashboardStatement>(&statement.what)) {
      const bool is_declared =
          std::ranges::all_of(statement.topics, [&](const auto& name) { return columns_.find(name) != nullptr; });
      note("dashboard", dashboard->name.text, is_declared ? "it is only validated" : "it is omitted");
      if (!is_declared) return {};
    }
    if (const auto* const endpoint = std::get_if<sql::CreateEndpointStatement>(&statement.what))
      note("endpoint", endpoint->name.text, "it is only validated");
    for (const std::string& name : statement.topics) WEIR_CHECK(add_topic(name));
    if (const auto* const connector = std::get_if<sql::CreateConnectorStatement>(&statement.what))
      return add_connector(*connector);
    if (const auto* const source = std::get_if<sql::CreateSourceStatement>(&statement.what)) return add_source(*source, false);
    if (const auto* const sink = std::get_if<sql::CreateSinkStatement>(&statement.what)) return add_sink(*sink);
    if (const auto* const table = std::get_if<sql::CreateTableStatement>(&statement.what)) {
      Options options = table->options;
      if (use_json(table->name.text, options)) return define(text_until(table->options_at.begin) + with_clause(options));
    }
    return define(text_until(at_.end));
  }

  // A source with the name "topics.NAME" takes the place of the inferred columns.
  Result<void> add_topic(const std::string& name) {
    if (pipeline_.catalog.all().contains(name)) return {};
    const Yaml* const entry = columns_.find(name);
    if (entry == nullptr) return needs_columns(name, "the topic");
    declared_.insert(name);
    note("the inference of the columns of", name, "the test file declares them");
    const Result<void> defined =
        bind(fmt::format("CREATE SOURCE {} ({}) WITH (topic = {}, format = '{}')", sql::print_quoted_name(name), entry->text,
                         sql::print_string(name.substr(sql::kTopicsSchema.size())),
                         sql::first_token(entry->text).is_word("_value") ? "text" : "json"));
    if (!defined) return entry->error(sql::summary_of(defined.error()));
    return {};
  }

  // Returns whether it has removed a binary format from `options`.
  bool use_json(const std::string& name, Options& options) {
    const bool has_binary_values = is_binary_format(option_text(options, "format"));
    const bool has_binary_keys = is_binary_format(option_text(options, "key_format"));
    if (!has_binary_values && !has_binary_keys) return false;
    note(fmt::format("the {} format of", option_text(options, has_binary_values ? "format" : "key_format")), name,
         "JSON is used");
    std::erase_if(options, [&](const sql::Option& option) {
      if (option.name.text.starts_with("key_")) return has_binary_keys;
      return sql::is_format_option(option) && (has_binary_values || option.name.text.starts_with("registry_"));
    });
    return true;
  }

  Result<void> add_source(const sql::CreateSourceStatement& source, bool has_connector) {
    Options options = source.options;
    const std::string format = option_text(options, "format");
    const bool is_changed = use_json(source.name.text, options) || has_connector;
    std::string added;
    if (!source.columns.empty() && source.columns[0].name.at.begin == source.options_at.begin) added = "line text";
    if ((is_binary_format(format) || format == "debezium") &&
        std::ranges::all_of(source.columns, [](const auto& column) { return column.computed != nullptr; })) {
      const Yaml* const entry = columns_.find(source.name.text);
      if (entry == nullptr) return needs_columns(source.name.text);
      declared_.insert(entry->key);
      added = entry->text;
    }
    if (!is_changed && added.empty()) return define(text_until(at_.end));
    std::string head = text_until(source.options_at.begin);
    if (!added.empty()) {
      const size_t name_end = source.name.at.end - at_.begin;
      const sql::Token next = sql::first_token(std::string_view(head).substr(name_end));
      next.is_symbol("(") ? head.insert(name_end + next.at.end, added + ", ") : head.append("(" + added + ")");
    }
    return define(head + with_clause(options));
  }

  Result<void> add_connector(const sql::CreateConnectorStatement& statement) {
    const std::string connector = option_text(statement.options, "connector");
    const streams::SourceTraits* const traits = streams::find_source_traits(connector);
    if (traits == nullptr)
      return error(fmt::format("unknown connector \"{}\"; expected {}", connector, streams::source_connectors_text()));
    note(fmt::format("the {} connector of source", connector), statement.name.text, "the tests give its records");
    if (!traits->has_tables) return add_source(statement.source, true);
    databases_.insert(statement.name.text);
    bool lacks_watermark = !option_text(statement.options, "watermark_columns").empty();
    for (const Yaml& entry : columns_.children) {
      if (!entry.key.starts_with(statement.name.text + ".")) continue;
      declared_.insert(entry.key);
      Options options = statement.options;
      std::erase_if(options, [](const sql::Option& option) { return option.name.text != "idle_timeout"; });
      options.push_back({{"topic", {}}, {entry.key, {}}});
      const Result<void> defined = bind(fmt::format("CREATE SOURCE IF NOT EXISTS {} ({}){}", sql::print_quoted_name(entry.key),
                                                    entry.text, with_clause(options)));
      if (!defined) return entry.error(sql::summary_of(defined.error()));
      lacks_watermark = lacks_watermark && !pipeline_.sources[entry.key].time_column;
    }
    if (lacks_watermark) return error("watermark_columns requires a WATERMARK clause under \"columns\" in the test file");
    return {};
  }

  Result<void> add_sink(const sql::CreateSinkStatement& sink) {
    Options options = sink.options;
    const std::string connector = option_text(options, "connector");
    const std::string head = text_until(sink.options_at.begin);
    const std::string emit = sink.emit_on_window_close ? " EMIT ON WINDOW CLOSE" : "";
    const std::string tail = sink.emit_on_window_close && sink.emit_on_window_close->begin > sink.options_at.begin ? emit : "";
    if (connector.empty()) {
      const bool is_changed = use_json(sink.name.text, options);
      sink_format_ = option_text(options, "format");
      return define(is_changed ? head + with_clause(options) + tail : text_until(at_.end));
    }
    note(fmt::format("the {} connector of sink", connector), sink.name.text, "its rows are only computed");
    const std::string on_delete(option_text(options, "on_delete"));
    std::erase_if(options, [](const sql::Option& one) { return one.name.text != "ttl" && one.name.text != "allowed_lateness"; });
    const std::string state_options = with_clause(options);
    if (!on_delete.empty()) options.push_back({{"on_delete", {}}, {on_delete, {}}});
    options.push_back({{"topic", {}}, {fmt::format("weir-test-sink-{}", pipeline_.outputs.size()), {}}});
    if (define(head + with_clause(options) + tail)) return {};
    // Unlike a topic, the target of a connector may accept changing rows without a key.
    const std::string rest = head.substr(sink.name.at.end - at_.begin);
    return define(fmt::format("CREATE MATERIALIZED VIEW {}{} {}{}{}", sql::print_quoted_name(sink.name.text), state_options,
                              sql::first_token(rest).is_word("from") ? "AS SELECT * " : "", rest, tail));
  }

  // The columns of the captured table shop.orders are qualified by "orders". Its substitute needs an alias for that.
  std::string with_table_aliases(std::string statement) const {
    for (const std::string& name : declared_) {
      if (name.starts_with(sql::kTopicsSchema)) continue;
      const std::string table = name.substr(name.find('.') + 1);
      if (pipeline_.catalog.find(table) != nullptr || std::ranges::count(sql::outline_of(statement).creates, table) > 0) continue;
      const std::vector<sql::Token> tokens = sql::tokens_of(statement);
      for (size_t i = tokens.size() - 1; i >= 2; --i) {
        const sql::Span schema = tokens[i - 2].at;
        if (tokens[i - 1].is_symbol(".") && tokens[i - 2].text + "." + tokens[i].text == name)
          statement.replace(schema.begin, schema.end - schema.begin, " public");
      }
      statement = sql::with_renamed_object(statement, table, name);
    }
    return statement;
  }

  Result<void> define(const std::string& statement) {
    Result<void> bound = bind(statement);
    if (!bound && !databases_.empty() && sql_state_of(bound.error()) == SqlState::kUndefinedTable)
      bound = bind(with_table_aliases(statement));
    if (bound) return {};
    const SqlDetail* const detail = bound.error().sql_detail();
    if (detail != nullptr && databases_.contains(detail->object.substr(0, detail->object.find('.'))))
      return needs_columns(detail->object);
    return fail(bound.error().within(file_->path));
  }

  Result<void> bind(const std::string& statement) {
    WEIR_TRY(const std::vector<sql::Prepared> prepared,
             sql::prepare(std::string(line_ - 1, '\n') + statement, pipeline_.catalog));
    for (const sql::Prepared& one : prepared) {
      if (!one.is_skipped) add_object(one);
    }
    std::string& text = pipeline_.files.back().text;
    text.append(line_ - 1 - std::min(line_ - 1, line_breaks(text)), '\n').append(statement + ";");
    return {};
  }

  void add_relation(const sql::Object& object, size_t hidden) {
    Output& output = pipeline_.outputs[object.name] = {*object.plan->schema, ""};
    output.schema.fields.resize(output.schema.fields.size() - object.hidden - hidden);
    output.query = select_from(object.name, output.schema);
    output.is_materialized = object.kind == sql::ObjectKind::kMaterializedView;
    if (output.is_materialized) output.setup = "REFRESH MATERIALIZED VIEW " + sql::print_quoted_name(object.name);
  }

  void add_object(const sql::Prepared& prepared) {
    if (const auto* const source = std::get_if<sql::CreateSource>(&prepared.what)) {
      const sql::Object& object = *source->object;
      pipeline_.sources[object.name] = source->source;
      pipeline_.created_topics.insert({object.dead_letter_topic, object.late_topic, source->source.is_table ? object.topic : ""});
      add_relation(object, streams::kHiddenColumns);
    } else if (const auto* const view = std::get_if<sql::CreateView>(&prepared.what)) {
      add_relation(*view->object, 0);
    } else if (const auto* const stored = std::get_if<sql::CreateMaterializedView>(&prepared.what)) {
      add_relation(*stored->object, 0);
    } else if (const auto* const sink = std::get_if<sql::CreateSink>(&prepared.what)) {
      pipeline_.outputs[sink->sink.name] = sink_output(sink->sink, sink_format_);
      pipeline_.created_topics.insert(sink->sink.topic);
    } else if (const auto* const alert = std::get_if<sql::CreateAlert>(&prepared.what)) {
      pipeline_.alerts[alert->object->name] = {*alert->plan->schema};
      if (!alert->notifications.empty()) note("the delivery of alert", alert->object->name, "its messages are only recorded");
    }
  }

  const Yaml& columns_;
  Pipeline pipeline_;
  std::set<std::string> declared_;   // the entries of `columns_` that were used
  std::set<std::string> databases_;  // the sources that have tables
  // Of the current statement.
  const SqlFile* file_ = nullptr;
  sql::Span at_;
  size_t line_ = 1;
  std::string sink_format_;
};

}  // namespace

Result<Pipeline> make_pipeline(const std::vector<SqlFile>& files, const Yaml& columns) {
  PipelineBuilder builder(columns);
  for (const SqlFile& file : files) WEIR_CHECK(builder.add_file(file));
  return builder.finish();
}

}  // namespace weir::sqltest
