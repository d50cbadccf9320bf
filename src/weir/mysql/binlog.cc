#include "weir/mysql/binlog.h"

#include <algorithm>

#include "weir/base/text.h"
#include "weir/codec/crc32.h"
#include "weir/codec/gzip.h"
#include "weir/codec/zstd.h"

namespace weir::mysql {
namespace {

constexpr size_t kEventHeaderBytes = 19;
constexpr size_t kChecksumBytes = 4;
constexpr size_t kEventBytesMax = 1u << 30;
constexpr uint16_t kIgnorableFlag = 0x80;
constexpr uint8_t kRotate = 4;
constexpr uint8_t kFormatDescription = 15;
constexpr uint8_t kTaggedGtid = 42;
constexpr uint8_t kMariadbGtid = 162;
constexpr uint8_t kFirstCompressed = 165;  // MariaDB's log_bin_compress
// Rotations, heartbeats, lists of GTIDs, annotations, and the context of a statement that follows.
constexpr uint8_t kIgnoredTypes[] = {3, 4, 5, 9, 11, 13, 14, 15, 17, 27, 28, 29, 35, 36, 37, 160, 161, 163, 164};

std::unexpected<Error> invalid_event() { return fail(ErrorCode::kMalformedFrame, "the binary log has an invalid event"); }

// The fields of a tagged GTID. The number of trailing ones in the first byte is the number of further bytes.
uint64_t read_serialized(Reader& in) {
  if (in.remaining() == 0) return static_cast<uint64_t>(in.fail());
  const size_t size = static_cast<size_t>(std::countr_one(static_cast<uint8_t>(in.rest()[0]))) + 1;
  if (size <= 8) return read_le(in, size) >> size;
  in.skip(1);
  return read_le(in, 8);
}

// Each field follows its number.
void read_tagged_gtid(Reader& in, TransactionStart& start) {
  for (int i = 0; i < 3; ++i) read_serialized(in);  // the version, the size, and the last field that must be understood
  for (uint64_t field = 0; field < 6 && !in.failed();) {
    field = read_serialized(in);
    if (field == 1) {
      for (uint8_t& byte : start.gtid.origin.uuid) byte = static_cast<uint8_t>(read_serialized(in));
      continue;
    }
    const uint64_t value = read_serialized(in);
    if (field == 2) start.gtid.number = value >> 1;  // the low bit is the sign
    if (field == 3) start.gtid.origin.tag = read_text(in, value);
    if (field == 6) start.commit_us = static_cast<int64_t>(value & INT64_MAX);
  }
  if (start.gtid.origin.tag.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") != std::string::npos) in.fail();
}

// The rest of the event, which MariaDB may have compressed with zlib.
Result<ByteView> uncompressed_rest(const Event& event, Reader& in, Bytes& scratch) {
  if (event.type >= kFirstCompressed) in.skip((read_le(in, 1) & 7) + 2);  // its size, and zlib's header
  if (in.failed()) return invalid_event();
  if (event.type < kFirstCompressed) return in.rest();
  if (!codec::Gzip().decompress_raw(in.rest(), kEventBytesMax, scratch)) return invalid_event();
  return scratch;
}

void read_type_parameters(Reader& in, Column& column) {
  using enum ColumnType;
  if (std::ranges::contains(std::array{kFloat, kDouble, kBlob, kGeometry, kJson, kVector}, column.type))
    column.size = read_le(in, 1);
  if (std::ranges::contains(std::array{kTimestamp, kDatetime, kTime}, column.type)) column.scale = read_le(in, 1);
  if (column.type == kVarchar) column.size = read_le(in, 2);
  if (column.type != kBit && column.type != kDecimal && column.type != kChar) return;
  const uint64_t first = read_le(in, 1);
  const uint64_t second = read_le(in, 1);
  if (column.type == kBit) column.size = second * 8 + first;
  if (column.type == kDecimal) std::tie(column.size, column.scale) = std::pair(first, second);
  if (column.type != kChar) return;
  // The first byte is the real type, in which two bits are inverted for a length above 255.
  column.type = static_cast<ColumnType>(first | 0x30);
  column.size = ((first & 0x30) ^ 0x30) << 4 | second;
}

// An optional field has a value for each column of some types.
void read_optional_field(uint64_t field, Reader& in, std::vector<Column>& all, Flavor flavor) {
  using enum ColumnType;
  enum : uint8_t {
    kSigns = 1,
    kDefaultCollation,
    kCollations,
    kNames,
    kSetLabels,
    kEnumLabels,
    kDefaultLabelCollation = 10,
    kLabelCollations
  };
  std::vector<Column*> columns;
  for (Column& column : all) {
    const auto is = [&](std::initializer_list<ColumnType> types) { return std::ranges::contains(types, column.type); };
    const bool has_characters = is({kChar, kVarchar, kBlob, flavor == Flavor::kMariadb ? kGeometry : kVector});
    if (field == kNames || (field == kSigns && is({kTiny, kShort, kInt24, kLong, kLongLong, kYear, kFloat, kDouble, kDecimal})) ||
        ((field == kDefaultCollation || field == kCollations) && has_characters) || (field == kSetLabels && is({kSet})) ||
        (field == kEnumLabels && is({kEnum})) ||
        ((field == kDefaultLabelCollation || field == kLabelCollations) && is({kEnum, kSet})))
      columns.push_back(&column);
  }
  const bool has_default = field == kDefaultCollation || field == kDefaultLabelCollation;
  uint64_t shared = has_default ? read_packed(in) : 0;  // a collation, or a byte of the bitmap of signs
  for (size_t i = 0; i < columns.size(); ++i) {
    Column& column = *columns[i];
    if (field == kSigns && i % 8 == 0) shared = read_le(in, 1);
    if (field == kSigns) column.is_unsigned = (shared << i % 8 & 0x80) != 0;
    if (field == kNames) column.name = read_text(in, read_packed(in));
    if (has_default) column.collation = shared;
    if (field == kCollations || field == kLabelCollations) column.collation = read_packed(in);
    if (field != kSetLabels && field != kEnumLabels) continue;
    for (uint64_t count = read_packed(in); count > 0 && !in.failed(); --count)
      column.labels.emplace_back(read_text(in, read_packed(in)));
  }
  while (has_default && in.remaining() > 0) {
    const uint64_t index = read_packed(in);
    if (index >= columns.size()) return void(in.fail());
    columns[index]->collation = read_packed(in);
  }
}

}  // namespace

EventKind Event::kind() const {
  using enum EventKind;
  // clang-format off
  switch (type) {
    case 2: case 165: return kQuery;
    case 16: return kCommit;
    case 18: return kLoadData;
    case 19: return kTableMap;
    case 23: case 30: case 166: case 169: return kInsert;
    case 24: case 31: case 167: case 170: return kUpdate;
    case 25: case 32: case 168: case 171: return kDelete;
    case 26: return kIncident;
    case 33: case kTaggedGtid: case kMariadbGtid: return kGtid;
    case 38: return kXaPrepare;
    case 39: return kPartialUpdate;
    case 40: return kPayload;
    default: return std::ranges::contains(kIgnoredTypes, type) || (flags & kIgnorableFlag) != 0 ? kIgnored : kUnknown;
  }
  // clang-format on
}

void Event::append_to(Writer& events) const {
  write_le(events, seconds, 4);
  write_le(events, type, 1);
  write_le(events, server, 4);
  write_le(events, kEventHeaderBytes + body.size(), 4);
  write_le(events, 0, 6);
  events.bytes(body);
}

Result<Event> take_event(Reader& events) {
  Event event;
  event.seconds = static_cast<uint32_t>(read_le(events, 4));
  event.type = static_cast<uint8_t>(read_le(events, 1));
  event.server = static_cast<uint32_t>(read_le(events, 4));
  const uint64_t size = read_le(events, 4);
  event.end = static_cast<uint32_t>(read_le(events, 4));
  event.flags = static_cast<uint16_t>(read_le(events, 2));
  event.body = events.bytes(size - kEventHeaderBytes);
  if (events.failed()) return invalid_event();
  return event;
}

Coordinate Coordinate::of(std::string_view file, uint64_t offset) {
  return {parse_integer<uint64_t>(file.substr(file.rfind('.') + 1)).value_or(0), offset};
}

Result<Event> EventStream::accept(ByteView bytes) {
  Reader in(bytes);
  WEIR_TRY(Event event, take_event(in));
  const bool is_format = event.type == kFormatDescription;
  if (is_format && event.body.size() > kChecksumBytes) has_checksums_ = event.body.last(kChecksumBytes + 1)[0] != std::byte{0};
  // The server changes a format description after computing its checksum.
  if (has_checksums_ && !is_format) {
    if (event.body.size() < kChecksumBytes) return invalid_event();
    Reader stored(event.body.last(kChecksumBytes));
    event.body = event.body.first(event.body.size() - kChecksumBytes);
    if (read_le(stored, kChecksumBytes) != codec::crc32(bytes.first(kEventHeaderBytes + event.body.size())))
      return fail(ErrorCode::kMalformedFrame, "an event of the binary log has a wrong checksum");
  }
  if (event.type == kRotate) {
    Reader body(event.body);
    const uint64_t offset = read_le(body, 8);
    coordinate_ = Coordinate::of(as_text(body.rest()), offset);
  } else if (const uint32_t step = event.end - static_cast<uint32_t>(coordinate_.offset);
             event.end != 0 && (event.end > coordinate_.offset || step <= INT32_MAX)) {
    coordinate_.offset += step;  // a large transaction can extend a file beyond 4 GiB
  }
  return event;
}

Result<TransactionStart> parse_gtid(const Event& event) {
  Reader in(event.body);
  TransactionStart start{.commit_us = int64_t{event.seconds} * 1'000'000};
  if (event.type == kMariadbGtid) {
    start.gtid.number = read_le(in, 8);
    start.gtid.origin = {.flavor = Flavor::kMariadb, .domain = static_cast<uint32_t>(read_le(in, 4)), .server = event.server};
    const uint64_t flags = read_le(in, 1);
    start.is_single_statement = (flags & 0x01) != 0;
    start.is_xa = (flags & 0x40) != 0;
  } else if (event.type == kTaggedGtid) {
    read_tagged_gtid(in, start);
  } else {
    in.skip(1);
    for (uint8_t& byte : start.gtid.origin.uuid) byte = in.integer<uint8_t>();
    start.gtid.number = read_le(in, 8);
    in.skip(17);  // for parallel replicas
    // On a replica, the highest bit announces the time of the original commit. A server before 8.0 logs neither.
    const uint64_t time_us = in.remaining() >= 7 ? read_le(in, 7) : static_cast<uint64_t>(start.commit_us);
    start.commit_us = static_cast<int64_t>(time_us >> 55 != 0 ? read_le(in, 7) : time_us);
  }
  if (in.failed() || start.gtid.number == UINT64_MAX) return invalid_event();
  return start;
}

Result<Query> parse_query(const Event& event, Bytes& scratch) {
  Reader in(event.body);
  in.skip(8);  // the thread and the duration
  const uint64_t database_size = read_le(in, 1);
  in.skip(2);
  in.skip(read_le(in, 2));  // the session's variables
  const std::string_view database = read_text(in, database_size);
  in.skip(1);
  WEIR_TRY(const ByteView text, uncompressed_rest(event, in, scratch));
  return Query{database, as_text(text)};
}

bool is_one_phase(const Event& xa_prepare) { return !xa_prepare.body.empty() && xa_prepare.body[0] != std::byte{0}; }

Result<Bytes> decompress_payload(const Event& event, size_t bytes_max) {
  constexpr uint64_t kAlgorithmField = 2;
  Reader in(event.body);
  bool is_compressed = true;
  for (uint64_t field = read_packed(in); field != 0; field = read_packed(in)) {
    Reader value(in.bytes(read_packed(in)));
    if (field == kAlgorithmField) is_compressed = read_packed(value) == 0;
  }
  if (in.failed()) return invalid_event();
  if (!is_compressed) return Bytes(in.rest().begin(), in.rest().end());
  Bytes events;
  WEIR_CHECK(codec::Zstd().decompress(in.rest(), bytes_max, events));
  return events;
}

uint64_t table_id_of(const Event& event) {
  Reader in(event.body);
  return read_le(in, 6);
}

TableMap parse_table_map(const Event& event) {
  Reader in(event.body);
  in.skip(8);  // the table's ID, and flags
  TableMap map;
  for (std::string_view* name : {&map.database, &map.table}) {
    *name = read_text(in, read_packed(in));
    in.skip(1);
  }
  map.definition = in.rest();
  return map;
}

Result<std::vector<Column>> parse_columns(const TableMap& map, Flavor flavor) {
  Reader in(map.definition);
  std::vector<Column> columns;
  for (const std::byte type : in.bytes(read_packed(in))) columns.push_back({.type = static_cast<ColumnType>(type)});
  Reader parameters(in.bytes(read_packed(in)));
  for (Column& column : columns) read_type_parameters(parameters, column);
  in.skip((columns.size() + 7) / 8);  // which may be NULL
  while (in.remaining() > 0) {
    const uint64_t field = read_le(in, 1);
    Reader value(in.bytes(read_packed(in)));
    read_optional_field(field, value, columns, flavor);
    if (value.failed()) in.fail();
  }
  if (in.failed() || parameters.failed() || columns.empty()) return invalid_event();
  return columns;
}

Result<RowImages> parse_rows(const Event& event, Bytes& scratch) {
  Reader in(event.body);
  in.skip(8);
  const bool has_extra_data = (event.type >= 30 && event.type < kFirstCompressed) || event.type >= 169;
  if (has_extra_data) in.skip(read_le(in, 2) - 2);
  RowImages images{.columns = read_packed(in), .has_all_columns = true, .rows = {}};
  for (int image = event.kind() == EventKind::kUpdate ? 2 : 1; image > 0; --image) {
    const ByteView present = in.bytes(images.columns / 8 + (images.columns % 8 != 0 ? 1 : 0));
    for (size_t i = 0; i < images.columns && !in.failed(); ++i) images.has_all_columns &= is_bit_set(present, i);
  }
  WEIR_TRY(images.rows, uncompressed_rest(event, in, scratch));
  return images;
}

}  // namespace weir::mysql
