// Reads the topics and the end offsets of a source. Each request has a time limit.
#pragma once

#include "weir/client/admin.h"
#include "weir/client/admin_users.h"
#include "weir/mirror/source.h"
#include "weir/mirror/sync/plan.h"
#include "weir/mirror/sync/promotion.h"

namespace weir::mirror {

rpc::Patience request_patience(client::Cluster& cluster, runtime::StopToken stop);
// The message, or else the name of the code.
std::string failure_text(const Error& error);

// All visible topics, with the configuration of those that are selected or mirrored. Fails at once if no broker accepts a
// connection.
Task<Result<std::vector<SourceTopic>>> read_source_topics(Source& source, const MirrorDefinition& mirror,
                                                          metadata::ImageRef image, runtime::StopToken stop);

// Omits the partitions whose leader fails to respond.
Task<PartitionOffsets> read_source_ends(client::Cluster& source, const std::vector<client::TopicPtr>& topics,
                                        client::Isolation isolation, runtime::StopToken stop);

// For a new mirror. Fails if the source is this cluster, if a broker rejects the login or is not allowed, or if none is reachable
// at its advertised address.
Task<Result<void>> check_source_brokers(client::Cluster& source, metadata::ImageRef image, runtime::StopToken stop);

// Empty for a source before Kafka 2.7, which cannot list its users.
runtime::Task<Result<client::UserDirectory>> read_source_users(client::Cluster& source, runtime::StopToken stop);

}  // namespace weir::mirror
