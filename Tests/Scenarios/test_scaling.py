"""ops/bench/scaling: how it finds held locks, what it predicts, and what it reads from the logs of trials."""

import json
import os
import platform
import subprocess
from dataclasses import asdict, replace
from xml.etree import ElementTree

import pytest
from capacity import ALL, RESULT, Costs, median_costs
from lockcode import Program
from nodeprocess import TREE
from shares import Samples

COSTS = Costs(alone={ALL: 0.001}, pair={ALL: 0.002, "store-writer": 0.0002}, other={ALL: 0.0001}, locks={"Dispatcher": 0.00005},
              size=80_000, written=50_000, between=20_000, memory=2**28)
DISTURBED = replace(COSTS, pair={ALL: 0.002, "store-writer": 0.0004}, locks={"Dispatcher": 0.0002}, other={ALL: 0.001, "gossip": 0.001}, written=90_000)
# `cld` marks the places with a lock, and `std` those without.
LOCKING = """
_MutexHandleV9_lockSlow: ret
_MutexHandleV11_unlockSlow: ret
deferred: lock cmpxchg %ecx, (%rdi); je 1f; call _MutexHandleV11_unlockSlow; 1: ret
.globl main
main: std; lock cmpxchg %ecx, (%rdi); jne 5f
1:  cld; call pthread_mutex_lock@plt; cld; call pthread_mutex_unlock@plt; cld
    lea 6f(%rip), %rax; jmp *%rax
2:  cld; lock cmpxchg %ecx, (%rdi); je 3f; call _MutexHandleV11_unlockSlow
3:  std; lock cmpxchg %ecx, (%rsi); jne 3b; std; ret
4:  cld; call deferred; std; ret
5:  call _MutexHandleV9_lockSlow; jmp 1b
table: 6: .long 2b - 6b, 4b - 6b, 1 << 20
"""


@pytest.mark.skipif(platform.machine() != "x86_64", reason="the search for locks reads only x86-64")
def test_a_lock_is_held_on_each_branch_until_its_unlock(tmp_path):
    subprocess.run(["cc", "-x", "assembler", "-z", "noexecstack", "-o", tmp_path / "locking", "-"], input=LOCKING, text=True, check=True)
    program = Program(str(tmp_path / "locking"))
    code = program.instructions(*program.extent(next(start for start, name in program.names.items() if name == "main")))
    marks = [(each.operation, program.holds_lock(address)) for address, each in code.items() if each.operation in ("cld", "std")]
    assert sorted(marks) == [("cld", True)] * 5 + [("std", False)] * 4
    assert [program.holds_lock(address) for address, each in code.items() if "_lockSlow" in program.names.get(each.target, "")] == [False]


@pytest.mark.parametrize(("cores", "nodes", "rate"), [(2, 1, 2000), (64, 1, 20_000), (4, 2, 4000), (64, 2, 10_000), (4, 22, 22_000)])
def test_the_cores_a_thread_a_lock_or_the_other_members_limit_the_rate(cores, nodes, rate):
    assert COSTS.rate(cores, nodes) == pytest.approx(rate)


def test_one_disturbed_round_of_three_does_not_change_the_prediction():
    assert median_costs([DISTURBED, COSTS, COSTS]) == replace(COSTS, other=COSTS.other | {"gossip": 0})


def test_the_machines_carry_the_peak_with_one_node_down():
    assert COSTS.machines(200e6) == ["3", "16", "18 GiB", "2,600 GB", "180 MB/s", "2,800 Mbit/s"]
    assert COSTS.machines(220e6)[:2] == ["4", "8"]
    assert replace(COSTS, locks={"Dispatcher": 1}).machines(200e6)[0] == "over 32"


def test_the_tables_show_the_kept_results_of_the_same_programs(tmp_path):
    def keep(name, text, outcome="passed", programs=tmp_path):
        (tmp_path / name).write_text(f"$ env CHAPPE_BIN={programs} {name}\n{text}\n")
        (tmp_path / f"{name}.json").write_text(json.dumps({"outcome": outcome, "reason": "", "log": name}))

    (tmp_path / "chapped").touch(0o755)
    rounds = [asdict(each) for each in (DISTURBED, COSTS, COSTS)]
    keep("scaling-costs.sender", RESULT + json.dumps({"rounds": rounds, "others": {3: [0.004], 16: [-0.01, 0.02, 0.001]}, "mail": "public", "checks": []}))
    keep("copy-figures.distance", "time  small: 0.91 times that; goal: at least 0.8\ntime  large: 0.52 times that; goal: at least 0.8, missed")
    keep("dns-overload", "drop    600 of 600 messages in 9.0 s, 12 without all checks", "FAILED")
    keep("overload", "relay-1: at most 300 MiB; it states 900 MiB\nrelay-2: at most 100 MiB; it states 900 MiB")
    keep("webhooks.rate", "ok    one node sends  6000 a second, 9 µs", programs="/another/build")
    answer = subprocess.run([f"{TREE}/ops/bench/scaling", "--rows", "--folder", tmp_path], capture_output=True, text=True,
                            env=os.environ | {"CHAPPE_BIN": str(tmp_path)})
    assert (answer.returncode, answer.stderr) == (1, "")
    for row in ("store-writer | 10.00 % (10.00 to 20.00) | 6 % | missed", "Dispatcher | 2.50 % (2.50 to 10.00) | 6 % | met in 2 of 3",
                "0.40 % | 0.5 % | met |", "50 KB | 60 KB | met", "0.10 % (-1.00 to 2.00) | 0.5 % | too noisy",
                "0.91, 0.52 | 0.8 of that with none | missed", "| 12 | 0 | trial failed", "| 300 MiB; it states 900 MiB |", "not run: --rows webhooks"):
        assert row in " ".join(answer.stdout.split())
    assert "not a measurement" in "".join(ElementTree.parse(tmp_path / "scaling.svg").getroot().itertext())


def test_perf_is_started_again_if_it_fails_to_attach(tmp_path, monkeypatch):
    perf = tmp_path / "perf"
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    samples = Samples(os.getpid(), tmp_path / "samples")
    perf.write_text(f"#!/bin/sh\nmkdir {tmp_path}/failed 2>/dev/null && exit 1\nread ping; echo ack; read last; echo $last >{tmp_path}/last\n")
    perf.chmod(0o755)
    with samples.recording():
        pass
    assert (tmp_path / "last").read_text() == "stop\n"

    perf.write_text("#!/bin/sh\nexit 1\n")
    with pytest.raises(SystemExit, match="perf cannot sample"), samples.recording():
        pass
