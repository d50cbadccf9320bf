"""Executes the steps of one pipeline, and compares Weir's reports, views, sink and alert with the model and PostgreSQL."""

import contextlib
import json
from collections import Counter
from datetime import datetime

from clients import RejectedError, UnavailableError, parse_json
from support.waiting import Failure, eventually

POLL_SECONDS = (0.1, 0.5)
REPORTED_FIELDS = ("action", "from_now_on", "saved", "loss", "effect", "target")


def require(condition, message):
    if not condition:
        raise Failure(message)


def when_available(request):
    return eventually(lambda: [request()], what="a response", ignoring=UnavailableError, poll_seconds=POLL_SECONDS)[0]


def multiset(rows):
    def cell(name, value):
        return name, datetime.fromisoformat(value).isoformat() if name == "window_start" else value

    return Counter(tuple(cell(*item) for item in sorted(row.items())) for row in rows)


def expect_no_difference(what, difference):
    eventually(difference, {"missing": [], "surplus": []}, what=what, ignoring=Failure, poll_seconds=POLL_SECONDS)


def expect_rows(what, read, rows):
    def difference():
        actual = multiset(read())
        return {"missing": list((expected - actual).elements()), "surplus": list((actual - expected).elements())}

    expected = multiset(rows)
    expect_no_difference(what, difference)


def report_of(response):
    return {change["name"]: {field: change.get(field) for field in REPORTED_FIELDS} for change in response.get("changes", [])}


