#include "weir/connect/cdc/postgres/pgoutput.h"

#include "weir/postgres/server_error.h"
#include "weir/postgres/wire.h"

namespace weir::connect::cdc {
namespace {

// Each element takes at least one byte, which bounds the allocation for a false count.
size_t checked_count(Reader& reader, size_t count) {
  return count <= reader.remaining() ? count : static_cast<size_t>(reader.fail());
}

void read_tuple(Reader& reader, Tuple& tuple) {
  tuple.resize(checked_count(reader, reader.u16()));
  for (Datum& datum : tuple) {
    const auto kind = static_cast<char>(reader.i8());
    if (kind == 't') {
      datum = {Datum::Kind::kText, as_text(reader.bytes(reader.u32()))};
    } else {
      datum = {kind == 'u' ? Datum::Kind::kUnchanged : Datum::Kind::kNull};
      if (kind != 'u' && kind != 'n') reader.fail();
    }
  }
}

void read_row_change(Reader& reader, PgoutputMessage& into) {
  into.relation = reader.u32();
  auto tag = static_cast<char>(reader.i8());
  into.is_old_row_whole = tag == 'O';
  into.has_old_row = tag == 'O' || tag == 'K';
  if (into.has_old_row) {
    if (into.kind == PgoutputMessage::Kind::kInsert) reader.fail();
    read_tuple(reader, into.old_row);
    if (into.kind == PgoutputMessage::Kind::kDelete) return;
    tag = static_cast<char>(reader.i8());
  }
  if (tag != 'N' || into.kind == PgoutputMessage::Kind::kDelete) reader.fail();
  read_tuple(reader, into.new_row);
}

void read_relation(Reader& reader, PgoutputMessage& into) {
  into.relation = reader.u32();
  postgres::read_cstring(reader);  // the schema
  postgres::read_cstring(reader);  // the table
  into.has_full_identity = reader.i8() == 'f';
  into.columns.resize(checked_count(reader, reader.u16()));
  for (RelationColumn& column : into.columns) {
    column.is_in_identity = (reader.i8() & 1) != 0;
    column.name = postgres::read_cstring(reader);
    column.type = reader.u32();
    column.modifier = reader.i32();
  }
}

}  // namespace

Result<void> parse_pgoutput(ByteView bytes, PgoutputMessage& into) {
  using Kind = PgoutputMessage::Kind;
  Reader reader(bytes);
  into.kind = static_cast<Kind>(reader.i8());
  switch (into.kind) {
    case Kind::kBegin:
      into.lsn = reader.integer<uint64_t>();
      into.commit_time_us = reader.i64();
      into.xid = reader.u32();
      break;
    case Kind::kCommit:
      reader.skip(9);  // flags, and the start of the commit record
      into.lsn = reader.integer<uint64_t>();
      reader.skip(8);  // the commit time
      break;
    case Kind::kRelation: read_relation(reader, into); break;
    case Kind::kInsert:
    case Kind::kUpdate:
    case Kind::kDelete: read_row_change(reader, into); break;
    case Kind::kTruncate:
      into.truncated.resize(checked_count(reader, reader.u32()));
      reader.skip(1);  // CASCADE and RESTART IDENTITY
      for (uint32_t& relation : into.truncated) relation = reader.u32();
      break;
    case Kind::kMessage:
      reader.skip(9);  // flags and LSN
      into.prefix = postgres::read_cstring(reader);
      into.content = as_text(reader.bytes(reader.u32()));
      break;
    case Kind::kOrigin:
    case Kind::kType: return {};
    default: reader.fail();
  }
  if (reader.failed() || reader.remaining() > 0) return postgres::protocol_violation();
  return {};
}

}  // namespace weir::connect::cdc
