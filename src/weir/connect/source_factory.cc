// The list of source connectors.
#include <algorithm>

#include "weir/connect/source_connector.h"
#include "weir/streams/source_traits.h"

namespace weir::connect {
namespace {

struct SourceKind {
  std::string_view connector;
  SourceFactory make;
};

constexpr SourceKind kSourceKinds[] = {
    {"postgres", &cdc::make_postgres_source},
    {"mysql", &cdc::make_mysql_source},
    {"file", &make_file_source},
};
static_assert(std::ranges::equal(kSourceKinds, streams::kSourceTraits, {}, &SourceKind::connector,
                                 &streams::SourceTraits::connector),
              "streams/source_traits.h must list the same connectors in the same order");

}  // namespace

Result<std::unique_ptr<SourceConnector>> make_source_connector(Context& context, const SourceIdentity& identity,
                                                               const streams::ConnectorOptions& options) {
  if (SourceOverride* const model = context.source_override()) return model->make_connector(context);
  Options reader(options);
  const auto* const kind = std::ranges::find(kSourceKinds, reader.connector(), &SourceKind::connector);
  if (kind == std::end(kSourceKinds)) return reader.invalid("connector", "expected " + streams::source_connectors_text());
  const SourceIdentity complete{identity.name, identity.cluster_id, options.trims_captured_chars};
  WEIR_TRY(std::unique_ptr<SourceConnector> connector, kind->make(context, complete, reader));
  WEIR_CHECK(reader.check_all_read());
  return connector;
}

}  // namespace weir::connect
