// Audit log entries for mutating requests: one entry for each resource in the request.
//
// APIs that are not listed here are read-only, or modify only the client's own data.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/error.h"
#include "weir/protocol/api_messages.h"
#include "weir/server/context.h"

namespace weir::server::audit {

// Writes the entries of one request to the audit trail.
class AuditEntries {
 public:
  static constexpr size_t kResourcesMax = 1'000;  // per request; one additional entry reports the number of omitted resources

  // A non-empty `outcome` replaces the outcome of every entry.
  AuditEntries(const HandlerContext& context, std::string_view action, std::string_view outcome = {})
      : context_(context), action_(action), outcome_(outcome) {}
  ~AuditEntries();
  AuditEntries(const AuditEntries&) = delete;
  AuditEntries& operator=(const AuditEntries&) = delete;
  // `details` must not contain secrets.
  void add(std::string resource, std::string details, ErrorCode outcome);

 private:
  void write(std::string resource, std::string details, ErrorCode outcome) const;

  const HandlerContext& context_;
  std::string_view action_;
  std::string_view outcome_;
  size_t resources_ = 0;
};

#define WEIR_AUDITED(Name) \
  void add_entries(AuditEntries& entries, const protocol::Name##Request& request, const protocol::Name##Response& response);

WEIR_AUDITED(CreateTopics)
WEIR_AUDITED(DeleteTopics)
WEIR_AUDITED(DeleteRecords)
WEIR_AUDITED(CreatePartitions)
WEIR_AUDITED(CreateAcls)
WEIR_AUDITED(DeleteAcls)
WEIR_AUDITED(AlterConfigs)
WEIR_AUDITED(IncrementalAlterConfigs)
WEIR_AUDITED(AlterClientQuotas)
WEIR_AUDITED(AlterUserScramCredentials)
WEIR_AUDITED(CreateDelegationToken)
WEIR_AUDITED(RenewDelegationToken)
WEIR_AUDITED(ExpireDelegationToken)
WEIR_AUDITED(DeleteGroups)
WEIR_AUDITED(OffsetCommit)  // only resets from the console; see handler_table.cc
WEIR_AUDITED(OffsetDelete)
WEIR_AUDITED(AlterShareGroupOffsets)
WEIR_AUDITED(DeleteShareGroupOffsets)
WEIR_AUDITED(AlterPartitionReassignments)
WEIR_AUDITED(AlterReplicaLogDirs)
WEIR_AUDITED(ElectLeaders)
WEIR_AUDITED(UpdateFeatures)
WEIR_AUDITED(UnregisterBroker)
WEIR_AUDITED(UnregisterController)
WEIR_AUDITED(AddRaftVoter)
WEIR_AUDITED(RemoveRaftVoter)
#undef WEIR_AUDITED

template <typename Request>
concept Audited = requires(AuditEntries& entries, const Request& request, const typename Request::Response& response) {
  add_entries(entries, request, response);
};

// Returns false for a validate-only request, and for the creation of the audit topic, which cannot be logged in advance.
bool is_mutation(const protocol::CreateTopicsRequest& request);
template <typename Request>
bool is_mutation(const Request& request) {
  if constexpr (requires { request.validate_only; }) return !request.validate_only;
  return true;
}

// Records a failed change, aggregated per minute, for requests that clients retry. `resource` may be empty.
void record_failure(const HandlerContext& context, std::string_view action, std::string resource, ErrorCode error);
// Records the request's last authorization failure, aggregated per minute.
void record_denial(const HandlerContext& context);

}  // namespace weir::server::audit
