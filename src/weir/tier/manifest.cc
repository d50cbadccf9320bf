#include "weir/tier/manifest.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/reader.h"
#include "weir/base/text.h"
#include "weir/base/writer.h"
#include "weir/tier/envelope.h"

namespace weir::tier {
namespace {

constexpr std::string_view kManifestMagic = "WTMF";
constexpr std::string_view kSegmentSuffix = ".segment";

}  // namespace

std::string RemoteSegment::name() const { return fmt::format("{:020}-{}-{}{}", base.value(), term, random, kSegmentSuffix); }

std::optional<RemoteSegment> RemoteSegment::parse_name(std::string_view name) {
  if (!name.contains(kSegmentSuffix)) return std::nullopt;
  name = name.substr(0, name.find(kSegmentSuffix));
  const size_t first = name.find('-');
  const size_t last = name.rfind('-');
  if (first == last) return std::nullopt;
  const auto base = parse_integer<int64_t>(name.substr(0, first));
  const auto term = parse_integer<int64_t>(name.substr(first + 1, last - first - 1));
  const auto random = parse_integer<uint64_t>(name.substr(last + 1));
  if (!base || !term || !random) return std::nullopt;
  return RemoteSegment{.base = Offset(*base), .end = kNoOffset, .term = *term, .random = *random};
}

int64_t Manifest::bytes() const {
  int64_t sum = 0;
  for (const RemoteSegment& segment : segments) sum += segment.bytes;
  return sum;
}

size_t Manifest::index_of(Offset offset) const {
  return static_cast<size_t>(std::ranges::upper_bound(segments, offset, {}, &RemoteSegment::end) - segments.begin());
}

void Manifest::append(const RemoteSegment& segment, const storage::LeaderEpochCache& log_epochs) {
  WEIR_ASSERT(segment.base == end() && segment.end > segment.base, segment.base, segment.end, end());
  storage::LeaderEpochCache added = log_epochs;
  added.truncate_from_start(segment.base);
  added.truncate_from_end(segment.end);
  for (const auto& [epoch, offset] : added.entries()) epochs.assign(epoch, offset);
  segments.push_back(segment);
}

void Manifest::advance_start(Offset offset) {
  start = std::max(start, offset);
  segments.erase(segments.begin(), segments.begin() + static_cast<ptrdiff_t>(index_of(start)));
  WEIR_ASSERT(begins_at_start(), start);
  epochs.truncate_from_start(start);
  epochs.truncate_from_end(end());
}

void Manifest::truncate_to(Offset offset) {
  segments.resize(index_of(offset));
  epochs.truncate_from_end(end());
}

std::string Manifest::encode() const {
  Writer out;
  for (const std::string& text : {topic, epochs.format()}) {
    out.unsigned_varint(static_cast<uint32_t>(text.size()));
    out.bytes(as_bytes(text));
  }
  out.varint(leader_epoch.value());
  for (const int64_t number : {serial, term, start.value(), (segments.empty() ? start : segments.front().base).value()})
    out.varlong(number);
  for (const RemoteSegment& one : segments) {
    for (const int64_t number : {one.end.value(), one.bytes, one.footer_bytes, one.largest_timestamp, one.term})
      out.varlong(number);
    out.integer(one.random);
  }
  return seal(kManifestMagic, out.view());
}

Result<Manifest> Manifest::decode(std::string_view content) {
  WEIR_TRY(const ByteView body, unseal(kManifestMagic, as_bytes(content)));
  Reader in(body);
  Manifest manifest;
  manifest.topic = as_text(in.bytes(in.unsigned_varint()));
  WEIR_TRY(manifest.epochs, storage::LeaderEpochCache::parse(as_text(in.bytes(in.unsigned_varint()))));
  manifest.leader_epoch = LeaderEpoch(in.varint());
  manifest.serial = in.varlong();
  manifest.term = in.varlong();
  manifest.start = Offset(in.varlong());
  Offset base(in.varlong());
  if (base < Offset(0) || base > manifest.start) in.fail();
  while (in.remaining() > 0) {
    const RemoteSegment one{base,         Offset(in.varlong()), in.varlong(),          in.varlong(),
                            in.varlong(), in.varlong(),         in.integer<uint64_t>()};
    const bool has_sizes = one.bytes >= 0 && one.bytes <= INT32_MAX && one.footer_bytes > 0 && one.footer_bytes <= INT32_MAX;
    if (one.end <= manifest.end() || !has_sizes) in.fail();
    manifest.segments.push_back(one);
    base = one.end;
  }
  if (in.failed()) return fail(ErrorCode::kMalformedFile, "the manifest is corrupt");
  return manifest;
}

std::string partition_directory(std::string_view cluster_id, Uuid topic_id, PartitionIndex partition) {
  return fmt::format("{}/{}/{}/", cluster_id, topic_id.text(), partition.value());
}

}  // namespace weir::tier
