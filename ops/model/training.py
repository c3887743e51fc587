"""Trains the spam model. The features and the points of the rules come from the `chappe` program."""

import json
import os
import struct
import subprocess
import sys
import tempfile
import zlib

os.environ["OMP_NUM_THREADS"] = os.environ["OPENBLAS_NUM_THREADS"] = "1"  # the same result in every run
try:
    import numpy as np
    from scipy import optimize, sparse
    from sklearn.svm import LinearSVC
except ImportError as error:
    sys.exit(f"{error}. Run: pip install scikit-learn")

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../bench/tools"))
from nodeprocess import program

VERSION = 1
# Its licence (CC BY-NC) forbids commercial use, so no weight and no threshold may come from it.
NEVER_TRAINED = "phishing_pot"
# The influence of each FeatureGroup, in the order of the Swift declaration.
GROUPS = {"words": 1.0, "pairs": 0.6, "subject": 0.4, "sender": 0.4, "shape": 0.7, "header": 0.5}
# The highest weight towards spam, about one point. The training mail contains few good messages that scripts wrote, so
# the Message-ID of a common library, or a body without text, would otherwise count as much as a precise rule.
WEIGHTS_HIGHEST = {"shape": 0.7, "header": 0.35}
MESSAGES_FEWEST = 3  # rarer features get no weight
FOLDS = 5
# Corpora that are left out together, each set with good mail and spam. They stand for a site that the model has not seen.
SITES = [("spamassassin",), ("csdmc2010", "nazario", "blinux"), ("deserted", "glitchy", "markup2019", "usrp-users", "parcels"),
         ("vger", "nvdimm", "linux-raid", "jailhouse", "enron")]
RATES = (0.0005, 0.001, 0.002, 0.003, 0.005, 0.01, 0.02, 0.05, 0.1)
TAG_RATE, TAG_POINTS = 0.002, 5.0
# The weight of the model against the rules. With more, mixed mail gains and unseen sites lose.
POINTS_PER_UNIT = 5.0
# The points are linear between the two inner values and approach the outer ones.
LIMITS, LIMITS_OTHER_LANGUAGE = (-1.5, -0.5, 7.0, 10.0), (-1.5, -0.5, 3.0, 4.9)


def read_list(path):
    """The rows of a list, with absolute file names."""
    rows = []
    try:
        with open(path, encoding="utf-8-sig") as file:
            for number, line in enumerate(file, 1):
                if not line.strip():
                    continue
                try:
                    row = json.loads(line)
                    rows.append({"id": row["file"], "corpus": "", **row, "spam": bool(int(row["spam"])),
                                 "file": os.path.join(os.path.dirname(os.path.abspath(path)), row["file"])})
                except (ValueError, KeyError, TypeError):
                    sys.exit(f'{path}:{number}: expected a JSON object with "file" and "spam" (0 or 1)')
    except (OSError, UnicodeError) as error:
        sys.exit(f"cannot read {path}: {error}")
    return rows


def run_chappe(rows, *arguments):
    """The JSON lines that a command prints for a list of these rows."""
    with tempfile.NamedTemporaryFile("w") as file:
        file.writelines(json.dumps(row) + "\n" for row in rows)
        file.flush()
        done = subprocess.run([program("chappe"), *arguments, file.name], stdout=subprocess.PIPE)
    if done.returncode:
        sys.exit(f"chappe {arguments[0]} failed with exit code {done.returncode}")
    return [json.loads(line) for line in done.stdout.splitlines()]


def scores(rows, **model):
    """The total scores with the default settings, and with these settings of `filter.model`."""
    with tempfile.NamedTemporaryFile("w") as file:
        json.dump({"filter": {"model": model}}, file)
        file.flush()
        return np.array([line["score"] for line in run_chappe(rows, "score", "--offline", "--config", file.name, "--list")])


def fold(row):
    return zlib.crc32(str(row["id"]).encode()) % FOLDS


def threshold(good, rate):
    """The score that at most this share of the good messages exceeds."""
    return np.sort(good)[::-1][int(rate * len(good))]


