// Enrolls a new node in a cluster whose nodes authenticate each other with certificates.
//
// 1. The node is given an invitation from `weir cluster invite` (auth/invitation.h).
// 2. It connects with TLS and verifies that the server's CA matches the invitation before it sends anything.
// 3. It presents the invitation and receives the files that all nodes of the cluster share.
//
// With a secret that all nodes share, the node first obtains the CA's fingerprint from the server (auth::SharedSecret).
//
// The node then issues its own certificate, as every node does.
#pragma once

#include "weir/auth/invitation.h"
#include "weir/node/node_context.h"
#include "weir/runtime/task.h"

namespace weir::node {

// Files in state_dir that are identical on all nodes of a cluster.
inline constexpr std::string_view kSharedFiles[] = {"authority.pem", "login.secret"};
// In the state directory of a restored node until its first start. No other node has the cluster's CA, so it does not enroll.
inline constexpr std::string_view kFirstNodeFile = "first-node";

// Encodes the shared files for auth::Invitations. Missing files are skipped. Errors: disk errors.
runtime::Task<Result<Bytes>> read_shared_files(runtime::Disk& disk, std::string state_dir);

// Called before a joining node issues its certificate. Does nothing if the shared files exist. Otherwise contacts the nodes in
// options.join until one responds, and logs the reason for waiting. A seed that forms the cluster (seeds.h) returns without
// files.
//
// Errors, with messages for the operator: kInvalidConfig (the invitation is missing, is malformed, or does not match the cluster
// of the local files or of the contacted nodes), kSaslAuthenticationFailed (a node rejected the invitation), kCancelled, and disk
// errors.
runtime::Task<Result<void>> enroll(NodeContext& context);

}  // namespace weir::node
