// Messages of PostgreSQL's protocol version 3. Each has a type byte, a length and fields. Responses are buffered and sent
// together.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "weir/base/error.h"
#include "weir/base/reader.h"
#include "weir/base/writer.h"
#include "weir/columnar/batch.h"
#include "weir/pgwire/types.h"

namespace weir::pgwire {

// The type bytes of frontend messages.
enum class Request : char {
  kBind = 'B',
  kClose = 'C',
  kCopyData = 'd',
  kCopyDone = 'c',
  kCopyFail = 'f',
  kDescribe = 'D',
  kExecute = 'E',
  kFlush = 'H',
  kParse = 'P',
  kPassword = 'p',
  kQuery = 'Q',
  kSync = 'S',
  kTerminate = 'X',
};

// The transaction status in ReadyForQuery.
enum class TransactionStatus : char { kNone = 'I', kOpen = 'T', kFailed = 'E' };

// Reads a null-terminated string. Puts `reader` in the failed state if the terminator is missing.
std::string_view read_cstring(Reader& reader);

// The format of a column or parameter. `formats` is empty (all text), has one entry for all, or has one entry each.
Format format_at(std::span<const Format> formats, size_t column);

class MessageWriter {
 public:
  void authentication_ok() { authentication(0); }
  // AuthenticationSASL, then AuthenticationSASLContinue or AuthenticationSASLFinal.
  void request_sasl(std::span<const std::string_view> mechanisms);
  void sasl_message(std::string_view message, bool is_last);
  void request_cleartext_password() { authentication(3); }  // AuthenticationCleartextPassword
  void parameter_status(std::string_view name, std::string_view value);
  void backend_key_data(int32_t process, int32_t secret);
  void ready_for_query(TransactionStatus transaction);
  // `version` includes both the major and the minor version.
  void negotiate_protocol_version(int32_t version, std::span<const std::string_view> unknown);
  void row_description(const columnar::Schema& schema, std::span<const Format> formats);
  void data_row(const columnar::Schema& schema, const columnar::Batch& batch, uint32_t row, std::span<const Format> formats);
  // CopyInResponse or CopyOutResponse, CopyData and CopyDone.
  void begin_copy(bool is_input, bool is_binary, size_t columns);
  void copy_binary_row(std::string_view prefix, const columnar::Schema& schema, const columnar::Batch& batch, uint32_t row);
  void copy_data(std::string_view line);
  void end_copy() { empty_message('c'); }
  void parameter_description(std::span<const Oid> types);
  void command_complete(std::string_view tag);
  // Writes an ErrorResponse. `severity` is ERROR or FATAL.
  void report(std::string_view severity, const Error& error);
  void warning(const std::string& line, SqlState state, std::string_view severity = "WARNING");
  // Messages without fields: ParseComplete '1', BindComplete '2', CloseComplete '3', NoData 'n', EmptyQueryResponse 'I',
  // PortalSuspended 's'.
  void empty_message(char type);

  size_t size() const { return out_.size(); }
  Bytes take() { return std::exchange(out_, Writer(kUsualResponseBytes)).take(); }

 private:
  static constexpr size_t kUsualResponseBytes = 1024;

  void begin(char type);
  void text(std::string_view value);
  void end();
  void authentication(int32_t code, std::string_view data = {});

  Writer out_;
  size_t length_offset_ = 0;
};

}  // namespace weir::pgwire
