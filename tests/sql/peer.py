"""A private PostgreSQL cluster in a temporary directory, used by one process without any socket."""

import glob
import os
import pwd
import re
import subprocess

# For each row of `data`, the value of an expression as text, or its error. Row 0 has the type, or the type error.
ANSWERS = """
create function answers(expression text) returns table (line int, value text, error text) language plpgsql as $$
declare
  kind text;
  found text[];
  shown text := '(%s)::text';
begin
  begin
    execute format('create temp view typed as select %s as it from data', expression);
    select format_type(atttypid, atttypmod) into kind from pg_attribute where attrelid = 'typed'::regclass and attnum = 1;
    drop view typed;
  exception when others then
    return query select 0, null::text, sqlerrm;
    return;
  end;
  return query select 0, kind, null::text;
  if kind = 'boolean' then shown := 'left((%s)::text, 1)'; end if;
  shown := format(shown, expression);
  begin
    execute format('select array_agg(%s order by id) from data', shown) into found;
    return query select i::int, v, null::text from unnest(found) with ordinality as t(v, i);
  exception when others then
    for line in select id from data order by id loop
      begin
        execute format('select %s from data where id = %s', shown, line) into value;
        error := null;
      exception when others then
        value := null;
        error := sqlerrm;
      end;
      return next;
    end loop;
  end;
end $$;
"""


def find_programs():
    places = sorted(glob.glob("/usr/lib/postgresql/*/bin"), key=lambda path: int(path.split("/")[4]))
    if not places:
        raise SystemExit("sql: PostgreSQL is not installed; run apt-get install postgresql-15")
    return places[-1]


def account_for(directory):
    """Arguments for subprocess that run PostgreSQL as a user who owns `directory`: root may not run it."""
    if os.geteuid() != 0:
        return {}
    account = pwd.getpwnam("postgres")
    os.chown(directory, account.pw_uid, account.pw_gid)
    return {"user": account.pw_uid, "group": account.pw_gid, "extra_groups": []}


class Postgres:
    def __init__(self, directory):
        self.programs = find_programs()
        self.directory = directory
        self.data = os.path.join(directory, "cluster")
        self.user = account_for(directory)
        self.call("initdb", "-D", self.data, "--locale=C.UTF-8", "--encoding=UTF8", "--no-sync", "--auth=reject")
        self.version = re.search(r"[\d.]+", self.call("postgres", "--version"))[0]

    def call(self, program, *arguments, text=None):
        done = subprocess.run(
            [os.path.join(self.programs, program), *arguments],
            cwd=self.directory,
            input=text,
            text=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            **self.user,
        )
        if done.returncode != 0 or "ERROR:" in done.stdout:
            raise SystemExit(f"sql: {program} failed\n{done.stdout[-3000:]}")
        return done.stdout

    def run(self, *statements):
        """Runs statements without parameters. They write their results to files with COPY."""
        script = "".join(re.sub(r"\n\n+", "\n", statement.strip()) + ";\n\n" for statement in statements)
        self.call(
            "postgres",
            "--single",
            "-j",
            "-F",
            "-D",
            self.data,
            "-c",
            "timezone=UTC",
            "-c",
            "log_min_messages=fatal",
            "postgres",
            text=script,
        )
