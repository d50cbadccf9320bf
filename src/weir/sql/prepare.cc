#include "weir/sql/prepare.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/columnar/time/time_text.h"
#include "weir/columnar/value_limit.h"
#include "weir/sql/binder/statements.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/planner/explain_format.h"
#include "weir/sql/planner/planning_budget.h"

namespace weir::sql {

namespace {

constexpr size_t kTextResultBytesMax = size_t{16} << 20;  // of one text together

std::string column_names(const columnar::Schema& schema, const std::vector<size_t>& columns) {
  std::string names;
  for (const size_t column : columns) names += (names.empty() ? "" : ", ") + schema.fields[column].name;
  return names;
}

// Nothing between the source and the view makes fewer rows of many.
bool retains_every_row(const PlanNode& plan) {
  if (plan.inputs.empty()) return plan.kind == PlanNode::Kind::kSource;
  const bool makes_fewer = plan.kind == PlanNode::Kind::kGroup || plan.kind == PlanNode::Kind::kUpsert ||
                           (plan.kind == PlanNode::Kind::kRank && plan.first);
  return !makes_fewer &&
         std::ranges::all_of(plan.inputs, [](const streams::PlanPtr& input) { return retains_every_row(*input); });
}

// "order: price DESC, name; first 10"
std::string rows_text(const SelectRows& query) {
  std::string text;
  for (const SelectRows::Order& by : query.order) {
    if (!query.is_ordered) break;
    text += fmt::format("{}{}{}", text.empty() ? "order: " : ", ", query.plan->schema->fields[by.column].name,
                        by.order.is_descending ? " DESC" : "");
  }
  if (query.limit) text += fmt::format("{}first {}", text.empty() ? "" : "; ", *query.limit);
  return text.empty() ? text : text + "\n";
}

std::string time_text(int64_t us) { return columnar::interval_text({.microseconds = us}); }

// EXPLAIN SELECT tells of a view; what cannot be one is asked once: it has an order, or reads a topic by its name.
bool convert_to_ad_hoc(Statement& statement) {
  auto* const view = std::get_if<CreateViewStatement>(&statement.what);
  if (view == nullptr || !view->name.text.empty()) return false;
  SelectStatement query{std::move(view->query)};
  statement.what = std::move(query);
  return true;
}

// Null unless it is a CREATE statement.
const Identifier* created_name(const Statement& statement) {
  const auto name_in = [](const auto& what) -> const Identifier* {
    if constexpr (requires { what.creation; }) return &what.name;
    return nullptr;
  };
  return statement.is_explained ? nullptr : std::visit(name_in, statement.what);
}

Result<void> apply(const StatementContext& context, const Prepared& prepared, Catalog& catalog) {
  if (prepared.is_skipped) return {};
  if (const auto* drop = std::get_if<DropObjects>(&prepared.what)) {
    for (const std::string& name : drop->names) catalog.remove(name);
  } else if (const ObjectPtr object = object_of(prepared)) {
    if (catalog.find(object->name) != nullptr) return replace(context, object, catalog);
    catalog.add(object);
  }
  return {};
}

}  // namespace

Outline outline_of(std::string_view text) {
  std::vector<columnar::Type> parameters;
  const SourceText source(text, &parameters);
  TokenStream in(source);
  Outline outline;
  for (;;) {
    const Result<std::optional<Statement>> statement = parse_statement(in, &outline.topics);
    if (!statement || !*statement) break;
    if (const Identifier* const name = created_name(**statement)) outline.creates.push_back(name->text);
    const auto* const shown = std::get_if<ShowStatement>(&(*statement)->what);
    outline.has_query = outline.has_query || std::holds_alternative<SelectStatement>((*statement)->what) ||
                        std::holds_alternative<InsertStatement>((*statement)->what) ||
                        std::holds_alternative<UpdateStatement>((*statement)->what) ||
                        ((*statement)->is_explained && !outline.topics.empty()) ||
                        (shown != nullptr && shown->name.text.starts_with(kTopicsSchema));
  }
  return outline;
}

std::string explain_text(const Prepared& prepared) {
  if (const auto* source = std::get_if<CreateSource>(&prepared.what)) {
    const streams::SourceDefinition& is = source->source;
    const std::string time = is.time_column ? is.schema->fields[*is.time_column].name : "_timestamp";
    if (source->object->kind == ObjectKind::kTable) {
      const std::string key = column_names(*is.schema, is.key);
      return fmt::format("table {} in topic {}, {}\n", is.name, is.topic,
                         key.empty() ? "each record a row" : fmt::format("the newest record of each {} its row", key));
    }
    return fmt::format("source {} of topic {}, event time {}, records up to {} late\n", is.name, is.topic, time,
                       time_text(is.delay_us));
  }
  if (const auto* view = std::get_if<CreateView>(&prepared.what)) return streams::text_of(*view->object->plan);
  if (const auto* query = std::get_if<SelectRows>(&prepared.what)) return streams::text_of(*query->plan) + rows_text(*query);
  if (const auto* view = std::get_if<CreateMaterializedView>(&prepared.what)) {
    const std::string key = column_names(*view->view.plan->schema, view->view.key);
    const std::string_view growth = retains_every_row(*view->view.plan) ? "every row is kept, for ever\n" : "";
    return streams::text_of(*view->view.plan) + (key.empty() ? "" : fmt::format("key: {}\n", key)) + std::string(growth);
  }
  if (const auto* sink = std::get_if<CreateSink>(&prepared.what)) {
    const std::string key = sink->sink.key ? column_names(*sink->sink.plan->schema, *sink->sink.key) : "";
    return streams::text_of(*sink->sink.plan) + fmt::format("records of topic {}{}\n", sink->sink.topic,
                                                            !sink->sink.key ? ", one a row"
                                                            : key.empty()
                                                                ? ", the newest is the row"
                                                                : fmt::format(", the newest of each {} is its row", key));
  }
  if (const auto* alert = std::get_if<CreateAlert>(&prepared.what)) {
    const std::string key = column_names(*alert->plan->schema, alert->key);
    std::string text = streams::text_of(*alert->plan) + fmt::format("fires when a row has lasted {}", time_text(alert->delay_us));
    if (alert->cooldown_us > 0) text += fmt::format(", then not for {}", time_text(alert->cooldown_us));
    return text + (key.empty() ? "\n" : fmt::format("; for each {}\n", key));
  }
  return "";
}

Result<std::vector<Prepared>> prepare(std::string_view text, Catalog& catalog, std::vector<columnar::Type>* parameters,
                                      columnar::TimestampUs now) {
  SourceText source(text, parameters, now, catalog.user());
  // The limits are constants and not the configured ones: a stored object must be planned the same way at every start.
  const bool is_bounded = catalog.planner_version() >= 2;
  PlanningBudget budget(text.size());
  if (is_bounded) source.set_budget(&budget);
  const columnar::ValueLimitScope values(is_bounded ? columnar::ValueLimit{kConstantBytesMax, kConstantBytesMax}
                                                    : columnar::ValueLimit{});
  TokenStream in(source);
  Catalog after = catalog;
  std::vector<Prepared> all;
  size_t result_bytes = 0;
  while (true) {
    WEIR_TRY(std::optional<Statement> statement, parse_statement(in));
    if (!statement) break;
    budget.begin_statement(statement->at.end - statement->at.begin);
    const columnar::FoldingScope folding(is_bounded ? std::optional(kFoldedBytesMax) : std::nullopt);
    const StatementContext context{source, after, statement->at};
    const auto bind = [&] {
      return std::visit([&](const auto& what) { return bind_statement(context, what); }, statement->what);
    };
    Result<Prepared> bound = bind();
    if (!bound && statement->is_explained && convert_to_ad_hoc(*statement)) bound = bind();
    if (!bound) return fail(bound.error());
    Prepared prepared = std::move(*bound);
    if (const ObjectPtr object = object_of(prepared); object != nullptr && !prepared.is_skipped) prepared.reads = object->reads;
    if (statement->is_explained) {
      prepared = Prepared{"EXPLAIN", TextResult{format_explain(prepared, statement->explain)}, false, std::move(prepared.reads)};
    }
    if (const auto* result = std::get_if<TextResult>(&prepared.what)) result_bytes += result->text.size();
    if (result_bytes > kTextResultBytesMax)
      return source.error_at(statement->at, SqlState::kProgramLimitExceeded,
                             fmt::format("the answers are longer than {} MiB", kTextResultBytesMax >> 20), "ask one by one");
    WEIR_CHECK(apply(context, prepared, after));
    all.push_back(std::move(prepared));
  }
  catalog = std::move(after);
  return all;
}

}  // namespace weir::sql
