#include "weir/mirror/sync/findings.h"

#include <set>

#include <fmt/core.h>

#include "weir/admin/mirror_messages.h"

namespace weir::mirror {

void visit_fields(auto& field, SyncFindings& findings) {
  field("skipped", findings.skipped);
  field("warning", findings.warnings);
}

void SyncFindings::keep(const SyncFindings& earlier) {
  std::set<std::pair<std::string, std::string>> names;
  for (const admin::MirrorSkip& skip : skipped) names.emplace(skip.kind, skip.name);
  for (const admin::MirrorSkip& skip : earlier.skipped) {
    if (skip.needs_attention && !names.contains({skip.kind, skip.name})) skipped.push_back(skip);
  }
}

std::string SyncFindings::encode() const {
  constexpr size_t kSummaryBytesMax = 1000;
  std::string text;
  size_t omitted = 0;
  const auto add = [&](SyncFindings one) {
    const std::string line = to_field_text(std::move(one));
    if (text.size() + line.size() + kSummaryBytesMax > kMirrorValueBytesMax)
      ++omitted;
    else
      text += line;
  };
  for (const std::string& warning : warnings) add({{}, {warning}});
  for (const admin::MirrorSkip& skip : skipped) {
    if (skip.needs_attention) add({{skip}, {}});
  }
  if (omitted > 0) text += to_field_text(SyncFindings{{}, {fmt::format("{} further problems are not listed", omitted)}});
  return text;
}

SyncFindings SyncFindings::decode(std::string_view text) { return from_field_text<SyncFindings>(text); }

}  // namespace weir::mirror
