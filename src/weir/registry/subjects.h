// The state of the schema registry: a function of the records of _schemas, applied in order.
//
// Owner: TopicReader. Pure; the const methods may run on any thread.
//
// Invariants: the compacted topic gives the same state as the complete one, including highest_id().
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "weir/registry/records.h"

namespace weir::registry {

using SchemaPtr = std::shared_ptr<const schema::Schema>;
using VersionList = std::vector<const SubjectVersion*>;  // valid until the next apply()

class Subjects {
 public:
  static constexpr size_t kReferencesMax = 1000;  // direct and indirect, of one schema

  Subjects() = default;
  Subjects(Subjects&&) = default;
  Subjects& operator=(Subjects&&) = default;

  // Errors: kInvalidArgument for a record that is malformed or not supported; it has no effect.
  Result<void> apply(const SchemasRecord& record);

  // All lists include soft-deleted versions. These two are ordered by subject and version.
  VersionList all() const;
  VersionList versions(std::string_view subject) const;
  VersionList with_id(int32_t id) const;
  VersionList referring_to(const SubjectVersion& version) const;
  const SubjectVersion* find(std::string_view subject, int32_t number) const;
  // The lowest ID of exactly this schema, or 0.
  int32_t id_of(const SchemaSource& source) const;
  // The highest ID ever assigned, even if its schema was deleted permanently.
  int32_t highest_id() const { return highest_id_; }

  // What is set for exactly this subject, or globally for "". Null or empty if nothing is.
  const SubjectConfig* own_config(std::string_view subject) const;
  std::string_view own_mode(std::string_view subject) const;
  // The same with the global settings and the defaults filled in.
  SubjectConfig config(std::string_view subject) const;
  std::string_view mode(std::string_view subject) const;

  // Parses `source` with its references. Errors: kInvalidArgument.
  Result<SchemaPtr> parse(const SchemaSource& source) const;
  // Appends tombstones for `key` and for every other spelling of it in the topic, because compaction compares bytes.
  void add_tombstones(const std::string& key, std::vector<SchemasRecord>& records) const;

 private:
  Result<void> put_version(const std::string& subject, int32_t number, const codec::JsonValue& value);
  void erase_version(const std::string& subject, int32_t number);

  std::map<std::pair<std::string, int32_t>, SubjectVersion> versions_;
  std::multimap<int32_t, const SubjectVersion*> by_id_;
  std::map<std::string, SubjectConfig, std::less<>> configs_;
  std::map<std::string, std::string, std::less<>> modes_;
  std::map<std::string, std::set<std::string>> spellings_;  // by Weir's spelling of the key
  int32_t highest_id_ = 0;
  int32_t highest_seq_ = -1;  // in the keys that Redpanda has written
};

}  // namespace weir::registry
