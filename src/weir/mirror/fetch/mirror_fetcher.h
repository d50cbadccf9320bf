// The partitions of one mirror that this broker leads. It finds their leaders in the source, and stores their state.
//
// Owner: FetchManager, and its own two tasks until they have stopped.
#pragma once

#include "weir/mirror/fetch/source_session.h"

namespace weir::mirror {

class MirrorFetcher {
 public:
  using Copies = std::map<client::PartitionKey, std::shared_ptr<PartitionCopy>>;

  explicit MirrorFetcher(FetchServices& services) : context_{services} {}

  void update(const metadata::ImageRef& image, MirrorDefinition definition);
  void request_stop();
  // These are separate tasks, so that a forced promotion does not wait for an unreachable source.
  static Task<void> follow_source(std::shared_ptr<MirrorFetcher> self);
  static Task<void> maintain(std::shared_ptr<MirrorFetcher> self);

  const FetchContext& context() const { return context_; }
  const Copies& copies() const { return copies_; }

 private:
  SourceSession::Copies active_copies() const;
  bool needs_leaders() const;
  Task<Result<void>> use_source();
  Task<Result<void>> find_leaders(Source& source);
  Task<void> save(SourceSession::Copies copies);

  FetchContext context_;
  Copies copies_;
  std::vector<metadata::TopicRef> topics_;  // as of the last change of copies_
  runtime::StopSource stop_;
  runtime::StopSource source_stop_;
};

}  // namespace weir::mirror
