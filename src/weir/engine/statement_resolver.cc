#include "weir/engine/statement_resolver.h"

#include <memory>
#include <string>
#include <utility>

#include "weir/base/sql_state.h"
#include "weir/engine/connector_sources.h"
#include "weir/engine/topic_resolution.h"

namespace weir::engine {
namespace {

constexpr Duration kResolveTimeMax = 30s;  // for one statement

}  // namespace

// Each round resolves one more statement of the text.
Task<Result<std::vector<sql::Prepared>>> StatementResolver::prepare(std::string_view sql, sql::Catalog* catalog,
                                                                    const auth::Caller* caller, const Request* request) {
  const std::shared_ptr<sql::Resolutions> resolutions = catalog->resolutions();
  for (;;) {
    resolutions->dropped.clear();
    Result<std::vector<sql::Prepared>> prepared = co_await names_.prepare(sql, catalog, caller, request);
    const std::unique_ptr<sql::ResolveRequest> wanted = std::move(resolutions->pending);
    if (prepared || wanted == nullptr) co_return prepared;
    std::vector<RequiredPrivilege> required{{auth::Permission::kCreate, wanted->object}};
    if (wanted->is_refresh) required.push_back({auth::Permission::kDelete, wanted->object});
    for (const std::string& topic : wanted->topics)
      required.push_back({auth::Permission::kRead, topic, wanted->is_refresh ? wanted->object : ""});
    if (wanted->format != nullptr) add_subject_privileges(*wanted->format, auth::Permission::kDescribe, required);
    WEIR_CO_CHECK(co_await privileges_.require(caller, std::move(required)));
    sql::ResolutionPtr& known = resolutions->known[{wanted->statement, wanted->is_refresh}];
    const ObjectEntry* const stored =
        resolutions->dropped.contains(wanted->object) ? nullptr : store_.objects().entry(wanted->object);
    if (stored != nullptr && !wanted->is_refresh) wanted->previous = stored->resolution;
    known = wanted->previous;
    if (known != nullptr && !wanted->is_refresh && stored->sql == wanted->statement) continue;
    const client::Patience patience{Deadline::at(context_.env.executor.now() + kResolveTimeMax), request->stop.token()};
    Task<Result<sql::Resolution>> lookup =
        wanted->connector != nullptr ? context_.sources->resolve(wanted.get(), patience) : fetch(wanted.get(), patience);
    Result<sql::Resolution> found = co_await std::move(lookup);
    if (!found && found.error().code() == ErrorCode::kCancelled) co_return fail(found.error());
    if (!found) co_return sql::SourceText(sql).error_at(wanted->at, found.error());
    if (known == nullptr || *known != *found) known = std::make_shared<const sql::Resolution>(std::move(*found));
  }
}

Task<Result<sql::Resolution>> StatementResolver::fetch(const sql::ResolveRequest* wanted, client::Patience patience) {
  switch (wanted->kind) {
    case sql::ResolveRequest::Kind::kSchemas: co_return co_await resolve_schemas(&context_, wanted, patience);
    case sql::ResolveRequest::Kind::kTopics: co_return co_await resolve_topics(&context_, &store_, wanted);
    case sql::ResolveRequest::Kind::kConnector: break;
  }
  co_return fail(SqlState::kFeatureNotSupported, "the statement cannot be resolved");
}

}  // namespace weir::engine
