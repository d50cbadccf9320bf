#include "weir/tier/download_cache.h"

namespace weir::tier {
namespace {

constexpr int64_t kChargeMin = 64 << 10;  // limits the number of entries
constexpr Duration kMemoryPollInterval = 100ms;

struct ByteRange {
  int64_t position;
  int64_t bytes;
};

ByteRange range_of(const PartAddress& address) {
  const RemoteSegment& segment = address.segment;
  if (address.block) return {address.block->position, address.block->bytes};
  return is_small(segment) ? ByteRange{0, segment.bytes + segment.footer_bytes} : ByteRange{segment.bytes, segment.footer_bytes};
}

Result<Part> verified_part(const PartAddress& address, const SharedBytes& content) {
  if (std::ssize(content) != range_of(address).bytes) return fail(ErrorCode::kMalformedFile, "the object is truncated");
  if (address.block) {
    WEIR_CHECK(address.block->verify(content));
    return Part{nullptr, content};
  }
  const ByteView tail = content.view().last(static_cast<size_t>(address.segment.footer_bytes));
  WEIR_TRY(SegmentFooter footer, SegmentFooter::decode(address.segment, tail));
  footer.producers = Bytes();
  Part part{std::make_shared<const SegmentFooter>(std::move(footer)), {}};
  if (!is_small(address.segment)) return part;
  for (const Block& block : part.footer->blocks)
    WEIR_CHECK(block.verify(content.view().subspan(static_cast<size_t>(block.position), static_cast<size_t>(block.bytes))));
  part.batches = content.slice(0, static_cast<size_t>(address.segment.bytes));
  return part;
}

}  // namespace

int64_t DownloadCache::charge_of(const PartAddress& address) const {
  return std::clamp(range_of(address).bytes, kChargeMin, budget_);
}

DownloadCache::Entries::iterator DownloadCache::erase(Entries::iterator entry) {
  WEIR_ASSERT(entry->second.part && entry->second.charge <= used_, entry->second.charge, used_);
  used_ -= entry->second.charge;
  return entries_.erase(entry);
}

bool DownloadCache::reserve(int64_t bytes, int64_t kept_bytes_max) {
  const MonoTime now = bucket_.env.executor.now();
  int64_t kept = bytes;
  for (const auto& [key, entry] : entries_) kept += entry.keep_until > now ? entry.charge : 0;
  if (kept > kept_bytes_max) return false;
  while (used_ + bytes > budget_) {
    const auto oldest = std::ranges::min_element(entries_, {}, [](const auto& row) { return row.second.keep_until; });
    WEIR_ASSERT(oldest != entries_.end() && oldest->second.keep_until <= now, used_, bytes, budget_);
    erase(oldest);
  }
  used_ += bytes;
  return true;
}

Result<std::optional<Part>> DownloadCache::get(const std::string& directory, const PartAddress& address,
                                               std::weak_ptr<DownloadObserver> observer) {
  const MonoTime now = bucket_.env.executor.now();
  if (const auto found = entries_.find(key_of(address)); found != entries_.end() && found->second.part) {
    const Result<Part>& part = *found->second.part;
    if (part) {
      found->second.keep_until = now + kKeepTime;
      return *part;
    }
    if (found->second.keep_until > now) return fail(part.error());
    erase(found);
  }
  const auto [entry, is_new] = entries_.try_emplace(key_of(address));
  entry->second.observer = std::move(observer);
  if (is_new) tasks_.spawn(&run_download, this, directory + address.segment.name(), address);
  return std::nullopt;
}

bool DownloadCache::read_ahead(const std::string& directory, const PartAddress& address) {
  if (entries_.contains(key_of(address))) return true;
  if (memory_queue_.available() == 0 || !reserve(charge_of(address), budget_ / 4 * 3)) return false;
  entries_[key_of(address)].charge = charge_of(address);
  tasks_.spawn(&run_download, this, directory + address.segment.name(), address);
  return true;
}

std::shared_ptr<const SegmentFooter> DownloadCache::find_footer(const RemoteSegment& segment) const {
  const auto found = entries_.find(key_of({segment}));
  return found != entries_.end() && found->second.part && *found->second.part ? (*found->second.part)->footer : nullptr;
}

void DownloadCache::release(const PartAddress& address) {
  const auto found = entries_.find(key_of(address));
  if (found == entries_.end() || !found->second.part) return;
  found->second.keep_until = bucket_.env.executor.now();
  released_.notify_all();
}

void DownloadCache::drop_idle() {
  const MonoTime limit = bucket_.env.executor.now() + -kIdleTime;
  for (auto entry = entries_.begin(); entry != entries_.end();)
    entry = entry->second.keep_until < limit ? erase(entry) : std::next(entry);
}

Task<Result<void>> DownloadCache::wait_for_memory(int64_t bytes) {
  runtime::Executor& executor = bucket_.env.executor;
  WEIR_CO_CHECK(co_await memory_queue_.acquire(executor, 1, Deadline::never(), stop_));
  const runtime::HeldPermit first(memory_queue_);
  while (!reserve(bytes, budget_)) {
    if (stop_.stop_requested()) co_return fail(ErrorCode::kCancelled);
    (void)co_await released_.wait(executor, Deadline::at(executor.now() + kMemoryPollInterval), stop_);
  }
  co_return Result<void>();
}

Task<Result<Part>> DownloadCache::download(const std::string& object, const PartAddress& address, Entry& entry) {
  runtime::Executor& executor = bucket_.env.executor;
  if (entry.charge == 0) {
    WEIR_CO_CHECK(co_await wait_for_memory(charge_of(address)));
    entry.charge = charge_of(address);
  }
  WEIR_ASSERT(entry.charge == charge_of(address) && used_ <= budget_, entry.charge, used_, budget_);
  const ByteRange range = range_of(address);
  WEIR_CO_CHECK(co_await download_permits_.acquire(executor, 1, Deadline::never(), stop_));
  const runtime::HeldPermit permit(download_permits_);
  WEIR_CO_CHECK(co_await bucket_.download_rate.admit(executor, range.bytes, stop_));
  WEIR_CO_TRY(const SharedBytes content, co_await bucket_.store->read(object, range.position, range.bytes));
  // Many downloads can end together. One checksum per turn keeps them from delaying requests.
  WEIR_CO_CHECK(co_await verification_queue_.acquire(executor));
  const runtime::HeldPermit first(verification_queue_);
  co_await runtime::yield(executor);
  Result<Part> part = verified_part(address, content);
  if (!part) co_return fail(part.error().within(object));
  co_return part;
}

Task<void> DownloadCache::run_download(DownloadCache* self, std::string object, PartAddress address) {
  Entry& entry = self->entries_.at(key_of(address));
  Result<Part> part = co_await self->download(object, address, entry);
  self->bucket_.downloads.count(part.has_value(), range_of(address).bytes);
  entry.keep_until = self->bucket_.env.executor.now() + (part ? kKeepTime : kRetryTime);
  WEIR_ASSERT(!entry.part);
  entry.part = std::move(part);
  if (const std::shared_ptr<DownloadObserver> observer = entry.observer.lock()) observer->on_downloaded();
}

}  // namespace weir::tier
