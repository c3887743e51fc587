"""What a restore over a present store must not undo, or must name."""

import http.client
import json
import ssl

from harness import HOST, PATIENCE, wait_for
from test_backup import back_up, deliver
from test_customers import export, load
from test_mail_orders import send
from test_mailings import CARL, SHOP, add_customer
from test_outgoing import SECRET
from test_tenant_views import customer
from test_webhooks_and_usage import Endpoint


def inject(node):
    context = ssl.create_default_context(cafile=node.etc / "tls.crt")
    context.check_hostname = False
    request = {"envelope_sender": SHOP, "recipients": [{"email": CARL}],
               "content": {"from": {"email": SHOP}, "subject": "Notes", "text_body": "They are in the usual folder."}}
    fields = {"Authorization": f"Bearer {SECRET}", "Content-Type": "application/json", "Idempotency-Key": "notes"}
    connection = http.client.HTTPSConnection(node.host, 8443, timeout=PATIENCE, context=context)
    connection.request("POST", "/api/inject/v1", json.dumps(request), fields)
    answer = connection.getresponse()
    assert answer.status == 200
    return answer.read()


def change(node, verb, sent, reason="scenario"):
    """Repeats the command, because it skips a message during an attempt."""
    def is_done():
        done = node.run("queue", verb, sent.id, "--reason", reason, "--yes")
        assert "no message matches" not in done.stdout, f"{node} has no message to {verb}"
        return done.returncode == 0

    wait_for(is_done, f"`queue {verb}` on {node}")


def hold(node, sent, reason):
    change(node, "hold", sent, reason)


def test_erasures_keys_and_counts_stay_and_newer_recipients_are_deferred(world):
    node = world.node("pace: {limits: {mx.remote.example: {rates: [2/d]}}}", start=False)
    node.configure({"listeners": [*node.settings["listeners"], {"name": "api", "kind": "submission", "protocol": "http", "address": "0.0.0.0:8443"}]})
    node.start()
    add_customer(node)
    world.remote.wait(send(node, "acme"))
    load(node, [{"kind": "tenant", "name": "slow", "paused": True}, *customer("slow")[1:3]])
    erased = send(node, "slow", "petra@remote.example")
    backup = back_up(node)
    answer = inject(node)
    wait_for(lambda: len(world.remote.messages) == 2, "the last message of the day")
    load(node, customer("late", recipients=["anna"])[:3])
    world.mailboxes.defer()
    incoming = node.send_until_final("anna@late.example")
    node.must("token", "rm", "panel", "--tenant", "slow")
    node.must("erase", "address", "petra@remote.example", "--reason", "scenario", "--yes")
    node.must("host", "block", "account", "bob@acme.example", "--reason", "abuse")
    node.must("host", "isolate", "account", "eve@acme.example", "--reason", "stolen")
    node.stop()

    report = node.must("store", "restore", backup, "--yes")
    for text in "1 newer erasure", "before you release", "token panel of slow", "block account bob@", "isolated account eve@":
        assert text in report
    node.start()
    node.await_problem("unknown recipients get 451")
    assert node.send("anna@late.example").code == 451
    wait_for(lambda: node.run("erase", "status").returncode == 0, "the end of the erasure")
    assert erased.id not in node.must("queue", "ls", "-q")
    assert inject(node) == answer
    excess = node.send_until_final(CARL, SHOP, HOST)
    wait_for(lambda: "2/d" in node.run("explain", excess.id).stdout, "the limit as the reason")
    assert len(world.remote.messages) == 2

    load(node, [each for each in export(node, "--replaced") if each["kind"] != "token"])
    assert [node.send(f"{name}@late.example").code for name in ("anna", "nobody")] == [250, 451]
    node.must("customers", "discard-replaced", "--reason", "scenario")
    assert node.send("nobody@late.example").code == 550
    deliver(world, [node], [incoming])


def test_an_undo_keeps_holds_and_offers_no_revoked_token(world):
    node = world.node()
    load(node, customer("acme")[:3])
    world.mailboxes.defer()
    sent = node.send_until_final()
    backup = back_up(node)
    hold(node, sent, "lawsuit")
    node.must("token", "rm", "panel", "--tenant", "acme")
    node.must("tenant", "add", "late")
    node.stop()
    manifest = (node.data / "queue/CURRENT").read_text()
    (node.data / "queue/CURRENT").write_text("damaged")
    assert "cannot open the former store" in node.run("store", "restore", backup, "--yes").stderr
    (former,) = node.data.glob("before-restore-*")
    (former / "queue/CURRENT").write_text(manifest)
    renamed = former.rename(node.data / "saved")
    report = node.must("store", "restore", renamed, "--config", node.config, "--yes")
    assert "undone" not in report and "lacks changes" not in report
    assert "lawsuit" in node.start().must("queue", "show", sent.id)


