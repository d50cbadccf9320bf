// The content of the catalog that the processes of a cluster or a group share: the objects, and where the state of each job is.
//
// Format: docs/formats/sql-objects.md.
//
// Errors: kMalformedFile; kUnsupportedVersion for the catalog of a later release.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/ids.h"
#include "weir/engine/catalog/objects.h"
#include "weir/streams/state/copy_log.h"

namespace weir::engine {

// The first state of a job. If nothing is set, the job starts without state.
struct JobSeed {
  uint64_t origin = 0;               // the job that it was split from, continues or renames
  streams::LogRenames renames = {};  // with `origin`
  // The alerts and sinks that it replaces. Their recipes list all statements.
  std::vector<ObjectEntry> predecessors = {};
  std::string directory_member = {};              // the member whose directory has the log
  uint64_t directory_job = 0;                     // the number of the job in that directory
  std::vector<ContinuedDataflow> continued = {};  // with `origin`; see JobOrigin

  // The jobs whose logs it reads. They do not run until it is initialized.
  std::set<uint64_t> origins() const;
  bool has_state() const { return directory_job != 0 || !origins().empty(); }
};

// The state of a job's origin could not be converted. The job has a copy of the origin's log instead, and does not run.
struct FailedConversion {
  std::string reason;
  std::vector<ContinuedDataflow> continued;

  Error error() const;
};

// A job stays in the catalog after its objects were dropped, until its topic has been deleted.
struct JobRecord {
  uint64_t revision = 0;  // CatalogState::objects_revision when its objects last changed
  Uuid topic_id = {};     // zero until its log is initialized
  Offset start = Offset(0);
  JobSeed seed = {};                         // until its log is initialized
  std::set<std::string> dropped_sinks = {};  // their topics, until the job can no longer write to them
  std::string required_member = {};          // it uses the files of that member
  std::string preferred_member = {};         // chosen by a user
  bool uses_relay = false;                   // it has run on a member with a mail relay, so e-mails must wait for one
  uint64_t resumes = 0;                      // counts ALTER ... RESUME, which also retries a failed job
  uint64_t forked_by = 0;  // the number of the first promotion that has brought the log of one of its origins; 0 if none
  std::optional<FailedConversion> unconverted = {};

  bool is_initialized() const { return !topic_id.is_zero(); }
};

struct CatalogState {
  Uuid id = {};
  uint64_t revision = 0;          // counts all changes; 0 if no catalog exists
  uint64_t objects_revision = 0;  // increases whenever `objects` changes
  ObjectsFile objects = {};
  std::map<uint64_t, JobRecord> jobs = {};
  // Facts that are not part of an object's definition, such as the member whose files a source reads. Keys begin with their kind.
  std::map<std::string, std::string, std::less<>> properties = {};
};

std::string text_of(const CatalogState& catalog, EntryTexts* cache = nullptr);
Result<CatalogState> parse_catalog(std::string_view text);

// The content of a file `objects` whose objects are being imported (directory_import.h).
std::string import_marker(const ObjectsFile& file);
bool is_import_marker(std::string_view text);
Result<ObjectsFile> parse_import_marker(std::string_view text);

// Identifies a text in CatalogState::properties: 16 hexadecimal digits of its SHA-256.
std::string fingerprint(std::string_view text);

}  // namespace weir::engine
