#include "weir/backup/restored_cuts.h"

#include <optional>

#include "weir/streams/cut.h"

namespace weir::backup {
namespace {

std::string with_cut_text(std::string_view checkpoint, std::string_view text) {
  std::string result(checkpoint);
  if (const std::optional<std::string_view> old = streams::find_cut_text(checkpoint))
    result.replace(static_cast<size_t>(old->data() - checkpoint.data()), old->size(), text);
  return result;
}

}  // namespace

std::string RestoredCuts::translate(std::string_view checkpoint) const {
  std::optional<streams::Cut> cut = streams::cut_of_checkpoint(checkpoint).value_or(std::nullopt);
  if (!cut) return std::string(checkpoint);
  for (streams::TableCut& table : cut->tables) {
    const auto found = topics.find(table.topic);
    if (found == topics.end()) continue;
    const RestoredTopic& topic = found->second;
    if (topic.saved_id != table.topic_id || topic.partitions.size() < table.ends.size()) continue;
    table.topic_id = topic.id;
    for (size_t i = 0; i < table.ends.size(); ++i) {
      if (table.ends[i].value() > topic.partitions[i].saved_end) table.has_all_rows = false;
      table.ends[i] = Offset(topic.partitions[i].offsets->to_new(table.ends[i].value()));
    }
  }
  return with_cut_text(checkpoint, streams::cut_text(*cut));
}

std::string without_cut(std::string_view checkpoint) { return with_cut_text(checkpoint, ""); }

}  // namespace weir::backup