class SeedRun:
    """The public methods are the phases of a round."""

    def __init__(self, pipeline, weir, oracle):
        self.pipeline, self.weir, self.oracle = pipeline, weir, oracle
        self.unit = f"seed{pipeline.seed}_0"
        self.log = []
        self.step, self.report, self.job = None, {}, None
        self.written, self.may_repeat = [], False  # the records of the sink's topic
        self.permitted = Counter()  # how often an append-only sink may have written each row
        self.last_exported, self.accepts_repeats = None, False
        self.firings, self.may_notify = Counter(), True

    def create(self):
        pipeline = self.pipeline
        config = {"cleanup.policy": "compact,delete" if pipeline.is_keyed else "delete"}
        topic = {"name": pipeline.input, "partitions": pipeline.partitions, "config": config}
        self.weir.request("POST", "/api/topics", json.dumps(topic))
        for number, text in enumerate(pipeline.files(pipeline.view)):
            self.log.append(f"-- file {number}\n{text}")
            self.weir.sql(text, unit=f"seed{pipeline.seed}_{number}")

    def produce(self):
        def envelope(record):
            value = None if record["is_deleted"] else {name: record[name] for name in ("id", "k", "x", "y", "at")}
            return {"key": str(record["id"]), "value": value, "partition": self.pipeline.partition_of(record)}

        records = self.pipeline.next_batch()
        self.log.append(f"-- records {records[0]['number']} to {records[-1]['number']}")
        self.oracle.insert("records", records)
        self.weir.request("POST", f"/topics/{self.pipeline.input}", json.dumps(list(map(envelope, records))), envelope=True)

    def cut(self):
        offsets = self.pipeline.next_cut()
        if offsets:
            self.log.append(f"-- delete the records before {self.pipeline.first_record}: offsets {offsets}")
        for partition, offset in enumerate(offsets):
            self.weir.request("DELETE", f"/api/topics/{self.pipeline.input}/records", partition=partition, before_offset=offset)

    def preview(self):
        pipeline = self.pipeline
        was_waiting, old_lines = pipeline.waited_on is not None, pipeline.files(pipeline.view)[0].splitlines()
        step = self.step = pipeline.next_step()
        self.accepts_repeats = False
        self.log.append(f"-- {step.name}{', accepted' if step.accepts else ''}")
        self.log += [step.statement] if step.statement else [line for line in step.file.splitlines() if line not in old_lines]
        self.report = when_available(lambda: self._send(dry_run=True))
        self.job = step.statement and when_available(self._job_of_view)
        for name, change in self.report.items():
            if change["action"] != "kept" or change["effect"]:
                self.log.append(f"--   {name}: { {field: value for field, value in change.items() if value} }")
        if step.action:
            self._check_view_report()
        if not step.is_rejected:
            self._check_output_reports(was_waiting)

    def apply(self):
        try:
            report = self._send()
        except UnavailableError:
            self.log.append("-- interrupted")
            when_available(self._repeat)
        else:
            require(report == self.report, f"the change differs from its dry run: {report}")

    def check(self):
        pipeline, view = self.pipeline, self.pipeline.view
        query = view.oracle(pipeline.seed)
        expect_rows("the view", lambda: self.weir.rows(view.name), self.oracle.rows(query))
        reader_rows = self.oracle.rows(pipeline.reader_query(f"({query}) AS v"))
        expect_rows("the reader", lambda: self.weir.rows(pipeline.reader), reader_rows)
        exported = f"({pipeline.exported.oracle(pipeline.seed)}) AS v"
        (self._check_appended if pipeline.sink_appends else self._check_target)(exported)
        self._check_alert(exported)
        when_available(self._refresh)

    def _refresh(self):
        """The model applies an edit from now on after all records, including those that change no row."""
        self.weir.sql(f"REFRESH MATERIALIZED VIEW {self.pipeline.view.name}")

    def _send(self, dry_run=False):
        step = self.step
        accept = step.accepts or self.accepts_repeats
        try:
            if step.statement:
                return report_of(self.weir.sql(step.statement, accept=self.accepts_repeats, dry_run=dry_run))
            report = report_of(self.weir.sql(step.file, unit=self.unit, accept=accept, dry_run=dry_run))
        except RejectedError as error:
            if dry_run and not accept and self.pipeline.sink_appends and "would write rows again" in str(error):
                self.log.append("-- rejected, and sent again to accept repeated rows")
                self.accepts_repeats = True
                return self._send(dry_run)
            if step.is_rejected and "keep_history" in str(error):
                return {}
            raise
        require(not step.is_rejected, f"keep_history was not rejected: {report}")
        return report

    def _repeat(self):
        """A file can be loaded twice. A statement is repeated only if its dry run and the job of the view are unchanged."""
        if self.step.from_now_on:
            self._refresh()
        if not self.step.statement:
            self._send()
            return
        with contextlib.suppress(RejectedError):
            if self._send(dry_run=True) == self.report and self._job_of_view() == self.job:
                self._send()

    def _job_of_view(self):
        return next(one["job"] for one in self.weir.request("GET", "/views")["objects"] if one["name"] == self.pipeline.view.name)

    def _check_view_report(self):
        step, change = self.step, self.report[self.pipeline.view.name]
        action = "kept" if change["action"] == "replaced" else change["action"]  # only the wording differs
        require(action == step.action, f"the view is {action} instead of {step.action}")
        for field, expected in (("loss", step.has_loss), ("from_now_on", step.from_now_on), ("saved", step.saves)):
            require(expected in (None, bool(change[field])), f"the view has {field} = {change[field]}, expected {expected}")
        if step.has_loss is False:
            require(not any(one["loss"] for one in self.report.values() if one["action"] != "waiting"), "a loss is reported")

    def _check_output_reports(self, was_waiting):
        pipeline, step = self.pipeline, self.step
        sink, alert = (self.report.get(name, {}) for name in (pipeline.sink, pipeline.alert))
        waits = pipeline.waited_on is not None
        if not (was_waiting and waits):
            require(all((one.get("action") == "waiting") == waits for one in (sink, alert)), f"expected waiting = {waits}")
        if step.has_loss and not was_waiting:
            require(sink.get("effect") and pipeline.sink in sink["target"], "the effect on the sink's target is not reported")
            require(alert.get("effect") == "may_notify", "the effect on the alert is not reported")
        # A PostgreSQL sink that gets other columns replaces the rows of its table.
        replaces_table = sink.get("action") == "rebuilt" and sink["target"] == f'table "{pipeline.sink}"'
        has_effect = alert.get("effect") or (sink.get("effect") and not replaces_table)
        require(waits or step.may_have_effect or not has_effect, "an effect is reported")
        moves = not waits and step.action not in ("continued", "kept")
        self.may_notify = moves and alert.get("effect") == "may_notify"
        self.may_repeat = moves and sink.get("effect") == "repeats_records" and (step.accepts or self.accepts_repeats)

    def _sink_records(self):
        path = f"/api/topics/{self.pipeline.sink}/records"
        self.written += self.weir.request("GET", path, offset=len(self.written), limit=1000)["records"]
        return self.written

    def _topic_rows(self):
        newest = {record["key"]: record["value"] for record in self._sink_records()}
        return [parse_json(value) for value in newest.values() if value]

    def _check_appended(self, exported):
        """The topic has each row of the view. It gets no other row, and a row again only if that was accepted."""
        rows = multiset(self.oracle.rows(f"SELECT id, total FROM {exported}"))
        if self.may_repeat:
            # A sink in another job follows the replaced version until the new one has caught up.
            self.permitted |= multiset(self.oracle.rows(f"SELECT id, total FROM {self.last_exported}"))
            self.permitted += rows
        self.permitted |= rows
        self.last_exported = exported

        def difference():
            actual = multiset(parse_json(record["value"]) for record in self._sink_records())
            return {"missing": list(rows - actual), "surplus": list(actual - self.permitted)}

        expect_no_difference("the sink", difference)

    def _check_target(self, exported):
        pipeline = self.pipeline
        rows = self.oracle.rows(pipeline.reader_query(exported) if pipeline.exports_reader else f"SELECT * FROM {exported}")
        # A table keeps the columns that its sink no longer writes.
        target = f"SELECT {', '.join(rows[0])} FROM {pipeline.sink}"
        expect_rows("the sink", (lambda: self.oracle.rows(target)) if pipeline.target_url else self._topic_rows, rows)

    def _check_alert(self, exported):
        """The firing for the last batch follows any that the edit has caused.

        Firings are counted by row: one without a message is listed before it is durable, and may get another ID after a kill.
        """

        def new_firings():
            firings = self.weir.request("GET", "/api/firings", alert=self.pipeline.alert)["firings"]
            new = multiset(firing["row"] for firing in firings) - self.firings
            return expected <= new and new

        expected = multiset(self.oracle.rows(self.pipeline.alert_query(exported)))
        new = eventually(new_firings, what=f"the firing {expected}", ignoring=Failure, poll_seconds=POLL_SECONDS)
        require(self.may_notify or new == expected, f"the alert has fired for {new - expected}")
        self.firings += new
        self.may_notify = self.may_repeat = False
