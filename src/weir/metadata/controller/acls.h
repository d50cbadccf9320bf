// CreateAcls and DeleteAcls. KIP-140, 801.
#pragma once

#include "weir/metadata/controller/decision.h"
#include "weir/protocol/create_acls.h"
#include "weir/protocol/delete_acls.h"

namespace weir::metadata {

// Creating an existing ACL succeeds and writes nothing. Errors per ACL: kInvalidRequest.
Decision<protocol::CreateAclsResponse> create_acls(const ControllerContext& context, const protocol::CreateAclsRequest& request);

// Atomically deletes all ACLs that match any filter. Errors per filter: kInvalidRequest.
Decision<protocol::DeleteAclsResponse> delete_acls(const ControllerContext& context, const protocol::DeleteAclsRequest& request);

}  // namespace weir::metadata
