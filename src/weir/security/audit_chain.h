// The records of __weir_audit, and the hash chain that links them. Modifying, removing or inserting a record breaks the chain.
//
//   {"at":"2026-01-31T08:00:00.123Z","node":1,"number":17,"who":"User:alice","from":"10.0.0.7","did":"CreateTopics",
//    "to":"topic orders","outcome":"done","after":"<SHA-256 of the value of this node's record 16, hexadecimal>"}
//
// Each node has its own chain. A record may appear twice if its writer retried after an unknown outcome. An attacker who can
// rewrite the whole topic can build a new chain; keeping the latest hash elsewhere detects that too.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/security/audit_trail.h"

namespace weir::security {

struct AuditLink {
  uint64_t number = 0;  // sequence number of the last record
  std::string hash;     // hash of the last record's value; empty before the first record
};

std::string audit_hash(std::string_view value);

// Appends records to one node's chain.
class AuditChain {
 public:
  AuditChain(BrokerId node, AuditLink last) : node_(node), last_(std::move(last)) {}
  // Returns the value of the next record.
  std::string add(const AuditEntry& entry);
  const AuditLink& last() const { return last_; }

 private:
  BrokerId node_;
  AuditLink last_;
};

struct AuditRecord {
  AuditEntry entry;
  std::string at;  // the timestamp text from the record
  int64_t node = 0;
  uint64_t number = 0;
  std::string previous_hash;
};
// Errors: kInvalidRecord.
Result<AuditRecord> parse_audit_record(std::string_view value);

// Verifies the records of the topic in order, starting at any record.
class AuditChainVerifier {
 public:
  static constexpr size_t kDuplicateDistanceMax = 50'000;  // the maximum distance between a record and its duplicate

  // Errors: kInvalidRecord, naming the broken link. Verification then continues from that record.
  Result<void> verify(std::string_view value);
  // The last link of each node's chain.
  const std::map<int64_t, AuditLink>& last_links() const { return last_links_; }
  uint64_t checked() const { return checked_; }

 private:
  std::map<int64_t, AuditLink> last_links_;
  std::map<int64_t, uint64_t> first_numbers_;          // first number seen per node; earlier ones are ignored
  std::map<int64_t, std::deque<std::string>> recent_;  // recent hashes per node, oldest first
  uint64_t checked_ = 0;
};

}  // namespace weir::security
