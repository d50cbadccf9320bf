// Reads the state of mirrors (protocol/weir/mirror_state.h) from an image. Each call decodes, so data paths keep the result.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/metadata/image.h"
#include "weir/protocol/weir/mirror_state.h"

namespace weir::metadata {

// Brokers and controllers that support mirrors register with this feature. It is never finalized.
inline constexpr std::string_view kMirrorFeature = "weir.mirror";

inline constexpr std::string_view kMirrorDefinitionPrefix = "weir.mirror.state.definition.";  // and the name
inline constexpr std::string_view kMirrorTopicPrefix = "weir.mirror.state.topic.";            // and the local topic ID
inline constexpr std::string_view kMirrorAclPrefix = "weir.mirror.state.acl.";                // and the ID of a copied ACL
inline constexpr std::string_view kMirrorFindingsPrefix = "weir.mirror.state.findings.";      // the mirror's ID, '.' and a part

bool has_mirrors(const MetadataImage& image);
std::vector<MirrorDefinition> all_mirrors(const MetadataImage& image);
std::optional<MirrorDefinition> find_mirror(const MetadataImage& image, std::string_view name);

// Null for a topic that was never mirrored. The mirror of a read-only topic exists.
std::optional<MirrorTopic> find_mirror_topic(const MetadataImage& image, Uuid topic_id);
// By local topic ID. Includes promoted topics, even if they have been deleted since.
std::map<Uuid, MirrorTopic> topics_of_mirror(const MetadataImage& image, Uuid mirror_id);
// The ACLs that the mirror has copied and that still exist.
std::map<Uuid, Acl> acls_of_mirror(const MetadataImage& image, Uuid mirror_id);
// The unpromoted mirror that imports the schemas of another registry, if `topic` is that of the local one.
std::optional<MirrorDefinition> find_schema_importer(const MetadataImage& image, std::string_view topic);
// The read-only topics, and that of the registry while schemas are imported.
std::set<std::string> mirrored_topic_names(const MetadataImage& image);
// What the coordinator has stored with MirrorChange::Kind::kSaveFindings; empty if nothing.
std::string find_mirror_findings(const MetadataImage& image, Uuid mirror_id, std::string_view part);

// False if the two images certainly have the same mirror state. Takes constant time.
bool may_differ_in_mirrors(const MetadataImage& before, const MetadataImage& after);

// kPolicyViolation, naming the topic and its mirror.
Error read_only_error(const MirrorTopic& topic);
// Errors: read_only_error().
Result<void> check_not_mirrored(const MetadataImage& image, Uuid topic_id);

// Whether a topic option follows the source. The others, for replication, throttles, flushing and tiered storage, are local.
bool is_mirrored_option(std::string_view name);
// Whether a topic is copied only with MirrorDefinition::copies_sql: the catalog, the log of a job, or the checkpoints of a
// source.
bool is_mirrored_sql_topic(std::string_view name);

// The broker that synchronizes all mirrors and executes their commands: the active controller if it is a broker, otherwise the
// unfenced broker with the lowest ID. kNoBroker if there is none.
BrokerId mirror_coordinator(const MetadataImage& image);

// Errors: kUnsupportedFeature, naming a node that runs Apache Kafka or an older version of Weir.
Result<void> check_mirror_support(const MetadataImage& image, const std::vector<BrokerId>& voters);

}  // namespace weir::metadata
