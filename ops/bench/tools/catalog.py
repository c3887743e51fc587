"""All trials, with their small sizes and what they need. Tests/Scenarios/test_trials.py fails if a script is missing here."""

from dataclasses import dataclass


@dataclass(frozen=True)
class Trial:
    """In `arguments` and `small`, NAME=VALUE sets a variable, and {NAME} is an input of the run: see trialplan.py."""

    name: str
    """The script. If it has several runs, a dot and a word follow."""
    arguments: str = ""
    small: str = ""
    """Further arguments for the small size, which must still reach each check."""
    root: bool = False
    release: bool = False
    """Its checks hold only for optimised programs."""
    commands: str = ""
    modules: str = ""
    """Of Python."""
    busy: bool = False
    """It keeps a core busy even at the small size, so two such trials never run side by side."""

    @property
    def script(self) -> str:
        return self.name.partition(".")[0]


# The modules that `ops/dependencies bench` does not provide for every Python, and their names for pip.
PIP_NAMES = {"confluent_kafka": "confluent-kafka", "openapi_spec_validator": "openapi-spec-validator", "PIL": "pillow",
             "reportlab": "reportlab", "sklearn": "scikit-learn", "standardwebhooks": "standardwebhooks"}
MEMBER = "zmq cryptography google.protobuf"
FEW_FAULTS = "--nodes 4 --seconds 60 --fault-every 20"

