#include "weir/engine/query/read_your_writes.h"

#include <algorithm>
#include <set>

#include "weir/client/admin.h"
#include "weir/engine/own_writes.h"
#include "weir/engine/query/view_refresh.h"

namespace weir::engine {
namespace {

constexpr Duration kOwnWritesPollInterval = 50ms;

// The topics from which the rows of `relation` come. An invalid object has unknown inputs, so it counts as reading all of `own`.
std::set<std::string> topics_below(const sql::Catalog& catalog, const std::string& relation, const OwnWrites& own) {
  constexpr std::string_view kTopics = "topics.";
  std::set<std::string> topics;
  std::set<std::string> seen;
  for (std::vector open{relation}; !open.empty();) {
    if (open.back().starts_with(kTopics)) topics.insert(open.back().substr(kTopics.size()));
    const sql::ObjectPtr object = catalog.find(open.back());
    open.pop_back();
    if (object == nullptr || !seen.insert(object->name).second) continue;
    topics.insert(object->topic);
    if (object->is_invalid) {
      for (const auto& [name, topic] : own.topics) topics.insert(name);
    }
    open.insert(open.end(), object->reads.begin(), object->reads.end());
  }
  return topics;
}

// An open transaction hides the records that follow it. A topic that was recreated may end before `ends`.
Task<Result<void>> wait_until_stable(EngineContext* context, std::string topic, std::map<PartitionIndex, Offset> ends,
                                     QueryControl* control) {
  client::Admin admin(context->cluster);
  for (bool asks_stable = true; !ends.empty(); asks_stable = !asks_stable) {
    const client::Patience patience = context->cluster.one_attempt({Deadline::never(), control->token()});
    const auto isolation = asks_stable ? client::Isolation::kReadCommitted : client::Isolation::kReadUncommitted;
    const auto listed = co_await admin.list_offsets(topic, {}, client::kLatest, patience, isolation);
    WEIR_CO_CHECK(control->check());
    if (!listed) co_return fail(listed.error());
    std::erase_if(ends, [&](const auto& end) {
      const auto found = std::ranges::find(*listed, end.first, &client::PartitionOffset::partition);
      return found == listed->end() || (asks_stable ? found->offset >= end.second : found->offset < end.second);
    });
    runtime::Executor& executor = context->env.executor;
    if (!asks_stable) (void)co_await runtime::sleep_until(executor, executor.now() + kOwnWritesPollInterval, control->token());
  }
  co_return Result<void>();
}

}  // namespace

Task<Result<void>> wait_for_own_writes(EngineContext* context, CurrentReads deployment, const Request* request,
                                       const std::vector<std::string>* relations, QueryControl* control) {
  const auto setting = request->session.settings.find(kReadYourWrites);
  if (request->own_writes == nullptr || setting == request->session.settings.end() || setting->second != "on")
    co_return Result<void>();
  std::map<std::string, OwnWrites::Topic>& written = request->own_writes->topics;
  for (const std::string& relation : *relations) {
    // A job that was opened again, here or elsewhere, may be at an earlier epoch.
    const uint64_t openings = deployment->jobs().opened_jobs() + deployment->revision();
    std::map<std::string, uint64_t> awaited;
    for (const std::string& name : topics_below(deployment->objects().catalog, relation, *request->own_writes)) {
      const auto found = written.find(name);
      if (found == written.end()) continue;
      OwnWrites::Topic& topic = found->second;
      if (topic.readers[relation] == std::pair(topic.statements, openings)) continue;
      awaited[name] = topic.statements;
      WEIR_CO_CHECK(co_await wait_until_stable(context, name, topic.ends, control));
      if (awaited[name] == topic.statements) topic.ends.clear();
    }
    if (!awaited.empty() && deployment->objects().definitions.source(relation) == nullptr)
      WEIR_CO_CHECK(co_await refresh_views(context, deployment, std::vector(1, relation), control));
    for (const auto& [name, statements] : awaited) written[name].readers[relation] = {statements, openings};
  }
  co_return Result<void>();
}

}  // namespace weir::engine