class Mail:
    """The training messages as one matrix per group, with a row per message and a column per key."""

    def __init__(self, rows):
        self.rows = rows = [row for row in rows if row["corpus"] != NEVER_TRAINED]
        self.spam = np.array([row["spam"] for row in rows], bool)
        if self.spam.sum() < 200 or (~self.spam).sum() < 1 / RATES[0]:
            sys.exit(f"training needs at least 200 spam messages and {1 / RATES[0]:.0f} good messages")
        self.corpus = np.array([row["corpus"] for row in rows])
        self.fold = np.array([fold(row) for row in rows])
        # An export program wrote the headers of the Enron corpus.
        self.made = np.array([bool(row.get("made")) for row in rows]) | (self.corpus == "enron")
        lines = run_chappe(rows, "model", "features")
        if lines[0]["version"] != VERSION:
            sys.exit(f"chappe has model version {lines[0]['version']}, this script {VERSION}; build chappe from this source")
        self.other_language = np.array([line["other_language"] for line in lines])
        self.keys, self.matrices = zip(*(self.matrix([line["keys"][group] for line in lines]) for group in range(len(GROUPS))))
        self.rules = scores(rows, mode="off")

    @staticmethod
    def matrix(lists):
        sizes = np.array([len(keys) for keys in lists])
        keys, columns = np.unique(np.array([key for keys in lists for key in keys], int), return_inverse=True)
        values = np.repeat((sizes + 3) ** -0.5, sizes)  # as in Model.finding
        return keys, sparse.csr_matrix((values, columns, np.r_[0, sizes.cumsum()]), (len(lists), len(keys)))

    def real_headers(self, chosen):
        """Replaces each message with a made-up header by a random one of its class, so that such headers teach nothing."""
        chosen, random = chosen.copy(), np.random.RandomState(0)
        for kind in (self.spam[chosen], ~self.spam[chosen]):
            made = self.made[chosen]
            if (kind & ~made).any():
                chosen[kind & made] = random.choice(chosen[kind & ~made], (kind & made).sum())
        return chosen


class Classifier:
    """A linear support vector machine, trained on the messages that `mask` selects, with weights of 8 bits."""

    def __init__(self, mail, mask):
        self.mail, chosen = mail, np.flatnonzero(mask)
        blocks, columns, scales = [], [], []
        for (name, influence), matrix in zip(GROUPS.items(), mail.matrices):
            counts = matrix[chosen].getnnz(axis=0)
            block = matrix[mail.real_headers(chosen) if name in ("sender", "header") else chosen]
            columns.append(np.flatnonzero(counts >= MESSAGES_FEWEST))
            block = block[:, columns[-1]]
            # Common features mostly tell the corpora apart, so they are scaled down. One-sided ones are scaled up.
            rarity = np.log(len(chosen) / counts[columns[-1]]) / 3 + 0.1
            in_spam, in_good = (block[kind].getnnz(axis=0) / kind.mean() + 3 for kind in (mail.spam[chosen], ~mail.spam[chosen]))
            scales.append(influence * rarity * (np.abs(np.log(in_spam / in_good)) + 0.3) ** 0.25)
            blocks.append(block @ sparse.diags(scales[-1]))
        machine = LinearSVC(C=1, dual=True, tol=0.02, class_weight="balanced", random_state=0)
        machine.fit(sparse.hstack(blocks, format="csr"), mail.spam[chosen])
        parts = np.split(machine.coef_[0], np.cumsum([len(each) for each in columns])[:-1])
        weights = [np.minimum(part * scale, WEIGHTS_HIGHEST.get(name, np.inf)) for name, part, scale in zip(GROUPS, parts, scales)]
        self.bias = machine.intercept_[0]
        self.units = [np.abs(each).max(initial=1e-3) / 127 for each in weights]
        self.lay_out(np.concatenate([keys[kept] for keys, kept in zip(mail.keys, columns)]),
                     np.concatenate([np.round(each / unit) for each, unit in zip(weights, self.units)]))

    def lay_out(self, keys, steps):
        """Fills the buckets of WeightTable. A full bucket keeps its four strongest weights."""
        order = np.lexsort((-np.abs(steps), keys >> 8))
        order = order[np.sort(np.unique(keys[order], return_index=True)[1])]
        keys, steps = keys[order], steps[order]
        slots = np.arange(len(keys)) - np.searchsorted(keys >> 8, keys >> 8)
        keys, steps, slots = (each[(slots < 4) & (steps != 0)] for each in (keys, steps, slots))
        self.table = np.zeros((1 << 16, 8), np.int8)
        self.table[keys >> 8, slots], self.table[keys >> 8, slots + 4] = keys.astype(np.int8), steps
        self.steps = np.zeros(1 << 24, np.int8)
        self.steps[keys] = steps

    def sums(self, mask):
        groups = zip(self.mail.matrices, self.mail.keys, self.units)
        return self.bias + sum(matrix[mask] @ (self.steps[keys] * unit) for matrix, keys, unit in groups)


