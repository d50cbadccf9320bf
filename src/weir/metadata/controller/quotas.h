// AlterClientQuotas: sets and removes the quotas of users, client IDs and IP addresses. KIP-546, 612.
#pragma once

#include "weir/metadata/controller/decision.h"
#include "weir/protocol/alter_client_quotas.h"

namespace weir::metadata {

// Returns one result per entity; a rejected entity is left unchanged. Errors per entity: kInvalidRequest (a duplicate entity, an
// unknown type or invalid combination of types, an invalid IP address, or a quota name or value that is not valid for the
// entity).
Decision<protocol::AlterClientQuotasResponse> alter_client_quotas(const ControllerContext& context,
                                                                  const protocol::AlterClientQuotasRequest& request);

}  // namespace weir::metadata
