// The first byte is the type of an event, the second the size of a table definition that follows, and the rest is the event's
// body. Property: no parser crashes.
#include "weir/mysql/binlog.h"

#include <cstdint>

#include "weir/base/assert.h"
#include "weir/mysql/statement.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace weir;
  using namespace weir::mysql;
  Reader in({reinterpret_cast<const std::byte*>(data), size});
  Event event{.type = in.integer<uint8_t>()};
  const TableMap map{.database = {}, .table = {}, .definition = in.bytes(in.integer<uint8_t>())};
  event.body = in.rest();
  Bytes scratch;
  (void)parse_gtid(event);
  (void)parse_query(event, scratch);
  (void)parse_rows(event, scratch);
  (void)parse_table_map(event);
  (void)decompress_payload(event, 1 << 20);
  (void)EventStream().accept(event.body);
  (void)analyze_statement(as_text(event.body), "db");
  if (const auto gtids = GtidSet::parse(as_text(event.body))) WEIR_ASSERT(gtids->covers(*gtids));
  std::string text;
  for (const Column& column : parse_columns(map, static_cast<Flavor>(event.type % 2)).value_or(std::vector<Column>()))
    (void)read_value(in, column, text);
  return 0;
}
