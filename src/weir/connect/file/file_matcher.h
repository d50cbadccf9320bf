// Decides which listed file continues which tracked file, which is a copy, and which is new (docs/internals/connect.md).
//
// Each step of match() handles the tracked files that the earlier ones have left, with weaker evidence:
// 1. match_inodes: a listed file has the inode and the content of the cursor.
// 2. match_recompressed: a rotated file has exactly the content of a file that is no longer being read.
// 3. match_content: a rotated file starts with the bytes that were read.
// 4. search: such a file is in a nearby directory. That gives a new scheme, so the caller lists and matches again.
// 5. match_content: a live file starts with those bytes.
// 6. give_up: the file is finished through its descriptor, or is gone.
// Before step 6, match_truncated moves a cursor of step 1 to the copy of a live file that was truncated. After it, admit()
// decides which remaining listed files are copies, and gives the others a cursor at offset 0.
//
// Owner: FileFollower, for one call of start() or match(). The calls block.
//
// Invariants:
// - A decision that the inode and the content leave open is reported in MatchReport.
// - A tracked file is continued by at most one listed file, and after match() every live file is tracked.
// - A cursor at offset 0 is never moved by content, because every file starts with its bytes.
//
// Errors: those of LogFile. The position must be discarded afterwards.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "weir/connect/file/file_listing.h"
#include "weir/connect/file/log_file.h"
#include "weir/connect/file/rotation_search.h"

namespace weir::connect {

struct MatchReport {
  std::vector<std::string> losses;    // lines were or may have been lost or repeated
  std::vector<std::string> warnings;  // hold for this listing only
  // If there are any, the position is incomplete: list the files with these schemes too, and match again.
  std::vector<RotationScheme> new_schemes;
  bool has_changes = false;  // a file has appeared, moved or disappeared
};

class FileMatcher {
 public:
  FileMatcher(const FileScope& scope, const FileListing& listing, FilePosition& position, int64_t now_ns);

  // Tracks the rotated files as read, and the matched ones from their start or from their end. Listed files that are tracked
  // already keep their cursors.
  Result<void> start(bool is_at_end);
  // `was_stopped`: any time may have passed since the previous listing.
  Result<MatchReport> match(bool was_stopped);

 private:
  using Stage = TrackedFile::Stage;
  struct Candidate {
    const ListedFile* listed;
    std::shared_ptr<LogFile> file;
    TrackedFile* owner = nullptr;
    std::optional<std::string> head = {};  // its first bytes, once they are needed
    bool is_new = false;                   // it has content, and none of it has been read or set aside
    bool is_changed = true;                // since its owner last saw it
    bool is_opaque = false;                // compressed, and cannot be decompressed
  };

  static bool is_held_open(const TrackedFile& tracked) { return tracked.seen.file != nullptr && tracked.seen.file->is_open(); }
  static bool is_being_read(const TrackedFile& tracked) { return tracked.stage == Stage::kReading && tracked.gone_ns == 0; }

  Result<void> match_inodes();
  Result<bool> is_same_file(TrackedFile& tracked, Candidate& one) const;
  void assign(TrackedFile& tracked, Candidate& one);
  void track(Candidate& one, Stage stage, const FileCursor& cursor);
  Result<void> find_new_files();
  static Result<bool> starts_with(Candidate& one, const FileCursor& content);
  const Candidate* original_of(const Candidate& compressed) const;
  bool has_listed_predecessor(const TrackedFile& tracked) const;

  // The tracked files that no listed file continues so far.
  std::vector<TrackedFile*> unmatched();
  // All that a continuation of `tracked` must start with.
  static Result<FileCursor> known_content(TrackedFile& tracked);
  Result<void> match_recompressed(TrackedFile& tracked);
  Result<void> match_truncated(Candidate& live);
  Result<void> match_content(TrackedFile& tracked, bool admits_live);
  static bool may_continue(const TrackedFile& tracked, const FileCursor& content, const Candidate& one);
  bool is_certain(const TrackedFile& tracked, const FileCursor& content, const Candidate& one, size_t alternatives) const;
  Result<void> search(TrackedFile& tracked);
  void search_successors(const TrackedFile& before);
  Result<void> check_replacement(const Candidate& live);
  void check_downtime(const Candidate& live);
  void check_gap(const TrackedFile& tracked);
  void report_unread(const ListedFile* file, const std::string& log);
  Result<void> skip_opaque(Candidate& one);
  Result<void> give_up(TrackedFile& tracked);
  Result<void> admit(Candidate& one);
  Result<void> check_repetition(Candidate& one);
  void store_files();

  const FileScope& scope_;
  FilePosition& position_;  // its files are unchanged until store_files()
  const int64_t now_ns_;
  RotationSearch search_;
  std::deque<TrackedFile> tracked_;
  std::vector<Candidate> candidates_;        // in the order of the listing
  std::vector<Candidate*> available_;        // the new files and the copies
  std::set<const TrackedFile*> vanished_;    // listed at the previous poll, and not found by inode
  std::set<const TrackedFile*> truncated_;   // the inode has other content now
  std::set<const TrackedFile*> compressed_;  // an opaque file is taken to have the content
  std::set<const TrackedFile*> dropped_;
  MatchReport report_;
};

}  // namespace weir::connect
