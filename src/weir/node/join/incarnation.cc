#include "weir/node/join/incarnation.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "weir/base/parse_prefix.h"
#include "weir/metadata/topic_config.h"

namespace weir::node {
namespace {

constexpr std::string_view kIncarnationVersion = "0";
constexpr size_t kIncarnationHeaderLines = 4;

std::vector<const metadata::Topic*> topics_to_check(const metadata::MetadataDelta& delta, bool is_default_changed,
                                                    BrokerId self) {
  const metadata::MetadataImage& image = delta.after();
  const auto is_of_broker = [&](const metadata::ConfigResource& one) {
    return one.type == metadata::ConfigResourceType::kBroker && (one.name.empty() || one.name == std::to_string(self.value()));
  };
  std::vector<const metadata::Topic*> topics;
  if (is_default_changed || std::ranges::any_of(delta.changed_configs(), is_of_broker)) {
    for (const auto& [id, topic] : image.topics_by_id) topics.push_back(topic.get());
    return topics;
  }
  for (const Uuid& id : delta.created_topics()) topics.push_back(image.topic(id));
  for (const metadata::ConfigResource& resource : delta.changed_configs()) {
    if (resource.type == metadata::ConfigResourceType::kTopic) topics.push_back(image.topic(std::string_view(resource.name)));
  }
  std::erase(topics, nullptr);
  return topics;
}

}  // namespace

bool track_flush_policies(Incarnation& incarnation, const metadata::MetadataDelta& delta, const metadata::StaticConfig& config,
                          BrokerId self) {
  const metadata::ConfigContext context{delta.after(), config, self};
  const auto flushes = [&](const metadata::Topic& topic) {
    return metadata::flush_policy(context, topic) == metadata::FlushOnAck::kAlways;
  };
  const bool by_default = flushes(metadata::Topic());
  bool is_changed = by_default != incarnation.flushes_by_default;
  for (const metadata::Topic* topic : topics_to_check(delta, is_changed, self)) {
    const bool is_new = delta.before().topic(topic->id) == nullptr;
    const bool has_flushed = flushes(*topic) && (is_new || incarnation.has_flushed(topic->id));
    is_changed |=
        has_flushed == by_default ? incarnation.exceptions.erase(topic->id) > 0 : incarnation.exceptions.insert(topic->id).second;
  }
  for (const Uuid& id : delta.deleted_topics()) is_changed |= incarnation.exceptions.erase(id) > 0;
  incarnation.flushes_by_default = by_default;
  return is_changed;
}

std::string format_incarnation(const Incarnation& incarnation) {
  std::string text = fmt::format("{}\n{}\n{}\n{}\n", kIncarnationVersion, incarnation.epoch, incarnation.flushes_by_default,
                                 incarnation.exceptions.size());
  for (const Uuid& id : incarnation.exceptions) text += id.text() + "\n";
  return text;
}

std::optional<Incarnation> parse_incarnation(std::string_view text) {
  std::vector<std::string_view> lines;
  for (size_t begin = 0, end = 0; (end = text.find('\n', begin)) != std::string_view::npos; begin = end + 1)
    lines.push_back(text.substr(begin, end - begin));
  if (lines.size() < kIncarnationHeaderLines) return std::nullopt;
  const auto epoch = parse_prefix<int64_t>(lines[1], -1);
  Incarnation incarnation{.epoch = BrokerEpoch(epoch), .flushes_by_default = lines[2] == "true"};
  for (size_t i = kIncarnationHeaderLines; i < lines.size(); ++i) {
    if (const std::optional<Uuid> id = Uuid::parse(lines[i])) incarnation.exceptions.insert(*id);
  }
  // The form is canonical, so this checks the version, the count and every line.
  if (epoch < 0 || format_incarnation(incarnation) != text) return std::nullopt;
  return incarnation;
}

}  // namespace weir::node
