#include "weir/engine/connector/sink_loop.h"

#include <algorithm>
#include <vector>

#include <fmt/core.h>

#include "weir/base/loopback.h"
#include "weir/base/text.h"
#include "weir/connect/postgres_server.h"
#include "weir/connect/source_connector.h"
#include "weir/engine/catalog/objects.h"
#include "weir/postgres/quote.h"
#include "weir/streams/sink/connector_sink_definition.h"

namespace weir::engine {
namespace {

std::vector<runtime::Endpoint> comparable_hosts(const postgres::ServerAddress& address) {
  std::vector<runtime::Endpoint> hosts = address.further_hosts;
  hosts.push_back(address.at);
  for (runtime::Endpoint& at : hosts)
    at.host = is_loopback_address(at.host) || at.host.starts_with('/') ? "localhost" : ascii_lower(at.host);
  return hosts;
}

bool captures_database(const sql::ObjectPtr& source, const postgres::ServerAddress& target) {
  if (source == nullptr || source->source_connector == nullptr) return false;
  connect::Options options(*source->source_connector);
  const Result<connect::PostgresServer> server = connect::read_postgres_server(options);
  return server && server->address.database == target.database &&
         std::ranges::any_of(comparable_hosts(server->address),
                             [&](const runtime::Endpoint& at) { return std::ranges::contains(comparable_hosts(target), at); });
}

}  // namespace

std::string sink_loop_warning(const Objects& objects, std::string_view name) {
  const DataflowDefinition* const sink = objects.dataflow(name);
  if (sink == nullptr || sink->connector() == nullptr) return "";
  connect::Options options(sink->connector()->options);
  if (options.connector() != "postgres") return "";
  const Result<connect::PostgresServer> server = connect::read_postgres_server(options);
  auto tables = postgres::parse_table_names(options.text("table", postgres::quote_identifier(name)).value_or(""));
  if (!server || !tables || tables->size() != 1) return "";
  // PostgreSQL's default search_path.
  if (const postgres::TableName table = tables->front(); table.schema.empty())
    *tables = {{server->address.user, table.name}, {"public", table.name}};
  for (const auto& [relation, object] : objects.catalog.all()) {
    if (object->parent.empty()) continue;
    for (const postgres::TableName& table : *tables) {
      if (object->topic != connect::topic_name_of(object->parent + "." + table.text()) ||
          !captures_database(objects.catalog.find(object->parent), server->address) ||
          !std::ranges::contains(objects.catalog.dependents(relation), sink->name))
        continue;
      return fmt::format(
          "it writes table {}, which it also reads through source \"{}\", so it can overwrite or remove its own input in an "
          "endless loop; write to another table",
          table.text(), object->parent);
    }
  }
  return "";
}

}  // namespace weir::engine
