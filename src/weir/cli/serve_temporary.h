// The interface between `weir serve --temporary` and the program that started it: standard input and standard output.
#pragma once

#include "weir/node/config.h"
#include "weir/node/node.h"
#include "weir/runtime/real/process.h"

namespace weir::cli {

// Opens /dev/null for each closed standard stream, so that no other file gets its descriptor.
void reserve_standard_streams();

// Like Node::run. Prints the addresses as one JSON line when the node is ready, and also stops when standard input is a pipe or
// a socket whose other end is closed.
runtime::Task<Result<void>> run_temporary_node(runtime::RealProcess* process, node::Node* node,
                                               const node::Configuration* configuration, runtime::StopToken stop);

}  // namespace weir::cli
