#include "weir/node/join/voter_file.h"

#include <utility>

#include "weir/metadata/controller/features.h"

namespace weir::node {

VoterFile::VoterFile(NodeContext& context, raft::Quorum& quorum)
    : context_(context), quorum_(quorum), path_(context.options.logs.dirs.front() + "/weir-voter") {}

Task<void> VoterFile::open() {
  const Result<runtime::DirEntry> file = co_await context_.environment.disk.stat(path_);
  has_been_voter_ = file.has_value();
}

Task<void> VoterFile::on_metadata(const metadata::MetadataDelta& /*delta*/, metadata::ImageRef image) {
  // A quorum of Apache Kafka gets no voters unless an operator adds them.
  if (metadata::is_led_by_weir(*image) != true) co_return;
  const Logger& log = context_.environment.log;
  const bool is_voter = quorum_.describe().is_committed_voter;
  if (has_been_voter_) {
    if (!std::exchange(is_removed_, !is_voter) && is_removed_)
      log.warning("this controller was removed from the quorum; stop it, or delete {} and restart it to add it again", path_);
  } else if (is_voter) {
    has_been_voter_ = true;
    quorum_.stop_seeking_vote();
    const Result<void> written = co_await runtime::write_file_atomically(context_.environment.disk, path_, Bytes());
    if (!written) {
      log.warning("cannot write {}: {}; if this controller is removed, it will join again when it restarts", path_,
                  written.error().describe());
    }
  } else {
    quorum_.seek_vote();
  }
}

}  // namespace weir::node
