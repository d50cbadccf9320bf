// The records of __weir_audit, and what ties each to the one before: whoever changes, removes or adds one breaks the chain.
//
//   {"at":"2026-01-31T08:00:00.123Z","node":1,"number":17,"who":"User:alice","from":"10.0.0.7","did":"CreateTopics",
//    "to":"topic orders","outcome":"done","after":"<SHA-256 of the value of this node's record 16, hexadecimal>"}
//
// Each node has a chain of its own. A record may stand there twice, when its writer could not know that it was stored.
// Who can rewrite the whole topic can make a new chain: the newest hash, kept somewhere else, tells that too.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/security/audit_trail.h"

namespace weir::security {

struct AuditLink {
  uint64_t number = 0;  // of the last record
  std::string hash;     // of its value; empty before the first
};

std::string audit_hash(std::string_view value);

// One node's end of the chain.
class AuditChain {
 public:
  AuditChain(BrokerId node, AuditLink last) : node_(node), last_(std::move(last)) {}
  // The value of the next record.
  std::string add(const AuditEntry& entry);
  const AuditLink& last() const { return last_; }

 private:
  BrokerId node_;
  AuditLink last_;
};

struct AuditRecord {
  AuditEntry entry;
  std::string at;  // as it is written
  int64_t node = 0;
  uint64_t number = 0;
  std::string after;
};
// Errors: kInvalidRecord, what is wrong with it.
Result<AuditRecord> parse_audit_record(std::string_view value);

// Reads the topic from some record on, in order.
class AuditChainVerifier {
 public:
  static constexpr size_t kRepeatedMax = 50'000;  // so far behind its first place a record may stand again

  // Errors: kInvalidRecord, a sentence: which link is broken. The next record is then taken as the beginning of another chain.
  Result<void> take(std::string_view value);
  // By node.
  const std::map<int64_t, AuditLink>& ends() const { return ends_; }
  uint64_t checked() const { return checked_; }

 private:
  std::map<int64_t, AuditLink> ends_;
  std::map<int64_t, uint64_t> firsts_;                 // numbers: what stands again from before them is not known
  std::map<int64_t, std::deque<std::string>> recent_;  // hashes, the last of them that of the end
  uint64_t checked_ = 0;
};

}  // namespace weir::security
