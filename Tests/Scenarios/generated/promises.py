"""What the cluster has acknowledged, and the checks that it keeps it."""

import contextlib
import itertools

from harness import HOST, wait_for

TENANT = "acme"


def holds_soon(condition, seconds):
    """For what may rightly never happen, such as a copy while the only holder is down."""
    with contextlib.suppress(TimeoutError):
        return wait_for(condition, "", seconds)
    return False


def domains_at(node):
    return {each["name"] for each in (node.get("domains") or {}).get("items", [])}


def copies_at(node):
    return (node.get("copies") or {}).get("members", {})


def usage_at(node):
    answer = node.get("usage?from=2020-01-01&to=2099-12-31")
    return answer and sum(row["counts"]["received"] for row in answer["rows"])


def configuration_at(node):
    return (node.get("config/state") or {}).get("members", {}).get(node.name, {}).get("version")


def listed_at(node):
    listings = ("queue", "ls", "--limit", "0"), ("quarantine", "ls", "--limit", "1000"), ("dropped", "ls", "--limit", "1000")
    return {each for words in listings for each in node.run(*words, "-q").stdout.split()}


class Promises:
    def __init__(self, world, report):
        self.world, self.report = world, report
        self.numbers = itertools.count(1)
        # Accepted mail by node, until that node reports that all its mail has a copy.
        self.uncopied = {}
        self.copied = []
        # A change that failed may or may not take effect, so its domain is in neither list.
        self.domains, self.removed = [], []
        self.configuration = None
        self.usage = {}
        self.shared_usage = 0

    def disk_is_lost(self, node):
        self.uncopied.pop(node, None)
        self.usage.pop(node, None)

    @property
    def owed(self):
        """Mail without a copy counts too, unless its disk was lost."""
        return list(itertools.chain(self.copied, *self.uncopied.values()))

    def excuse(self, sent):
        """The message need not arrive."""
        for messages in self.copied, *self.uncopied.values():
            if sent in messages:
                messages.remove(sent)

    # Work

    def add_domain(self, at, members):
        name = f"d{next(self.numbers)}.example"
        if at.run("domain", "add", name, "--tenant", TENANT, f"route={HOST}", "recipients=anna").returncode:
            return False
        holds_soon(lambda: all(name in domains_at(node) for node in members), 10)
        self.domains.append(name)
        return True

    def remove_domain(self, at, members):
        if self.add_domain(at, members) and at.run("domain", "rm", name := self.domains.pop()).returncode == 0:
            self.removed.append(name)

    def send(self, node):
        for domain in "demo.example", self.domains[0], self.domains[-1]:
            sent = node.send(f"anna@{domain}")
            if sent.accepted:
                self.uncopied.setdefault(node, []).append(sent)
            elif sent.code >= 500:
                self.report("refused", f"{node} answers {sent.code} {sent.text} for anna@{domain}")
        if (sent := node.send("bob@remote.example", "anna@demo.example", source=HOST)).accepted:
            self.uncopied.setdefault(node, []).append(sent)

    # After each step

    def observe(self, members):
        for node in members:
            own = copies_at(node).get(node.name, {})
            if own.get("isOn") and own.get("uncopied") == 0:
                self.copied += self.uncopied.pop(node, [])
            self.check_usage(node)
            if not holds_soon(lambda node=node: self.warns_of_held_mail(node), 20):
                self.report("silent", f"{node} holds mail, and its status is ok")
        # One of the two highest counts survives the loss of any disk.
        self.shared_usage = max(self.shared_usage, sorted([0, 0, *(self.usage.get(node, 0) for node in members)])[-2])

    def check_usage(self, node):
        if (count := usage_at(node)) is None:
            return
        if count < self.usage.get(node, 0):
            self.report("undone", f"the usage on {node} fell from {self.usage[node]} to {count}")
        self.usage[node] = count

    @staticmethod
    def warns_of_held_mail(node):
        status = node.get("status")
        return not status or not status["queue"]["held"] or status["health"] != "ok"

    def are_on_two_disks(self, members):
        counts = copies_at(members[0])
        return (
            counts.keys() == {node.name for node in members}
            and all(each["isOn"] and not each["uncopied"] for each in counts.values())
            and sum(each["copied"] for each in counts.values()) == sum(each["held"] for each in counts.values())
            and not self.undone(members)
        )

    # At the end

    def undelivered(self):
        notices = b"".join(message.content for message in self.world.remote.messages if b"Action: failed" in message.content)
        return [sent for sent in self.missing(self.owed) if sent.message_id.encode() not in notices]

    def missing(self, all_sent):
        return self.world.remote.missing(self.world.mailboxes.missing(all_sent))

    def lost(self, members):
        if not self.undelivered():
            return []
        listed = set().union(*map(listed_at, members))
        return [sent.id for sent in self.undelivered() if sent.id not in listed]

    def undone(self, members):
        found = []
        for node in members:
            domains = domains_at(node)
            found += [f"{node} lacks {name}" for name in self.domains if name not in domains]
            found += [f"{node} has the removed {name}" for name in self.removed if name in domains]
            if self.configuration not in (None, configuration_at(node)):
                found.append(f"{node} lacks configuration {self.configuration[:12]}")
            if (usage_at(node) or 0) < self.shared_usage:
                found.append(f"{node} counts {usage_at(node)} messages, and two members had counted {self.shared_usage}")
        return found
