// Any sequence of pgoutput messages, each after one byte with its length. Property: no crash, and the sizes of the records add up
// to the bytes of the batch.
#include <cstdint>

#include "weir/base/assert.h"
#include "weir/base/reader.h"
#include "weir/connect/cdc/postgres/change_decoder.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace weir;
  using namespace weir::connect;
  cdc::CapturedTable table{.name = {"public", "t"}, .oid = 1};
  table.format.add({"id", 23}, cdc::value_type_of(23, -1, false, 2));
  table.format.add({"list", 1007}, cdc::value_type_of(23, -1, true, 2));
  table.format.key = {0};
  cdc::Position position;
  position.tables.emplace_back();
  cdc::ChangeDecoder decoder(position);
  decoder.set_tables({table});
  for (Reader reader({reinterpret_cast<const std::byte*>(data), size}); reader.remaining() > 0;) {
    if (!decoder.on_message(1, reader.bytes(reader.integer<uint8_t>()))) break;
  }
  for (cdc::IncompleteRow& row : decoder.incomplete_rows()) row.exists = true;
  const SourceBatch batch = decoder.take_batch();
  size_t bytes = 0;
  for (const SourceBatch::Record& record : batch.records)
    bytes += size_t{record.key_size} + (record.value_size == SourceBatch::kNull ? 0 : record.value_size);
  WEIR_ASSERT(bytes == batch.bytes.size(), bytes);
  return 0;
}
