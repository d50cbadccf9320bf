#include "weir/placement/encoding.h"

#include <algorithm>

#include "weir/base/reader.h"
#include "weir/base/writer.h"

namespace weir::placement {
namespace {

constexpr int16_t kEncodingVersion = 0;

class FieldWriter {
 public:
  FieldWriter() { out_.i16(kEncodingVersion); }

  void number(uint64_t value) { out_.varlong(static_cast<int64_t>(value)); }
  void text(const std::string& value) {
    number(value.size());
    out_.bytes(as_bytes(value));
  }
  void texts(const std::vector<std::string>& values) {
    number(values.size());
    for (const std::string& value : values) text(value);
  }
  // Writes the position of `name` in `members`, counted from 1, or 0.
  void member(const std::vector<std::string>& members, const std::string& name) {
    const auto found = std::ranges::find(members, name);
    number(found == members.end() ? 0 : static_cast<uint64_t>(found - members.begin()) + 1);
  }
  SharedBytes finish() const { return SharedBytes::copy_of(out_.view()); }

 private:
  Writer out_;
};

class FieldReader {
 public:
  explicit FieldReader(ByteView bytes) : in_(bytes), version_(in_.i16()) {
    if (version_ != kEncodingVersion) in_.fail();
  }

  uint64_t number() { return static_cast<uint64_t>(in_.varlong()); }
  uint64_t number_up_to(uint64_t limit) {
    const uint64_t value = number();
    return value <= limit ? value : static_cast<uint64_t>(in_.fail());
  }
  // A field that earlier releases do not write.
  uint64_t number_or_zero() { return in_.remaining() == 0 ? 0 : number(); }
  bool flag() { return number() != 0; }
  // Every element takes at least one byte.
  size_t count() { return number_up_to(in_.remaining()); }
  std::string text() { return std::string(as_text(in_.bytes(count()))); }
  std::vector<std::string> texts() {
    std::vector<std::string> values(count());
    for (std::string& value : values) value = text();
    return values;
  }
  std::string member(const std::vector<std::string>& members) {
    const uint64_t position = number_up_to(members.size());
    return position == 0 ? std::string() : members[position - 1];
  }
  Result<void> finish() const {
    if (version_ > kEncodingVersion)
      return fail(ErrorCode::kUnsupportedVersion, "the group's data has the unsupported version " + std::to_string(version_));
    if (in_.failed()) return fail(ErrorCode::kMalformedFrame, "the group's data is malformed");
    return {};
  }

 private:
  Reader in_;
  int16_t version_;
};

}  // namespace

SharedBytes encode(const MemberMetadata& metadata) {
  const Member& member = metadata.member;
  const Report& report = member.report;
  FieldWriter out;
  out.number(metadata.join_id);
  out.text(member.name);
  out.number(member.epoch);
  out.number(static_cast<uint64_t>(member.age / 1ms));
  out.number(report.free_memory_bytes);
  out.number(report.has_mail);
  out.number(report.is_leaving);
  out.number(report.running.size());
  for (const auto& [workload, bytes] : report.running) {
    out.text(workload);
    out.number(bytes);
  }
  out.number(report.standby.size());
  for (const auto& [workload, is_caught_up] : report.standby) {
    out.text(workload);
    out.number(is_caught_up);
  }
  out.number(report.declined.size());
  for (const std::string& workload : report.declined) out.text(workload);
  out.number(member.claims.size());
  for (const auto& [workload, claim] : member.claims) {
    out.text(workload);
    out.number(static_cast<uint64_t>(claim.role));
    out.number(claim.is_known);
    out.number(claim.state_bytes);
  }
  out.number(report.state_level);
  return out.finish();
}

Result<MemberMetadata> decode_metadata(ByteView bytes) {
  MemberMetadata metadata;
  Member& member = metadata.member;
  Report& report = member.report;
  FieldReader in(bytes);
  metadata.join_id = in.number();
  member.name = in.text();
  member.epoch = in.number();
  member.age = 1ms * static_cast<int64_t>(in.number_up_to(Duration::max() / 1ms));
  report.free_memory_bytes = in.number();
  report.has_mail = in.flag();
  report.is_leaving = in.flag();
  for (size_t left = in.count(); left > 0; --left) {
    uint64_t& state_bytes = report.running[in.text()];
    state_bytes = in.number();
  }
  for (size_t left = in.count(); left > 0; --left) {
    bool& is_caught_up = report.standby[in.text()];
    is_caught_up = in.flag();
  }
  for (size_t left = in.count(); left > 0; --left) report.declined.insert(in.text());
  for (size_t left = in.count(); left > 0; --left) {
    Claim& claim = member.claims[in.text()];
    claim.role = static_cast<Role>(in.number_up_to(static_cast<uint64_t>(Role::kStandby)));
    claim.is_known = in.flag();
    claim.state_bytes = in.number();
  }
  report.state_level = in.number_or_zero();
  WEIR_CHECK(in.finish());
  return metadata;
}

SharedBytes encode(const MemberAssignment& assignment) {
  const std::vector<std::string>& members = assignment.placement.members;
  FieldWriter out;
  out.number(assignment.join_id);
  out.number(assignment.epoch);
  out.texts(members);
  out.number(assignment.placement.workloads.size());
  for (const auto& [workload, placed] : assignment.placement.workloads) {
    out.text(workload);
    out.member(members, placed.owner);
    out.member(members, placed.successor);
    out.member(members, placed.previous_owner);
    out.number(placed.standbys.size());
    for (const std::string& standby : placed.standbys) out.member(members, standby);
    out.text(placed.reason);
    out.number(placed.state_bytes);
  }
  out.number(assignment.units.size());
  for (const Unit& unit : assignment.units) {
    out.texts(unit.workloads);
    out.texts(unit.objects);
    out.text(unit.required_member);
    out.text(unit.preferred_member);
    out.number(unit.needs_mail);
    out.number(unit.has_state);
  }
  out.number(assignment.placement.state_level);
  return out.finish();
}

Result<MemberAssignment> decode_assignment(ByteView bytes) {
  MemberAssignment assignment;
  std::vector<std::string>& members = assignment.placement.members;
  FieldReader in(bytes);
  assignment.join_id = in.number();
  assignment.epoch = in.number();
  members = in.texts();
  for (size_t left = in.count(); left > 0; --left) {
    Assignment& placed = assignment.placement.workloads[in.text()];
    placed.owner = in.member(members);
    placed.successor = in.member(members);
    placed.previous_owner = in.member(members);
    placed.standbys.resize(in.number_up_to(members.size()));
    for (std::string& standby : placed.standbys) standby = in.member(members);
    placed.reason = in.text();
    placed.state_bytes = in.number();
  }
  for (size_t left = in.count(); left > 0; --left) {
    Unit& unit = assignment.units.emplace_back();
    unit.workloads = in.texts();
    unit.objects = in.texts();
    unit.required_member = in.text();
    unit.preferred_member = in.text();
    unit.needs_mail = in.flag();
    unit.has_state = in.flag();
  }
  assignment.placement.state_level = in.number_or_zero();
  WEIR_CHECK(in.finish());
  return assignment;
}

}  // namespace weir::placement
