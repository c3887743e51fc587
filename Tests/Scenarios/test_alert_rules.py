"""Prometheus evaluates the shipped rules about the queue, on the series of a real node."""

import json
import pathlib
import subprocess

RULES = pathlib.Path(__file__).resolve().parents[2] / "ops/monitoring/alerts.yaml"
ALERTS = "ChappeNothingDelivered", "ChappeQueueGrows"
QUEUED = "chappe_queue_messages", 'chappe_queue_entries{state="deferred"}'
SCHEDULED, PAUSED = "chappe_queue_scheduled_entries", 'chappe_queue_paused_entries{state="deferred"}'


def case(name, series, rates, alerts):
    """For an hour, 1,000 messages a minute are deferred and none is delivered. `rates` has the other series that grow."""
    rates = dict.fromkeys(QUEUED, 1000) | rates
    assert rates.keys() <= set(series)
    return {
        "name": name,
        "interval": "1m",
        "input_series": [{"series": each, "values": f"0+{rates.get(each, 0)}x60"} for each in series],
        "promql_expr_test": [{
            "expr": 'count by (alertname) (ALERTS{alertstate="firing"})',
            "eval_time": "1h",
            "exp_samples": [{"labels": f'{{alertname="{each}"}}', "value": 1} for each in alerts],
        }],
    }


def test_only_mail_that_is_neither_scheduled_nor_paused_raises_the_queue_alerts(world):
    node = world.node()
    series = [line.rpartition(" ")[0] for line in node.monitor("/metrics")[1].splitlines() if line.startswith(("chappe_queue_", "chappe_attempts_"))]
    cases = [
        case("failing", series, {}, ALERTS),
        case("scheduled", series, {SCHEDULED: 1000}, []),
        case("paused", series, {PAUSED: 1000}, []),
        case("both", series, {SCHEDULED: 500, PAUSED: 500}, []),
        case("failing beside both", series, {SCHEDULED: 400, PAUSED: 400}, ALERTS),
        case("a node of 0.3.0", [each for each in series if "scheduled" not in each and "paused" not in each], {}, ALERTS),
    ]
    path = node.folder / "cases.json"
    path.write_text(json.dumps({"rule_files": [str(RULES)], "tests": cases}))
    done = subprocess.run(["promtool", "test", "rules", path], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