def curve(offset, limits):
    """From sums to points. It rises strictly, so the order of messages survives at both ends."""
    lowest, low, high, highest = limits
    steps = np.array([0, 0.5, 1, 1.5, 2, 3, 4, 6, 9, 14, 25, 60, 1000])
    linear = np.r_[low - steps[::-1], high + steps]
    below, above = (room * steps / (room + steps) for room in (low - lowest, highest - high))
    return (linear - offset) / POINTS_PER_UNIT, np.r_[low - below[::-1], high + above]


class Calibration:
    """Points and thresholds, from classifiers that had not seen the messages that they rated."""

    def __init__(self, mail):
        self.mail = mail
        masks = [mail.fold == number for number in range(FOLDS)]
        self.folds = [(mask, Classifier(mail, ~mask)) for mask in masks]
        masks = [np.isin(mail.corpus, site) for site in SITES if set(site) < set(mail.corpus)]
        self.sites = [(mask, Classifier(mail, ~mask)) for mask in masks]
        # A shipped model meets unseen sites, where good mail scores higher. A site's own model meets its own mail.
        held_out = self.sites if len(self.sites) == len(SITES) else self.folds
        # Other languages need no limit if much of the good mail is written in them.
        self.other_limits = LIMITS if mail.other_language[~mail.spam].mean() > 0.3 else LIMITS_OTHER_LANGUAGE
        parts = [(mask & ~mail.spam, classifier) for mask, classifier in held_out]
        good = np.concatenate([np.flatnonzero(mask) for mask, _ in parts])
        sums = np.concatenate([classifier.sums(mask) for mask, classifier in parts])

        def total(offset, rate):
            return threshold(self.points(sums, good, offset) + mail.rules[good], rate)

        self.offset = optimize.brentq(lambda offset: total(offset, TAG_RATE) - TAG_POINTS, -100, 100)
        # A message is tagged if it reaches the threshold, so each lies a little above the measured score.
        self.thresholds = [total(self.offset, rate) + 0.001 * (len(RATES) - index) for index, rate in enumerate(RATES)]

    def points(self, sums, chosen, offset):
        return np.where(self.mail.other_language[chosen], np.interp(sums, *curve(offset, self.other_limits)),
                        np.interp(sums, *curve(offset, LIMITS)))

    def file(self, classifier):
        """The model file, as Model+File.swift reads it."""
        def fractions(*values):
            return struct.pack(f"<{len(values)}i", *(round(value * 1e6) for value in values))

        content = fractions(classifier.bias, *classifier.units)
        for inputs, outputs in (curve(self.offset, LIMITS), curve(self.offset, self.other_limits), (RATES, self.thresholds)):
            content += struct.pack("<I", len(inputs)) + fractions(*inputs, *outputs)
        content += classifier.table.tobytes()
        checksum = 0x811C9DC5
        for octet in content:
            checksum = (checksum ^ octet) * 0x01000193 & 0xFFFFFFFF
        return b"chappe model" + struct.pack("<II", VERSION, checksum) + content
