#include "weir/sql/flink/flink_export.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/sql/flink/flink_tables.h"
#include "weir/sql/prepare.h"

namespace weir::sql {
namespace {

constexpr std::string_view kFlinkSettings =
    R"(-- For Apache Flink 2.3 with flink-sql-connector-kafka. To run it: sql-client.sh -f FILE
-- Results become visible to read_committed consumers at each checkpoint.
SET 'execution.checkpointing.interval' = '10 s';
SET 'table.local-time-zone' = 'UTC';
SET 'table.exec.source.idle-timeout' = '10 s';
SET 'table.exec.sink.require-on-conflict' = 'false';
)";

// A line break in a name would end the comment.
std::string flink_comment(std::string text) {
  std::ranges::replace_if(text, [](char c) { return c == '\n' || c == '\r'; }, ' ');
  return "-- " + text + "\n";
}

class FlinkScript {
 public:
  explicit FlinkScript(std::string_view bootstrap_servers) : bootstrap_servers_(bootstrap_servers) {}

  void add(const Prepared& statement) {
    if (statement.is_skipped || std::holds_alternative<CreateView>(statement.what)) return;  // plain views are inlined
    // So are functions. The callers of one that is replaced have been written with its first definition.
    if (const auto* const function = std::get_if<CreateFunction>(&statement.what)) {
      if (!functions_.insert(function->object->name).second)
        errors_.emplace_back(flink::unsupported("replacing function " + function->object->name).error().message());
      return;
    }
    if (const auto* const source = std::get_if<CreateSource>(&statement.what)) {
      add_object(*source->object, [&](flink::ScriptPart& part) { return add_source(*source, part); });
    } else if (const auto* const view = std::get_if<CreateMaterializedView>(&statement.what)) {
      streams::SinkDefinition output{
          .name = view->object->name, .plan = view->object->logical_plan, .key = {}, .topic = view->object->name};
      if (!view->view.key.empty() || (view->object->has_key && view->object->key.empty())) output.key = view->view.key;
      add_object(*view->object,
                 [&](flink::ScriptPart& part) { return add_query(*view->object, output, view->object->is_append_only, part); });
    } else if (const auto* const sink = std::get_if<CreateSink>(&statement.what)) {
      add_object(*sink->object, [&](flink::ScriptPart& part) -> Result<void> {
        if (sink->sink.connector != nullptr) return flink::unsupported("a sink with a connector");
        return add_query(*sink->object, sink->sink, true, part);
      });
    } else if (const auto* const alert = std::get_if<CreateAlert>(&statement.what)) {
      text_ += "\n" + flink_comment(
                          fmt::format("Skipped: alert \"{}\". Alerts stay in Weir, where they can read topics that Flink writes.",
                                      alert->object->name));
    } else if (const auto* const dashboard = std::get_if<CreateDashboard>(&statement.what)) {
      text_ += "\n" + flink_comment(fmt::format("Skipped: dashboard \"{}\".", dashboard->object->name));
    } else if (const auto* const endpoint = std::get_if<CreateEndpoint>(&statement.what)) {
      text_ += "\n" + flink_comment(fmt::format("Skipped: endpoint \"{}\".", endpoint->object->name));
    } else if (statement.tag == "CREATE INDEX") {
      errors_.emplace_back(flink::unsupported(statement.tag).error().message());
    } else {
      errors_.push_back(fmt::format("{} cannot be exported; the file may only create objects", statement.tag));
    }
  }

  Result<std::string> finish() const {
    if (!errors_.empty()) return fail(SqlState::kFeatureNotSupported, fmt::format("{}", fmt::join(errors_, "\n")));
    if (inserts_.empty()) return fail(SqlState::kFeatureNotSupported, "the file has no materialized view or sink to export");
    return fmt::format("{}{}\nEXECUTE STATEMENT SET BEGIN\n{};\nEND;\n", kFlinkSettings, text_, fmt::join(inserts_, ";\n"));
  }

 private:
  template <typename Write>
  void add_object(const Object& object, Write write) {
    const std::string subject = fmt::format("{} \"{}\"", name_of(object.kind), object.name);
    flink::ScriptPart part;
    const Result<void> written = relations_.contains(object.name) ? flink::unsupported("replacing an object") : write(part);
    if (!written) {
      errors_.push_back(fmt::format("{}: {}", subject, written.error().message()));
      return;
    }
    text_ += "\n" + flink_comment(subject);
    for (const std::string& difference : part.differences) text_ += flink_comment(difference);
    for (const std::string& statement : part.statements) text_ += statement + ";\n";
  }

  Result<void> add_source(const CreateSource& source, flink::ScriptPart& part) {
    WEIR_TRY(flink::Columns columns, flink::add_source(source.source, source.object->text, bootstrap_servers_, part));
    relations_[source.object->name] = std::move(columns);
    return {};
  }

  Result<void> add_query(const Object& object, const streams::SinkDefinition& output, bool is_append_only,
                         flink::ScriptPart& part) {
    if (object.state_options.ttl_us) return flink::unsupported("a ttl in event time");
    WEIR_TRY(flink::Columns columns, flink::add_view(object.name, *object.logical_plan, relations_, part));
    WEIR_TRY(std::string insert, flink::add_output(output, is_append_only, bootstrap_servers_, part));
    relations_[object.name] = std::move(columns);
    inserts_.push_back(std::move(insert));
    return {};
  }

  std::string_view bootstrap_servers_;
  flink::Relations relations_;
  std::set<std::string> functions_;
  std::string text_;
  std::vector<std::string> inserts_;
  std::vector<std::string> errors_;
};

}  // namespace

Result<std::string> export_to_flink(std::string_view text, std::string_view bootstrap_servers) {
  Catalog catalog;
  WEIR_TRY(const std::vector<Prepared> statements, prepare(text, catalog));
  FlinkScript script(bootstrap_servers);
  for (const Prepared& statement : statements) script.add(statement);
  return script.finish();
}

}  // namespace weir::sql
