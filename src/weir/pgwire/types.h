// SQL values as PostgreSQL's clients read and send them: type numbers, text and binary forms.
//
// Format   PostgreSQL's documentation, "Frontend/Backend Protocol"; binary forms are those of the types' send functions
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/base/writer.h"
#include "weir/columnar/value.h"

namespace weir::pgwire {

using Oid = int32_t;
inline constexpr Oid kUnknownOid = 0;  // a parameter whose use says what it is
inline constexpr Oid kTextOid = 25;

enum class Format : int16_t { kText = 0, kBinary = 1 };

Oid oid_of(const columnar::Type& type);
// Unknown for those that are not there.
columnar::Type type_of(Oid oid);
// Bytes of a value in binary; -1: they vary.
int16_t size_of(const columnar::Type& type);
// Precision and scale of numeric(p,s), as PostgreSQL packs them; -1 for all others.
int32_t modifier_of(const columnar::Type& type);

// Length and bytes, as in a row: -1 for NULL.
void add_value(Writer& out, const columnar::Value& value, Format format);

// A parameter as it stands in SQL: 'a text', '7'::bigint, NULL. What a person typed stays a text. Errors: 22P03, 22021 for
// bytes that are not a value of the type; 0A000.
Result<std::string> literal_of(Oid type, Format format, std::optional<ByteView> bytes);
// "::bigint"; empty for text, and for types that Weir does not have.
std::string cast_to(Oid type);
std::string quoted(std::string_view text);

}  // namespace weir::pgwire
