// How a new node is let into a cluster whose nodes know each other by certificates.
//
//   it has an invitation   (auth/invitation.h, from `weir cluster invite`)
//   it finds the authority that this names behind a node's TLS, before it says anything
//   it shows the invitation, and gets the files that nodes of a cluster share
//
// Then it makes its own certificate, as each of them does.
#pragma once

#include "weir/auth/invitation.h"
#include "weir/node/node_context.h"
#include "weir/runtime/task.h"

namespace weir::node {

// What all nodes of a cluster keep in their state_dir, byte for byte the same.
inline constexpr std::string_view kSharedFiles[] = {"authority.pem", "login.secret"};

// For auth::Invitations. Errors: those of the disk; a file that is not there is left out.
runtime::Task<Result<Bytes>> read_shared_files(runtime::Disk& disk, std::string state_dir);

// Before a node that joins makes a certificate. Does nothing where the files are there already; else asks the nodes of
// options.join until one of them answers, and says in the log what it waits for. Errors, each a sentence for who starts the node:
// kInvalidConfig (no invitation, one that cannot be read, or one of another cluster than the files or the nodes are of),
// kSaslAuthenticationFailed (a node refuses it), kCancelled; those of the disk.
runtime::Task<Result<void>> enroll(NodeContext& context);

}  // namespace weir::node
