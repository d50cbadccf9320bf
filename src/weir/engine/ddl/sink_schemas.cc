#include "weir/engine/ddl/change_steps.h"

#include <variant>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/engine/view_warnings.h"
#include "weir/streams/encode/registration.h"

namespace weir::engine {
namespace {

constexpr Duration kSinkSchemasTimeMax = 10s;  // for all sinks together: other DDL waits meanwhile

}  // namespace

Task<Result<void>> register_sink_schemas(EngineContext* context, const ChangePlan* plan, Warnings* warnings) {
  const client::Patience patience = context->patience(kSinkSchemasTimeMax);
  for (const ObjectChange& change : plan->changes) {
    const DataflowDefinition* const dataflow = plan->next.dataflow(change.name);
    const auto* const sink = dataflow == nullptr ? nullptr : std::get_if<streams::SinkDefinition>(&dataflow->definition);
    if (sink == nullptr || sink->encoder == nullptr || change.action == ObjectChange::Action::kKept) continue;
    const Result<streams::SchemaIds> ids =
        co_await streams::register_schemas(&context->schemas, sink->encoder, streams::SchemaIds(), patience);
    if (ids) continue;
    if (ids.error().code() == ErrorCode::kInvalidArgument)
      co_return fail(SqlState::kInvalidObjectDefinition, fmt::format("sink \"{}\": {}", sink->name, ids.error().message()));
    append_warning(*warnings, warning_line(fmt::format("sink \"{}\" is waiting for the schema registry: {}", sink->name,
                                                       ids.error().message())));
  }
  co_return Result<void>();
}

}  // namespace weir::engine
