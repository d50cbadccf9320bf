#include "copier.h"

#include "weir/base/prng.h"
#include "weir/client/group_consumer.h"
#include "weir/client/transaction.h"
#include "workload_inner.h"

namespace weir::sim {

using client::TransactionState;
using runtime::Environment;
using runtime::Task;

namespace {

constexpr Duration kCopierPollFor = 200ms;
constexpr Duration kCopierAnswerFor = 3s;
constexpr Duration kCopierCloseFor = 2s;
constexpr Duration kCopierSession = 2s;
constexpr Duration kCopierTimeout = 10s;  // of its transactions
constexpr unsigned kAbortPercent = 15;

class Copier {
 public:
  Copier(Environment env, const CopyJob* job, std::string id)
      : env_(env), job_(*job), id_(std::move(id)), draw_(env.random.word()) {}

  Task<void> run() {
    while (!is_lost_) {
      co_await live();
      co_await pause_before_retry(env_);
    }
  }

 private:
  client::Patience patience(Duration time) const { return {Deadline::at(env_.executor.now() + time), {}}; }

  client::GroupOptions group_options() const {
    client::GroupOptions options;
    options.group = job_.group;
    options.topics = {job_.from->name};
    options.session_timeout = kCopierSession;
    options.heartbeat_interval = kCopierSession / 5;
    options.max_poll_interval = 3 * kCopierSession;
    options.commits_by_itself = false;
    options.reset = client::Start::Kind::kBeginning;
    options.consumer.wait_max = 150ms;
    options.consumer.read_committed = true;
    return options;
  }

  // One group membership, from the committed offsets. Any error starts a new one, so no consumed record is skipped.
  Task<void> live() {
    client::ClientOptions connection;
    connection.bootstrap = {job_.from->broker};
    connection.client_id = id_;
    connection.request_timeout = kCopierAnswerFor;
    client::Cluster cluster(env_, connection);
    {
      client::GroupConsumer consumer(cluster, group_options());
      client::Transaction transaction(cluster, {.id = id_, .timeout = kCopierTimeout});
      bool goes_on = true;
      while (goes_on) goes_on = co_await step(consumer, transaction);
      is_lost_ = transaction.state() == TransactionState::kFatal;
      if (is_lost_) job_.reached("chains: a copier was fenced by its successor");
      co_await transaction.close();
      (void)co_await consumer.close(patience(kCopierCloseFor));
    }
    co_await cluster.shut_down();
  }

  static std::string text_of(const record::Record& record) { return id_of(*record.value).value_or(ValueId()).text(); }
  bool failed(const char* what, const Error& error) const {
    env_.log.debug("{}: {}: {}", id_, what, error.describe());
    return false;
  }

  Task<bool> step(client::GroupConsumer& consumer, client::Transaction& transaction) {
    const auto batch = co_await consumer.poll(patience(kCopierPollFor));
    if (!batch) co_return failed("poll", batch.error());
    if (!*batch) co_return true;
    const Result<void> begun = co_await transaction.begin(patience(kCopierAnswerFor));
    if (!begun) co_return failed("begin", begun.error());
    for (const record::Record& record : (*batch)->records) {
      const client::OutRecord copy{.topic = job_.to->name, .partition = (*batch)->partition, .value = record.value};
      const auto taken = co_await transaction.send(copy, patience(kCopierAnswerFor));
      if (!taken) co_return failed("send", taken.error());
    }
    env_.log.debug("{}: {}-{} from {} to {}, {} to {}, generation {}", id_, (*batch)->topic, (*batch)->partition,
                   (*batch)->records.front().offset, (*batch)->records.back().offset, text_of((*batch)->records.front()),
                   text_of((*batch)->records.back()), consumer.member().identity().generation);
    if (draw_.chance(kAbortPercent)) co_return co_await take_back(consumer, transaction, **batch);
    const Result<void> with =
        co_await transaction.send_offsets(consumer.committer(), consumer.positions(), patience(kCopierAnswerFor));
    if (!with) co_return failed("positions", with.error());
    Result<void> committed = co_await transaction.commit(patience(kCopierAnswerFor));
    while (!committed && transaction.state() == TransactionState::kUndecided) {
      job_.reached("chains: a copier asked again whether it has committed");
      committed = co_await transaction.commit(patience(kCopierAnswerFor));
    }
    if (!committed) co_return failed("commit", committed.error());
    env_.log.debug("{}: committed", id_);
    job_.reached("chains: a copier committed");
    co_return true;
  }

  // The records are read again.
  Task<bool> take_back(client::GroupConsumer& consumer, client::Transaction& transaction, const client::ConsumedBatch& batch) {
    const Result<void> aborted = co_await transaction.abort(patience(kCopierAnswerFor));
    env_.log.debug("{}: aborted", id_);
    if (!aborted) co_return failed("abort", aborted.error());
    const client::PartitionKey key{batch.topic, batch.partition};
    if (!consumer.owned().contains(key)) co_return false;
    consumer.seek(key, {.kind = client::Start::Kind::kOffset, .value = batch.records.front().offset.value()});
    job_.reached("chains: a copier aborted, and read again");
    co_return true;
  }

  Environment env_;
  const CopyJob& job_;
  std::string id_;
  Prng draw_;
  bool is_lost_ = false;
};

}  // namespace

Task<void> copy_exactly_once(Environment env, const CopyJob* job, std::string id, bool* runs) {
  *runs = true;
  Copier copier(env, job, std::move(id));
  co_await copier.run();
  *runs = false;
}

}  // namespace weir::sim
