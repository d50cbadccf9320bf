// Reads and changes the marks of removed users (protocol/weir/removed_users.h). Pure.
//
// Invariants:
// - A user has a mark from the deletion of its last credential until it gets another, or its last allow ACL is deleted.
// - Until the marks are complete, every name with allow ACLs that no mirror has copied and no credential counts as removed: an
// earlier release or Apache
//   Kafka may have removed it. The first ACL that is created in advance completes them.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "weir/metadata/image.h"
#include "weir/metadata/records.h"

namespace weir::metadata {

// The sorted names.
std::vector<std::string> removed_users(const MetadataImage& image);

// The mark for a user that another cluster has removed. Nullopt if the name has a credential or a mark, or is too long.
std::optional<MetadataRecord> removal_mark(const MetadataImage& image, const std::string& user);

// These append the records that the change needs, if any. `image` is that before the change.
void note_user_removed(const MetadataImage& image, const std::string& user, std::vector<MetadataRecord>& records);
void note_user_added(const MetadataImage& image, const std::string& user, std::vector<MetadataRecord>& records);
void note_acls_added(const MetadataImage& image, const std::vector<Acl>& acls, std::vector<MetadataRecord>& records);
void note_acls_removed(const MetadataImage& image, const std::set<Uuid>& acls, std::vector<MetadataRecord>& records);

}  // namespace weir::metadata
