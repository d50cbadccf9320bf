// Converts between SQL values and their wire representation: type OIDs, and the text and binary formats.
//
// Format: PostgreSQL's documentation, "Frontend/Backend Protocol". Binary formats are those of the types' send functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/base/writer.h"
#include "weir/columnar/column.h"

namespace weir::pgwire {

using Oid = int32_t;
inline constexpr Oid kUnknownOid = 0;  // a parameter whose type is inferred from its use
inline constexpr Oid kTextOid = 25;

enum class Format : int16_t { kText = 0, kBinary = 1 };

Oid oid_of(const columnar::Type& type);
// Returns the unknown type for an unsupported OID.
columnar::Type type_of(Oid oid);
// The size of a binary value in bytes, or -1 if it varies.
int16_t size_of(const columnar::Type& type);

// Writes the length and the bytes, as in DataRow. NULL has length -1.
void add_value(Writer& out, const columnar::Value& value, Format format);
// The same for a row of a column, which the client knows as `type`.
void add_cell(Writer& out, const columnar::Column& column, const columnar::Type& type, uint32_t row, Format format);

// The text form of a binary value. Errors: 22P03; 0A000.
Result<std::string> text_of_binary(Oid type, ByteView bytes);
// The text form of a parameter's value; nullopt for NULL.
using ParameterText = std::optional<std::string>;
// Errors: 22P03 or 22021 if the bytes are not a valid value of the type; 0A000.
Result<ParameterText> parameter_text(Oid type, Format format, std::optional<ByteView> bytes);
// A quoted SQL literal without a cast, or NULL.
std::string literal_of(const ParameterText& text);
// A literal with the cast to `type`: 'a text', '7'::bigint. Errors: as for parameter_text().
Result<std::string> literal_of(Oid type, Format format, std::optional<ByteView> bytes);
// A cast suffix such as "::bigint". Empty for text and for unsupported types.
std::string cast_suffix(Oid type);
// Whether a parameter of this type in a Bind message takes its type from the context, like a quoted literal. That holds for uuid,
// time and real, because applications compare such parameters with text and double precision columns.
bool is_untyped_parameter(Oid type);
// The cast that follows the value of a Bind message; empty for an untyped parameter.
std::string parameter_cast(Oid type);
std::string quoted(std::string_view text);

}  // namespace weir::pgwire
