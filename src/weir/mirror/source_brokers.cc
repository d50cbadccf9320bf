#include "weir/mirror/source_brokers.h"

#include <algorithm>

#include "weir/base/field_text.h"
#include "weir/metadata/mirrors.h"

namespace weir::mirror {
namespace {

constexpr size_t kStoredBrokersMax = 50;

struct StoredBroker {
  BrokerId id;
  runtime::Endpoint address;
};

struct StoredBrokers {
  std::string bootstrap;
  std::vector<StoredBroker> brokers;
};

void visit_fields(auto& field, StoredBroker& broker) {
  field("id", broker.id);
  field("host", broker.address.host);
  field("port", broker.address.port);
}

void visit_fields(auto& field, StoredBrokers& stored) {
  field("bootstrap", stored.bootstrap);
  field("broker", stored.brokers);
}

std::vector<StoredBroker> read_stored_brokers(const metadata::MetadataImage& image, const MirrorDefinition& mirror) {
  auto stored = from_field_text<StoredBrokers>(metadata::find_mirror_findings(image, mirror.id, kSourceBrokersPart));
  if (stored.bootstrap != mirror.bootstrap) return {};
  return std::move(stored.brokers);
}

}  // namespace

std::vector<runtime::Endpoint> stored_source_brokers(const metadata::MetadataImage& image, const MirrorDefinition& mirror) {
  std::vector<runtime::Endpoint> addresses;
  for (StoredBroker& broker : read_stored_brokers(image, mirror)) addresses.push_back(std::move(broker.address));
  return addresses;
}

std::string updated_source_brokers(const metadata::MetadataImage& image, const MirrorDefinition& mirror,
                                   const std::vector<client::Broker>& listed, const std::vector<client::TopicPtr>& topics) {
  std::vector<StoredBroker> brokers = read_stored_brokers(image, mirror);
  std::erase_if(brokers, [&](const StoredBroker& broker) {
    const auto has_replica = [&](const client::Partition& one) { return std::ranges::count(one.replicas, broker.id) > 0; };
    return std::ranges::count(listed, broker.id, &client::Broker::id) > 0 ||
           std::ranges::none_of(topics, [&](const auto& topic) { return std::ranges::any_of(topic->partitions, has_replica); });
  });
  for (const client::Broker& broker : listed) brokers.push_back({broker.id, broker.endpoint});
  std::ranges::sort(brokers, {}, &StoredBroker::id);
  brokers.resize(std::min(brokers.size(), kStoredBrokersMax));
  return to_field_text(StoredBrokers{mirror.bootstrap, std::move(brokers)});
}

}  // namespace weir::mirror
