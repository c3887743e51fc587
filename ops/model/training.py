"""Trains the spam model. The features and the points of the rules come from the `chappe` program."""

import json
import os
import re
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
import fraud
import neutral
from nodeprocess import program
from sources import HARD_KINDS, MADE_HEADERS, MEASURED_ONLY, SITES, WRITTEN
from weights import curve_octets, file_octets, fractions, lay_out

VERSION = 1
# The influence of each FeatureGroup, in the order of the Swift declaration.
GROUPS = {"words": 1.0, "pairs": 0.6, "subject": 0.4, "sender": 0.4, "shape": 0.6, "header": 0.5}
# The highest weight towards spam, about one point. The training mail contains few good messages that scripts wrote, so
# the Message-ID of a common library, or a body without text, would otherwise count as much as a precise rule.
WEIGHTS_HIGHEST = {"shape": 0.5, "header": 0.3}
MESSAGES_FEWEST = 3  # rarer features get no weight
FOLDS = 5
HARD_WEIGHT = 2  # in training, of good mail of the hard kinds
SOURCE_SMALLEST = 100  # the messages of a smaller source get no more weight
RATES = (0.0005, 0.001, 0.002, 0.003, 0.005, 0.01, 0.02, 0.05, 0.1)
TAG_RATE, TAG_POINTS = 0.002, 5.0
# The weight of the model against the rules. With more, mixed mail gains and unseen sites lose.
POINTS_PER_UNIT = 5.0
# The points are linear between the two inner values and approach the outer ones.
LIMITS, LIMITS_OTHER_LANGUAGE = (-1.5, -0.5, 6.0, 7.5), (-1.5, -0.5, 4.0, 4.9)
# As in ModelPart and Model.namedSender: the finding, and the share of the points above the start that counts with it.
NAMED_FINDING, NAMED_START, NAMED_SHARE = "good.named-sender", 2.0, 0.35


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
                    if row.get("auth") is None:
                        rows[-1]["auth"] = int(is_signed(rows[-1]["file"]))
                except (ValueError, KeyError, TypeError):
                    sys.exit(f'{path}:{number}: expected a JSON object with "file" and "spam" (0 or 1)')
    except (OSError, UnicodeError) as error:
        sys.exit(f"cannot read {path}: {error}")
    return rows


def is_signed(path: str) -> bool:
    """Whether a message has a DKIM signature of its author's domain. Old signatures cannot be verified."""
    with open(path, "rb") as file:
        header = re.sub(rb"\r?\n[ \t]", b" ", re.split(rb"\r?\n\r?\n", file.read(1 << 15), maxsplit=1)[0].lower())
    author = re.search(rb"(?m)^from:.*@([-\w.]+)", header)
    signers = re.findall(rb"(?m)^dkim-signature:.*?\bd=([-\w.]+)", header)
    return author is not None and any((b"." + author[1]).endswith(b"." + each) for each in signers)


def run_chappe(rows, *arguments):
    """The JSON lines that a command prints for a list of these rows."""
    with tempfile.NamedTemporaryFile("w") as file:
        file.writelines(json.dumps(row) + "\n" for row in rows)
        file.flush()
        done = subprocess.run([program("chappe"), *arguments, file.name], stdout=subprocess.PIPE)
    if done.returncode:
        sys.exit(f"chappe {arguments[0]} failed with exit code {done.returncode}")
    return [json.loads(line) for line in done.stdout.splitlines()]


def verdicts(rows: list[dict], **model: str) -> list[dict]:
    """What `chappe score` prints with the default settings, and with these settings of `filter.model`."""
    with tempfile.NamedTemporaryFile("w") as file:
        json.dump({"filter": {"model": model}}, file)
        file.flush()
        return run_chappe(rows, "score", "--offline", "--config", file.name, "--list")


def fold(row):
    return zlib.crc32(str(row["id"]).encode()) % FOLDS


def threshold(good, rate, weights=None):
    """The score that at most this share of the good messages exceeds."""
    order = np.argsort(-good)
    sums = np.cumsum(np.ones(len(good)) if weights is None else weights[order])
    return good[order[np.searchsorted(sums, rate * sums[-1], "right")]]