TRIALS = [
    Trial("addresses", root=True, modules="dkim"),
    Trial("answers", small="--entries 500", root=True, commands="curl"),
    Trial("authentication", small="--messages 32 --zones 20 --chains 6", root=True, commands="nsd opendkim", modules="dkim spf authres"),
    Trial("backlog", small="--messages 100000 --domains 5000 --octets 400 --starts 1", busy=True),
    Trial("behaviour-cost", small="--messages 200 --rounds 2", root=True),
    Trial("campaigns", small="--messages 600 --campaign 90 --codes 60 --sessions 4", root=True),
    Trial("changes", "{messages}", small="--messages 30", root=True, commands="rspamd", modules="dkim"),
    Trial("cluster-facts", small="9 RATE=100 CUT=15 COMPARED=100", root=True),
    Trial("compare", small="--rounds 1 --count 40 --sessions 4", root=True, commands="cc rspamd opendkim", modules="dkim", busy=True),
    Trial("compose", "{image}", root=True, commands="runc mmdebstrap", modules="dkim yaml", busy=True),
    Trial("configuration"),
    Trial("containers", "{image}", root=True, commands="runc umoci"),
    Trial("coordinators", root=True, commands="etcd curl"),
    Trial("copies.etcd", "etcd", root=True, commands="etcd"),
    Trial("copies.none", "none", root=True),
    Trial("copies.two", "--nodes 2", root=True),
    Trial("copies.faults", "--faults 20", small="--faults 1", root=True, commands="etcd"),
    Trial("copy-figures.cost", "cost", small="--rounds 1 --messages 300", root=True),
    Trial("copy-figures.distance", "distance", small="--rounds 1 --sessions 40 --seconds 0.3", root=True),
    Trial("copy-figures.take-over", "take-over", small="--rounds 1 --messages 500", root=True, commands="etcd"),
    Trial("copy-figures.spread", "spread", small="--members 4 --messages 1200", root=True),
    Trial("counts", small="--jobs relay", root=True, release=True, commands="cc valgrind strace qrencode", modules="dkim reportlab", busy=True),
    Trial("crash", small="--messages 2000 --kills 4", busy=True),
    Trial("customer-faults", small="--changes 1500", root=True),
    Trial("customer-rights"),
    Trial("customer-scale", small="--domains 2000 --changes 100 --messages 200 --rounds 1"),
    Trial("cut-and-heal", "LINK_TRIAL={LinkTrial}", small="1 5", root=True),
    Trial("damage", small="--messages 750 --octets 32768", busy=True),
    Trial("dead-domains", small="--dead 1000 --messages 1000 --rounds 1 --storm 2", root=True, busy=True),
    Trial("death-notice", small="2 CUTS=1 IDLE=40 'SIZES=3 10'", root=True),
    Trial("detection", "{lists}", modules="sklearn", busy=True),
    Trial("directories", small="--recipients 1000 --messages 200 --rounds 1", root=True, commands="cc slapd ldapadd", modules="samba"),
    Trial("dns-overload", small="--messages 200 --excess drop", root=True, commands="cc", modules="dkim"),
    Trial("failed-sync", small="--rounds 6", commands="cc"),
    Trial("filter-cost.intake", small="--intake 200 --rounds 1", root=True),
    Trial("filter-cost.rspamd", "{list} --intake 0", small="--messages 100 --rounds 1", root=True, commands="rspamd", busy=True),
    Trial("floating", root=True, commands="arping"),
    Trial("fraud", commands="qrencode", modules="PIL reportlab"),
    Trial("full-start", small="--messages 100", root=True),
    Trial("full-store", small="--brim 1", root=True, commands="mkfs.ext4", busy=True),
    Trial("hiding", commands="protoc", modules=MEMBER),
    Trial("history", "{lists}", small="--harmless 100", commands="cc", modules="sklearn", busy=True),
    Trial("history-search", small="--events 50000"),
    Trial("hostile-mail", small="--count 2000", busy=True),
    Trial("hosts", small="--newsletter 400", commands="cc perl"),
    Trial("idempotency", small="--injections 600"),
    Trial("imports", root=True),
    Trial("junk-folder", root=True),
    Trial("kubernetes", "{image}", root=True, commands="runc umoci etcd cc micromamba", modules="dkim", busy=True),
    Trial("large-archives", release=True, busy=True),
    Trial("large-beside-small", small="SECONDS_EACH=3 LARGE_SESSIONS=12", busy=True),
    Trial("learning.cluster"),
    Trial("learning.recall", "{list}", small="--sets 0 --splits 1", modules="sklearn", busy=True),
    Trial("leave-cluster", small="--messages 600 --large 4 --new 20"),
    Trial("leave-copies", small="--messages 3000"),
    Trial("leaving", "CHAPPE_TRIAL={LeavingTrial}", small="--messages 2000 --new 20"),
    Trial("lists-and-relays", root=True),
    Trial("logins", root=True, commands="slapd ldapadd chromedriver oathtool"),
    Trial("long-history", small="--tables 300 --seconds 1", busy=True),
    Trial("loop-time", small="--rounds 3", release=True, modules="dkim", busy=True),
    Trial("many-domains", small="--domains 100 --entries 300"),
    Trial("many-sites", small="--sites 500 --messages 2000 --rounds 1", root=True, commands="perf", busy=True),
    Trial("member-cost", small="--idle 3 --rounds 1 --messages 60"),
    Trial("milters", small="--messages 10", root=True, commands="opendkim rspamd spamc", modules="dkim Milter"),
    Trial("neighbours", small="100", root=True),
    Trial("next-hops", commands="cc"),
    Trial("nothing-lost", root=True, commands="curl"),
    Trial("open-relay", root=True, commands="strace"),
    Trial("openapi", commands="curl", modules="openapi_spec_validator"),
    Trial("orders", small="--seconds 5"),
    Trial("ordinary-mail"),
    Trial("overload", small="--seconds 10 --messages 0", root=True, release=True, commands="cc", modules="dkim", busy=True),
    Trial("own-senders", commands="cc zip clamd"),
    Trial("pace", root=True),
    Trial("poison", small="--rounds 1", commands="protoc", modules=MEMBER),
    Trial("power-cut", small="--rounds 2 --longest 1.5", root=True, commands="mkfs.ext4"),
    Trial("proxies", root=True, commands="microsocks"),
    Trial("quarantine"),
    Trial("reports", "{lists}", commands="cc", modules="sklearn", busy=True),
    Trial("returning"),
    Trial("rolling-upgrade", "--old {old}", small="--rate 5"),
    Trial("same-as-postfix", small="--envelopes 50", root=True),
    *(Trial(f"scaling-costs.{part}", part, small="--messages 200 --members 4 --rounds 1", root=True, release=True,
            commands="cc perf objdump swift ss qrencode", modules="dkim reportlab", busy=True) for part in ("gateway", "sender", "members")),
    Trial("shared-limits.none", "none", small=FEW_FAULTS, root=True),
    Trial("shared-limits.etcd", "etcd", small=FEW_FAULTS, root=True, commands="etcd"),
    Trial("shared-limits.own", "own", small=FEW_FAULTS, root=True, commands="etcd"),
    Trial("shipper", root=True, modules="confluent_kafka"),
    Trial("shrink", small="--size 256", root=True, commands="mkfs.ext4", busy=True),
    Trial("signing", small="--messages 100", root=True, commands="opendkim rspamd", modules="dkim"),
    Trial("smuggling"),
    Trial("split-with-mail.etcd", small="15 RATE=10", root=True, commands="etcd"),
    Trial("split-with-mail.none", "COORDINATOR=none", small="15 RATE=10", root=True),
    Trial("stolen-mailbox", "{lists}", small="--seeds 2", commands="cc", modules="sklearn", busy=True),
    Trial("strangers", small="--junk 5000", commands="protoc", modules=MEMBER),
    Trial("suppressions", small="--entries 30000 --missed 500", commands="ss", busy=True),
    Trial("sync-order", small="--messages 200", commands="strace"),
    Trial("tenants"),
    Trial("tls-auth", commands="swaks gsasl", busy=True),
    Trial("tls-policies", root=True, commands="nsd ldns-signzone"),
    Trial("turns", small="--tenants 20 --bulk 3000 --rate 40 --seconds 8 --few 600 --many 3000", root=True, busy=True),
    Trial("versions.same"),
    Trial("versions.old", "--other {old}"),
    Trial("viruses", root=True, commands="clamd freshclam c-icap"),
    Trial("web", commands="chromedriver"),
    Trial("web-load", small="--messages 1000 --delivered 200 --events 5000 --domains 100 --rounds 1", busy=True),
    Trial("webhooks.faults", small="--events 6000", modules="standardwebhooks"),
    Trial("webhooks.rate", "--rate", small="--events 30000", release=True, modules="standardwebhooks", busy=True),
    Trial("xoauth2", root=True),
]
