// Messages of PostgreSQL's protocol 3: a type, a length, fields. Answers are collected and sent together.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/reader.h"
#include "weir/base/writer.h"
#include "weir/columnar/batch.h"
#include "weir/pgwire/types.h"

namespace weir::pgwire {

// What comes; the byte that begins each.
enum class Request : char {
  kBind = 'B',
  kClose = 'C',
  kDescribe = 'D',
  kExecute = 'E',
  kFlush = 'H',
  kParse = 'P',
  kPassword = 'p',
  kQuery = 'Q',
  kSync = 'S',
  kTerminate = 'X',
};

// Where a session stands, as ReadyForQuery tells it.
enum class TransactionStatus : char { kNone = 'I', kOpen = 'T', kFailed = 'E' };

// A text that ends with a zero byte. The reader fails when there is none.
std::string_view read_text(Reader& reader);

// Of a column or a parameter. `forms` is empty (all text), has one for all, or has one for each.
Format format_at(std::span<const Format> formats, size_t column);

class MessageWriter {
 public:
  void authenticated();
  // SASL: the mechanisms that the client may choose from, then a message of the one that it chose.
  void request_sasl(std::span<const std::string_view> mechanisms);
  void sasl_message(std::string_view message, bool is_last);
  void request_cleartext_password();
  void parameter(std::string_view name, std::string_view value);
  void key(int32_t process, int32_t secret);
  void ready(TransactionStatus transaction);
  // `version`: the whole protocol version, major and minor.
  void negotiate(int32_t version, std::span<const std::string_view> unknown);
  void columns(const columnar::Schema& schema, std::span<const Format> formats);
  void row(const columnar::Batch& batch, uint32_t row, std::span<const Format> formats);
  // COPY: how many columns there are, lines of text, the end.
  void begin_copy(size_t columns);
  void copy_line(std::string_view line);
  void end_copy() { empty_message('c'); }
  void parameters(std::span<const Oid> types);
  void complete(std::string_view tag);
  // `severity`: ERROR or FATAL.
  void report(std::string_view severity, const Error& error);
  void warning(std::string_view message, SqlState state);
  // Messages without fields: ParseComplete '1', BindComplete '2', CloseComplete '3', NoData 'n', EmptyQueryResponse 'I',
  // PortalSuspended 's'.
  void empty_message(char type);

  size_t size() const { return out_.size(); }
  Bytes take() { return std::exchange(out_, Writer()).take(); }

 private:
  void begin(char type);
  void text(std::string_view value);
  void end();

  Writer out_;
  size_t length_offset_ = 0;
};

}  // namespace weir::pgwire
