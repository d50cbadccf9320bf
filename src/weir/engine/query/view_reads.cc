#include "weir/engine/query/view_reads.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/engine/query/query_results.h"
#include "weir/engine/query/view_pins.h"
#include "weir/engine/query_snapshots.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/planner/columns.h"

namespace weir::engine {
namespace {

// Turns a read of the HTTP API into an ad hoc query. Rows that are equal in the requested order are sorted by the view's key, or
// by all columns if it has none. Without an order, the limit selects arbitrary rows of a spilled view, whose lowest keys only a
// scan can find. Errors: kInvalidArgument for an unknown column or a value of the wrong type.
Result<sql::SelectRows> select_rows_of(const streams::View& view, const Engine::ReadQuery& query) {
  const streams::ViewLayout layout = view.layout();
  const columnar::Schema& schema = *layout.schema;
  sql::SelectRows select{.plan = sql::leaf(streams::PlanNode::Kind::kView, query.view, layout.schema),
                         .names = sql::names_of_fields(schema),
                         .is_ordered = !query.order.empty() || view.row_table().spilled_bytes() == 0,
                         .limit = query.limit};
  const auto column_named = [&](const std::string& name) -> Result<size_t> {
    if (const std::optional<size_t> column = schema.find(name)) return *column;
    return fail(ErrorCode::kInvalidArgument, fmt::format("view \"{}\" has no column \"{}\"; available columns: {}", query.view,
                                                         name, fmt::join(select.names, ", ")));
  };
  if (query.equals.size() > sql::kConditionsMax) return fail(ErrorCode::kInvalidArgument, "too many filters");
  std::vector<columnar::ExpressionPtr> conditions;
  for (const auto& [name, text] : query.equals) {
    WEIR_TRY(const size_t column, column_named(name));
    const Result<columnar::ExpressionPtr> value =
        columnar::make_cast(columnar::make_literal({columnar::Type{}, text}), schema.fields[column].type);
    if (!value) return fail(value.error().within(name));
    WEIR_TRY(conditions.emplace_back(), columnar::make_call("=", {sql::column_of(schema, column), *value}));
  }
  if (!conditions.empty()) select.plan = sql::filtered(select.plan, conditions);

  const auto sort_by = [&](size_t column, bool is_descending) {
    if (std::ranges::find(select.order, column, &sql::SelectRows::Order::column) == select.order.end())
      select.order.push_back({column, {is_descending, is_descending}});
  };
  for (const auto& [name, is_descending] : query.order) {
    WEIR_TRY(const size_t column, column_named(name));
    sort_by(column, is_descending);
  }
  for (const size_t column : layout.key) sort_by(column, false);
  for (size_t column = 0; layout.key.empty() && column < schema.fields.size(); ++column) sort_by(column, false);
  return select;
}

}  // namespace

Result<ViewReads::PinnedRead> ViewReads::pin_for_read(const Engine::ReadQuery& query, const sql::Catalog& catalog) const {
  const sql::ObjectPtr object = catalog.find(query.view);
  if (object == nullptr) {
    const std::string nearest = catalog.nearest(query.view);
    return fail(ErrorCode::kNotFound, fmt::format("view \"{}\" does not exist{}", query.view,
                                                  nearest.empty() ? "" : fmt::format("; did you mean \"{}\"?", nearest)));
  }
  const RunningJob* const job = deployment_->serving(query.view);
  const streams::View* const view = job == nullptr ? nullptr : job->view(query.view);
  if (view == nullptr) {
    if (object->kind == sql::ObjectKind::kMaterializedView) {
      WEIR_CHECK(deployment_->check_loaded(query.view));
      const std::string_view state =
          job != nullptr && job->has_failed() ? "cannot be read; run SHOW CREATE for the reason" : "is starting";
      return fail(ErrorCode::kUnavailable, fmt::format("view \"{}\" {}", query.view, state));
    }
    return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" is {}; only materialized views can be read", query.view,
                                                         sql::kind_with_article(object->kind)));
  }
  WEIR_TRY(const sql::SelectRows statement, select_rows_of(*view, query));
  return PinnedRead{statement, pin_for_query(*view, &statement)};
}

