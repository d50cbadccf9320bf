// The \edits command (README.md): a random view with a reader and a sink, and a random sequence of edits. Before each edit, all
// records are trimmed.
//
// Properties:
// - Each edit has the outcome that the manual gives it. Fails if an edit is rebuilt needlessly, or continues although it cannot.
// - The view equals an ad hoc query over all records ever sent, which applies each definition to the records of its time. Fails
//   if a takeover loses or misplaces state, reopens a window, or leaves a row that the new plan cannot retract.
// - The reader equals its query, and the sink has each record once.
#pragma once

#include "replay_views.h"
#include "weir/streams/planted_bug.h"

namespace weir::replay {

// Throws Failure, with the statements so far.
void check_random_edits(Views::Mode mode, Prng& random, streams::PlantedBug planted = streams::PlantedBug::kNone);
// Throws Failure unless one of `runs` sequences fails with the named bug.
void check_planted_bug(const std::string& name, int runs, Views::Mode mode, Prng& random);

}  // namespace weir::replay
