import pytest
from generated.overlapping import OverlappingRun
from generated.run import Run
from generated.unattended import UnattendedRun


def kind_in(text):
    return next((kind for kind in ("unattended", "overlapping") if kind in text), None)


def pytest_generate_tests(metafunc):
    option = metafunc.config.getoption
    kind = kind_in(metafunc.function.__name__)
    # By default, each kind of cluster gets one seed.
    ranges = [part.split("-") for part in (option("seeds") or ("1" if kind else "1-3")).split(",")]
    seeds = [seed for ends in ranges for seed in range(int(ends[0]), int(ends[-1]) + 1)]
    sequences = [each for each in option("sequence") or [] if kind_in(each) == kind]
    metafunc.parametrize("plan", sequences if option("sequence") else seeds)


def test_no_sequence_of_faults_and_commands_breaks_a_promise(world, plan, pytestconfig):
    follow(Run(world), plan, pytestconfig.getoption("steps"))


def test_no_mail_waits_for_a_person_in_an_unattended_cluster(world, plan, pytestconfig):
    follow(UnattendedRun(world), plan, pytestconfig.getoption("steps"))


def test_overlapping_faults_lose_and_repeat_no_mail(world, plan, pytestconfig):
    follow(OverlappingRun(world), plan, pytestconfig.getoption("steps"))


def follow(run, plan, steps):
    try:
        if isinstance(plan, str):
            run.repeat(plan)
        else:
            run.generate(plan, steps)
    finally:
        print(f"To repeat: ops/test --scenarios -k generated --sequence '{'; '.join(run.sequence)}'")
    if run.findings:
        pytest.fail("\n".join(run.findings.values()), pytrace=False)
    assert run.promises.copied and run.promises.shared_usage
