#include "weir/cli/load_response.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/codec/json.h"
#include "weir/codec/json_members.h"
#include "weir/command/text_width.h"

namespace weir::cli {
namespace {

std::string line_of_change(const LoadResponse::Change& change) {
  std::string lines;
  for (const std::string& sentence : change.description)
    lines += (lines.empty() ? "" : "  ") + command::printable(sentence) + "\n";
  if (!lines.empty()) return lines;
  return fmt::format("{} {} would be {}{}\n", change.kind, command::printable(change.name), change.action,
                     change.loses_records ? " from a topic whose older records were deleted" : "");
}

bool is_create(const LoadResponse::Statement& statement) {
  return statement.tag.starts_with("CREATE ") && statement.tag != "CREATE SCHEMA";
}

// Null unless the script left the object as it was.
const LoadResponse::Change* kept_object(const LoadResponse& response, const std::string& name) {
  const auto change = std::ranges::find(response.changes, name, &LoadResponse::Change::name);
  return change != response.changes.end() && change->action == "kept" ? &*change : nullptr;
}

}  // namespace

Result<LoadResponse> parse_load_response(std::string_view json) {
  WEIR_TRY(const codec::JsonValue body, codec::parse_json(json));
  const codec::JsonValue* const results = body.field("results");
  if (results == nullptr) return fail(ErrorCode::kMalformedFrame, "unexpected response; the server may not be a Weir node");
  LoadResponse response;
  response.is_dry_run = member_or_null(body, "dry_run").flag;
  for (const codec::JsonValue& result : results->items) {
    response.statements.push_back({member_or_null(result, "tag").text, member_or_null(result, "text").text});
    if (std::string warning = member_or_null(result, "warning").text; !warning.empty())
      response.warnings.push_back(std::move(warning));
    if (std::string notice = member_or_null(result, "notice").text; !notice.empty())
      response.notices.push_back(std::move(notice));
  }
  for (const codec::JsonValue& change : member_or_null(body, "changes").items) {
    response.changes.push_back({member_or_null(change, "name").text, member_or_null(change, "kind").text,
                                member_or_null(change, "action").text, member_or_null(change, "loses_records").flag,
                                !member_or_null(change, "effect").text.empty()});
    for (const codec::JsonValue& sentence : member_or_null(change, "description").items)
      response.changes.back().description.push_back(sentence.text);
  }
  return response;
}

std::string output_of(const LoadResponse& response, std::span<const std::string> created) {
  // The counts differ if the server accepts syntax that this version cannot parse.
  const bool has_names = std::ranges::count_if(response.statements, is_create) == std::ssize(created);
  size_t next_name = 0;
  std::string out;
  for (const LoadResponse::Statement& statement : response.statements) {
    const auto& [tag, text] = statement;
    const LoadResponse::Change* const kept =
        has_names && is_create(statement) ? kept_object(response, created[next_name++]) : nullptr;
    if (!text.empty())
      out += text.ends_with('\n') ? text : text + "\n";
    else if (!tag.empty() && !response.is_dry_run)
      out += kept != nullptr ? fmt::format("{} {} is unchanged\n", kept->kind, command::printable(kept->name)) : tag + "\n";
  }
  if (!response.is_dry_run) return out;
  for (const LoadResponse::Change& change : response.changes) out += line_of_change(change);
  return out + "dry run: nothing was changed\n";
}

std::string losses_of(const LoadResponse& response) {
  if (std::ranges::none_of(response.changes, &LoadResponse::Change::loses_records)) return "";
  std::string lines;
  for (const LoadResponse::Change& change : response.changes) {
    if (change.loses_records || change.has_effect) lines += line_of_change(change);
  }
  return lines;
}

}  // namespace weir::cli
