"""ops/bench/all: its catalog, and the command itself with small scripts in place of the trials."""

import os
import re
import shutil
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from catalog import TRIALS, Trial
from harness import PATIENCE, wait_for
from nodeprocess import TREE
from trialrun import following

BENCH = Path(TREE, "ops/bench")


def test_the_catalog_has_each_trial():
    scripts = {path.name for path in BENCH.iterdir() if path.is_file() and path.read_bytes().startswith(b"#!")}
    assert {trial.script for trial in TRIALS} == scripts - {"all", "scaling"}
    assert len({trial.name for trial in TRIALS}) == len(TRIALS)
    assert [name for name in scripts if not os.access(BENCH / name, os.X_OK)] == []


def test_each_trial_has_the_options_and_variables_that_the_catalog_gives_it():
    for trial in TRIALS:
        for name in re.findall(r"--[a-z-]+|[A-Z_]+(?==)", f"{trial.arguments} {trial.small}"):
            assert re.search(f'["{{]{name}[":]', (BENCH / trial.script).read_text()), f"{trial.name} lacks {name}"


def test_the_page_of_the_trials_names_each():
    page = (BENCH / "README.md").read_text()
    assert [trial.script for trial in TRIALS if not re.search(f"`{trial.script}[` ]", page)] == []


def test_two_busy_trials_never_run_side_by_side():
    idle, first, second = Trial("idle"), Trial("first", busy=True), Trial("second", busy=True)
    assert following([idle, first, second], [], jobs=3) == first
    assert following([second, idle], [first], jobs=3) == idle
    assert following([second], [first, idle], jobs=3) is None
    assert following([idle], [first], jobs=1) is None


class Bench:
    """A copy of the command with a catalog of its own."""

    def __init__(self, path):
        self.path = path
        shutil.copy(BENCH / "all", path)
        shutil.copytree(BENCH / "tools", path / "tools", ignore=shutil.ignore_patterns("__pycache__"))
        self.extend_catalog("TRIALS = []")
        for name in "chapped", "chappe", "started":
            (path / name).touch(0o755)

    def extend_catalog(self, line):
        with open(self.path / "tools/catalog.py", "a") as file:
            print(line, file=file)

    def add(self, name, script="", **fields):
        (self.path / name).touch(0o755)
        (self.path / name).write_text(f"#!/bin/sh\necho {name} >> started\n{script}\n")
        self.extend_catalog(f"TRIALS.append(Trial({name!r}, **{fields}))")

    def start(self, *words):
        return subprocess.Popen([sys.executable, "all", "--folder", "logs", *words], cwd=self.path, text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env=os.environ | {"CHAPPE_BIN": str(self.path)})

    def run(self, *words, code=0):
        process = self.start(*words)
        output = process.communicate(timeout=PATIENCE)[0]
        assert process.returncode == code, output
        return output

    def read(self, name):
        return (self.path / name).read_text()

    @property
    def started(self):
        return self.read("started").split()


@pytest.fixture
def bench(tmp_path):
    return Bench(tmp_path)


def test_a_failure_does_not_end_the_run_and_only_it_is_repeated(bench):
    bench.add("bad", "test -e mended || { echo FAIL a message is lost; echo more; exit 1; }")
    bench.add("good")
    assert "bad: FAIL a message is lost" in bench.run(code=1)
    (bench.path / "mended").touch()
    assert "2 passed, 0 failed, 0 skipped" in bench.run()
    assert bench.started == ["bad", "good", "bad"]
    assert "a message is lost" in bench.read("logs/bad.1.log")


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_an_interruption_ends_the_trial_and_the_next_run_continues(bench, number):
    bench.add("first")
    bench.add("long", f"test -e busy || flock busy sleep {10 * PATIENCE}")
    bench.add("last")
    process = bench.start()
    wait_for((bench.path / "busy").exists, "the second trial")
    assert "another run uses" in bench.run(code=1)
    process.send_signal(number)
    assert "Interrupted after 1 of 3" in process.communicate(timeout=PATIENCE)[0]
    assert process.returncode == 130
    wait_for(lambda: subprocess.call(["flock", "--nonblock", bench.path / "busy", "true"]) == 0, "the end of the trial's processes")
    assert "3 passed" in bench.run()
    assert bench.started == ["first", "long", "long", "last"]


def test_a_result_counts_only_for_its_size_and_build(bench):
    bench.add("sized", 'echo "size: $COUNT $*"', small="--rounds 1 'COUNT=3 5'")
    bench.run("--small")
    assert "size: 3 5 --rounds 1" in bench.read("logs/sized.1.log")
    bench.run()
    os.utime(bench.path / "chapped", (1, 1))
    bench.run()
    bench.run("--again")
    assert "in an earlier run" in bench.run()
    assert len(bench.started) == 4


def test_each_skipped_trial_has_its_reason(bench):
    bench.add("upgrade", arguments="--old {old}")
    bench.add("tool", commands="no-such-program")
    bench.add("declines", "echo no loop device; exit 77")
    output = bench.run(code=1)
    for line in "upgrade: needs an earlier release; give --old", "tool: needs no-such-program", "declines: no loop device":
        assert line in output
    assert "1 passed, 0 failed, 2 skipped" in bench.run("--old", ".")


def test_a_trial_that_hangs_fails(bench):
    bench.add("hangs", f"sleep {10 * PATIENCE}")
    assert "hangs: it did not end in time" in bench.run("--timeout", "0.01", code=1)


def test_a_missed_goal_is_listed_and_fails_only_on_request(bench):
    bench.add("slow", f"""cd tools; {sys.executable} -c 'from figure import *
seconds("start", 18, Baseline("an empty start", 0.5), most=15)
ratio("rate", 0.95, "that alone", least=0.9)'""")
    output = bench.run()
    assert "slow: start: 36.00 times an empty start (18 s and 500 ms); goal: at most 15 s" in output
    assert "0.95" not in output and "slow: rate: 0.95 times that alone" in bench.read("logs/figures.txt")
    bench.run("--goals", code=1)