class Mail:
    """The training messages as one matrix per group, with a row per message and a column per key."""

    def __init__(self, rows, keeps_measured=False):
        self.rows = rows = [row for row in rows if keeps_measured or row["corpus"] not in MEASURED_ONLY]
        self.spam = np.array([row["spam"] for row in rows], bool)
        if self.spam.sum() < 200 or (~self.spam).sum() < 1 / RATES[0]:
            sys.exit(f"training needs at least 200 spam messages and {1 / RATES[0]:.0f} good messages")
        self.corpus = np.array([row["corpus"] for row in rows])
        self.fold = np.array([fold(row) for row in rows])
        self.trainable = ~np.isin(self.corpus, MEASURED_ONLY)
        self.written = np.char.startswith(self.corpus, WRITTEN)
        self.hard = [(share, np.isin(self.corpus, names) & ~self.spam) for share, names in HARD_KINDS.values()]
        self.made = np.array([bool(row.get("made")) for row in rows]) | np.isin(self.corpus, MADE_HEADERS)
        lines = run_chappe(rows, "model", "features")
        if lines[0]["version"] != VERSION:
            sys.exit(f"chappe has model version {lines[0]['version']}, this script {VERSION}; build chappe from this source")
        self.other_language = np.array([line["other_language"] for line in lines])
        self.keys, self.matrices = zip(*(self.matrix([line["keys"][group] for line in lines]) for group in range(len(GROUPS))))
        if lines[0].get("fraud_version") != fraud.VERSION:
            sys.exit("chappe has another version of the fraud model than this script; build chappe from this source")
        self.fraud_keys, self.fraud_matrices = zip(
            *(self.matrix([line["fraud_keys"][group] for line in lines]) for group in range(len(fraud.GROUPS))))
        self.kind = np.array([row.get("kind", "") for row in rows])
        self.fraud = fraud.Calibration(self, SITES) if set(fraud.KINDS) <= set(self.kind[self.written]) else None
        lines = verdicts(rows, mode="off")
        self.rules = np.array([line["score"] for line in lines])
        self.named = np.array([any(each["name"] == NAMED_FINDING for each in line["findings"]) for line in lines])

    @staticmethod
    def matrix(lists):
        sizes = np.array([len(keys) for keys in lists])
        keys, columns = np.unique(np.array([key for keys in lists for key in keys], int), return_inverse=True)
        values = np.repeat((sizes + 3) ** -0.5, sizes)  # as in Model.finding
        return keys, sparse.csr_matrix((values, columns, np.r_[0, sizes.cumsum()]), (len(lists), len(keys)))

    def training_weights(self, chosen: np.ndarray) -> np.ndarray:
        """Both classes weigh the same. A source weighs as the root of its size, so that large archives do not decide."""
        spam = self.spam[chosen]
        names = np.char.add(np.where(self.written, WRITTEN, self.corpus)[chosen], spam.astype(str))
        _, sources, sizes = np.unique(names, return_inverse=True, return_counts=True)
        weights = np.maximum(sizes[sources], SOURCE_SMALLEST) ** -0.5
        for _, kind in self.hard:
            weights[kind[chosen]] *= HARD_WEIGHT
        for kind in (spam, ~spam):
            weights[kind] *= len(chosen) / 2 / weights[kind].sum()
        return weights

    def real_shares(self, good: np.ndarray) -> np.ndarray:
        """A weight for each of these good messages, so that the hard kinds have their share at a real site."""
        weights = np.zeros(len(good))
        for share, kind in self.hard:
            weights[kind[good]] = share / max(kind[good].sum(), 1)
        others = weights == 0
        weights[others] = (1 - weights.sum()) / others.sum()
        return weights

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
        self.mail, chosen = mail, np.flatnonzero(mask & mail.trainable)
        blocks, columns, scales = [], [], []
        for (name, influence), matrix in zip(GROUPS.items(), mail.matrices):
            counts = matrix[chosen].getnnz(axis=0)
            block = matrix[mail.real_headers(chosen) if name in ("sender", "header") else chosen]
            columns.append(np.flatnonzero(counts >= MESSAGES_FEWEST))
            block = block[:, columns[-1]]
            # Common features mostly tell the corpora apart, so they are scaled down.
            scales.append(influence * (np.log(len(chosen) / counts[columns[-1]]) / 3 + 0.1))
            blocks.append(block @ sparse.diags(scales[-1]))
        machine = LinearSVC(C=0.3, dual=True, tol=0.02, random_state=0)
        machine.fit(sparse.hstack(blocks, format="csr"), mail.spam[chosen], sample_weight=mail.training_weights(chosen))
        parts = np.split(machine.coef_[0], np.cumsum([len(each) for each in columns])[:-1])
        weights = [np.minimum(part * scale, WEIGHTS_HIGHEST.get(name, np.inf)) for name, part, scale in zip(GROUPS, parts, scales)]
        for group, (keys, kept, each) in enumerate(zip(mail.keys, columns, weights)):
            each[np.isin(keys[kept], neutral.keys(group)) & (each > 0)] = 0
        self.bias = machine.intercept_[0]
        self.units = [np.abs(each).max(initial=1e-3) / 127 for each in weights]
        self.table, self.steps = lay_out(np.concatenate([keys[kept] for keys, kept in zip(mail.keys, columns)]),
                                         np.concatenate([np.round(each / unit) for each, unit in zip(weights, self.units)]))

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
    """Points and thresholds, from classifiers that had not seen the messages that they rated.

    The messages that `unseen` selects have no influence on them.
    """

    def __init__(self, mail, unseen=None):
        self.mail = mail
        usable = mail.trainable if unseen is None else mail.trainable & ~unseen
        measured = usable & ~mail.spam & ~mail.written
        # A shipped model meets unseen sites, where good mail scores higher. A site's own model meets its own mail.
        masks = [np.isin(mail.corpus, site) for site in SITES]
        if not all(mask.any() for mask in masks):
            masks = [mail.fold == number for number in range(FOLDS)]
        masks = [mask for mask in masks if (mask & measured).any()]
        # Other languages need no limit if much of the good mail is written in them.
        self.other_limits = LIMITS if mail.other_language[measured].mean() > 0.3 else LIMITS_OTHER_LANGUAGE
        good = np.concatenate([np.flatnonzero(mask & measured) for mask in masks])
        sums = np.concatenate([Classifier(mail, usable & ~mask).sums(mask & measured) for mask in masks])
        weights = mail.real_shares(good)

        def total(offset, rate):
            return threshold(self.points(sums, good, offset) + mail.rules[good], rate, weights)

        self.offset = optimize.brentq(lambda offset: total(offset, TAG_RATE) - TAG_POINTS, -100, 100)
        # A message is tagged if it reaches the threshold, so each lies a little above the measured score.
        self.thresholds = [total(self.offset, rate) + 0.001 * (len(RATES) - index) for index, rate in enumerate(RATES)]
        # The lowest rate rests on a few messages, and the quarantine is derived from it. The model alone never reaches it.
        self.thresholds[0] = max(self.thresholds[0], LIMITS[-1])

    def points(self, sums, chosen, offset):
        """As in Model.finding and FraudModel.finding, for incoming mail."""
        usual, limited = (np.interp(sums, *curve(offset, limits)) for limits in (LIMITS, self.other_limits))
        points = np.select([self.mail.named[chosen] & (usual > NAMED_START), self.mail.other_language[chosen]],
                           [NAMED_START + (usual - NAMED_START) * NAMED_SHARE, limited], usual)
        lifted = self.mail.fraud.points[chosen] if self.mail.fraud else 0
        return np.where(lifted > np.maximum(points, 0), lifted, points)

    def file(self, classifier):
        """The model file, as Model+File.swift reads it."""
        curves = (curve(self.offset, LIMITS), curve(self.offset, self.other_limits), (RATES, self.thresholds))
        content = fractions(classifier.bias, *classifier.units) + b"".join(curve_octets(*each) for each in curves)
        return file_octets(b"chappe model", VERSION, content + classifier.table.tobytes())
