#include "weir/engine/ddl/statement_resolver.h"

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/sql_state.h"
#include "weir/engine/connector/connector_sources.h"
#include "weir/engine/ddl/local_resources.h"
#include "weir/engine/ddl/topic_resolution.h"
#include "weir/sql/binder/statement/statements.h"

namespace weir::engine {
namespace {

constexpr Duration kResolveTimeMax = 30s;  // for one statement

// Any client may repeat a statement that is stored already, as in a load of a file or a REFRESH.
Result<void> check_local_resources(const EngineContext& context, const Objects& objects, const auth::Caller& caller,
                                   const std::string& name, std::string_view statement) {
  if (caller.is_owner) return {};
  const ObjectEntry* const stored = objects.entry(name);
  if (stored != nullptr && stored->sql == statement) return {};
  return reject_owners_resources(statement, context.options.connector_access);
}

}  // namespace

// Each round resolves one more statement of the text. An unchanged statement keeps its stored resolution. If the text then names
// a column that does not exist, its connectors are asked again, so that a file can be loaded after a column has been renamed.
Task<Result<std::vector<sql::Prepared>>> StatementResolver::prepare(std::string_view sql, sql::Catalog* catalog,
                                                                    const auth::Caller* caller, const Request* request) {
  const std::shared_ptr<sql::Resolutions> resolutions = catalog->resolutions();
  std::set<std::string> unchanged;  // statements of sources with a connector
  std::optional<Error> missing_column;
  for (;;) {
    resolutions->dropped.clear();
    Result<std::vector<sql::Prepared>> prepared =
        co_await deployment_->prepare(sql, catalog, caller, request, {.use = PlanningUse::kDefinition});
    const std::unique_ptr<sql::ResolveRequest> wanted = std::move(resolutions->pending);
    if (prepared) {
      for (const sql::Prepared& one : *prepared) {
        if (const sql::ObjectPtr made = sql::object_of(one); made != nullptr && !one.is_skipped)
          WEIR_CO_CHECK(check_local_resources(context_, store_.objects(), *caller, made->name, made->text));
      }
      co_return prepared;
    }
    if (wanted == nullptr) {
      if (missing_column || unchanged.empty() || prepared.error().sql_state() != SqlState::kUndefinedColumn) co_return prepared;
      missing_column = prepared.error();
      for (const std::string& statement : unchanged) resolutions->known.erase({statement, false});
      continue;
    }
    const bool is_repeated = !wanted->is_refresh && unchanged.contains(wanted->statement);
    std::vector<RequiredPrivilege> required{on_object(auth::Permission::kCreate, wanted->object)};
    if (wanted->is_refresh || is_repeated) required.push_back(on_object(auth::Permission::kDelete, wanted->object));
    const std::string refreshed = wanted->is_refresh ? wanted->object : "";
    for (const std::string& topic : wanted->topics)
      required.push_back({.permission = auth::Permission::kRead, .name = topic, .via_object = refreshed, .object = refreshed});
    if (wanted->format != nullptr) add_subject_privileges(*wanted->format, auth::Permission::kDescribe, required);
    const Result<void> allowed = co_await privileges_.require(caller, std::move(required));
    // Declared columns work without a resolution. Their statement is authorized after it has been bound.
    const bool is_optional = wanted->kind == sql::ResolveRequest::Kind::kFields && !wanted->is_refresh;
    if (!allowed && !is_optional) co_return fail(is_repeated ? missing_column.value_or(allowed.error()) : allowed.error());
    sql::ResolutionPtr& known = resolutions->known[{wanted->statement, wanted->is_refresh}];
    const ObjectEntry* const stored =
        resolutions->dropped.contains(wanted->object) ? nullptr : store_.objects().entry(wanted->object);
    if (stored != nullptr && !wanted->is_refresh) wanted->previous = stored->resolution;
    const bool is_same = stored != nullptr && stored->sql == wanted->statement;
    if (allowed || is_same) known = wanted->previous;
    if (is_optional && (!allowed || is_same)) continue;
    if (known != nullptr && !wanted->is_refresh && !is_repeated && is_same) {
      if (wanted->connector != nullptr && !missing_column) unchanged.insert(wanted->statement);
      continue;
    }
    WEIR_ASSERT(allowed.has_value(), wanted->object);
    WEIR_ASSERT(!is_same || known == nullptr || wanted->is_refresh || is_repeated, wanted->object);
    WEIR_CO_CHECK(check_local_resources(context_, store_.objects(), *caller, wanted->object, wanted->statement));
    const client::Patience patience{Deadline::at(context_.env.executor.now() + kResolveTimeMax), request->stop.token()};
    Task<Result<sql::Resolution>> lookup = wanted->connector != nullptr
                                               ? resolve_connector_source(&context_, &*deployment_, wanted.get(), patience)
                                               : fetch(wanted.get(), caller, patience);
    Result<sql::Resolution> found = co_await std::move(lookup);
    if (!found && found.error().code() == ErrorCode::kCancelled) co_return fail(found.error());
    if (!found && is_repeated) co_return fail(missing_column.value_or(found.error()));
    if (!found) co_return sql::SourceText(sql).error_at(wanted->at, found.error());
    if (known == nullptr || *known != *found) known = std::make_shared<const sql::Resolution>(std::move(*found));
  }
}

Task<Result<sql::Resolution>> StatementResolver::fetch(const sql::ResolveRequest* wanted, const auth::Caller* caller,
                                                       client::Patience patience) {
  switch (wanted->kind) {
    case sql::ResolveRequest::Kind::kSchemas: co_return co_await resolve_schemas(&context_, wanted, patience);
    case sql::ResolveRequest::Kind::kFields: co_return co_await resolve_fields(&context_, wanted, patience);
    case sql::ResolveRequest::Kind::kTopics: {
      sql::Catalog visible = co_await privileges_.catalog_for(caller);
      co_return co_await resolve_topics(&context_, &store_, std::move(visible), wanted);
    }
    case sql::ResolveRequest::Kind::kConnector: break;
  }
  co_return fail(SqlState::kFeatureNotSupported, "the statement cannot be resolved");
}

}  // namespace weir::engine
