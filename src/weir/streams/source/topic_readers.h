// The readers of topics that jobs share.
#pragma once

namespace weir::streams {

class TopicReaders {};

}  // namespace weir::streams
