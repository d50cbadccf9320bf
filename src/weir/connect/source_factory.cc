// The list of source connectors.
#include "weir/connect/cdc/postgres_source.h"
#include "weir/connect/file/file_source.h"
#include "weir/connect/source_connector.h"

namespace weir::connect {
namespace {

SourceFactory source_factory_of(std::string_view connector) {
  if (connector == "file") return &make_file_source;
  if (connector == "postgres") return &cdc::make_postgres_source;
  return nullptr;
}

}  // namespace

Result<std::unique_ptr<SourceConnector>> make_source_connector(Context& context, const SourceIdentity& identity,
                                                               const streams::ConnectorOptions& options) {
  Options reader(options);
  const SourceFactory factory = source_factory_of(reader.connector());
  if (factory == nullptr) return reader.invalid("connector", "expected postgres or file");
  WEIR_TRY(std::unique_ptr<SourceConnector> connector, factory(context, identity, reader));
  WEIR_CHECK(reader.check_all_read());
  return connector;
}

}  // namespace weir::connect