def test_a_newer_backup_after_an_older_one_keeps_the_changes_of_both(world):
    node = world.node()
    load(node, [*customer("acme")[:3], *customer("beta")[:3]])
    world.mailboxes.defer()
    first, second = node.send_until_final(), node.send_until_final()
    older = back_up(node).rename(world.path / "older")
    hold(node, first, "lawsuit")
    node.must("token", "rm", "panel", "--tenant", "acme")
    node.must("tenant", "add", "between")
    newer = back_up(node)
    node.wipe()
    node.must("store", "restore", older, "--yes")
    hold(node.start(), second, "audit")
    wait_for(lambda: node.run("tenant", "add", "after").returncode == 0, "a change of the customers")
    node.must("token", "rm", "panel", "--tenant", "beta")
    node.stop()

    report = node.must("store", "restore", newer, "--yes")
    assert "token panel of beta" in report and "between" not in report
    node.start()
    assert "lawsuit" in node.must("queue", "show", first.id) and "audit" in node.must("queue", "show", second.id)
    assert [each["name"] for each in export(node, "--replaced")] == ["after"]


def test_a_second_restore_lists_a_token_that_was_revoked_before_the_first(world):
    node = world.node()
    older = back_up(node).rename(world.path / "older")
    node.must("token", "add", "admin", "role=administrator")
    newer = back_up(node)
    node.must("token", "rm", "admin")
    node.stop()
    assert "token admin" not in node.must("store", "restore", older, "--yes")
    node.start().stop()
    assert "token admin" in node.must("store", "restore", newer, "--yes")


def test_a_hold_returns_with_its_backup_and_a_later_release_stays(world):
    node = world.node()
    world.mailboxes.defer()
    deleted, released = node.send_until_final(), node.send_until_final()
    hold(node, released, "audit")
    older = back_up(node).rename(world.path / "older")
    hold(node, deleted, "lawsuit")
    newer = back_up(node)
    node.must("queue", "delete", deleted.id, "--reason", "by mistake", "--yes")
    node.must("queue", "release", released.id, "--reason", "settled", "--yes")
    for backup in older, newer:
        node.stop()
        node.must("store", "restore", backup, "--yes")
        assert "audit" not in node.start().must("queue", "show", released.id)
    assert "lawsuit" in node.must("queue", "show", deleted.id)


def test_the_waiting_events_of_a_webhook_that_is_newer_than_the_backup_stay_until_its_import(world):
    node = world.node()
    add_customer(node)
    backup = back_up(node)
    endpoint = Endpoint(world, node)
    endpoint.is_down = True
    sent = send(node, "acme")
    wait_for(lambda: node.metric("chappe_webhook_events_waiting") == 2, "both events")
    node.stop()
    node.must("store", "restore", backup, "--yes")
    endpoint.is_down = False
    node.start(ready=False).await_problem("2 events wait for the webhook acme/shop (this node may lack the webhook)")
    node.must("customers", "import", "-", input=node.must("customers", "export", "--replaced", "--secrets"))
    wait_for(lambda: endpoint.messages("accepted") == endpoint.messages("delivered") == {sent.id}, "the events")


def test_waiting_events_outlast_a_restore_beside_a_writer_that_has_lost_its_disk(world):
    nodes = world.cluster(2)
    nodes[0].must("delegate", "--reason", "scenario")
    add_customer(nodes[0])
    endpoint = Endpoint(world, nodes[0])
    endpoint.is_down = True
    writer, node = sorted(nodes, key=lambda each: each.name != nodes[0].get("customers/status")["writer"])
    wait_for(lambda: export(node) == export(writer), "the customers on both")
    backups = [back_up(each) for each in nodes]
    (webhook,) = (each for each in export(node) if each["kind"] == "webhook")
    node.must("webhook", "rm", "shop", "--tenant", "acme")
    load(node, [{name: webhook[name] for name in ("kind", "name", "tenant", "internal", "secret")} | {"url": webhook["url"] + "new"}])
    sent = send(node, "acme")
    wait_for(lambda: node.metric("chappe_webhook_events_waiting") == 2, "both events")
    node.stop()
    writer.wipe()
    for each, backup in zip(nodes, backups, strict=True):
        each.must("store", "restore", backup, "--yes")
    endpoint.is_down = False
    writer.launch()
    node.start(ready=False).await_problem("2 events wait for the webhook acme/shop (this node may lack the webhook)")
    replaced = node.must("customers", "export", "--replaced", "--secrets")
    wait_for(lambda: node.run("customers", "import", "-", input=replaced).returncode == 0, "the import")
    assert node.get("customers/status")["writer"] == writer.name
    wait_for(lambda: endpoint.messages("accepted") == endpoint.messages("delivered") == {sent.id}, "the events")
