#include "weir/pgwire/messages.h"

#include "weir/base/sql_state.h"
#include "weir/sql/pg_catalog/system_types.h"

namespace weir::pgwire {

std::string_view read_cstring(Reader& reader) {
  const std::string_view rest = as_text(reader.rest());
  const size_t end = rest.find('\0');
  if (end == std::string_view::npos) {
    reader.fail();
    return {};
  }
  reader.skip(end + 1);
  return rest.substr(0, end);
}

void MessageWriter::begin(char type) {
  out_.i8(type);
  length_offset_ = out_.size();
  out_.i32(0);
}
void MessageWriter::text(std::string_view value) {
  out_.bytes(as_bytes(value.substr(0, value.find('\0'))));
  out_.i8(0);
}
void MessageWriter::end() { out_.patch(length_offset_, static_cast<int32_t>(out_.size() - length_offset_)); }

void MessageWriter::authentication(int32_t code, std::string_view data) {
  begin('R');
  out_.i32(code);
  out_.bytes(as_bytes(data));
  end();
}
void MessageWriter::request_sasl(std::span<const std::string_view> mechanisms) {
  begin('R');
  out_.i32(10);  // AuthenticationSASL
  for (const std::string_view mechanism : mechanisms) text(mechanism);
  out_.i8(0);
  end();
}

void MessageWriter::sasl_message(std::string_view message, bool is_last) {
  authentication(is_last ? 12 : 11, message);  // AuthenticationSASLFinal, AuthenticationSASLContinue
}

void MessageWriter::parameter_status(std::string_view name, std::string_view value) {
  begin('S');
  text(name);
  text(value);
  end();
}
void MessageWriter::backend_key_data(int32_t process, int32_t secret) {
  begin('K');
  out_.i32(process);
  out_.i32(secret);
  end();
}
void MessageWriter::ready_for_query(TransactionStatus transaction) {
  begin('Z');
  out_.i8(static_cast<char>(transaction));
  end();
}
void MessageWriter::negotiate_protocol_version(int32_t version, std::span<const std::string_view> unknown) {
  begin('v');
  out_.i32(version);
  out_.i32(static_cast<int32_t>(unknown.size()));
  for (const std::string_view option : unknown) text(option);
  end();
}

Format format_at(std::span<const Format> formats, size_t column) {
  if (formats.empty()) return Format::kText;
  return formats.size() == 1 ? formats[0] : formats[column];
}

void MessageWriter::row_description(const columnar::Schema& schema, std::span<const Format> formats) {
  begin('T');
  out_.i16(static_cast<int16_t>(schema.fields.size()));
  for (size_t i = 0; i < schema.fields.size(); ++i) {
    const columnar::Field& field = schema.fields[i];
    text(field.name);
    out_.i32(0);  // no table OID
    out_.i16(0);
    out_.i32(oid_of(field.type));
    out_.i16(size_of(field.type));
    out_.i32(sql::modifier_of(field.type));
    out_.i16(static_cast<int16_t>(format_at(formats, i)));
  }
  end();
}

void MessageWriter::data_row(const columnar::Schema& schema, const columnar::Batch& batch, uint32_t row,
                             std::span<const Format> formats) {
  begin('D');
  out_.i16(static_cast<int16_t>(batch.columns.size()));
  for (size_t i = 0; i < batch.columns.size(); ++i)
    add_cell(out_, *batch.columns[i], schema.fields[i].type, row, format_at(formats, i));
  end();
}

void MessageWriter::begin_copy(bool is_input, bool is_binary, size_t columns) {
  begin(is_input ? 'G' : 'H');
  out_.i8(is_binary ? 1 : 0);
  out_.i16(static_cast<int16_t>(columns));
  for (size_t i = 0; i < columns; ++i) out_.i16(is_binary ? 1 : 0);
  end();
}

void MessageWriter::copy_binary_row(std::string_view prefix, const columnar::Schema& schema, const columnar::Batch& batch,
                                    uint32_t row) {
  begin('d');
  out_.bytes(as_bytes(prefix));
  out_.i16(static_cast<int16_t>(batch.columns.size()));
  for (size_t i = 0; i < batch.columns.size(); ++i)
    add_cell(out_, *batch.columns[i], schema.fields[i].type, row, Format::kBinary);
  end();
}

void MessageWriter::copy_data(std::string_view line) {
  begin('d');
  out_.bytes(as_bytes(line));
  end();
}

void MessageWriter::parameter_description(std::span<const Oid> types) {
  begin('t');
  out_.i16(static_cast<int16_t>(types.size()));
  for (const Oid type : types) out_.i32(type == kUnknownOid ? kTextOid : type);
  end();
}

void MessageWriter::command_complete(std::string_view tag) {
  begin('C');
  text(tag);
  end();
}

void MessageWriter::report(std::string_view severity, const Error& error) {
  begin(severity == "WARNING" || severity == "NOTICE" ? 'N' : 'E');
  const auto field = [&](char name, std::string_view value) {
    out_.i8(name);
    text(value);
  };
  field('S', severity);
  field('V', severity);
  field('C', code_of(sql_state_of(error)));
  const std::string_view whole = error.message().empty() ? name_of(error.code()) : error.message();
  if (const SqlDetail* const detail = error.sql_detail()) {
    field('M', detail->summary);
    if (!detail->hint.empty()) field('H', detail->hint);
    if (detail->position > 0) field('P', std::to_string(detail->position));
  } else {
    const size_t line = whole.find('\n');
    field('M', whole.substr(0, line));
    if (line != std::string_view::npos) field('D', whole.substr(line + 1));
  }
  out_.i8(0);
  end();
}

void MessageWriter::warning(const std::string& line, SqlState state, std::string_view severity) {
  report(severity, Error(state, line));
}

void MessageWriter::empty_message(char type) {
  begin(type);
  end();
}

}  // namespace weir::pgwire