Task<Result<ViewRows>> ViewReads::read_snapshot(const Engine::ReadQuery* query, Result<PinnedRead> pinned,
                                                const auth::Caller* caller) {
  WEIR_CO_TRY(PinnedRead read, std::move(pinned));
  std::vector<size_t> key = read.snapshot->layout().key;
  QueryControl control(context_.env, {context_.options.memory_max, &context_.budget}, query->view);
  control.set_pool(context_.query_pool, *caller);
  control.cancel_on(context_.stop.token());
  QueryRun reading(context_.env, read.statement, control, {});
  reading.computation().add_snapshot(0, std::move(read.snapshot));
  WEIR_CO_CHECK(co_await reading.finish());
  WEIR_CO_TRY(ViewRows found, co_await take_values(&reading, &control));
  found.key = std::move(key);
  WEIR_CO_TRY(found.memory, control.reserve_result(control.result_bytes()));
  co_return found;
}

Task<std::vector<Result<ViewRows>>> ViewReads::read_all(std::vector<Engine::ReadQuery> queries, auth::Caller caller) {
  const auto is_unknown = [&](const Engine::ReadQuery& query) { return store_.objects().entry(query.view) == nullptr; };
  if (std::ranges::any_of(queries, is_unknown)) co_await deployment_->refresh();
  std::optional<sql::Catalog> known;
  std::vector<Result<void>> allowed(queries.size());
  if (privileges_.is_restricted(caller)) {
    known = co_await privileges_.catalog_for(&caller);
    for (size_t i = 0; i < queries.size(); ++i) {
      if (known->find(queries[i].view) != nullptr)
        allowed[i] = co_await privileges_.require(&caller, read_privileges(queries[i].view, store_.objects().catalog));
    }
  }
  std::vector<std::string> views;
  for (size_t i = 0; i < queries.size(); ++i) {
    const sql::ObjectPtr object = (known ? *known : store_.objects().catalog).find(queries[i].view);
    if (allowed[i] && object != nullptr && object->kind == sql::ObjectKind::kMaterializedView) views.push_back(object->name);
  }
  co_await deployment_->load(views, kShortLoadTimeMax, {});
  for (const Engine::ReadQuery& query : queries) {
    const streams::View* const view =
        std::ranges::count(views, query.view) > 0 ? serving_view(*deployment_, query.view) : nullptr;
    if (view == nullptr) continue;
    const Result<sql::SelectRows> statement = select_rows_of(*view, query);
    if (statement) co_await prepare_views(&context_, deployment_, std::vector(1, query.view), {}, &*statement);
  }
  std::vector<Result<PinnedRead>> pins;
  std::vector<WarningSubject> subjects;
  for (size_t i = 0; i < queries.size(); ++i) {
    pins.push_back(allowed[i] ? pin_for_read(queries[i], known ? *known : store_.objects().catalog) : fail(allowed[i].error()));
    subjects.push_back(pins[i] ? warnings_.subject(queries[i].view) : WarningSubject());
  }
  const std::vector<std::vector<Warning>> warnings = co_await warnings_.each(subjects, &caller);
  std::vector<Result<ViewRows>> found;
  for (size_t i = 0; i < queries.size(); ++i) {
    Result<ViewRows> rows = co_await read_snapshot(&queries[i], std::move(pins[i]), &caller);
    if (rows) {
      rows->frontier = std::move(subjects[i].status.frontier);
      rows->warnings.append_range(open_warning_lines(warnings[i]));
      rows->warning_objects = warnings[i];
    }
    found.push_back(std::move(rows));
  }
  const auto is_missing = [](const Result<ViewRows>& rows) { return !rows && rows.error().code() == ErrorCode::kNotFound; };
  if (std::ranges::none_of(found, is_missing)) co_return found;
  const auto redirects = co_await deployment_->redirects_for(&caller);
  for (size_t i = 0; i < queries.size(); ++i) {
    const auto elsewhere = redirects.find(queries[i].view);
    if (is_missing(found[i]) && elsewhere != redirects.end()) found[i] = fail(ErrorCode::kNotFound, elsewhere->second);
  }
  co_return found;
}

}  // namespace weir::engine
