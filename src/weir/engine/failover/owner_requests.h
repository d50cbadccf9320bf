// The requests of statements to the owners of sources, and the replies of the owners of sources and sinks. They are properties of
// the catalog, so the next owner finds a request that its predecessor has not completed. Performs no I/O.
//
// Format: docs/internals/connect.md. `revision` is the CatalogState::objects_revision that the statement has stored.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/connector/connector_sources.h"
#include "weir/engine/failover/catalog_state.h"

namespace weir::engine {

// In the order of their statements.
std::vector<SourceRequest> source_requests(const CatalogState& catalog);
// `index` orders the requests of one revision.
void add_source_request(const SourceRequest& request, size_t index, CatalogState& catalog);
// Requests the removal of what the sources of `before` no longer use in `next`, and removes old replies. The requests have
// index 0.
void add_clean_up_requests(const Objects& before, const Objects& next, CatalogState& catalog);

struct OwnerReply {
  std::string subject;  // see below
  std::string text;     // warnings, or the message of an error
  bool is_error = false;
  uint64_t revision = 0;
};
// The subject of the reply about a dropped sink. That of a reply to a request is the request's key.
std::string sink_reply_subject(uint64_t job, std::string_view sink);
std::vector<OwnerReply> owner_replies(const CatalogState& catalog);
void add_owner_reply(const OwnerReply& reply, CatalogState& catalog);
void remove_owner_reply(const OwnerReply& reply, CatalogState& catalog);

}  // namespace weir::engine
