#include "weir/streams/state/epoch_record.h"

#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/crc32c.h"
#include "weir/base/endian.h"
#include "weir/base/reader.h"
#include "weir/base/writer.h"

namespace weir::streams {

namespace {

enum class FrameKind : uint8_t { kCatalog = 1, kEpochOfFormat1 = 2, kEpoch = 3, kPart = 4 };

bool is_epoch(FrameKind kind) { return kind == FrameKind::kEpoch || kind == FrameKind::kEpochOfFormat1; }

void put_text(Writer& out, std::string_view text) {
  out.unsigned_varint(static_cast<uint32_t>(text.size()));
  out.bytes(as_bytes(text));
}

std::string get_text(Reader& in) {
  const uint32_t size = in.unsigned_varint();
  return std::string(as_text(in.bytes(size)));
}

void begin_frame(Writer& out, FrameKind kind) {
  out.integer<uint64_t>(0);
  out.u32(0);
  out.integer(std::to_underlying(kind));
}

void set_frame_header(std::byte* header, size_t frame_bytes, uint32_t crc) {
  store_be<uint64_t>(header, frame_bytes - kFrameHeaderBytes);
  store_be(header + sizeof(uint64_t), crc);
}

Bytes finish_frame(Writer out) {
  Bytes frame = std::move(out).take();
  set_frame_header(frame.data(), frame.size(), crc32c(ByteView(frame).subspan(kFrameHeaderBytes)));
  return frame;
}

void put_position(Writer& out, const StoredPosition& stored) {
  const Position& at = stored.position;
  out.unsigned_varint(static_cast<uint32_t>(at.source));
  out.integer(at.topic.high);
  out.integer(at.topic.low);
  out.varint(at.partition.value());
  out.varlong(at.next.value());
  out.varint(at.epoch.value());
  out.varlong(stored.newest);
}

StoredPosition get_position(Reader& in) {
  StoredPosition stored;
  stored.position.source = in.unsigned_varint();
  stored.position.topic.high = in.integer<uint64_t>();
  stored.position.topic.low = in.integer<uint64_t>();
  stored.position.partition = PartitionIndex(in.varint());
  stored.position.next = Offset(in.varlong());
  stored.position.epoch = LeaderEpoch(in.varint());
  stored.newest = in.varlong();
  return stored;
}

std::unexpected<Error> malformed(const char* what) {
  return fail(ErrorCode::kMalformedFile, fmt::format("malformed frame: {}", what));
}

Result<LogCatalog> read_catalog(Reader& in) {
  const auto format = in.integer<uint8_t>();
  if (format < kEpochLogFormatMin || format > kEpochLogFormat) {
    return fail(ErrorCode::kUnsupportedFeature,
                fmt::format("unsupported epoch log format {}; this release reads formats {} to {}", format, kEpochLogFormatMin,
                            kEpochLogFormat));
  }
  LogCatalog catalog;
  catalog.epoch = static_cast<uint64_t>(in.varlong());
  for (uint32_t left = in.unsigned_varint(); left > 0 && !in.failed(); --left) {
    std::string name = get_text(in);
    catalog.sources.push_back({std::move(name), get_text(in)});
  }
  for (uint32_t left = in.unsigned_varint(); left > 0 && !in.failed(); --left) {
    LogCatalog::DataflowState& dataflow = catalog.dataflows.emplace_back();
    dataflow.name = get_text(in);
    dataflow.plan_text = get_text(in);
    for (uint32_t tables = in.unsigned_varint(); tables > 0 && !in.failed(); --tables) dataflow.tables.push_back(get_text(in));
  }
  if (in.failed() || in.remaining() > 0) return malformed("invalid catalog");
  return catalog;
}

EpochHeader get_head(Reader& in, FrameKind kind) {
  EpochHeader head;
  head.epoch = static_cast<uint64_t>(in.varlong());
  head.durable = head.epoch - static_cast<uint64_t>(in.varlong());
  head.now = in.i64();
  head.watermark = in.i64();
  if (kind != FrameKind::kEpochOfFormat1) {
    for (uint32_t left = in.unsigned_varint(); left > 0 && !in.failed(); --left) head.source_watermarks.push_back(in.i64());
  }
  for (uint32_t left = in.unsigned_varint(); left > 0 && !in.failed(); --left) head.positions.push_back(get_position(in));
  for (uint32_t left = in.unsigned_varint(); left > 0 && !in.failed(); --left) {
    const size_t dataflow = in.unsigned_varint();
    head.stopped.push_back({dataflow, get_text(in)});
  }
  return head;
}

Result<void> read_record_start(Reader& in, FrameKind kind, FrameVisitor& visitor) {
  if (kind == FrameKind::kPart) {
    visitor.part();
    return {};
  }
  if (!is_epoch(kind)) return malformed("unknown frame kind");
  EpochHeader head = get_head(in, kind);
  if (in.failed()) return malformed("invalid epoch header");
  return visitor.epoch(std::move(head));
}

}  // namespace

Bytes encode(const LogCatalog& catalog) {
  Writer out;
  begin_frame(out, FrameKind::kCatalog);
  out.integer(kEpochLogFormat);
  out.varlong(static_cast<int64_t>(catalog.epoch));
  out.unsigned_varint(static_cast<uint32_t>(catalog.sources.size()));
  for (const LogCatalog::Source& source : catalog.sources) {
    put_text(out, source.name);
    put_text(out, source.topic);
  }
  out.unsigned_varint(static_cast<uint32_t>(catalog.dataflows.size()));
  for (const LogCatalog::DataflowState& dataflow : catalog.dataflows) {
    put_text(out, dataflow.name);
    put_text(out, dataflow.plan_text);
    out.unsigned_varint(static_cast<uint32_t>(dataflow.tables.size()));
    for (const std::string& table : dataflow.tables) put_text(out, table);
  }
  return finish_frame(std::move(out));
}

EpochWriter::EpochWriter(const EpochHeader& head) {
  WEIR_ASSERT(head.durable <= head.epoch, head.durable, head.epoch);
  Writer out;
  begin_frame(out, FrameKind::kEpoch);
  out.varlong(static_cast<int64_t>(head.epoch));
  out.varlong(static_cast<int64_t>(head.epoch - head.durable));
  out.i64(head.now);
  out.i64(head.watermark);
  out.unsigned_varint(static_cast<uint32_t>(head.source_watermarks.size()));
  for (const TimestampUs watermark : head.source_watermarks) out.i64(watermark);
  out.unsigned_varint(static_cast<uint32_t>(head.positions.size()));
  for (const StoredPosition& position : head.positions) put_position(out, position);
  out.unsigned_varint(static_cast<uint32_t>(head.stopped.size()));
  for (const StoppedDataflow& stopped : head.stopped) {
    out.unsigned_varint(static_cast<uint32_t>(stopped.dataflow));
    put_text(out, stopped.reason);
  }
  out_.append(out.view());
}

EpochWriter::EpochWriter() {
  Writer out;
  begin_frame(out, FrameKind::kPart);
  out_.append(out.view());
}

void append_logged_row(SlabBuffer& rows, std::string_view key, std::optional<std::string_view> row) {
  rows.append_varint(key.size() + 1);
  rows.append(as_bytes(key));
  rows.append_varint(row ? row->size() + 1 : 0);
  if (row) rows.append(as_bytes(*row));
}

void EpochWriter::begin_image(size_t range) {
  out_.append_varint(0);  // ends the tables before it
  out_.append_varint(range + 1);
}

SlabBuffer EpochWriter::finish() && {
  out_.append_varint(0);
  out_.append_varint(0);
  std::vector<MutableBytes> parts = out_.parts();
  std::byte* const header = parts.front().data();
  parts.front() = parts.front().subspan(kFrameHeaderBytes);
  uint32_t crc = 0;
  for (const ByteView part : parts) crc = crc32c(part, crc);
  set_frame_header(header, out_.size(), crc);
  return std::move(out_);
}

std::optional<ByteView> frame_body(ByteView bytes) {
  if (bytes.size() <= kFrameHeaderBytes) return std::nullopt;
  const auto size = load_be<uint64_t>(bytes.data());
  if (size == 0 || size > bytes.size() - kFrameHeaderBytes) return std::nullopt;
  const ByteView body = bytes.subspan(kFrameHeaderBytes, size);
  if (crc32c(body) != load_be<uint32_t>(bytes.data() + 8)) return std::nullopt;
  return body;
}

Result<void> read_frame(ByteView body, FrameVisitor& visitor) {
  WEIR_CHECK(FrameCursor(body).read(visitor, SIZE_MAX));
  return {};
}

Result<bool> FrameCursor::read(FrameVisitor& visitor, size_t rows_max) {
  Reader in(rest_);
  if (!std::exchange(has_begun_, true)) {
    const auto kind = static_cast<FrameKind>(in.integer<uint8_t>());
    if (kind == FrameKind::kCatalog) {
      WEIR_TRY(LogCatalog catalog, read_catalog(in));
      WEIR_CHECK(visitor.catalog(std::move(catalog)));
      return false;
    }
    WEIR_CHECK(read_record_start(in, kind, visitor));
  }
  // A failed reader returns zeros, which end the table and the frame.
  while (rows_max > 0) {
    if (table_ == 0) table_ = in.unsigned_varint();
    if (table_ == 0) {
      const uint32_t range = in.unsigned_varint();
      if (range == 0 && (in.failed() || in.remaining() > 0)) return malformed("invalid rows");
      if (range == 0) return false;
      visitor.image(range - 1);
      continue;
    }
    const uint32_t key_size = in.unsigned_varint();
    if (key_size == 0) {
      table_ = 0;
      continue;
    }
    const std::string_view key = as_text(in.bytes(key_size - 1));
    const uint32_t row_size = in.unsigned_varint();
    std::optional<std::string_view> row;
    if (row_size > 0) row = as_text(in.bytes(row_size - 1));
    if (in.failed()) return malformed("invalid rows");
    visitor.row(table_ - 1, key, row);
    --rows_max;
  }
  rest_ = in.rest();
  return true;
}

std::optional<EpochNumbers> parse_epoch_numbers(ByteView body) {
  Reader in(body);
  if (!is_epoch(static_cast<FrameKind>(in.integer<uint8_t>()))) return std::nullopt;
  const int64_t epoch = in.varlong();
  const int64_t behind = in.varlong();
  if (in.failed() || behind < 0 || behind > epoch) return std::nullopt;
  return EpochNumbers{static_cast<uint64_t>(epoch), static_cast<uint64_t>(epoch - behind)};
}

bool is_part_frame(ByteView body) { return !body.empty() && static_cast<FrameKind>(body.front()) == FrameKind::kPart; }

Result<LogCatalog> parse_log_catalog(ByteView body) {
  Reader in(body.subspan(sizeof(FrameKind)));
  return read_catalog(in);
}

std::optional<uint64_t> parse_catalog_epoch(ByteView body) {
  Reader in(body);
  if (static_cast<FrameKind>(in.integer<uint8_t>()) != FrameKind::kCatalog) return std::nullopt;
  (void)in.integer<uint8_t>();  // the format version, which read_frame() checks
  const auto epoch = static_cast<uint64_t>(in.varlong());
  return in.failed() ? std::nullopt : std::optional(epoch);
}

}  // namespace weir::streams
