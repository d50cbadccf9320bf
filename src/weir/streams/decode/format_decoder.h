// The RowDecoder of a source that has a RecordFormat. It reads the value and then the key, whose fields take precedence
// (docs/data-formats.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/endian.h"
#include "weir/streams/source/row_decoder.h"

namespace weir::schema {
struct ProtoFile;
}

namespace weir::streams {

// `schemas` outlives the decoder. It may be null unless the format uses a registry.
std::unique_ptr<RowDecoder> make_format_decoder(const SourceDefinition& source, std::vector<size_t> columns,
                                                const WriterSchemas* schemas);

// The columns that the value and the key fill by position, in text, in CSV and if they are not records. Without a primary key,
// that of the key is the column named "key".
std::vector<size_t> value_columns(const SourceDefinition& source);
std::vector<size_t> key_columns(const SourceDefinition& source);

// Whether its rows may have the weights of change_event.h.
bool may_read_change_events(const SourceDefinition& source);
// Whether the source reads keys that may name a schema.
bool may_have_key_prefix(const SourceDefinition& source);

// The ID in a registry's prefix. Not positive if `data` has none.
inline int32_t schema_id_of(std::string_view data) {
  return data.size() > sizeof(int32_t) && data.front() == '\0' ? load_be<int32_t>(as_bytes(data).data() + 1) : 0;
}

// The index of the message with this full or simple name, or of the first message if `name` is empty.
std::optional<uint32_t> find_message(const schema::ProtoFile& file, std::string_view name);

}  // namespace weir::streams
